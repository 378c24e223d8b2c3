#!/bin/bash
#  Tests that a release's test runs as soon as the present one differs or is gone.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh twins_test
twins=$PWD/tests/released/twins.py passed=0
mkdir -p "$home"/release/tests/{e2e,python,node,http}
cd "$home/release/tests" || exit
echo 'for file in tests/python/test_*.py; do "$PYTHON" "$file"; done' > e2e/e2e_python.sh
echo 'for file in tests/node/*.test.mjs; do grep -o "ran [a-z]*" "$file"; done' > e2e/e2e_node.sh
echo '"$PYTHON" tests/http/test_a.py' > e2e/e2e_http.sh
printf '#  A comment\necho ran script\n' > e2e/e2e_celery.sh
echo 'app = 1' > python/celery_app.py
tee http/test_a.py > python/test_a.py << 'END'
import unittest
class Shared:
    def test_one(self): print("ran one")
class A(Shared, unittest.TestCase):
    @unittest.skipIf(False, "never")
    def test_two(self):
        print("ran two")
    def test_with_call(self): self.test_one()
class B(Shared, unittest.TestCase): pass
class C(unittest.TestCase):
    def test_z_last(self): print("ran last")
unittest.main()
END
cat > node/a.test.mjs << 'END'
const twice = (name, run) => [1, 2].map(() => test(name, run));
scenario("ran one", () => {
    start(`
inside();
`);
});

twice("ran two", () => {});
for (const size of [7, 8])
    test(`ran loop ${size}`, () => {});
END
cd "$home" || exit

#  Edits a file of the present tests, and expects the verdict of twins.py and the old tests that
#  then run: after SCRIPT FILE SED-COMMAND|remove EXPECTED [NEWER-RELEASE]
after ()
{
    local got
    rm -rf old present
    cp -r release old
    cp -r release present
    if [ "$3" = remove ]; then rm "present/tests/$2"; else sed -i "$3" "present/tests/$2"; fi
    got=$("$PYTHON" "$twins" "$1" old present "${@:5}") || fail "$*"
    [[ $got = *omit ]] ||
        got+=$(cd old && bash "tests/e2e/$1.sh" 2> /dev/null | sed 's/^ran//' | tr -d '\n')
    [ "$got" = "$4" ] || fail "$1 after $3 in $2: \"$got\" instead of \"$4\""
    passed=$((passed + 1))
}

all='0 run one two one one last'
after e2e_python python/test_a.py '1a import os' '4 omit'
after e2e_python python/test_a.py 's/ran two/other/' '3 run two'
after e2e_python python/test_a.py 's/ran two/other/' '4 omit' release
after e2e_python python/test_a.py '/ran two/a\        pass' '3 run two'
after e2e_python python/test_a.py 's/False/True/' '3 run two'
after e2e_python python/test_a.py '/@/i\    @unittest.expectedFailure' '3 run two'
after e2e_python python/test_a.py '/^class A/i @unittest.skip("")' '1 run one two one one'
after e2e_python python/test_a.py '/^class B/d' '3 run one one'
after e2e_python python/test_a.py '/test_with_call/d' '3 run one'
after e2e_python python/test_a.py 's/ran last/other/' "$all"
after e2e_python python/test_a.py remove "$all"
after e2e_python e2e/e2e_python.sh remove "$all"
after e2e_python e2e/e2e_python.sh '1i true' '4 run'
after e2e_http e2e/e2e_http.sh 's/$/ B/' "$all"
all='0 run one two loop'
after e2e_node node/a.test.mjs '/^twice/i test("new", () => {});' '3 omit'
after e2e_node node/a.test.mjs 's/inside/other/' "$all"
after e2e_node node/a.test.mjs 's/^scenario/test.skip/' "$all"
after e2e_node node/a.test.mjs '/^twice/d' "$all"
after e2e_node node/a.test.mjs 's/7, 8/7/' "$all"
after e2e_node node/a.test.mjs 's/1, 2/1/' "$all"
after e2e_node node/a.test.mjs remove "$all"
after e2e_celery e2e/e2e_celery.sh 's/comment/remark/' '1 omit'
after e2e_celery e2e/e2e_celery.sh 's/script/other/' '0 run script'
after e2e_celery e2e/e2e_celery.sh remove '0 run script'
after e2e_celery python/celery_app.py 's/1/2/' '0 run script'
echo "$passed passed, 0 failed, 0 skipped"
