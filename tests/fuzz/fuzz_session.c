//  fuzz_session: a core with any sequence of messages, time spans, faults and crashes
//  SPDX-License-Identifier: MPL-2.0
//
//  An input is a list of steps of eight bytes each: an event, a session, and six bytes
//  from which the fields of a message are derived. Numbers in messages are often those of
//  existing tasks, fences and cursors, or close to them. The core runs without the rest
//  of the broker (core_fixture.h), with limits so small that all of them are reached. At
//  the end the tables of the core are checked, and two replays of the journal must both
//  give the same state.

#include "tests/fuzz/draw_mark.h"
#include "tests/fuzz/draw_step.h"
#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <string.h>

#define STEP 8     //  Bytes of a step
#define STEPS 512  //  Most steps of an input

typedef struct {
    rig_t *rig;
    const uint8_t *step;    //  Current step
    uint64_t chance;        //  Random state, initialized by each step
    uint64_t id;            //  Last chosen task
    uint64_t requests;      //  Last request number
    uint64_t sequence [4];  //  Next sequence number of each producer, if all pushes succeed
    bool stopped;           //  core_stop was called
} s_play_t;

static const char *const s_names [] = {"apples", "bread", "cheese", "dill", "eggs", ".bad"};

static const stp_command_t s_commands [] = {
    STP_PUSH,   STP_READY,  STP_RESULT,   STP_COLLECT, STP_BATCH,   STP_PUSH,
    STP_CREDIT, STP_CANCEL, STP_GROUP,    STP_QUERY,   STP_RETURN,  STP_HEARTBEAT,
    STP_BYE,    STP_RESULT, STP_READY,    STP_PUSH,    STP_COLLECT, STP_LOCK,
    STP_STATE,  STP_ERROR,  STP_PROGRESS, STP_WRITTEN, STP_RETRY,   STP_DROP,
};

#define COMMANDS (sizeof s_commands / sizeof s_commands [0])

//  Returns the next pseudorandom number, which is derived from the current step of the
//  input.

static uint64_t
s_draw (s_play_t *self, uint64_t limit)
{
    self->chance += 0x9e3779b97f4a7c15u;
    return stint_index_mix (self->chance) % limit;
}

//  ---------------------------------------------------------------------------------
//  Fields

//  Returns a task number, usually of an existing task.

static uint64_t
s_draw_id (s_play_t *self)
{
    const core_t *core = self->rig->core;
    if (core->tasks.tasks.used > 0 && s_draw (self, 8) > 0) {
        uint32_t slot = 1 + (uint32_t) s_draw (self, core->tasks.tasks.used);
        self->id = core->tasks.tasks.pool [slot].id;
        return self->id;
    }
    const uint64_t odd [] = {0, 1, core->next_id, core->next_id - 1, UINT64_MAX, 1 << 20};
    self->id = odd [s_draw (self, 6)];
    return self->id;
}

static uint64_t
s_draw_fence (s_play_t *self)
{
    const task_t *task = rig_task (self->rig, self->id);
    if (task && s_draw (self, 8) > 0)
        return task->fence;
    return s_draw (self, 2) ? self->rig->fence : s_draw (self, UINT64_MAX);
}

static uint64_t
s_draw_batch (s_play_t *self)
{
    const core_t *core = self->rig->core;
    if (core->batches.batches.used == 0 || s_draw (self, 8) == 0)
        return s_draw (self, 4);
    return core->batches.batches.pool [1 + s_draw (self, core->batches.batches.used)].id;
}

//  Returns a cursor or a count: a small number, a number near a limit, or an absurdly
//  large number.

static uint64_t
s_draw_count (s_play_t *self)
{
    const uint64_t odd [] = {0, 1, 65535, 65536, 65537, UINT32_MAX, INT64_MAX, UINT64_MAX};
    return s_draw (self, 4) > 0 ? s_draw (self, 12) : odd [s_draw (self, 8)];
}

static uint64_t
s_draw_delay (s_play_t *self)
{
    const uint64_t odd [] = {RECORD_SPAN_MAX, RECORD_SPAN_MAX + 1, UINT64_MAX, INT64_MAX};
    switch (s_draw (self, 8)) {
        case 0:
            return odd [s_draw (self, 4)];
        case 1:
        case 2:
            return s_draw (self, 5000);
        default:
            return 0;
    }
}

static const char *
s_draw_name (s_play_t *self)
{
    return s_names [s_draw (self, s_draw (self, 8) > 0 ? 3 : 6)];
}

static void
s_put_fields (s_play_t *self)
{
    static const char *const settings [] = {
        "max_tasks",    "max_bytes",    "max_attempts", "backoff", "backoff_max",
        "keep_results", "other",        "max_running",  "weight",  "paused",
        "draining",     "max_failures", "offers",       "max_dead"};
    stint_writer_t *out = &self->rig->header;
    stint_wire_field (out, 'f');
    uint32_t count = (uint32_t) s_draw (self, 3);
    stint_write_map (out, count);
    for (uint32_t index = 0; index < count; index++) {
        uint64_t name = s_draw (self, 14);
        stint_write_text (out, settings [name]);
        if (s_draw (self, 16) == 0)
            stint_write_nil (out);
        else if (name == 12)
            stint_write_text (out, s_draw (self, 8) ? "gpu=2 ann" : "gpu=");
        else
            stint_write_number (out, s_draw (self, 2) ? s_draw_count (self)
                                                      : s_draw_delay (self));
    }
}

//  Encodes the dependencies of a task: tasks, batches, and how these must end.

static void
s_draw_after (s_play_t *self, stint_writer_t *out, uint64_t which)
{
    static const char *const names [] = {"after", "after_batches", "when"};
    static const char *const whens [] = {"success", "failure", "any", "never"};
    stint_write_text (out, names [which]);
    if (which == 2) {
        stint_write_text (out, whens [s_draw (self, s_draw (self, 16) ? 3 : 4)]);
        return;
    }
    uint32_t count = (uint32_t) s_draw (self, 4);
    stint_write_array (out, count);
    for (uint32_t index = 0; index < count; index++) {
        if (which == 0 && s_draw (self, 4) == 0)
            stint_write_signed (out, -(int64_t) s_draw (self, 4));
        else
            stint_write_number (out, which == 0 ? s_draw_id (self) : s_draw_batch (self));
    }
}

//  Encodes valid and invalid metadata of a task.

static void
s_draw_meta (s_play_t *self, stint_writer_t *out)
{
    static const char *const texts [] = {"shop", "ann", "traceparent", "", "a\nb", "\xff"};
    uint32_t count = (uint32_t) s_draw (self, s_draw (self, 16) ? 3 : 18);
    stint_write_text (out, "meta");
    stint_write_map (out, count);
    for (uint32_t index = 0; index < 2 * count; index++) {
        if (s_draw (self, 32))
            stint_write_text (out, texts [s_draw (self, s_draw (self, 8) ? 3 : 6)]);
        else
            stint_write_number (out, index);
    }
}

#define NAME(name, ...) #name,
#define ONE(...) +1
#define NO_ROW(...)

//  Encodes valid and invalid options (terms) of a task.

static stint_bytes_t
s_draw_terms (s_play_t *self)
{
    static stint_writer_t out;
    static const char *const texts [] = {"", "ann", "bob", "replace", "gpu=1", "a\nb"};
    static const char *const names [] = {STINT_TASK_OPTIONS (NO_ROW, NAME, NAME)
                                             STINT_TASK_OPTIONS (NAME, NO_ROW, NO_ROW)};
    const size_t all = sizeof names / sizeof names [0];
    const size_t text_names = 0 STINT_TASK_OPTIONS (NO_ROW, ONE, ONE);
    uint32_t count = 1 + (uint32_t) s_draw (self, 3);
    out.size = 0;
    stint_write_map (&out, count);
    for (uint32_t index = 0; index < count; index++) {
        uint64_t name = s_draw (self, all + 7);
        if (name == all + 6) {
            s_draw_meta (self, &out);
            continue;
        }
        if (name >= all) {
            s_draw_after (self, &out, (name - all) / 2);
            continue;
        }
        stint_write_text (&out, s_draw (self, 32) ? names [name] : "other");
        bool text = name < text_names;
        if (text == (s_draw (self, 32) > 0))
            stint_write_text (&out, texts [s_draw (self, 16) ? s_draw (self, 5) : 5]);
        else
            stint_write_number (&out,
                                s_draw (self, 2) ? s_draw (self, 10) : s_draw_delay (self));
    }
    return stint_writer_bytes (&out);
}

//  Writes the optional fields of a lock: an attempt and a value.

static void
s_put_lock_terms (s_play_t *self)
{
    stint_writer_t *out = &self->rig->header;
    const tasks_t *tasks = &self->rig->core->tasks;
    uint64_t id = s_draw (self, 2) ? s_draw_id (self) : 0;
    stint_wire_field (out, 'f');
    stint_write_map (out, 4);
    stint_write_text (out, "delay");
    stint_write_number (out, s_draw_delay (self));
    stint_write_text (out, "task");
    stint_write_number (out, id);
    stint_write_text (out, "fence");
    stint_write_number (out, tasks->tasks.pool [tasks_find (tasks, id)].fence);
    stint_write_text (out, s_draw (self, 16) ? "value" : "other");
    stint_write_text (out, s_draw (self, 4) ? "here" : "");
}

//  Writes a field of LOCK, usually with the token of an existing holder. Returns false
//  for a field that has the same meaning in all commands.

static bool
s_put_lock_field (s_play_t *self, char letter)
{
    static const char *const asked [] = {"take",  "keep",  "put",   "release",
                                         "break", "lease", "renew", "set"};
    const locker_pool_t *lockers = &self->rig->core->locks.lockers;
    uint64_t slot = lockers->used > 0 ? 1 + s_draw (self, lockers->used) : 0;
    if (letter == 'o')
        rig_text (self->rig, 'o', asked [s_draw (self, s_draw (self, 8) > 0 ? 7 : 8)]);
    else if (letter == 'i' && slot && s_draw (self, 8) > 0)
        rig_number (self->rig, 'i', lockers->pool [slot].token);
    else if (letter == 'f')
        s_put_lock_terms (self);
    else if (letter == 'd' && s_draw (self, 8) > 0)
        rig_number (self->rig, 'd', 1 + s_draw (self, 5000));
    else
        return false;
    return true;
}

//  Writes the options of a take.

static void
s_put_take_options (s_play_t *self)
{
    static const char *const names [] = {"at_once", "orders", "create", "other"};
    stint_writer_t *out = &self->rig->header;
    uint32_t count = (uint32_t) s_draw (self, 3);
    stint_wire_field (out, 'f');
    stint_write_map (out, 1 + count);
    stint_write_text (out, "lease");
    stint_write_number (out, s_draw (self, 2) ? s_draw (self, 20000) : s_draw_delay (self));
    for (uint32_t index = 0; index < count; index++) {
        stint_write_text (out, names [s_draw (self, s_draw (self, 16) ? 3 : 4)]);
        stint_write_number (out, s_draw (self, 4));
    }
}

//  The operations of LEASE, with their fields.

static const struct {
    const char *name;
    const char *letters;
} s_leases [] = {{"take", "rogcdfwn"}, {"take", "rogcf"}, {"forget", "roga"},
                 {"keep", "rogt"},     {"end", "rogt"},   {"delete", "rogt"},
                 {"return", "rogt"},   {"other", "rogt"}};

//  Writes a field of LEASE. Returns false for a field that has the same meaning in all
//  commands.

static bool
s_put_lease_field (s_play_t *self, char letter)
{
    //  Each operation has request numbers of its own. Otherwise an answer that waits for
    //  the disk could look like one that does not
    const uint64_t first = (uint64_t) 1 << 32, operation = self->step [3] % 8;
    if (letter == 'o')
        rig_text (self->rig, 'o', s_leases [operation].name);
    else if (letter == 'r')
        rig_number (self->rig, 'r', first + 8 * s_draw (self, 4) + operation);
    else if (letter == 'a')
        rig_number (self->rig, 'a', first + 8 * s_draw (self, 4));
    else if (letter == 'f')
        s_put_take_options (self);
    else
        return false;
    return true;
}

//  Writes a field that has a meaning of its own in a command. Returns false for another
//  one.

static bool
s_put_own_field (s_play_t *self, stp_command_t command, char letter)
{
    if (letter == 'o' && command == STP_BATCH && s_draw (self, 8) > 0)
        rig_text (self->rig, 'o', "seal");
    else if (letter == 'o' && command == STP_COLLECT)
        rig_text (self->rig, 'o', "keep");
    else if (command == STP_LEASE)
        return s_put_lease_field (self, letter);
    else
        return command == STP_LOCK && s_put_lock_field (self, letter);
    return true;
}

//  Writes one field of a message, with a value that suits the field.

static void
s_put_field (s_play_t *self, char letter)
{
    //  Listing tasks looks up each number, and each crash skips a million numbers
    bool dear = self->rig->core->next_id > CORE_ID_AHEAD && s_draw (self, 32) > 0;
    const char *const asked [] = {
        "ping",   "status", "groups", "workers", "batches", dear ? "task" : "tasks",
        "output", "other",  "set",    "remove"};
    rig_t *rig = self->rig;
    uint64_t number = s_draw (self, 4);
    const char *const groups [] = {s_draw_name (self), s_draw_name (self), "bread", "dill"};
    switch (letter) {
        case 'g':
            rig_text (rig, 'g', s_draw_name (self));
            break;
        case 'n':
            rig_text (rig, 'n', s_draw_name (self));
            break;
        case 'o':
            rig_text (rig, 'o', asked [s_draw (self, 10)]);
            break;
        case 'h':
            rig_groups (rig, groups, (uint32_t) number + 1);
            break;
        case 'f':
            s_put_fields (self);
            break;
        case 'q':
            stint_wire_field (&rig->header, 'q');
            stint_write_raw (&rig->header, s_draw_terms (self));
            break;
        case 'i':
            rig_number (rig, 'i', s_draw_id (self));
            break;
        case 'b':
            rig_number (rig, 'b', s_draw_batch (self));
            break;
        case 'p':
            rig_number (rig, 'p', self->step [2] % 4);
            break;
        case 's':
            number = self->sequence [self->step [2] % 4];
            rig_number (rig, 's', s_draw (self, 8) > 0 ? number : s_draw_count (self));
            break;
        case 'd':
            rig_number (rig, 'd', s_draw_delay (self));
            break;
        case 'r':
            rig_number (rig, 'r', s_draw (self, 2) ? ++self->requests : self->requests);
            break;
        case 'w':
            rig_number (rig, 'w', s_draw (self, 32) > 0 ? 100 + s_draw (self, 6) : 0);
            break;
        default:
            rig_number (rig, letter, s_draw_count (self));
    }
}

//  Writes the list of tasks, attempts or results that a message contains.

static void
s_put_list (s_play_t *self, stp_command_t command)
{
    static char large [STINT_INLINE_MAX + 100];
    rig_t *rig = self->rig;
    uint32_t count = (uint32_t) s_draw (self, command == STP_PUSH ? 5 : 4);
    if (s_draw (self, 64) == 0)
        count = 80;
    memset (large, 'l', sizeof large);
    rig_list (rig);
    for (uint32_t index = 0; index < count; index++) {
        stint_item_t item = {.id = s_draw_id (self), .fence = s_draw_fence (self)};
        item.verdict = (uint32_t) s_draw (self, 3) * (uint32_t) s_draw (self, 3);
        item.delay = s_draw_delay (self);
        if (command == STP_PROGRESS)
            item.number = (uint32_t) s_draw (self, STINT_NOTE_DONE + 20);
        size_t size = s_draw (self, 4) > 0 ? s_draw (self, 20) : s_draw (self, 400);
        if (s_draw (self, 16) == 0 && rig->frame_count < 7)
            size = sizeof large;
        item.body = (stint_bytes_t){(const uint8_t *) large, size};
        if (command == STP_PUSH && s_draw (self, 4) == 0)
            item.terms = s_draw_terms (self);
        rig_item (rig, command, &item);
    }
    if (command == STP_PUSH)
        self->sequence [self->step [2] % 4] += count;
}

//  ---------------------------------------------------------------------------------
//  Steps

static bool
s_is_there (const s_play_t *self, uint32_t session)
{
    const session_pool_t *sessions = &self->rig->core->sessions.sessions;
    return session >= 1 && session <= sessions->used && sessions->pool [session].used;
}

//  Sends a message, usually with the required fields of its command and some optional
//  fields.

static void
s_send (s_play_t *self, uint32_t session, stp_command_t command)
{
    static const char *const wanted [] = {
        [STP_PUSH] = "rgpst",    [STP_BATCH] = "rgn",  [STP_COLLECT] = "rbck",
        [STP_CANCEL] = "ri",     [STP_GROUP] = "rogf", [STP_QUERY] = "ro",
        [STP_READY] = "rwhct",   [STP_CREDIT] = "c",   [STP_RESULT] = "rt",
        [STP_RETURN] = "t",      [STP_PROGRESS] = "t", [STP_ERROR] = "em",
        [STP_RETRY] = "r",       [STP_DROP] = "r",     [STP_WRITTEN] = "rft",
        [STP_LOCK] = "ronwicxf",
    };
    static const char more [] = "bilxnkgadcuyzq";
    char letters [32] = "";
    bool many = command == STP_CANCEL || command == STP_RETRY || command == STP_DROP;
    bool one_task = (command == STP_COLLECT || many) && self->step [3] % 3 == 0;
    const char *usual = command <= STP_ERROR ? wanted [command] : NULL;
    if (command == STP_BATCH && self->step [3] % 2)
        usual = self->step [3] % 4 == 1 ? "rgno" : "rgnf";
    if (command == STP_COLLECT && self->step [3] % 3 == 1)
        usual = "rbcko";
    if (many && self->step [3] % 3 == 1)
        usual = self->step [3] % 2 ? "rg" : "rgxb";
    if (command == STP_LOCK && self->step [3] % 2)
        usual = self->step [3] % 4 == 1 ? "ronwdcx" : "roni";
    if (command == STP_LEASE)
        usual = s_leases [self->step [3] % 8].letters;
    if (usual)
        snprintf (letters, sizeof letters, "%s", one_task ? "ri" : usual);
    size_t count = strlen (letters);
    if (s_draw (self, 3) == 0) {
        char extra = more [s_draw (self, sizeof more - 1)];
        if (!strchr (letters, extra))
            letters [count++] = extra;
    }
    if (s_draw (self, 16) == 0 && count > 0) {
        count--;
        letters [s_draw (self, count + 1)] = letters [count];
    }
    rig_begin (self->rig, command);
    for (size_t index = 0; index < count; index++) {
        if (letters [index] == 't')
            s_put_list (self, command);
        else if (!s_put_own_field (self, command, letters [index]))
            s_put_field (self, letters [index]);
    }
    //  Sometimes one byte is changed
    stint_writer_t *header = &self->rig->header;
    if (s_draw (self, 32) == 0) {
        if (self->rig->list)
            stint_write_array_close (header, self->rig->list, self->rig->list_count);
        self->rig->list = 0;
        header->data [s_draw (self, header->size)] = (uint8_t) s_draw (self, 256);
    }
    rig_send (self->rig, session);
}

static void
s_open (s_play_t *self)
{
    uint32_t session = core_open (self->rig->core, self->rig->now, NULL);
    if (session)
        self->rig->peers [session]++;
}

static void
s_let_pass (s_play_t *self)
{
    static const int64_t spans [] = {0,    1,     10,    500,     999,     1000, 2999,
                                     3000, 10000, 60000, 3600000, 3700000, 100,  86400000};
    rig_pass (self->rig, spans [self->step [2] % 14]);
}

static void
s_disk (s_play_t *self)
{
    rig_t *rig = self->rig;
    switch (self->step [2] % 4) {
        case 0:
            rig->keeps_up = !rig->keeps_up;
            break;
        case 1:
            rig_seal (rig);
            break;
        case 2:
            rig_commit (rig, rig->durable + s_draw (self, rig->sealed - rig->durable + 1));
            break;
        default:
            rig->slack = (uint64_t) self->step [3] * 64;
            journal_set_slack (core_journal (rig->core), rig->slack);
    }
}

static void
s_crash (s_play_t *self)
{
    rig_t *rig = self->rig;
    rig_crash (rig, rig->durable + s_draw (self, rig->sealed - rig->durable + 1));
    memset (rig->peers, 0, sizeof rig->peers);
    self->stopped = false;
}

static void
s_operate (s_play_t *self)
{
    rig_t *rig = self->rig;
    record_settings_t settings = {.max_tasks = s_draw (self, 9), .backoff = 1};
    switch (self->step [2] % 5) {
        case 0:
            core_drain (rig->core);
            break;
        case 1:
            core_forgive (rig->core, 1 + (int64_t) s_draw (self, 10000));
            break;
        case 2:
            core_set_group (rig->core, s_names [s_draw (self, 5)], &settings);
            break;
        case 3:
            if (effects_room (rig->effects) >= EFFECTS_EVENT)
                core_stop (rig->core, rig->now, rig->effects);
            self->stopped = true;
            rig_seal (rig);
            rig_commit (rig, rig->sealed);
            break;
        default:
            core_audit (rig->core);
    }
}

static void
s_step (s_play_t *self)
{
    uint32_t session = self->step [1] % 9;
    uint8_t what = self->step [0];
    if (self->stopped)
        s_crash (self);
    if (what < 22 * 9) {
        stp_command_t command = s_commands [what % COMMANDS];
        //  A broker refuses STATE and ERROR alike, so most of these steps are better used
        if ((command == STP_STATE || command == STP_ERROR) && self->step [4] % 8 > 0)
            command = STP_LEASE;
        if (s_is_there (self, session))
            s_send (self, session, command);
    }
    else if (what < 206)
        s_open (self);
    else if (what < 222)
        s_let_pass (self);
    else if (what < 232)
        s_disk (self);
    else if (what < 236)
        s_crash (self);
    else if (what < 242 && s_is_there (self, session) && what % 2)
        session_end (self->rig->core, session);
    else if (what < 242 && s_is_there (self, session))
        core_cut_off (self->rig->core, self->rig->now, session);
    else if (what < 248)
        s_operate (self);
    else if (s_is_there (self, session)) {
        (self->step [6] % 4 == 3 ? draw_mark : draw_step) (self->rig, self->chance);
        rig_send (self->rig, session);
    }
    //  Most steps are followed by a turn, and some by another message
    if (!self->stopped && self->step [7] % 4 > 0)
        rig_turn (self->rig);
    rig_deaf (self->rig);
}

//  Makes the whole journal durable, and replays it twice.

static void
s_end (s_play_t *self)
{
    rig_t *rig = self->rig;
    if (!self->stopped)
        rig_turn (rig);
    core_audit (rig->core);
    for (int count = 0; count < 2; count++) {
        rig_seal (rig);
        rig_commit (rig, rig->sealed);
        rig_crash (rig, rig->sealed);
        core_audit (rig->core);
        rig_pass (rig, 4000);
        core_audit (rig->core);
    }
}

int
fuzz_session (const uint8_t *data, size_t size)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = limits.above = 64;
    limits.groups = 4;
    limits.batches = 3;
    limits.producers = 3;
    limits.sessions = 8;
    limits.pasts = 16;
    limits.events = 4;
    limits.waiting_max = 30000;
    limits.memory_max = 20000;
    limits.block = 100;  //  Makes most pushes too large for one record
    limits.defaults =
        (record_settings_t){.list = {40, 40000, 3, 1000, 60000, 20000, 0, 1, 0}};
    s_play_t self = {.rig = rig_new (&limits), .sequence = {1, 1, 1, 1}};
    size_t steps = size / STEP < STEPS ? size / STEP : STEPS;
    for (size_t step = 0; step < steps; step++) {
        self.step = data + step * STEP;
        memcpy (&self.chance, self.step, sizeof self.chance);
        s_step (&self);
    }
    s_end (&self);
    rig_destroy (&self.rig);
    return 0;
}
