//  top_page: writes all that stint top can tell about one row
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TOP_PAGE_H
#define CLIENT_TOP_PAGE_H

#include "client/cli/top/top_state.h"
#include "client/library/stint_client.h"

//  Sets state->page to a text about the selected row, broken into lines of `width`
//  characters, or leaves it null if there is no row. Asks the broker for more: why tasks
//  wait, what a worker runs, how a task has failed.
void top_page_write (top_state_t *state, stint_client_t *client, size_t width);

//  After a new sample: writes the open page again, or adds to each worker on a screen of
//  this height what it runs.
void top_page_refresh (top_state_t *state, stint_client_t *client, size_t width,
                       size_t height);

//  Frees the text.
void top_page_close (top_state_t *state);

#endif
