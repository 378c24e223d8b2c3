"""The commands of manage.py."""
#  SPDX-License-Identifier: MPL-2.0
