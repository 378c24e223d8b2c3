//  key_spread: waits until the brokers of a cluster have a change of a key
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/key_spread.h"

#include "common/net/stint_key_news.h"

#include <poll.h>
#include <time.h>

#define OLD_S 3        //  Age of the news when no broker writes them
#define LOOK_MS 50     //  Time between two looks at the news
#define KNOWN_MS 5000  //  Longest wait until the cluster knows the change
#define ALL_MS 2000    //  Further wait for brokers that may be off

//  Returns true when the broker of this machine does not run, or is stuck.

static bool
s_is_old (const stint_key_news_t *news)
{
    struct timespec now;
    clock_gettime (CLOCK_REALTIME, &now);
    return now.tv_sec - news->written_at > OLD_S;
}

key_spread_t
key_spread_await (const key_folder_t *folder, const char *public_key, bool revoked,
                  size_t *count, char *rest, size_t rest_size)
{
    stint_key_news_t news = {.why = ""};
    uint64_t change = 0;
    int left = KNOWN_MS;
    for (; left > 0; left -= LOOK_MS) {
        if (!stint_key_news_read (&news, folder->path))
            return KEY_SPREAD_ALONE;
        *count = news.broker_count;
        if (!change && (change = stint_key_news_find (&news, public_key, revoked)) > 0)
            left = ALL_MS;
        if (change && stint_key_news_have (&news, change, rest, rest_size) == *count)
            return KEY_SPREAD_ALL;
        if (!change && (news.why [0] || s_is_old (&news)))
            break;
        poll (NULL, 0, LOOK_MS);
    }
    if (change)
        return KEY_SPREAD_MOST;
    snprintf (rest, rest_size, "%s",
              news.why [0] ? news.why : "the broker of this machine does not answer");
    return KEY_SPREAD_NONE;
}
