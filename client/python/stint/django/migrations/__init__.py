"""The migrations of the Django application."""
#  SPDX-License-Identifier: MPL-2.0
