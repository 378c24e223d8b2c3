# Pushes a task with the wire protocol, and prints its result.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use FindBin;
use lib $FindBin::Bin;
use Stp;
use constant DONE => 4;

my $producer = Stp::random();    # a push that is repeated with this number adds no task
my $task;

while (1) {
    my $stp = Stp->new;
    if ($task) {
        $stp->post(Stp::COLLECT, { r => 2, i => $task });
    }
    else {
        $stp->post(Stp::PUSH, { r => 1, g => 'upper', p => $producer, s => 1, t => [1] }, $ARGV[0]);
    }
    while (my ($command, $fields) = $stp->receive) {
        if ($command == Stp::ACCEPTED) {
            $task = $fields->{i};
            $stp->post(Stp::COLLECT, { r => 2, i => $task });
        }
        elsif ($command == Stp::OUTCOME) {
            my (undef, undef, $state, undef, $body) = $fields->{t}[0]->@*;
            die "task $task has failed: ", $stp->body($body), "\n" if $state != DONE;
            say $stp->body($body);
            exit;
        }
    }
}
