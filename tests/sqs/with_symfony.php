<?php
//  Symfony Messenger with its transport for SQS, for tests/e2e/e2e_sqs_clients.sh.
//  SPDX-License-Identifier: MPL-2.0
//
//  Errors end the program. Messenger repeats a failed message by sending it again with a delay.

use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger;
use Symfony\Component\Messenger\Bridge\AmazonSqs\Transport\AmazonSqsTransportFactory;

require 'Symfony/Component/EventDispatcher/autoload.php';
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/AmazonSqs/autoload.php';

final class Letter
{
    public function __construct(public string $body) {}
}

//  Gives Messenger the same service for every name.
final class Only implements Psr\Container\ContainerInterface
{
    public function __construct(private object $service) {}
    public function get(string $id): object { return $this->service; }
    public function has(string $id): bool { return true; }
}

function record(string $name, string $body): void
{
    file_put_contents(getenv('RECORDS') . "/symfony.$name", "$body\n", FILE_APPEND);
}

function send(Messenger\Transport\TransportInterface $transport): void
{
    for ($number = 1; !file_exists(getenv('RECORDS') . '/stop'); $number++) {
        $letter = new Letter("$number " . getenv('TEXT'));
        $transport->send(new Messenger\Envelope($letter));
        record('accepted', $letter->body);
        usleep(100000);
    }
}

function serve(Messenger\Transport\TransportInterface $transport): void
{
    $failed = [];
    $handler = function (Letter $letter) use (&$failed) {
        if ((int) $letter->body % 5 === 0 && !isset($failed[$letter->body])) {
            $failed[$letter->body] = true;
            throw new RuntimeException('the first attempt fails');
        }
        record('handled', $letter->body);
    };
    $bus = new Messenger\MessageBus([new Messenger\Middleware\HandleMessageMiddleware(
        new Messenger\Handler\HandlersLocator([Letter::class => [$handler]]))]);
    $events = new EventDispatcher();
    $events->addSubscriber(new Messenger\EventListener\SendFailedMessageForRetryListener(
        new Only($transport), new Only(new Messenger\Retry\MultiplierRetryStrategy())));
    (new Messenger\Worker(['sqs' => $transport], $bus, $events))->run(['sleep' => 10000]);
}

$argv[1]((new AmazonSqsTransportFactory())->createTransport(
    str_replace('http:', 'sqs:', getenv('SQS')) . '/symfony?sslmode=disable&visibility_timeout=30',
    ['access_key' => getenv('AWS_ACCESS_KEY_ID'), 'secret_key' => getenv('AWS_SECRET_ACCESS_KEY')],
    new Messenger\Transport\Serialization\PhpSerializer()));
