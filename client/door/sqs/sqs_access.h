//  sqs_access: decides from the head of a request whether the door reads its body
//  SPDX-License-Identifier: MPL-2.0
//
//  A door with keys checks signatures. A door without keys accepts any signature, but only
//  from a process of its own user or of root. A page of another site runs as that user, so:
//
//  - A request needs the header Authorization with the scheme of SQS. A browser sends that
//    only after a request with OPTIONS has allowed it, and the door refuses these.
//  - A request with the header Origin comes from a page, and is refused.
//  - Host must name this machine, against DNS rebinding (web_access.h).
//  - A request must not come through a proxy, which may run as that user, too.

#ifndef CLIENT_SQS_ACCESS_H
#define CLIENT_SQS_ACCESS_H

#include "client/door/sqs/sqs_signature.h"

#define SQS_HOST_MAX 260  //  Most bytes of the header Host

//  Checks the head of a request, and reads its signature. `keyed`: the door has keys.
//  `trusted`: the process at the other end may use a door without keys. `wall_s` is the
//  time in seconds since 1970. Returns false with an error in `fault`.
bool sqs_access_admit (const sqs_head_t *head, bool keyed, bool trusted, int64_t wall_s,
                       sqs_signature_t *signature, sqs_fault_t *fault);

#endif
