//  web_histogram: how long tasks have waited and run, and how long the disk has taken
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker counts durations in buckets, for each group since the broker started. Groups
//  without time series of their own are added up as in web_history.h: their sum is a
//  counter, which begins at zero with this program and never falls.

#ifndef CLIENT_WEB_HISTOGRAM_H
#define CLIENT_WEB_HISTOGRAM_H

#include <stdio.h>

#include "client/web/web_history.h"

typedef struct web_histograms web_histograms_t;

//  Creates an empty set of histograms, or destroys it and sets the pointer to null.
web_histograms_t *web_histograms_new (void);
void web_histograms_destroy (web_histograms_t **self_p);

//  Adds a page of the answer to the query "histograms".
void web_histograms_add (web_histograms_t *self, stint_bytes_t answer);

//  Replaces the older set *self_p, which can be null, by a newer one, and takes it. What
//  the groups without time series of their own have added in between goes into their sum.
void web_histograms_renew (web_histograms_t **self_p, web_histograms_t *newer,
                           const web_snapshot_t *snapshot, const web_history_t *history);

//  Writes the histograms for Prometheus.
void web_histograms_print (const web_histograms_t *self, const web_snapshot_t *snapshot,
                           const web_history_t *history, FILE *file);

#endif
