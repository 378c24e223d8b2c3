# Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
# SPDX-License-Identifier: MPL-2.0
use v5.36;

my $payload = do { local $/; <STDIN> };
die "the payload is empty\n" if $payload eq '';
print $payload =~ tr/a-z/A-Z/r;
