# Pushes a task with the command stint, and prints its result.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use IPC::Open2;

my $stint = open2(my $from, my $to, qw(stint push --wait upper -));
print $to $ARGV[0];
close $to;
my $result = do { local $/; <$from> };
waitpid $stint, 0;
exit 1 if $?;    # stint has printed the reason
say $result;
