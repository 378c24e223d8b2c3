<?php
// Sends a request to stint-door, and prints the reply.
// SPDX-License-Identifier: MPL-2.0

$socket = new ZMQSocket(new ZMQContext(), ZMQ::SOCKET_REQ);
$socket->setSockOpt(ZMQ::SOCKOPT_RCVTIMEO, 10000); // a task that fails gets no reply
$socket->setSockOpt(ZMQ::SOCKOPT_LINGER, 0);
$socket->connect('tcp://127.0.0.1:5555');
$result = $socket->send($argv[1])->recv();
if ($result === false) {
    fwrite(STDERR, "no reply within 10 seconds\n");
    exit(1);
}
echo $result, "\n";
