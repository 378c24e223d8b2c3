<?php
// Pushes tasks, and checks requests of `stint-worker --post`, as stint-post(7) describes them.
// SPDX-License-Identifier: MPL-2.0

declare(strict_types=1);

// Pushes a task, and returns its number when it is durable, or null. A second push with the
// same key gives the number of the first task.
function stint_push(string $group, string $payload, string $key): ?int
{
    $command = ['stint', 'push', '--unique', $key, '--unique-for', '1h', $group, '-'];
    $process = proc_open($command, [['pipe', 'r'], ['pipe', 'w']], $pipes);
    fwrite($pipes[0], $payload);
    fclose($pipes[0]);
    $number = stream_get_contents($pipes[1]);
    return proc_close($process) === 0 ? (int) $number : null;
}

function stint_header(string $name): string
{
    return $_SERVER['HTTP_' . strtoupper(strtr($name, '-', '_'))] ?? '';
}

// Returns true if a worker with the secret has sent this request in the last five minutes.
// The first signature covers the body; the second is needed to trust the headers Stint-*.
function stint_is_signed(string $secret, string $body): bool
{
    $key = base64_decode(preg_replace('/^whsec_/', '', trim($secret)), true);
    $signs = fn (string $text, string $header): bool => hash_equals(
        'v1,' . base64_encode(hash_hmac('sha256', $text, $key, true)),
        stint_header($header)
    );
    $values = array_map('stint_header', [
        'webhook-id', 'webhook-timestamp',
        'Stint-Task', 'Stint-Attempt', 'Stint-Fence', 'Stint-Group', 'Stint-Meta',
    ]);
    [$id, $timestamp] = $values;
    return $key && abs(time() - (int) $timestamp) <= 300
        && $signs("$id.$timestamp.$body", 'webhook-signature')
        && $signs(implode("\n", $values), 'Stint-Signature');
}
