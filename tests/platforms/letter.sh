#!/bin/bash
#  Streams the words of a real language model to a browser, while worker, gateway and leader are killed.
#  SPDX-License-Identifier: MPL-2.0
#
#    PICTURES     a folder for pictures of the page           (optional)
#
#  The libraries and the model are installed into .build/letter, and kept for the next run.
#
#  Tier: platforms
#  Needs: cluster chromium chromium-driver curl jq

# tests/e2e/scene.sh and cluster_scene.sh assign variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh letter stint-web
. tests/e2e/cluster_scene.sh
. tests/e2e/install.sh
take_ports
tools=$PWD/.build/letter
python=$tools/programs/bin/python
api=http://127.0.0.1:$port/api site=http://127.0.0.1:$((port + 1))
export HF_HOME=$tools/hub HF_HUB_DISABLE_TELEMETRY=1 STINT_KEYS=$home/keys no_proxy=127.0.0.1
export PYTHONPATH=$PWD/client/python:$PWD/examples/model:$PWD/tests/page PYTHONDONTWRITEBYTECODE=1
unset HF_HUB_CACHE STINT_KEY_FILE
STINT_BROKER=$(places broker 1 2 3)
broker_options=()

#  Installs the libraries, and lets the example download its model: with_model FOLDER NAME...
with_model () { with_conda "$@" && "$python" -c 'import letter; letter.load()'; }

start_writer ()
{
    HF_HUB_OFFLINE=1 OMP_NUM_THREADS=1 begin_watched writer "$python" -m stint letter:app
    writer=$last
}

start_gateway ()
{
    begin_watched web stint-web --listen "127.0.0.1:$port" --allow-origin "$site" --token-file "$home/token"
    gateway=$last
    await 'stint-web listens' curl -s -o /dev/null "$api/"
}

kill_leader ()
{
    await 'three brokers are a cluster' is_whole
    kill_members "$leader"
    start_member "$leader"
}

#  Runs the body of a function in the page, and prints its result as JSON.
page ()
{
    local answer
    echo "$1" >&"${chromium[1]}" && read -r answer <&"${chromium[0]}" && echo "$answer"
}

#  Succeeds if the page shows at least so many chunks of a step, in this attempt or a later one:
#  shows STEP CHUNKS ATTEMPT
shows ()
{
    page "return $1.childNodes.length >= $2 && state.textContent.slice(8) >= $3" > "$home/shown"
    [ "$(< "$home/shown")" = true ]
}

#  Fails unless a step still runs, so that the fault after it hits its stream.
must_run () { ! stint show "$task" --step "$1" > /dev/null 2>&1 || fail "the step $1 has ended too early"; }

is_shown_done () { page 'return state.textContent' > "$home/shown" && [ "$(< "$home/shown")" = '"done"' ]; }

install_once with_model "$tools" "python=$(< examples/model/.python-version)" pytorch-cpu \
    transformers pyzmq msgpack-python
stint key init > "$home/key.log" 2>&1 || fail 'no keys'
token=$(stint key new reader --http --push letters 2>> "$home/key.log") || fail 'no token'
start_cluster
start_gateway
start_writer
begin_watched site "$PYTHON" -m http.server --bind 127.0.0.1 --directory examples/model $((port + 1))
await 'the page is served' curl -s -o /dev/null "$site/"
task=$(curl -sH "Authorization: Bearer $token" "$api/push/letters?attempts=5&backoff=1ms" \
    -d '{"function": "letter", "args": ["two chairs"]}' | jq -e .task) || fail 'no push'
coproc chromium { "$PYTHON" tests/platforms/model/watch.py $((port + 2)) "$site/letter.html#api=$api&token=$token&task=$task"; }

await 'the draft begins' shows draft 10 1
must_run draft
murder "$writer"
start_writer
await 'the draft begins again' shows draft 10 2
must_run draft
murder "$gateway"
start_gateway
await 'the draft goes on' shows draft 30 2
must_run draft
kill_leader
await 'the task waits for its approval' says '^state     delayed' stint show "$task"
page 'approve.click()' > /dev/null
await 'the subject begins' shows subject 2 3
kill_leader
await 'the page shows the end' is_shown_done

page 'return { draft: draft.textContent, subject: subject.textContent }' > "$home/shown"
stint result "$task" > "$home/result" || fail 'no result'
[ "$(jq -S . "$home/shown")" = "$(jq -S . "$home/result")" ] ||
    fail "the page shows $(< "$home/shown"), and the result is $(< "$home/result")"
page 'return draft.childNodes.length + subject.childNodes.length' > "$home/count"
input=${chromium[1]}
exec {input}>&-
wait "$chromium_PID"
echo "letter: ok: $(< "$home/count") chunks are whole and in order, after four kills"
