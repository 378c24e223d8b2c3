<?php
// A web application that welcomes new users by a mail, which a job puts into its outbox.
// SPDX-License-Identifier: MPL-2.0

declare(strict_types=1);

require __DIR__ . '/stint.php';

function answer(int $status, string $text): never
{
    http_response_code($status);
    header('Content-Type: text/plain; charset=utf-8');
    header('Content-Length: ' . strlen($text));  // shows the worker that nothing is missing
    exit($text);
}

function database(): PDO
{
    $database = new PDO('sqlite:' . getenv('WEBAPP_DATABASE'));
    $database->exec('CREATE TABLE IF NOT EXISTS outbox (task INTEGER PRIMARY KEY, address TEXT)');
    return $database;
}

// The visitor gets an answer as soon as the task is durable, and does not wait for the job.
function sign_up(string $address): never
{
    $task = stint_push('mail', $address, hash('sha256', $address));
    $task === null ? answer(503, "please try again\n") : answer(202, "task $task\n");
}

// A task is posted again if its answer was lost. Its number is the key of the outbox, so a
// second run adds no second mail.
function welcome(string $address): never
{
    if (!stint_is_signed(file_get_contents(getenv('WEBAPP_SECRET_FILE')), $address)) {
        answer(401, "wrong signature\n");
    }
    if (!filter_var($address, FILTER_VALIDATE_EMAIL)) {
        answer(422, "not a mail address\n");  // final: the task is dead
    }
    database()->prepare('INSERT OR IGNORE INTO outbox VALUES (?, ?)')
        ->execute([stint_header('Stint-Task'), $address]);
    answer(200, "welcomed $address\n");
}

function outbox(): never
{
    $lines = database()->query("SELECT task || ' ' || address || char(10) FROM outbox");
    answer(200, implode($lines->fetchAll(PDO::FETCH_COLUMN)));
}

// If PHP displays errors, it answers 200 after an exception, and the task would be done.
ini_set('display_errors', '0');

match ($_SERVER['REQUEST_METHOD'] . ' ' . $_SERVER['REQUEST_URI']) {
    'POST /signup' => sign_up(file_get_contents('php://input')),
    'POST /jobs/mail' => welcome(file_get_contents('php://input')),
    'GET /outbox' => outbox(),
    default => answer(404, "no such page\n"),
};
