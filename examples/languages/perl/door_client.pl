# Sends a request to stint-door, and prints the reply.
# SPDX-License-Identifier: MPL-2.0
use v5.36;
use ZMQ::FFI qw(ZMQ_REQ ZMQ_RCVTIMEO);

my $context = ZMQ::FFI->new;
my $socket  = $context->socket(ZMQ_REQ);
$socket->set(ZMQ_RCVTIMEO, 'int', 10_000);    # a task that fails gets no reply
$socket->set_linger(0);
$socket->connect('tcp://127.0.0.1:5555');
$socket->send($ARGV[0]);
say eval { $socket->recv } // die "no reply within 10 seconds\n";
