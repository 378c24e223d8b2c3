<?php
// Takes tasks over HTTP, and reports how they end.
// SPDX-License-Identifier: MPL-2.0

function work(string $payload): string
{
    if ($payload === '') {
        throw new Exception('the payload is empty');
    }
    return strtoupper($payload);
}

// Repeats a request until the server answers it. Returns the body, and the receipt of a task.
function post(string $path, string $body = ''): array
{
    $curl = curl_init("http://127.0.0.1:7119/api/$path");
    curl_setopt_array($curl, [
        CURLOPT_HTTPHEADER => ['X-Stint: 1'],
        CURLOPT_POSTFIELDS => $body,
        CURLOPT_RETURNTRANSFER => true,
        CURLOPT_HEADER => true,
        CURLOPT_TIMEOUT => 60,
    ]);
    while (true) {
        $answer = curl_exec($curl);
        ['http_code' => $status, 'header_size' => $size] = curl_getinfo($curl);
        if ($answer !== false && in_array($status, [200, 204, 409])) { // 409: the attempt has ended meanwhile
            preg_match('/^Stint-Receipt: (\S+)/mi', substr($answer, 0, $size), $receipt);
            return [substr($answer, $size), $receipt[1] ?? null];
        }
        fwrite(STDERR, (curl_error($curl) ?: "$status " . substr($answer, $size)) . "\n");
        if ($answer !== false && $status < 500) {
            exit(1);
        }
        sleep(1);
    }
}

while (true) {
    [$payload, $receipt] = post('take/upper?wait=20s&lease=30s');
    if ($receipt) {
        try {
            post("done/$receipt", work($payload));
        } catch (Throwable $error) {
            post("fail/$receipt", $error->getMessage());
        }
    }
}
