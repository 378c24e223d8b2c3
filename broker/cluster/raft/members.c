//  members: the brokers that keep one journal together
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/members.h"

#include <string.h>

const member_t *
members_find (const members_t *self, uint64_t id)
{
    for (uint32_t index = 0; index < self->count; index++) {
        if (self->list [index].id == id)
            return &self->list [index];
    }
    return NULL;
}

const member_t *
members_at (const members_t *self, const char *address)
{
    for (uint32_t index = 0; index < self->count; index++) {
        if (strcmp (self->list [index].address, address) == 0)
            return &self->list [index];
    }
    return NULL;
}

//  Returns the place of an expected address, or how many there are.

static uint32_t
s_expected (const members_t *self, const char *address)
{
    uint32_t index = 0;
    while (index < self->expected_count && strcmp (self->expected [index], address) != 0)
        index++;
    return index;
}

static void
s_forget (members_t *self, const char *address)
{
    uint32_t index = s_expected (self, address);
    if (index == self->expected_count)
        return;
    self->expected_count--;
    memmove (self->expected [index], self->expected [index + 1],
             (self->expected_count - index) * sizeof self->expected [0]);
    memset (self->expected [self->expected_count], 0, sizeof self->expected [0]);
}

bool
members_put (members_t *self, uint64_t id, const char *address, bool votes)
{
    size_t size = strlen (address);
    uint32_t at = self->count;
    for (uint32_t index = 0; index < self->count; index++) {
        if (self->list [index].id == id)
            at = index;
        else if (strcmp (self->list [index].address, address) == 0)
            return false;
    }
    if (at == MEMBERS_MAX || size == 0 || size >= MEMBERS_ADDRESS)
        return false;
    member_t *member = &self->list [at];
    memset (member, 0, sizeof *member);
    member->id = id;
    member->votes = votes;
    memcpy (member->address, address, size);
    if (at == self->count)
        self->count++;
    s_forget (self, member->address);
    return true;
}

//  Notes that a member runs at another address. A member that had this address, and is
//  elsewhere as well, gets the former one until it is heard: no two may have the same.

static void
s_move (members_t *self, uint64_t id, const char *address)
{
    member_t *moved = NULL, *other = NULL;
    for (uint32_t index = 0; index < self->count; index++) {
        member_t *member = &self->list [index];
        moved = member->id == id ? member : moved;
        other = strcmp (member->address, address) == 0 ? member : other;
    }
    if (!moved)
        return;
    if (other)
        memcpy (other->address, moved->address, sizeof other->address);
    memset (moved->address, 0, sizeof moved->address);
    memcpy (moved->address, address, strlen (address));
    s_forget (self, moved->address);
}

bool
members_join (members_t *self, uint64_t id, const char *address, uint64_t records)
{
    if (members_find (self, id) || !members_put (self, id, address, false))
        return false;
    self->list [self->count - 1].records = records;
    return true;
}

void
members_remove (members_t *self, uint64_t id)
{
    for (uint32_t index = 0; index < self->count; index++) {
        if (self->list [index].id == id) {
            self->count--;
            memmove (&self->list [index], &self->list [index + 1],
                     (self->count - index) * sizeof (member_t));
            memset (&self->list [self->count], 0, sizeof (member_t));
            return;
        }
    }
}

//  Lets a broker join by itself at an address that no member has.

static void
s_expect (members_t *self, const char *address)
{
    size_t size = strlen (address);
    if (size == 0 || size >= MEMBERS_ADDRESS || self->expected_count == MEMBERS_MAX
        || members_at (self, address) || members_expects (self, address))
        return;
    memcpy (self->expected [self->expected_count++], address, size + 1);
}

bool
members_expects (const members_t *self, const char *address)
{
    return s_expected (self, address) < self->expected_count;
}

void
members_bootstrap (members_t *self, const char *const *list, uint32_t count)
{
    if (self->bootstrapped)
        return;
    self->bootstrapped = true;
    self->formed = members_voters (self) > count / 2;
    for (uint32_t index = 0; index < count; index++)
        s_expect (self, list [index]);
}

bool
members_formed (const members_t *self, uint32_t count)
{
    return self->bootstrapped ? self->formed : members_voters (self) > count / 2;
}

void
members_dismiss (members_t *self, const char *address)
{
    const member_t *member = members_at (self, address);
    s_forget (self, address);
    if (!member)
        return;
    memmove (&self->removed [1], &self->removed [0],
             (MEMBERS_REMOVED - 1) * sizeof self->removed [0]);
    self->removed [0] = member->id;
    members_remove (self, member->id);
}

bool
members_dismissed (const members_t *self, uint64_t id)
{
    for (uint32_t index = 0; index < MEMBERS_REMOVED; index++) {
        if (id != 0 && self->removed [index] == id)
            return true;
    }
    return false;
}

static uint64_t
s_records (uint64_t records)
{
    return records ? records : RECORD_FIRST;
}

uint64_t
members_records (const members_t *self, const char **oldest)
{
    uint64_t records = UINT64_MAX;
    for (uint32_t index = 0; index < self->count; index++) {
        if (s_records (self->list [index].records) >= records)
            continue;
        records = s_records (self->list [index].records);
        *oldest = self->list [index].address;
    }
    return records;
}

bool
members_outdate (const members_t *self, uint64_t records)
{
    const char *oldest;
    return self->count > 0 && s_records (records) < members_records (self, &oldest);
}

uint32_t
members_voters (const members_t *self)
{
    uint32_t voters = 0;
    for (uint32_t index = 0; index < self->count; index++)
        voters += self->list [index].votes;
    return voters;
}

bool
members_can_spare (const members_t *self, uint64_t id, uint32_t running)
{
    uint32_t voters = 0, votes = 0;
    for (uint32_t index = 0; index < self->count; index++) {
        bool counts = self->list [index].votes && self->list [index].id != id;
        voters += counts;
        votes += counts && (running >> index & 1);
    }
    return votes > voters / 2;
}

//  Makes the change that lets a running broker join. Returns false when it must not join,
//  or is a member.

static bool
s_join (members_t *self, const members_running_t *broker)
{
    if (members_find (self, broker->id) || members_dismissed (self, broker->id)
        || members_outdate (self, broker->records))
        return false;
    const member_t *other = members_at (self, broker->address);
    if (!other)
        return members_expects (self, broker->address)
               && members_join (self, broker->id, broker->address, broker->records);
    members_remove (self, other->id);
    s_expect (self, broker->address);
    return true;
}

//  Notes that a running member has another address than before. As long as it also seems to
//  run at the former one, that one stays. Returns false when there is nothing to note.

static bool
s_note_address (members_t *self, const members_running_t *running, size_t count,
                const members_running_t *broker)
{
    const member_t *member = members_find (self, broker->id);
    if (!member || strcmp (member->address, broker->address) == 0)
        return false;
    for (size_t index = 0; index < count; index++) {
        if (running [index].id == broker->id
            && strcmp (running [index].address, member->address) == 0)
            return false;
    }
    s_move (self, broker->id, broker->address);
    return true;
}

//  Notes which records the running members can read. Returns false when that is known.

static bool
s_note_records (members_t *self, const members_running_t *running, size_t count)
{
    for (size_t index = 0; index < count; index++) {
        uint64_t records = running [index].records;
        for (uint32_t at = 0; at < self->count; at++) {
            member_t *member = &self->list [at];
            if (member->id != running [index].id || members_outdate (self, records)
                || s_records (member->records) == s_records (records))
                continue;
            member->records = records;
            return true;
        }
    }
    return false;
}

bool
members_next (members_t *self, const members_running_t *running, size_t count)
{
    for (size_t index = 0; index < count; index++) {
        if (s_note_address (self, running, count, &running [index]))
            return true;
    }
    for (size_t index = 0; index < count; index++) {
        if (s_join (self, &running [index]))
            return true;
    }
    for (size_t index = 0; index < count; index++) {
        for (uint32_t at = 0; at < self->count; at++) {
            member_t *member = &self->list [at];
            if (member->id == running [index].id && running [index].current
                && !member->votes) {
                member->votes = true;
                if (members_voters (self) > (self->count + self->expected_count) / 2)
                    self->formed = true;
                return true;
            }
        }
    }
    return s_note_records (self, running, count);
}

void
members_write (const members_t *self, stint_writer_t *out)
{
    stint_write_array (out, self->count * 3);
    for (uint32_t index = 0; index < self->count; index++) {
        stint_write_number (out, self->list [index].id);
        stint_write_text (out, self->list [index].address);
        stint_write_boolean (out, self->list [index].votes);
    }
}

bool
members_read (members_t *self, stint_reader_t *reader)
{
    memset (self, 0, sizeof *self);
    uint32_t count = stint_read_array (reader);
    if (count > 3 * MEMBERS_MAX || count % 3 != 0)
        return false;
    for (uint32_t index = 0; index < count / 3; index++) {
        uint64_t id = stint_read_number (reader);
        stint_bytes_t text = stint_read_bytes (reader);
        char address [MEMBERS_ADDRESS] = "";
        if (text.size < MEMBERS_ADDRESS && text.size > 0)
            memcpy (address, text.data, text.size);
        bool votes = stint_read_boolean (reader);
        if (reader->bad || id == 0 || members_find (self, id)
            || !members_put (self, id, address, votes))
            return false;
    }
    return !reader->bad;
}

void
members_write_rest (const members_t *self, stint_writer_t *out)
{
    stint_writer_t rest = {NULL, 0, 0};
    uint32_t removed = 0;
    while (removed < MEMBERS_REMOVED && self->removed [removed])
        removed++;
    stint_write_array (&rest, 5);
    stint_write_boolean (&rest, self->bootstrapped);
    stint_write_boolean (&rest, self->formed);
    stint_write_array (&rest, self->expected_count);
    for (uint32_t index = 0; index < self->expected_count; index++)
        stint_write_text (&rest, self->expected [index]);
    stint_write_array (&rest, removed);
    for (uint32_t index = 0; index < removed; index++)
        stint_write_number (&rest, self->removed [index]);
    stint_write_array (&rest, self->count);
    for (uint32_t index = 0; index < self->count; index++)
        stint_write_number (&rest, self->list [index].records);
    stint_write_bytes (out, stint_writer_bytes (&rest));
    stint_writer_clear (&rest);
}

static bool
s_read_expected (members_t *self, stint_reader_t *reader)
{
    uint32_t count = stint_read_array (reader);
    for (uint32_t index = 0; index < count; index++) {
        stint_bytes_t text = stint_read_bytes (reader);
        char address [MEMBERS_ADDRESS] = "";
        if (text.size == 0 || text.size >= MEMBERS_ADDRESS)
            return false;
        memcpy (address, text.data, text.size);
        s_expect (self, address);
    }
    return count <= MEMBERS_MAX;
}

bool
members_read_rest (members_t *self, stint_bytes_t bytes)
{
    if (bytes.size == 0)
        return true;
    if (!stint_pack_valid (bytes, 3 * (MEMBERS_MAX + MEMBERS_REMOVED)))
        return false;
    stint_reader_t reader = stint_reader_of (bytes);
    uint32_t fields = stint_read_array (&reader);
    if (fields < 4)
        return false;
    self->bootstrapped = stint_read_boolean (&reader);
    self->formed = stint_read_boolean (&reader);
    if (!s_read_expected (self, &reader))
        return false;
    uint32_t removed = stint_read_array (&reader);
    for (uint32_t index = 0; index < removed && index < MEMBERS_REMOVED; index++)
        self->removed [index] = stint_read_number (&reader);
    uint32_t count = fields > 4 ? stint_read_array (&reader) : 0;
    for (uint32_t index = 0; index < count && index < self->count; index++)
        self->list [index].records = stint_read_number (&reader);
    return !reader.bad && removed <= MEMBERS_REMOVED;
}
