# Answers the requests of stint-door, as a Paranoid Pirate worker (ZeroMQ RFC 6).
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use ZMQ::FFI qw(ZMQ_DEALER ZMQ_RCVTIMEO);
use constant { READY => "\x01", HEARTBEAT => "\x02" };

my $context = ZMQ::FFI->new;
my $socket  = $context->socket(ZMQ_DEALER);
$socket->set(ZMQ_RCVTIMEO, 'int', 1000);
$socket->connect('tcp://127.0.0.1:5556');
$socket->send(READY);
while (1) {
    my ($address, undef, $payload) = eval { $socket->recv_multipart };
    if (defined $payload) {
        $socket->send_multipart([$address, '', $payload =~ tr/a-z/A-Z/r]);
    }
    else {
        $socket->send(HEARTBEAT);    # also registers the worker after a restart of the door
    }
}
