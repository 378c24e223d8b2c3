"""An app of Celery with its SQS transport, for tests/e2e/e2e_sqs_clients.sh."""
#  SPDX-License-Identifier: MPL-2.0
import os
import urllib.parse

import celery

from records import bodies, fails_once, record

app = celery.Celery(broker=f"sqs://{urllib.parse.urlsplit(os.environ['SQS']).netloc}")
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=50,
                broker_transport_options={"visibility_timeout": 30, "polling_interval": 0.1})


@app.task(bind=True)
def handle(self, body):
    if fails_once(body) and self.request.retries == 0:
        raise self.retry(countdown=0.2)
    record("celery.handled", body)


def send():
    for body in bodies():
        handle.delay(body)
        record("celery.accepted", body)
