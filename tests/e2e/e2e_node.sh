#!/bin/bash
#  Tests the package for Node as users install it, and runs the tests in tests/node.
#  SPDX-License-Identifier: MPL-2.0
#
#  The examples of its pages run outside of the tree, over a socket and over TCP with a key.
#
#    STINT_BIN    directory of the programs       (.build/release)
#    NODE         the Node to test                (node)
#    ONLY         only files of tests with this in their names   (all)
#    JEST         the version of Jest             (30)
#    TSX          the version of tsx              (4)
#    TYPES        directory with the types of Node        (/usr/share/nodejs/@types, of Debian)
#
#  Tier: clients
#  Needs: nodejs npm node-typescript node-tweetnacl esbuild tzdata registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_node
. tests/e2e/install.sh
. tests/e2e/programs.sh
node=${NODE:-node} package=$PWD/client/node limit=${TEST_TIMEOUT}s
export STINT_KEYS=$home/keys TMPDIR=$home NODE_NO_WARNINGS=1
unset STINT_KEY_FILE NODE_PATH
[[ $node != /* ]] || PATH=${node%/*}:$PATH  # for npm, and the commands that it installs

#  Installs the package into two folders, from its own folder and from its archive, without
#  any download.
install_package ()
{
    local npm=(npm --offline --no-audit --no-fund --cache "$home/npm")
    mkdir "$home/folder" "$home/archive"
    (cd "$home/folder" && "${npm[@]}" install "$package" && cd "$home/archive" &&
        "${npm[@]}" pack "$package" && "${npm[@]}" install ./stint-*.tgz) \
        > "$home/npm.log" 2>&1
}

#  Writes each example of the pages to a file: tests, those that serve, those that end, and modules
#  whose first line names their file.
write_examples ()
{
    awk -v folder="$1" '
        /^```js$/ { text = ""; inside = 1; next }
        /^```$/ && inside {
            inside = 0
            name = text ~ /await (app.)?serve/ ? "/worker" : "/client"
            name = text ~ /node:test/ ? "/test" : name
            name = folder name sprintf("%02d", ++count) ".mjs"
            if (text ~ /^[/][/] [a-z]+[.]mjs\n/)
                name = folder "/" substr(text, 4, index(text, "\n") - 4)
            printf "%s", text > name
            close(name)
        }
        inside { text = text $0 "\n" }' client/node/{README,TESTING}.md common/docs/node.md
    echo 'export default (payload) => payload + " is solved";' > "$1/solve.mjs"
}

#  Runs the examples in a folder, and compares what they print.
run_examples ()
{
    local workers=() file
    write_examples "$1"
    for file in "$1"/worker*.mjs; do
        begin_watched worker "$node" "$file"
        workers+=("$last")
    done
    begin_watched worker "$node" "$1/node_modules/.bin/stint-node" "$1/jobs.mjs" --slots 4
    workers+=("$last")
    #  A client prints a warning if its group has no worker yet
    await 'all workers are connected' says "^.[^{]*\"workers\":${#workers[@]}," stint --json status
    : > "$home/printed"
    for file in "$1"/client*.mjs; do
        timeout "$TEST_TIMEOUT" "$node" "$file" >> "$home/printed" 2>&1 ||
            fail "$file ends with $?: $(cat "$home/printed")"
    done
    [ "$(cat "$home/printed")" = $'7\nPHOTO.JPG\n1 A\n2 B\n3 C\nalpha' ] ||
        fail "the examples print: $(cat "$home/printed")"
    for file in "$1"/test*.mjs; do
        timeout "$TEST_TIMEOUT" "$node" "$file" > "$home/printed" 2>&1 || fail "$file: $(cat "$home/printed")"
    done
    [ "$(stint push solve x --wait --timeout "$limit")" = 'x is solved' ] || fail 'no module is served'
    [ "$(stint push order '{"card": "visa", "user": "ann"}' --wait --timeout "$limit")" = 'visa-1' ] ||
        fail 'no steps run'
    [ "$(stint push pay x --wait --timeout "$limit")" = 'invoice sent' ] || fail 'no step is caught'
    [ "$(stint push sums '{"function": "add", "args": [1, 2]}' --wait --timeout "$limit")" = 3 ] ||
        fail 'a shell cannot push a call'
    [ "$(stint push mail '{"function": "welcome", "args": ["ann"]}' --wait --timeout "$limit")" = \
        '"sent to ann"' ] || fail 'the command serves no app'
    kill -TERM "${workers[@]}"
    for worker in "${workers[@]}"; do
        end "$worker"
        [ "$code" = 0 ] || fail "a worker ends with exit code $code"
    done
}

#  The secret half of a key must not appear in anything that a program prints.
keep_secret ()
{
    local secret
    secret=$(sed -n 's/.*secret-key = "\(.*\)"/\1/p' "$STINT_KEY_FILE")
    [ ${#secret} = 40 ] || fail 'the key file has no secret'
    cat > "$home/archive/print.mjs" <<'END'
import { inspect } from "node:util";
import { Client } from "stint";
const client = new Client();
await client.ping();
console.log(client, inspect(client, { showHidden: true, depth: 9, customInspect: false }));
await client.close();
END
    timeout "$TEST_TIMEOUT" "$node" "$home/archive/print.mjs" > "$home/printed" 2>&1 || fail 'nothing is printed'
    grep -q 'connected: true' "$home/printed" || fail "the client prints $(cat "$home/printed")"
    ! grep -qF -- "$secret" "$home/printed" || fail 'the client prints its secret key'
}

#  A key that may only push can wait for results, and leaves nothing at the broker.
push_only ()
{
    stint -q key new ann > "$home/ann.key" || fail 'there is no second key'
    cat > "$home/archive/push.mjs" <<'END'
import { Client } from "stint";
const client = new Client(undefined, { keyFile: process.argv[2] });
const tasks = await client.pushAll("echo", ["a".repeat(20 << 20), "b"]);
for (const task of tasks) console.log((await client.wait(task)).length);
console.log(await client.result(tasks[1]).catch(({ code }) => code));
await client.close();
END
    start_worker echo --broker "ipc://$home/broker.sock" --coproc cat --lines
    timeout "$TEST_TIMEOUT" "$node" "$home/archive/push.mjs" "$home/ann.key" > "$home/printed" 2>&1
    [ "$(tr '\n' ' ' < "$home/printed")" = '20971520 1 unknown ' ] ||
        fail "a key for pushes prints $(cat "$home/printed")"
    [ "$(count_log broker 'peer.denied')" = 0 ] || fail 'the broker denies what a wait does'
    murder "$last"
}

#  A key that may only serve the group is enough to record steps.
serve_only ()
{
    stint -q key new worker --role worker --serve order > "$home/worker.key" ||
        fail 'there is no key for a worker'
    STINT_KEY_FILE=$home/worker.key begin_watched order "$node" \
        "$(grep -l '"order"' "$home"/archive/worker*.mjs)"
    [ "$(stint push order '{"card": "visa", "user": "ann"}' --wait --timeout "$limit")" = 'visa-1' ] ||
        fail 'a worker with a key of its own records no steps'
    murder "$last"
}

#  Packed into one file by esbuild, a worker, a lock and a client with a key work as both kinds of
#  modules. The bundle has one copy of the package.
check_bundles ()
{
    local format
    cat > "$home/archive/one.mjs" << 'END'
(async () => {
    const { Client, serve } = await import("stint");
    if (require("stint").Client !== Client) throw new Error("there are two copies");
    const leave = new AbortController();
    const client = new Client();
    const serving = serve("packed", (payload) => `${payload} is packed`, { signal: leave.signal });
    await client.lock("packed", async () =>
        console.log(String(await client.wait(await client.push("packed", process.argv[2])))));
    await client.close();
    leave.abort();
    await serving;
})();
END
    for format in cjs esm; do
        esbuild "$home/archive/one.mjs" --bundle --platform=node --log-level=error \
            --format="$format" --outfile="$home/$format/one.${format/esm/mjs}" || fail "no $format"
        (cd "$home/$format" && timeout "$TEST_TIMEOUT" "$node" one.* "$format" 2>&1) > "$home/printed"
        grep -qx "$format is packed" "$home/printed" ||
            fail "a bundle as $format prints $(cat "$home/printed")"
    done
}

#  Expects a client to say why it gets no answer: refused TEXT ENDPOINT KEY_FILE
refused ()
{
    cat > "$home/archive/refused.mjs" <<'END'
import { Client } from "stint";
const [reason, endpoint, keyFile] = process.argv.slice(2);
//  A time-out has no reason until the broker has reacted
const client = new Client(endpoint, { keyFile, timeout: 700, log: null });
while (await client.ping().then(() => false, (error) => {
    if (error.name !== "TimedOut" || error.message.includes(reason)) throw error;
    console.log(error.message);
    return true;
}));
END
    timeout "$TEST_TIMEOUT" "$node" "$home/archive/refused.mjs" "$@" > "$home/printed" 2>&1 &&
        fail "$3 is accepted"
    grep -q -- "$1" "$home/printed" || fail "not \"$1\", but $(cat "$home/printed")"
}

#  Checks the types of the package. Debian's Node has the types of Node; for another one, npm gets a
#  version that Debian's TypeScript can read.
check_types ()
{
    types=${TYPES:-/usr/share/nodejs/@types}
    [ -d "$types/node" ] || types=$home/types/node_modules/@types
    [ -d "$types/node" ] || npm install --no-audit --no-fund --prefer-offline \
        --prefix "$home/types" @types/node@18.11.18 > "$home/types.log" 2>&1 || return
    local tsc=(tsc --noEmit --strict --target es2022 --types node --typeRoots "$types")
    cp tests/node/jest/types.cts "$home/archive"
    "${tsc[@]}" --module nodenext --moduleResolution nodenext tests/node/*.mts \
        "$home/archive/types.cts" > "$home/types.log" &&
        "${tsc[@]}" --module commonjs --lib es2022 --skipLibCheck "$home/archive/types.cts" \
            > "$home/types.log"
}

#  Checks the types with the newest TypeScript, which needs a newer Node than Debian's.
check_newest_types ()
{
    local tools=$PWD/.build/typescript
    install_once with_npm "$tools" typescript@7 @types/node@26
    "$tools/node_modules/.bin/tsc" --noEmit --strict --module nodenext --types node \
        --typeRoots "$tools/node_modules/@types" tests/node/*.mts "$home/archive/types.cts" \
        > "$home/types.log" || fail 'the types do not fit the newest TypeScript'
}

#  Expects a worker to refuse a call as tests/node/typescript/jobs.ts does: serve_typescript COMMAND...
serve_typescript ()
{
    local group=typescript-$((++typescripts)) said
    GROUP=$group begin_watched "$group" env --chdir "$project" "$@"
    said=$(stint push "$group" '{"function": "greet", "args": ["ann"]}' --attempts 2 --backoff 1h \
        --wait --timeout "$limit" 2>&1)
    [[ $said = *'ann true true'* ]] || fail "in ${project##*/}, $*: $said"
    kill -TERM "$last"
    end "$last"
    [ "$code" = 0 ] || fail "in ${project##*/}, $* ends with exit code $code"
}

#  Runs TypeScript in both kinds of projects: compiled by tsc, through tsx, and stripped by a Node
#  that can do so. Stripping does not translate `import`, so its CommonJS is the output of tsc.
check_typescript ()
{
    local tools=$PWD/.build/tsx command=../node_modules/stint/stint-node.mjs typescripts=0
    local kind project flags tsx=$PWD/.build/tsx/node_modules/tsx/dist/cli.mjs
    install_once with_npm "$tools" "tsx@${TSX:-4}"
    ln -s "$tools/node_modules/tsx" "$home/archive/node_modules"
    for kind in module commonjs; do
        cp -r tests/node/typescript "$home/archive/$kind"
        echo "{ \"type\": \"$kind\" }" > "$home/archive/$kind/package.json"
    done
    tsc --strict --skipLibCheck --target es2022 --module nodenext --types node --typeRoots "$types" \
        "$home"/archive/{module,commonjs}/*.ts > "$home/types.log" || fail 'tsc refuses a project'
    for project in "$home"/archive/{module,commonjs}; do
        serve_typescript "$node" main.js handler.js
        serve_typescript "$node" "$tsx" main.ts handler.ts
        cp "$project"/{jobs,stripped}.ts
        [[ $project = */module ]] ||
            sed 's/let hooked/&: boolean/' "$project/jobs.js" > "$project/stripped.ts"
        for flags in --slots=1 --processes; do
            serve_typescript "$node" "$command" jobs.js "$flags"
            serve_typescript "$node" --import tsx "$command" jobs.ts "$flags"
            serve_typescript "$node" "$tsx" "$command" jobs.ts "$flags"
            [ "$("$node" -p 'Boolean(process.features.typescript)')" = false ] ||
                serve_typescript "$node" "$command" stripped.ts "$flags"
        done
    done
}

#  Runs tests/node/jest in a CommonJS project with the installed package: with Jest's default loader,
#  and in its mode for ES modules. Jest reports a handle that stays open, and then does not end.
check_jest ()
{
    local tools=$PWD/.build/jest project=$home/archive
    local run=(timeout $((3 * TEST_TIMEOUT)) env --chdir "$project" "$node")
    local jest=("$tools/node_modules/jest/bin/jest.js" --cacheDirectory "$home/jest"
        --detectOpenHandles --testTimeout "${TEST_TIMEOUT}000")
    install_once with_npm "$tools" "jest@${JEST:-30}" @opentelemetry/api@1
    cp tests/node/jest/* "$project"
    cp -r "$tools/node_modules/@opentelemetry" "$project/node_modules"
    {
        "${run[@]}" "${jest[@]}" --testRegex 'require[.]test' &&
            "${run[@]}" --experimental-vm-modules "${jest[@]}" --testRegex 'import[.]test'
    } > "$home/jest.log" 2>&1 && ! grep -q 'open handle' "$home/jest.log"
}

#  Counts the tests of a program that has ended with $code: report NAME
report ()
{
    local log=$home/$1.log count
    [ "$code" = 0 ] || fail "$1: $(grep -A 20 '^not ok' "$log" || tail "$log")"
    ! grep -E '^ok .* # (SKIP|TODO)' "$log" || fail "$1 omits a test"
    count=$(grep -c '^ok' "$log") || fail "$1 reports no test"
    echo "$1: $count tests, $(tail -n 1 "$log")"
    passed=$((passed + count))
}

install_package || fail 'the package cannot be installed'
check_types || fail 'the types do not fit'
check_jest || fail "under Jest: $(cat "$home/jest.log")"
take_ports
address=tcp://127.0.0.1:$port
stint -q key init --address "$address" || fail 'the broker gets no key'
stint -q key new beta --role operator > "$home/beta.key" || fail 'there is no key'
start_broker --listen "$address" --listen "$STINT_BROKER" --liveness 100
run_examples "$home/folder"
if [ "$("$node" -p process.features.require_module)" = true ]; then
    check_newest_types
    check_typescript
fi
(
    unset STINT_BROKER
    export STINT_KEY_FILE=$home/beta.key
    run_examples "$home/archive"
    keep_secret
    check_bundles
    push_only
    serve_only
    stint -q key new gone > "$home/gone.key" && stint -q key revoke gone || fail 'no key is revoked'
    refused 'it refuses the key' "$address" "$home/gone.key"
    refused 'it may need a key' "$address" ''
    grep -v broker-key "$home/gone.key" > "$home/half.key"
    refused 'is not a stint key file: it has no broker-key' "$address" "$home/half.key"
) || exit

passed=0
for file in tests/node/*.test.mjs; do
    [[ ${file##*/} = *"${ONLY:-}"* ]] || continue
    begin_program "${file##*/}" "$node" --test-reporter tap "$file"
done
await_programs 0
echo "Node $("$node" --version): examples, keys, types, TypeScript, Jest and bundles;" \
    "$passed passed, 0 failed, 0 skipped"
