//  sqs_policy: the statements that AddPermission and RemovePermission keep in a Policy
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_policy.h"

#include <stdlib.h>

#include "client/door/sqs/sqs_text.h"
#include "common/text/stint_text.h"

#define LABEL_MAX 80       //  Most characters of a label
#define ACTIONS_MAX 7      //  Most actions of a statement
#define ACCOUNT_DIGITS 12  //  Digits of an account

//  The actions that the owner of a queue can allow to others.
static const char *const s_shared [] = {
    "*",           "ChangeMessageVisibility",    "DeleteMessage", "GetQueueAttributes",
    "GetQueueUrl", "ListDeadLetterSourceQueues", "PurgeQueue",    "ReceiveMessage",
    "SendMessage"};

static bool
s_is_shared (const char *action)
{
    for (size_t at = 0; at < sizeof s_shared / sizeof s_shared [0]; at++)
        if (strcmp (s_shared [at], action) == 0)
            return true;
    return false;
}

//  Returns the policy of a record as a new object, whose Statement is a list.

static json_t *
s_load (const json_t *record, const char *arn)
{
    const char *text = json_string_value (
        json_object_get (json_object_get (record, "attributes"), "Policy"));
    json_t *policy = text ? json_loads (text, JSON_ALLOW_NUL, NULL)
                          : json_pack ("{ssss+}", "Version", "2008-10-17", "Id", arn,
                                       "/SQSDefaultPolicy");
    json_t *given = json_object_get (policy, "Statement");
    if (!json_is_array (given))
        json_object_set_new (policy, "Statement", json_pack ("[O*]", given));
    return policy;
}

//  Puts a policy into a record; one without statements is removed.

static void
s_save (json_t *record, const json_t *policy)
{
    json_t *attributes = json_object_get (record, "attributes");
    char *text = json_dumps (policy, JSON_COMPACT | JSON_ENSURE_ASCII);
    if (json_array_size (json_object_get (policy, "Statement")) > 0)
        json_object_set_new (attributes, "Policy", json_string (text));
    else
        json_object_del (attributes, "Policy");
    free (text);
}

//  Returns the index of the statement with a label, or the number of statements.

static size_t
s_find (const json_t *statements, const char *label)
{
    size_t at = 0;
    while (at < json_array_size (statements)
           && !stint_text_is (
               sqs_request_bytes (json_object_get (json_array_get (statements, at), "Sid")),
               label))
        at++;
    return at;
}

//  Returns the texts of a list with a prefix and a suffix: a new list, or a single text.

static json_t *
s_wrap (const json_t *texts, const char *prefix, const char *suffix)
{
    json_t *list = json_array ();
    for (size_t at = 0; at < json_array_size (texts); at++)
        json_array_append_new (
            list, json_pack ("s++", prefix, json_string_value (json_array_get (texts, at)),
                             suffix));
    json_t *value =
        json_incref (json_array_size (list) == 1 ? json_array_get (list, 0) : list);
    json_decref (list);
    return value;
}

static bool
s_check (const json_t *accounts, const json_t *actions, sqs_fault_t *fault)
{
    if (json_array_size (actions) == 0)
        sqs_fail (fault, SQS_MISSING, "The request must contain the parameter Actions.");
    if (json_array_size (actions) > ACTIONS_MAX)
        sqs_fail (fault, SQS_OVER_LIMIT, "A statement has at most %d actions.",
                  ACTIONS_MAX);
    for (size_t at = 0; at < json_array_size (actions); at++) {
        const char *action = json_string_value (json_array_get (actions, at));
        if (!s_is_shared (action))
            sqs_fail (fault, SQS_BAD_VALUE,
                      "AddPermission cannot allow the action \"%.80s\".", action);
    }
    bool valid = json_array_size (accounts) > 0;
    for (size_t at = 0; valid && at < json_array_size (accounts); at++) {
        const char *account = json_string_value (json_array_get (accounts, at));
        valid =
            strspn (account, "0123456789") == ACCOUNT_DIGITS && !account [ACCOUNT_DIGITS];
    }
    if (!valid)
        sqs_fail (fault, SQS_BAD_VALUE,
                  "AWSAccountIds must name at least one account, each with %d digits.",
                  ACCOUNT_DIGITS);
    return !fault->error;
}

bool
sqs_policy_add (json_t *record, const char *arn, const json_t *request, sqs_fault_t *fault)
{
    const char *label = sqs_request_need (request, "Label", fault);
    const json_t *accounts = sqs_request_texts (request, "AWSAccountIds", fault);
    const json_t *actions = sqs_request_texts (request, "Actions", fault);
    if (!label || !s_check (accounts, actions, fault))
        return false;
    if (!sqs_text_is_word (label, SQS_LETTERS, LABEL_MAX))
        return sqs_fail (fault, SQS_BAD_VALUE, "A Label has 1 to %d of A-Z a-z 0-9 _ -.",
                         LABEL_MAX);
    json_t *policy = s_load (record, arn),
           *statements = json_object_get (policy, "Statement");
    if (s_find (statements, label) < json_array_size (statements))
        sqs_fail (fault, SQS_BAD_VALUE,
                  "The policy already has a statement with the Label \"%s\".", label);
    else {
        json_array_append_new (
            statements,
            json_pack ("{sssss{so}soss}", "Sid", label, "Effect", "Allow", "Principal",
                       "AWS", s_wrap (accounts, "arn:aws:iam::", ":root"), "Action",
                       s_wrap (actions, "SQS:", ""), "Resource", arn));
        s_save (record, policy);
    }
    json_decref (policy);
    return !fault->error;
}

bool
sqs_policy_remove (json_t *record, const json_t *request, sqs_fault_t *fault)
{
    const char *label = sqs_request_need (request, "Label", fault);
    if (!label)
        return false;
    json_t *policy = s_load (record, ""),
           *statements = json_object_get (policy, "Statement");
    if (json_array_remove (statements, s_find (statements, label)) == 0)
        s_save (record, policy);
    else
        sqs_fail (fault, SQS_BAD_VALUE,
                  "The policy has no statement with the Label \"%.80s\".", label);
    json_decref (policy);
    return !fault->error;
}
