//  audit_news: logs dead tasks and lost workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_AUDIT_NEWS_H
#define BROKER_AUDIT_NEWS_H

#include "broker/core/state/news.h"

//  Writes a line for each event of the core. The log limits their number, escapes control
//  characters and cuts long texts.
void audit_news (core_t *core);

#endif
