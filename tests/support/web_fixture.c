//  web_fixture: answers of a broker, for tests of stint-web
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/web_fixture.h"

static void
s_put (stint_writer_t *out, const char *name, uint64_t number)
{
    stint_write_text (out, name);
    stint_write_number (out, number);
}

web_snapshot_t *
web_fixture_snapshot (int64_t at, uint64_t epoch, const web_fixture_group_t *groups)
{
    stint_writer_t out = {NULL, 0, 0};
    uint32_t count = 0;
    stint_write_map (&out, 4);
    stint_write_text (&out, "version");
    stint_write_text (&out, "0.1.0");
    s_put (&out, "epoch", epoch);
    s_put (&out, "workers", 2);
    stint_write_text (&out, "groups");
    size_t where = stint_write_array_open (&out);
    for (; groups [count].name; count++) {
        const web_fixture_group_t *group = &groups [count];
        stint_write_map (&out, 6);
        stint_write_text (&out, "group");
        stint_write_text (&out, group->name);
        s_put (&out, "ready", group->ready);
        s_put (&out, "oldest", group->oldest);
        s_put (&out, "surprise", 7);
        s_put (&out, "pushed", group->pushed);
        s_put (&out, "finished", group->finished);
    }
    stint_write_array_close (&out, where, count);
    web_snapshot_t *self = web_snapshot_new ();
    web_snapshot_add (self, stint_writer_bytes (&out));
    web_snapshot_seal (self);
    self->at = at;
    self->epoch = epoch;
    stint_writer_clear (&out);
    return self;
}

void
web_fixture_show (web_board_t *board, int64_t at, uint64_t epoch,
                  const web_fixture_group_t *groups)
{
    web_ask_t *ask = web_ask_new (WEB_ASK_SNAPSHOT);
    ask->snapshot = web_fixture_snapshot (at, epoch, groups);
    web_board_take (board, ask);
    web_ask_destroy (&ask);
}
