<?php
// Answers the requests of stint-door, as a Paranoid Pirate worker (ZeroMQ RFC 6).
// SPDX-License-Identifier: MPL-2.0

const READY = "\x01", HEARTBEAT = "\x02";

$socket = new ZMQSocket(new ZMQContext(), ZMQ::SOCKET_DEALER);
$socket->setSockOpt(ZMQ::SOCKOPT_RCVTIMEO, 1000);
$socket->connect('tcp://127.0.0.1:5556');
$socket->send(READY);
while (true) {
    $frames = $socket->recvMulti() ?: [];
    if (count($frames) === 3) {
        [$address, , $payload] = $frames;
        $socket->sendMulti([$address, '', strtoupper($payload)]);
    } else {
        $socket->send(HEARTBEAT); // also registers the worker after a restart of the door
    }
}
