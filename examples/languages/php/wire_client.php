<?php
// Pushes a task with the wire protocol, and prints its result.
// SPDX-License-Identifier: MPL-2.0

require __DIR__ . '/stp.php';

const DONE = 4;
$producer = random_int(1, PHP_INT_MAX); // a push that is repeated with this number adds no task
$task = null;

while (true) {
    $stp = new Stp();
    if ($task) {
        $stp->post(Stp::COLLECT, ['r' => 2, 'i' => $task]);
    } else {
        $stp->post(Stp::PUSH, ['r' => 1, 'g' => 'upper', 'p' => $producer, 's' => 1, 't' => [1]], $argv[1]);
    }
    foreach ($stp->messages() as $command => $fields) {
        if ($command === Stp::ACCEPTED) {
            $task = $fields['i'];
            $stp->post(Stp::COLLECT, ['r' => 2, 'i' => $task]);
        } elseif ($command === Stp::OUTCOME) {
            $outcome = $fields['t'][0];
            $body = $stp->body($outcome[4] ?? null);
            if ($outcome[2] !== DONE) {
                fwrite(STDERR, "task $task has failed: $body\n");
                exit(1);
            }
            echo $body, "\n";
            exit;
        }
    }
}
