<?php
// Runs one task after another for stint-worker --coproc.
// SPDX-License-Identifier: MPL-2.0

function work(string $payload): string
{
    if ($payload === '') {
        throw new Exception('the payload is empty');
    }
    return strtoupper($payload);
}

while ($line = fgets(STDIN)) { // the first word is the size of the payload
    $payload = stream_get_contents(STDIN, (int) $line);
    try {
        $result = work($payload);
        echo 'done ', strlen($result), "\n", $result;
    } catch (Throwable $error) {
        echo 'retry ', strtr($error->getMessage(), "\n", ' '), "\n";
    }
}
