<?php
// Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
// SPDX-License-Identifier: MPL-2.0

$payload = stream_get_contents(STDIN);
if ($payload === '') {
    fwrite(STDERR, "the payload is empty\n");
    exit(1);
}
echo strtoupper($payload);
