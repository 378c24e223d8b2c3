<?php
// Pushes a task with the command stint, and prints its result.
// SPDX-License-Identifier: MPL-2.0

$stint = proc_open(['stint', 'push', '--wait', 'upper', '-'], [['pipe', 'r'], ['pipe', 'w']], $pipes);
fwrite($pipes[0], $argv[1]);
fclose($pipes[0]);
$result = stream_get_contents($pipes[1]);
if (proc_close($stint) !== 0) {
    exit(1); // stint has printed the reason
}
echo $result, "\n";
