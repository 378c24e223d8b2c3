<?php
// Pushes a task over HTTP, and prints its result.
// SPDX-License-Identifier: MPL-2.0

$curl = curl_init('http://127.0.0.1:7119/api/push/upper?wait=10s');
curl_setopt_array($curl, [
    CURLOPT_HTTPHEADER => ['X-Stint: 1'],
    CURLOPT_POSTFIELDS => $argv[1],
    CURLOPT_RETURNTRANSFER => true,
    CURLOPT_TIMEOUT => 60,
]);
$body = curl_exec($curl);
$status = curl_getinfo($curl, CURLINFO_RESPONSE_CODE);
if ($body === false || $status !== 200) { // 202: it has not ended yet
    fwrite(STDERR, (curl_error($curl) ?: "$status $body") . "\n");
    exit(1);
}
echo $body, "\n";
