"""The manage.py of the shop. $START_METHOD says how the processes of a worker start."""
#  SPDX-License-Identifier: MPL-2.0
import multiprocessing
import os

from django.core.management import execute_from_command_line

if __name__ == "__main__":
    multiprocessing.set_start_method(os.environ.get("START_METHOD") or None)
    execute_from_command_line()
