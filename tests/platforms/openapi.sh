#!/bin/bash
#  Generates clients from the description in OpenAPI and uses them, and runs Schemathesis on it.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY         only the checks that match this: go, java or schemathesis   (all)
#    EXAMPLES     requests of Schemathesis for each call                      (30)
#
#  The tools are installed into .build/openapi, and kept for the next run. Go must be in PATH;
#  that of Debian 12 is too old for oapi-codegen.
#
#  Tier: platforms
#  Needs: curl default-jdk-headless maven

# tests/e2e/scene.sh assigns variables that are used here; the checks are called by name.
# shellcheck disable=SC2154,SC2317
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh openapi stint-web
. tests/e2e/install.sh
sources=$PWD/tests/platforms/openapi tools=$PWD/.build/openapi
maven=(mvn --batch-mode --quiet -Dmaven.repo.local="$tools/maven")
dependency=org.apache.maven.plugins:maven-dependency-plugin:3.11.0
export STINT_KEYS=$home/keys XDG_STATE_HOME=$home
unset STINT_KEY_FILE

with_go () { GOBIN=$1 go install "$2"; }
with_maven () { "${maven[@]}" "$dependency:copy" -DoutputDirectory="$1" -Dartifact="$2"; }

check_go ()
{
    export GOPATH=$tools/modules GOCACHE=$tools/cache
    export GOFLAGS=-modcacherw  # so that make clean can remove the modules
    install_once with_go "$tools/go" github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0
    "$tools/go/oapi-codegen" -generate types,client -package main ../openapi.json > api.go &&
        cp "$sources/use.go" . && go mod init use && go get github.com/oapi-codegen/runtime@v1.11.1 &&
        go mod tidy && go run .
}

check_java ()
{
    install_once with_maven "$tools/java" org.openapitools:openapi-generator-cli:7.27.0
    java -jar "$tools"/java/*.jar generate -i ../openapi.json -g java --library okhttp-gson \
        -p useSingleRequestParameter=true &&
        "${maven[@]}" "$dependency:copy-dependencies" -DoutputDirectory=jars &&
        javac -nowarn -d classes -cp 'jars/*' -sourcepath src/main/java "$sources/Use.java" &&
        java -cp 'classes:jars/*' Use
}

check_schemathesis ()
{
    install_once with_pip "$tools/python" schemathesis==4.32.5
    #  The simplest name is 0, so this group and batch let many requests find something
    yes '{"payload":"x"}' | head -n 50 |
        curl -sSH "Authorization: Bearer $TOKEN" --data-binary @- "$API/push-lines/0?batch=0"
    "$tools/python/bin/schemathesis" --config-file "$sources/schemathesis.toml" run ../openapi.json \
        --url "$API" --seed "$seed" --max-examples "${EXAMPLES:-30}" \
        --header "Authorization: Bearer $TOKEN"
}

take_ports
stint -q key init || fail 'the keys'
TOKEN=$(stint -q key new user --role operator --http)
export TOKEN API=http://127.0.0.1:$port/api
begin_watched broker stint-broker --ephemeral --keys "$STINT_KEYS" --listen "$STINT_BROKER"
begin_watched web stint-web --listen "127.0.0.1:$port"
await 'the broker answers' answers
await 'stint-web answers' curl -sfo "$home/openapi.json" "$API/openapi.json"

passed=0
for check in go java schemathesis; do
    [[ $check =~ ${ONLY:-} ]] || continue
    mkdir "$home/$check" && cd "$home/$check" || exit
    ("check_$check") > "$home/$check.out" 2>&1 || { tail -n 400 "$home/$check.out"; fail "$check"; }
    passed=$((passed + 1))
done
echo "openapi: $passed passed, 0 failed, 0 skipped"
