//  peer: a connection to the broker, which is made again whenever it is lost
//  SPDX-License-Identifier: MPL-2.0
//
//  Follows section 6 of common/PROTOCOL.md: heartbeats, pauses, and several brokers.

import net from "node:net";

import { findBroker, mayFollow, parseEndpoint, splitBrokers } from "./address.mjs";
import { Curve } from "./curve.mjs";
import { readKey } from "./key.mjs";
import { pack, unpack } from "./msgpack.mjs";
import {
    BYE, CONNECT_MS, ELECTION_WAITS, HEADER_MOST, HEARTBEAT, HEARTBEAT_MS, LIVENESS, RECONNECT_MAX,
    RECONNECT_MS,
} from "./protocol.mjs";
import { show } from "../text.mjs";
import { clearInterval, monotonic, nextTick, setInterval } from "../timers.mjs";
import { COMMAND, Feeder, MORE, greet, head, listen, ready } from "./zmtp.mjs";

const TICK = 100; //  Milliseconds between two looks at the clock
const CONNECT_MAX_MS = 10_000; //  The address of a replaced pod may never answer
const CLOSING = 1000; //  Unsent bytes keep the process running, so they are dropped after this silence
const FAILURES_SILENT = 4; //  Pauses before the user is told

//  The states of a peer. Messages can be sent from OPEN on.
const CLOSED = 0; //  By its owner, for good
const PAUSED = 1; //  It has no connection, and waits for the next one
const CONNECTING = 2; //  Until the end of the handshake
const OPEN = 3;
const GREETED = 4; //  The broker has introduced itself on this connection
const RENEWING = 5; //  The connection ends, and the same broker gets a new one without a pause

const uncork = (socket) => socket.uncork();

//  Returns the milliseconds before the next connection, after `failed` earlier pauses. `chance` is
//  any random whole number, and changes the wait by up to a fifth.
export function backoff(failed, chance = Math.floor(Math.random() * 2 ** 32)) {
    const wait = Math.min(RECONNECT_MS * 2 ** failed, RECONNECT_MAX);
    return wait - Math.floor(wait / 5) + (chance % (Math.floor((wait * 2) / 5) + 1));
}

//  Returns the first frame of a message.
export function encode(command, fields) {
    const header = Buffer.concat([Buffer.of(0x53, 0x54, 0x50, 1, command), pack(fields)]);
    if (header.length > HEADER_MOST)
        throw new RangeError(`the options of a request have ${header.length} bytes, and at most ` +
            `${HEADER_MOST} are possible`);
    return header;
}

//  A subclass has begin (), which sends everything that a new connection needs, and
//  hear (command, fields, frames) for each message.
export class Peer {
    #state = PAUSED;
    #socket;
    #curve;
    #first; //  The command of the first message on this connection
    #leader; //  The endpoint that a standby has named
    #learned; //  The last leader that is not on the list; it is tried after the others
    #last; //  The broker that has served last
    #tried = new Set(); //  Brokers that have failed since the last pause
    #failed = 0; //  Pauses since a broker was heard
    #timeouts = new Map(); //  Unanswered connections to each broker since then
    #again = 0; //  When the pause is over
    #standby = ""; //  Text of the last standby, for people
    #fault = ""; //  Why this connection ends, and
    #trouble = ""; //  why the last one has ended
    #ticked = monotonic();
    #sent = 0;
    #heard = 0;
    #began = 0;

    constructor(endpoint, keyFile = process.env.STINT_KEY_FILE, log = console) {
        this.brokers = splitBrokers(endpoint ?? findBroker(keyFile));
        this.endpoint = this.#last = this.brokers[0]; //  The one in use
        this.keyFile = keyFile;
        this.log = log;
        this.known = 0; //  When a broker was heard last, on any connection
        this.beat = HEARTBEAT_MS; //  Milliseconds between heartbeats
        this.patience = HEARTBEAT_MS * LIVENESS; //  Silence until the broker counts as lost
        if (keyFile) this.#secure(readKey(keyFile, this.endpoint)); //  Throws for a bad key
        this.#connect(monotonic());
        this.clock = setInterval(() => this.tick(), TICK);
    }

    //  Whether messages can be sent.
    get ready() {
        return this.#state >= OPEN;
    }

    //  Over ipc a key is only named: see ready ().
    #secure(key) {
        return this.endpoint.startsWith("tcp:") && new Curve(key);
    }

    //  Returns false if this program was busy for so long that it may not have read messages
    //  that have arrived. The silence is then not the fault of the broker.
    tick() {
        const now = monotonic();
        const late = now - this.#ticked > 5 * TICK;
        const exposed = this.#isExposed();
        //  The broker's time-out runs on, so an exposed peer only waits until it has read again
        if (late && !exposed) this.#heard += now - this.#ticked;
        const read = late && exposed ? this.#ticked : now;
        this.#ticked = now;
        if (this.#state === PAUSED && now >= this.#again) this.#connect(now);
        const several = this.brokers.length > 1 || this.#learned;
        const other = !this.ready && several; //  It may answer sooner
        const timeouts = this.#timeouts.get(this.endpoint) ?? 0;
        const patience = Math.min(other ? CONNECT_MS * 2 ** timeouts : Infinity, this.patience);
        const early = exposed && this.patience > 2 * this.beat ? this.beat : 0;
        if (read > this.#heard + patience - early) {
            if (other && this.#socket && !this.#socket.destroyed)
                this.#timeouts.set(this.endpoint, timeouts + 1);
            if (exposed) this.#state = RENEWING;
            this.#fail("it is silent");
        }
        if (this.#socket?.connecting && now > this.#heard + CONNECT_MAX_MS) this.#fail("it is silent");
        if (now > this.#sent + this.beat) this.remind();
        return !late;
    }

    //  Returns whether the early times of common/net/stint_peer.h apply.
    #isExposed() {
        const isUp = this.ready && this.known > this.#began;
        return isUp && this.endpoint.startsWith("tcp:") && this.holdsTasks();
    }

    //  Tells the broker that this peer is alive.
    remind() {
        this.send(HEARTBEAT, {});
    }

    #connect(now) {
        [this.#heard, this.#sent, this.#began] = [now, now, now];
        [this.#state, this.#leader, this.#first] = [CONNECTING, undefined, undefined];
        let key;
        try { //  The key is read each time, because it may have been replaced
            key = this.keyFile && readKey(this.keyFile, this.endpoint);
            this.#curve = key && this.#secure(key);
        } catch (error) {
            this.#fault = error.message;
            this.#lose();
            return;
        }
        const socket = net.connect(parseEndpoint(this.endpoint)).unref();
        const command = (body) => {
            socket.write(head(COMMAND, body.length));
            socket.write(body);
        };
        const feeder = new Feeder(listen((frames) => this.#take(frames), this.#curve, command));
        socket.on("data", (chunk) => {
            this.#heard = monotonic();
            try {
                const refused = `it refuses the ${this.#curve ? "key" : "connection"}`;
                if (!feeder.feed(chunk)) this.#fail(refused);
                else if (this.#heard > this.#sent + this.beat / 4 && this.#isExposed()) this.remind();
            } catch (error) { //  It may have been an answer: a new connection asks again
                this.log?.warn(show(`stint: ${this.endpoint}: ${error.message}`));
                this.#fail(error.message);
            }
        });
        const bare = this.endpoint.startsWith("tcp:") && !this.#curve;
        this.#fault = `it closes the connection${bare ? "; it may need a key" : ""}`;
        socket.on("error", ({ code, message }) => {
            if (code !== "ECONNRESET") this.#fault = message;
        });
        socket.on("close", () => socket === this.#socket && this.#lose());
        this.#socket = socket;
        socket.write(greet(this.#curve ? "CURVE" : "NULL"));
        command(this.#curve ? this.#curve.hello() : ready(key?.["public-key"]));
    }

    #fail(trouble) {
        if (!this.#socket || this.#socket.destroyed) return;
        this.#fault = trouble;
        this.#socket.destroy();
    }

    //  Such a peer reconnects within a second, or a restarted broker gives its tasks away.
    holdsTasks() {
        return false;
    }

    #lose() {
        const renews = this.#state === RENEWING;
        [this.#socket, this.#state, this.#trouble] = [undefined, PAUSED, this.#fault];
        if (renews) [this.#last, this.#tried] = [this.endpoint, new Set()];
        if (renews || this.#turn()) {
            this.#connect(monotonic());
            return;
        }
        const urgent = this.#standby || this.holdsTasks();
        const failed = urgent ? Math.min(this.#failed, ELECTION_WAITS) : this.#failed;
        this.#again = monotonic() + backoff(failed);
        if (++this.#failed === FAILURES_SILENT) this.log?.warn(`stint: ${show(this.explain())}`);
    }

    //  Returns why there is no connection, for people.
    explain() {
        if (this.#standby) return this.#standby;
        const more = this.#trouble && `: ${this.#trouble}`;
        return `no broker answers at ${this.brokers}${more}`;
    }

    //  Turns to the next broker. Returns false when all have failed: then a pause is due.
    #turn() {
        const hasServed = this.known > this.#began + RECONNECT_MS; //  Skips a broker that is stopping
        if (hasServed) [this.#last, this.#tried] = [this.endpoint, new Set()];
        this.#tried.add(this.endpoint);
        const place = this.brokers.indexOf(this.endpoint);
        const at = Math.max(place, 0);
        const leader = this.brokers.filter((broker) => broker === this.#leader);
        const learned = place >= 0 && this.#learned ? [this.#learned] : [];
        const listed = [...this.brokers.slice(at), ...this.brokers.slice(0, at)];
        const next = [...leader, ...listed, ...learned].find((broker) => !this.#tried.has(broker));
        this.endpoint = next ?? leader[0] ?? this.#last;
        if (!next) this.#tried.clear();
        return Boolean(next);
    }

    //  Returns whether the message was sent. If it was not, begin has to send it.
    send(command, fields, frames = []) {
        return this.ready && this.write([encode(command, fields), ...frames]);
    }

    //  Sends the frames of a message. Returns false without a connection.
    write(frames) {
        if (!this.ready) return false;
        const socket = this.#socket;
        this.#first ??= frames[0][4];
        socket.cork();
        frames.forEach((body, at) => {
            const more = at < frames.length - 1 ? MORE : 0;
            const bytes = this.#curve ? this.#curve.seal(more, body) : body;
            socket.write(head(this.#curve ? 0 : more, bytes.length));
            socket.write(bytes);
        });
        nextTick(uncork, socket);
        this.#sent = monotonic();
        return true;
    }

    close() {
        clearInterval(this.clock);
        this.send(BYE, {});
        const socket = this.#socket;
        [this.#socket, this.#state] = [undefined, CLOSED];
        if (socket?.connecting) socket.destroy();
        else socket?.end().setTimeout(CLOSING, () => socket.destroy());
    }

    #take([header, ...frames]) {
        if (!header) {
            if (this.#state !== CONNECTING) return;
            this.#state = OPEN;
            this.begin();
            return;
        }
        const command = header[4];
        const fields = header.length > 5 ? unpack(header.subarray(5)) : {};
        if (command === BYE && fields.o === "standby") {
            this.#leader = fields.n;
            this.#standby = `${this.endpoint} is a standby`;
            if (fields.n && !this.brokers.includes(fields.n)) this.#learn(fields.n);
            else if (fields.n) this.#standby += `, and its leader ${fields.n} does not answer`;
            this.#fail("it is a standby");
            return;
        }
        this.known = this.#heard;
        [this.#failed, this.#standby] = [0, ""];
        if (this.#timeouts.size > 0) this.#timeouts.clear();
        if (fields.u) [this.beat, this.patience] = [fields.u, fields.u * fields.y];
        if (command === BYE && this.ready && this.#first === HEARTBEAT) this.#reopen();
        else if (command === BYE || fields.e === "stopping") this.#fail(fields.m || "it is stopping");
        else if (command !== HEARTBEAT) this.hear(command, fields, frames);
        else if (fields.u) this.#greet();
    }

    //  The broker answers BYE to the heartbeat of a client that has sent no request, which is no failure.
    //  A ping instead would count against the connections of the key. The connection is not kept,
    //  because the broker does not tell such a client that its key was replaced.
    #reopen() {
        this.#state = RENEWING;
        this.#fail("");
    }

    #learn(leader) {
        this.#standby += `, the leader is ${leader}`;
        if (mayFollow(this.endpoint, leader, this.keyFile)) this.#learned = leader;
        else this.#standby += ": name all brokers of the cluster";
    }

    //  The broker introduces itself again when it had forgotten this peer.
    #greet() {
        if (this.#state === GREETED) this.renew();
        else if (this.#state === OPEN) this.#state = GREETED;
    }

    renew() {}
}
