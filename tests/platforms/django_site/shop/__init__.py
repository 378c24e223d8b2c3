"""A small Django application."""
#  SPDX-License-Identifier: MPL-2.0
