# Pushes a task over HTTP, and prints its result.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use HTTP::Tiny;

my $http   = HTTP::Tiny->new(default_headers => { 'X-Stint' => 1 });
my $answer = $http->post('http://127.0.0.1:7119/api/push/upper?wait=10s', { content => $ARGV[0] });
die "$answer->{status} $answer->{content}\n" if $answer->{status} != 200;    # 202: it has not ended yet
say $answer->{content};
