//  The SDK for JavaScript and sqs-consumer, for tests/e2e/e2e_sqs_clients.sh.
//  SPDX-License-Identifier: MPL-2.0
//
//  The SDK compares the MD5 digests of all bodies. It repeats a request only for half a second,
//  so errors of the server are expected while the broker is down. Other errors end the program.

const fs = require ("node:fs");
const timers = require ("node:timers/promises");
const { SQS } = require ("@aws-sdk/client-sqs");
const { Consumer } = require ("sqs-consumer");

const { RECORDS, TEXT } = process.env;
const sqs = new SQS ({ endpoint: process.env.SQS });

function record (name, body) {
    fs.appendFileSync (`${RECORDS}/node.${name}`, `${body}\n`);
}

function tolerate (error, status) {
    if (!(status >= 500))
        throw error;
    console.log (error.message);
}

async function send (QueueUrl) {
    for (let number = 1; !fs.existsSync (`${RECORDS}/stop`); number++) {
        const MessageBody = `${number} ${TEXT}`;
        await sqs.sendMessage ({ QueueUrl, MessageBody }).then (
            () => record ("accepted", MessageBody),
            error => tolerate (error, error.$metadata?.httpStatusCode));
        await timers.setTimeout (100);
    }
}

//  After a failure of the handler, sqs-consumer sets the visibility time-out to 0. That call is
//  refused if the time-out has ended before.
function serve (queueUrl) {
    const consumer = Consumer.create ({
        sqs, queueUrl, batchSize: 10, terminateVisibilityTimeout: true,
        messageSystemAttributeNames: ["ApproximateReceiveCount"],
        async handleMessage (message) {
            if (parseInt (message.Body) % 5 === 0 && message.Attributes.ApproximateReceiveCount === "1")
                throw new Error ("the first attempt fails");
            record ("handled", message.Body);
            return message;
        }
    });
    consumer.on ("error", error => {
        if (error.code !== "MessageNotInflight")
            tolerate (error, error.statusCode);
    });
    consumer.start ();
}

sqs.createQueue ({ QueueName: "node", Attributes: { VisibilityTimeout: "3" } })
    .then (queue => ({ send, serve }) [process.argv [2]] (queue.QueueUrl));
