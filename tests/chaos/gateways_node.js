//  Sends with the SDK for JavaScript, or serves with sqs-consumer, for tests/e2e/e2e_gateways.sh.
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: node gateways_node.js send|serve

const crypto = require ("node:crypto");
const fs = require ("node:fs");
const timers = require ("node:timers/promises");
const { SQS } = require ("@aws-sdk/client-sqs");
const { Consumer } = require ("sqs-consumer");

const { RECORDS, SQS: endpoint } = process.env;
const role = process.argv [2];
const verbs = { Send: "send", Receive: "receive", Change: "extend", Delete: "delete" };

//  Consumers keep the retries of the SDK. A repeated send could duplicate a message.
const sqs = new SQS ({ endpoint, maxAttempts: role === "send" ? 1 : undefined });

function isTold (order) {
    return fs.existsSync (`${RECORDS}/${order}`);
}

//  Appends a line for each message of a call.
function record (verb, sent, input, output, outcome) {
    const start = `${crypto.randomBytes (6).toString ("hex")} ${sent} ${Date.now ()} ${verb}`;
    const isDelivery = verb === "receive" && outcome === "ok";
    for (const entry of isDelivery ? output.Messages ?? [] : input.Entries ?? [input]) {
        const failure = output.Failed?.find (each => each.Id === entry.Id);
        const fields = [failure ? (failure.SenderFault ? "refused" : "unknown") : outcome,
            entry.Body ?? entry.MessageBody, entry.ReceiptHandle,
            entry.VisibilityTimeout ?? input.VisibilityTimeout];
        fs.appendFileSync (`${RECORDS}/node.calls`,
            `${start} ${fields.map (field => field ?? "-").join (" ")}\n`);
    }
}

sqs.middlewareStack.add ((next, { commandName }) => async request => {
    const verb = verbs [commandName.match (/^.[a-z]+/) [0]];
    const sent = Date.now ();
    const answer = await next (request).catch (error => {
        const status = error.$metadata?.httpStatusCode;
        record (verb, sent, request.input, {}, status >= 400 && status < 500 ? "refused" : "unknown");
        throw error;
    });
    record (verb, sent, request.input, answer.output, "ok");
    return answer;
}, { step: "initialize" });

//  Sends single messages. Only a FIFO queue can recognize a message that is repeated.
async function send (QueueUrl) {
    const isFifo = QueueUrl.endsWith (".fifo");
    for (let number = 0; !isTold ("drain");) {
        const group = `node-${Math.floor (number / 20)}`;
        const message = isFifo ? { MessageBody: `fifo/${group}/${number % 20}`, MessageGroupId: group }
            : { MessageBody: `node/${number}` };
        const answer = await sqs.sendMessage ({ QueueUrl, ...message })
            .catch (error => console.log (error.message));
        if (answer || !isFifo)
            number++;
        await timers.setTimeout (200);
    }
}

//  Every fourth job takes longer than the visibility time-out, and so depends on the heartbeat.
async function serve (queueUrl) {
    let jobs = 0;
    async function handle (work) {
        if (jobs++ % 4 === 0 && !isTold ("drain"))
            await timers.setTimeout (5000);
        return work;
    }
    const consumer = Consumer.create ({
        sqs, queueUrl, batchSize: 10, waitTimeSeconds: 1, visibilityTimeout: 4, heartbeatInterval: 1,
        pollingWaitTimeMs: 50, suppressFifoWarning: true,
        [queueUrl.endsWith (".fifo") ? "handleMessageBatch" : "handleMessage"]: handle
    });
    consumer.on ("error", error => console.log (error.message));
    consumer.start ();
    while (!isTold ("stop"))
        await timers.setTimeout (100);
    consumer.stop ();
}

for (const queue of ["jobs", "jobs.fifo"]) {
    const url = `${endpoint}/000000000000/${queue}`;
    if (role === "send")
        send (url);
    else
        [url, url].forEach (serve);
}
