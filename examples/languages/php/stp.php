<?php
// A session with the broker, as common/PROTOCOL.md describes it.
// SPDX-License-Identifier: MPL-2.0

class Stp
{
    const PUSH = 0x01, COLLECT = 0x03, READY = 0x21, RESULT = 0x23, HEARTBEAT = 0x41, BYE = 0x42;
    const ACCEPTED = 0x61, TASK = 0x62, OUTCOME = 0x63, FULL = 0x67, ERROR = 0x68;

    private ZMQSocket $socket;
    private array|false $frames;

    public function __construct()
    {
        $this->socket = new ZMQSocket(new ZMQContext(), ZMQ::SOCKET_DEALER);
        $this->socket->setSockOpt(ZMQ::SOCKOPT_LINGER, 0);
        $this->socket->setSockOpt(ZMQ::SOCKOPT_RCVTIMEO, 3000);
        $this->socket->connect(getenv('STINT_BROKER') ?: throw new Exception('set STINT_BROKER'));
    }

    // Sends a message. In the fields, the body 1 stands for the first frame.
    public function post(int $command, array $fields = [], string ...$frames): void
    {
        $map = $fields ? msgpack_pack($fields) : '';
        $this->socket->sendMulti(["STP\x01" . chr($command) . $map, ...$frames]);
    }

    // Yields the command and the fields of each message, until a new session is needed.
    public function messages(): Generator
    {
        while ($this->frames = $this->socket->recvMulti()) {
            $command = ord($this->frames[0][4]);
            $fields = (array) msgpack_unpack(substr($this->frames[0], 5) ?: "\x80");
            if (isset($fields['u'])) {
                $this->socket->setSockOpt(ZMQ::SOCKOPT_RCVTIMEO, $fields['u'] * $fields['y']);
            }
            if (in_array($command, [self::BYE, self::FULL]) || ($fields['e'] ?? '') === 'stopping') {
                usleep(1000 * ($fields['d'] ?? random_int(800, 1200)));
                return;
            } elseif ($command === self::ERROR) {
                throw new Exception("{$fields['e']}: {$fields['m']}");
            } elseif ($command === self::HEARTBEAT) {
                $this->post(self::HEARTBEAT);
            } else {
                yield $command => $fields;
            }
        }
    }

    // Returns a body of the last message: its bytes, or the frame with its number.
    public function body(int|string|null $value): string
    {
        return is_int($value) ? $this->frames[$value] : (string) $value;
    }
}
