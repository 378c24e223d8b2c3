//  batch_fixture: a client with an open batch, at a fake broker
//  SPDX-License-Identifier: MPL-2.0

#ifndef TESTS_BATCH_FIXTURE_H
#define TESTS_BATCH_FIXTURE_H

#include "client/library/stint_client.h"
#include "tests/support/fake_broker.h"

#define BATCH 6  //  Number of the batch

//  Called in the script of the fake broker: expects a message that opens a batch, and
//  answers with the number of tasks in the batch.
void batch_open_answer (fake_t *fake, uint64_t count, uint64_t cursor);

//  Called in the test: creates a client with the given timeout, which opens a batch at
//  the fake broker.
void batch_open (fake_t *fake, const char *name, int timeout_ms, stint_client_t **client,
                 stint_batch_t **batch);

//  Expects the client to return the results `from` to `to` in order, each of them once.
void batch_take (stint_batch_t *batch, uint32_t from, uint32_t to);

//  Waits until the fake broker's script has ended, and destroys the broker, the batch and
//  the client.
void batch_end (fake_t *fake, stint_client_t *client, stint_batch_t *batch);

#endif
