//  Tests the private broker of "stint/testing"
//  SPDX-License-Identifier: MPL-2.0

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Client } from "../../client/node/stint.mjs";
import { privateBroker } from "../../client/node/testing.mjs";
import { BIN, PACKAGE, folder, scenario, startNode, until } from "./scene.mjs";

process.env.PATH = `${BIN}:${process.env.PATH}`;

//  Tells whether the folder of a broker, or a process that names it, still exists.
function isLeft(address) {
    const home = dirname(address.slice("ipc://".length));
    const lines = spawnSync("cat /proc/[0-9]*/cmdline", { shell: true, maxBuffer: Infinity }).stdout;
    return existsSync(home) || lines.includes(home);
}

scenario("each broker is empty and leaves nothing", async () => {
    process.env.STINT_KEY_FILE = `${folder}/production.key`;
    const before = { ...process.env };
    for (const payload of ["a", "b"]) {
        const broker = await privateBroker();
        const client = new Client();
        await client.push("mail", payload);
        const tasks = [];
        for await (const task of client.ls({ group: "mail" })) tasks.push(task);
        assert.equal(tasks.length, 1);
        await client.close();
        assert.ok(isLeft(broker.endpoint));
        await broker.close();
        assert.deepEqual({ ...process.env }, before);
        await until("nothing is left", () => !isLeft(broker.endpoint));
    }
});

for (const [how, last] of [["ends", ""], ["is killed", 'process.kill(process.pid, "SIGKILL");']])
    scenario(`a broker that is not closed ends with a process that ${how}`, async () => {
        const program = startNode(`const { privateBroker } = await import("${new URL("testing.mjs", PACKAGE)}");
            const { endpoint } = await privateBroker();
            await new Promise((written) => process.stdout.write(endpoint, written));
            ${last}`);
        await program.ended;
        assert.match(program.text, /^ipc:\S*$/);
        await until("nothing is left", () => !isLeft(program.text));
    });

scenario("a wrong flag is reported", () => assert.rejects(privateBroker("--colour"), /exit code [0-9]+: .*--colour/s));

scenario("a missing program differs from one for another system", async () => {
    const { PATH } = process.env;
    process.env.PATH = folder;
    await assert.rejects(privateBroker(), /neither in this package nor in/);
    //  A missing interpreter gives the same error as a missing C library
    writeFileSync(`${folder}/stint-broker`, "#!/lib/none\n", { mode: 0o755 });
    await assert.rejects(privateBroker(), /cannot run on this machine.*glibc/);
    process.env.PATH = PATH;
});
