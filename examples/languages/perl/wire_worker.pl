# Serves a group with the wire protocol.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use FindBin;
use lib $FindBin::Bin;
use Stp;

sub work ($payload) {
    die "the payload is empty\n" if $payload eq '';
    return $payload =~ tr/a-z/A-Z/r;
}

sub run ($payload) {
    my $result = eval { work($payload) };
    return defined $result ? (0, $result) : (1, "$@");    # verdict 0: done, 1: failed
}

sub report ($stp, $request, $task, $fence, $verdict, $body) {
    $stp->post(Stp::RESULT, { r => 0 + $request, t => [[$task, $fence, $verdict, 1]] }, $body);
}

my $worker = Stp::random();
my %results;    # by request, until the broker has them on its disk
my $request = 0;

while (1) {
    my $stp  = Stp->new;
    my @held = map { [$_->@[0, 1]] } values %results;
    $stp->post(Stp::READY, { r => 0, w => $worker, h => ['upper'], c => 1, t => \@held });
    report($stp, $_, $results{$_}->@*) for keys %results;
    while (my ($command, $fields) = $stp->receive) {
        if ($command == Stp::ACCEPTED) {
            delete $results{ $fields->{r} };
        }
        elsif ($command == Stp::TASK) {
            for ($fields->{t}->@*) {
                my ($task, $fence, undef, $body) = @$_;
                $results{ ++$request } = [$task, $fence, run($stp->body($body))];
                report($stp, $request, $results{$request}->@*);
            }
        }
    }
}
