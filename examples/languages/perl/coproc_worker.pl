# Runs one task after another for stint-worker --coproc.
# SPDX-License-Identifier: MPL-2.0
use v5.36;

sub work ($payload) {
    die "the payload is empty\n" if $payload eq '';
    return $payload =~ tr/a-z/A-Z/r;
}

STDOUT->autoflush;
while (my $line = <STDIN>) {
    my ($size) = split ' ', $line;
    read STDIN, my $payload, $size;
    if (defined(my $result = eval { work($payload) })) {
        print 'done ', length $result, "\n", $result;
    }
    else {
        say 'retry ', $@ =~ tr/\n/ /r;
    }
}
