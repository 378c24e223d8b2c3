# Takes tasks over HTTP, and reports how they end.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use HTTP::Tiny;

my $http = HTTP::Tiny->new(default_headers => { 'X-Stint' => 1 });

sub work ($payload) {
    die "the payload is empty\n" if $payload eq '';
    return $payload =~ tr/a-z/A-Z/r;
}

# Repeats a request until the server answers it.
sub post ($path, $body = '') {
    while (1) {
        my $answer = $http->post("http://127.0.0.1:7119/api/$path", { content => $body });
        return $answer if $answer->{success} || $answer->{status} == 409;    # 409: the attempt has ended meanwhile
        warn "$answer->{status} $answer->{content}\n";
        exit 1 if $answer->{status} < 500;
        sleep 1;
    }
}

while (1) {
    my $task    = post('take/upper?wait=20s&lease=30s');
    my $receipt = $task->{headers}{'stint-receipt'} or next;
    my $result  = eval { work($task->{content} // '') };
    defined $result ? post("done/$receipt", $result) : post("fail/$receipt", "$@");
}
