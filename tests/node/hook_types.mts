//  Uses the types of hooks, for tsc --strict
//  SPDX-License-Identifier: MPL-2.0

import { instrument } from "../../client/node/opentelemetry.mjs";
import { aroundAttempt, aroundPush } from "../../client/node/stint.mjs";

const removers: (() => void)[] = [
    instrument(),
    aroundAttempt((payload, next) => next().finally(() => console.log(payload.attempt))),
    aroundPush(async (push, next) => {
        push.meta.tenant = push.group;
        // @ts-expect-error: metadata is text
        push.meta.size = push.count;
        await next();
        console.log(push.tasks.length);
    }),
];
for (const remove of removers) remove();
