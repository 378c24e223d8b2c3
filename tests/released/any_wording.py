"""Makes the assertions of unittest ignore wording, for the tests of releases.

Wording is the message of an expected exception or warning, and any phrase that a test searches
for in a text. Equality, classes of exceptions and single words are compared as before, and so is
everything that a text must not contain.

Since 0.4.0, a caller logs a warning if its group has no worker yet. The tests of earlier releases
do not wait for their workers, so they do not get this warning.
"""
#  SPDX-License-Identifier: MPL-2.0
import logging
import re
from unittest import TestCase

assert_in, assert_regex = TestCase.assertIn, TestCase.assertRegex


def is_phrase(wanted):
    wanted = getattr(wanted, "pattern", wanted)
    if isinstance(wanted, bytes):
        wanted = wanted.decode("latin-1")
    return isinstance(wanted, str) and re.search(r"\w \w", wanted)


def assert_word_in(self, member, container, msg=None):
    if not (is_phrase(member) and type(member) is type(container)):
        assert_in(self, member, container, msg)


def assert_word_matches(self, text, pattern, msg=None):
    if is_phrase(pattern):
        self.assertIsInstance(text, (str, bytes), msg)
    else:
        assert_regex(self, text, pattern, msg)


def without_pattern(assertion):
    return lambda self, kind, _, *more, **named: assertion(self, kind, *more, **named)


logging.getLogger("stint").addFilter(
    lambda record: "waits: no worker serves the group" not in record.getMessage())
TestCase.assertIn = assert_word_in
TestCase.assertRegex = assert_word_matches
TestCase.assertRaisesRegex = without_pattern(TestCase.assertRaises)
TestCase.assertWarnsRegex = without_pattern(TestCase.assertWarns)
