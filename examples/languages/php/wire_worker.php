<?php
// Serves a group with the wire protocol.
// SPDX-License-Identifier: MPL-2.0

require __DIR__ . '/stp.php';

function work(string $payload): string
{
    if ($payload === '') {
        throw new Exception('the payload is empty');
    }
    return strtoupper($payload);
}

function run(string $payload): array
{
    try {
        return [0, work($payload)]; // verdict 0: done
    } catch (Throwable $error) {
        return [1, $error->getMessage()]; // verdict 1: failed
    }
}

function report(Stp $stp, int $request, int $task, int $fence, int $verdict, string $body): void
{
    $stp->post(Stp::RESULT, ['r' => $request, 't' => [[$task, $fence, $verdict, 1]]], $body);
}

$worker = random_int(1, PHP_INT_MAX);
$results = []; // by request, until the broker has them on its disk
$request = 0;

while (true) {
    $stp = new Stp();
    $held = array_map(fn ($result) => array_slice($result, 0, 2), array_values($results));
    $stp->post(Stp::READY, ['r' => 0, 'w' => $worker, 'h' => ['upper'], 'c' => 1, 't' => $held]);
    foreach ($results as $number => $result) {
        report($stp, $number, ...$result);
    }
    foreach ($stp->messages() as $command => $fields) {
        if ($command === Stp::ACCEPTED) {
            unset($results[$fields['r']]);
        } elseif ($command === Stp::TASK) {
            foreach ($fields['t'] as $task) {
                $results[++$request] = [$task[0], $task[1], ...run($stp->body($task[3] ?? null))];
                report($stp, $request, ...$results[$request]);
            }
        }
    }
}
