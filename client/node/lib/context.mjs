//  context: keeps what a task stores in any AsyncLocalStorage away from other tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  Before Node 24, enterWith changes the running asynchronous resource, and all later ones inherit
//  from that. So each task needs a resource of its own; AsyncLocalStorage.snapshot shares one.

import { AsyncResource } from "node:async_hooks";

//  Without hasRef, Jest reports a resource as an open handle until it is garbage collected.
class Resource extends AsyncResource {
    hasRef() {
        return false;
    }
}

//  Calls a function in a copy of the caller's context, and returns what it returns.
export const isolate = (work) => new Resource("stint").runInAsyncScope(work);

//  The values that all storages have when it is created.
export class Context {
    #resource = new Resource("stint");

    //  Calls a function in a copy of this context, and returns what it returns.
    run(work) {
        return this.#resource.runInAsyncScope(isolate, undefined, work);
    }
}
