//  sqs_list: the calls that find and describe queues
//  SPDX-License-Identifier: MPL-2.0
//
//  A list first gets the names of all groups, and then looks at some of them at a time, in
//  the order of their names, until its page is full. NextToken is the last group of a page.

#include "client/door/sqs/sqs_action.h"
#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"

#define PAGE_MAX 1000  //  Most queues of an answer
#define LOOKS 64       //  Groups that are looked at together

void
sqs_list_url (sqs_call_t *call)
{
    if (!sqs_call_read_queue_name (call, "QueueName"))
        return;
    sqs_call_add_queue_url (call, "QueueUrl", call->queue.name);
    sqs_lookup (call, SQS_LOOKUP_FRESH);
}

void
sqs_list_attributes (sqs_call_t *call)
{
    sqs_queue_write (call->found.record, call->queue.name, &call->found.counts,
                     call->region,
                     sqs_request_texts (call->request, "AttributeNames", &call->fault),
                     &call->answer, &call->fault);
}

void
sqs_list_tags (sqs_call_t *call)
{
    const char *key;
    json_t *value, *tags = json_object_get (call->found.record, "tags");
    if (json_object_size (tags) == 0)
        return;
    sqs_answer_map (&call->answer, "Tags", "Tag", "Key");
    json_object_foreach (tags, key, value)
    {
        sqs_answer_bytes (&call->answer, key, sqs_request_bytes (value));
    }
    sqs_answer_close (&call->answer);
}

//  ---------------------------------------------------------------------------------
//  Lists of queues

typedef struct {
    char group [SQS_GROUP_SIZE];  //  Name of the group
    char name [SQS_NAME_SIZE];    //  Name of its queue if that is in the list, or ""
} candidate_t;

typedef struct {
    const char *prefix;       //  Beginning of the names
    const char *token;        //  The groups sort behind this one
    bool sources;             //  Only queues whose dead letters go to the call's queue
    int64_t most;             //  MaxResults; 0: the client does not read pages
    uint64_t after;           //  Place in the broker's list of groups
    candidate_t *candidates;  //  Groups that may be such queues
    size_t count;             //  Their number
    size_t looked;            //  Candidates that were looked at
    size_t listed;            //  Of these, queues for the list
} list_t;

static void
s_clear (void *state)
{
    free (((list_t *) state)->candidates);
}

static size_t
s_room (const list_t *self)
{
    return self->most > 0 ? (size_t) self->most : PAGE_MAX;
}

static void
s_answer (sqs_call_t *call)
{
    const list_t *self = call->state;
    const char *last = NULL;
    if (self->listed == 0 && !self->sources)
        return;
    sqs_answer_list (&call->answer, self->sources ? "queueUrls" : "QueueUrls", "QueueUrl");
    for (size_t at = 0, count = 0; at < self->looked && count < s_room (self); at++) {
        if (!*self->candidates [at].name)
            continue;
        last = self->candidates [at].group;
        sqs_call_add_queue_url (call, NULL, self->candidates [at].name);
        count++;
    }
    sqs_answer_close (&call->answer);
    if (self->most > 0 && self->listed > s_room (self))
        sqs_answer_text (&call->answer, "NextToken", last);
}

static bool
s_has_prefix (const list_t *self, const char *name)
{
    return strncmp (name, self->prefix, strlen (self->prefix)) == 0;
}

static void
s_on_look (sqs_call_t *branch)
{
    sqs_call_t *call = branch->parent;
    list_t *self = call->state;
    candidate_t *candidate = branch->owner;
    if (branch->fault.error == SQS_UNAVAILABLE)
        call->fault = branch->fault;
    if (branch->fault.error || !s_has_prefix (self, branch->queue.name)
        || (self->sources && strcmp (branch->queue.dead_letters, call->queue.name) != 0))
        return;
    memcpy (candidate->name, branch->queue.name, sizeof candidate->name);
    self->listed++;
}

static void
s_look (sqs_call_t *call)
{
    list_t *self = call->state;
    bool more = self->looked < self->count && self->listed <= s_room (self);
    for (int count = 0; more && count < LOOKS && self->looked < self->count; count++) {
        candidate_t *candidate = &self->candidates [self->looked++];
        sqs_call_t *branch = sqs_call_branch (call, candidate->group, s_on_look, candidate);
        sqs_lookup (branch, SQS_LOOKUP_FRESH | SQS_LOOKUP_GROUP);
        sqs_call_run (branch, NULL);
    }
    call->next = more ? s_look : s_answer;
}

static int
s_compare (const void *one, const void *other)
{
    return strcmp (((const candidate_t *) one)->group,
                   ((const candidate_t *) other)->group);
}

static void
s_on_groups (sqs_call_t *call, const sqs_heard_t *heard)
{
    candidate_t next = {"", ""};
    list_t *self = call->state;
    stint_bytes_t groups = answer_elements (heard->fields, FIELD_GROUPS), group;
    if (!sqs_heard_well (heard, &call->fault))
        return;
    while (answer_next (&groups, &group)) {
        answer_text (group, FIELD_GROUP, next.group, sizeof next.group);
        //  A group with a dot may be that of a queue with another name
        if ((!s_has_prefix (self, next.group) && !strchr (next.group, '.'))
            || strcmp (next.group, self->token) <= 0)
            continue;
        self->candidates = stint_grow (self->candidates, self->count, sizeof (candidate_t));
        self->candidates [self->count++] = next;
    }
    if (answer_continues (heard->fields, &self->after))
        sqs_call_query (call, &(stint_query_t){.what = "groups", .after = self->after},
                        s_on_groups, 0);
    else if (self->candidates)
        qsort (self->candidates, self->count, sizeof (candidate_t), s_compare);
}

static void
s_list (sqs_call_t *call, bool sources)
{
    list_t *self = sqs_call_state (call, sizeof *self, s_clear);
    const char *prefix = sqs_request_text (call->request, "QueueNamePrefix", &call->fault);
    const char *token = sqs_request_text (call->request, "NextToken", &call->fault);
    self->prefix = prefix ? prefix : "";
    self->token = token ? token : "";
    self->sources = sources;
    self->most =
        sqs_request_number (call->request, "MaxResults", 1, PAGE_MAX, 0, &call->fault);
    if (!call->fault.error)
        sqs_call_query (call, &(stint_query_t){.what = "groups"}, s_on_groups, 0);
    call->next = s_look;
}

void
sqs_list_queues (sqs_call_t *call)
{
    s_list (call, false);
}

void
sqs_list_sources (sqs_call_t *call)
{
    s_list (call, true);
}
