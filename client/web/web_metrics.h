//  web_metrics: the text for Prometheus
//  SPDX-License-Identifier: MPL-2.0
//
//  The text has the format of Prometheus 0.0.4. Most metrics have a label `group`. A broker
//  can have more groups than a monitoring system can take, so groups above a limit are
//  reported as one, with the name "_other", which no group can have.

#ifndef CLIENT_WEB_METRICS_H
#define CLIENT_WEB_METRICS_H

#include "client/web/web_board.h"

//  Writes all metrics. Without a snapshot, there are only those of this program.
void web_metrics_print (const web_board_t *board, int64_t now, FILE *file);

#endif
