#!/bin/bash
#  Tests that a seed which no longer catches its planted bug is reported, and can be renewed.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: mutants
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

build=$(realpath --relative-to=. "${STINT_BIN:-.build/release}")
home=$(mktemp -d -t stint-seeds-XXXXXX)
trap 'rm -rf "$home"' EXIT
export MUTANTS_TABLE=$home/table MUTANTS_FOLDER=$home/mutants SEEDS=0

fail ()
{
    cat "$home/output"
    echo "seeds: FAILED: $1"
    exit 1
}

#  Runs a command, and checks its exit code and its output: expect CODE PATTERN COMMAND...
expect ()
{
    "${@:3}" > "$home/output" 2>&1
    [ $? -eq "$1" ] || fail "${*:3} does not exit with $1"
    grep -q "$2" "$home/output" || fail "${*:3} does not print: $2"
}

make ()
{
    command make -s PACKAGES= B="$build" MUTANT= "$@"
}

#  Prints a table with two bugs that need certain seeds: table SEED_OF_DECAYED SEED_OF_NEW
table ()
{
    cat << END
decayed tests/sim/sim_world.c $1 only seed 3 crashes
- s_begin (self, plan);
+ s_begin (self, plan);
+ assert (plan->seed != 3);

new tests/sim/sim_world.c ${2:+$2 }seed 2 fails always, and seed 1 only with some contents of the heap
- s_begin (self, plan);
+ s_begin (self, plan);
+ assert (plan->seed != 2 && (plan->seed != 1 || ((char *) malloc (1 << 24)) [1 << 23]));
END
}

table 987654 > "$home/table"
expect 2 'decayed: seed 987654 no longer catches it; run make seeds MUTANT=decayed$' make mutants
expect 2 'new: its row has no seed; run make seeds MUTANT=new$' make mutants MUTANT=new
expect 2 'absent: no row has this name' make mutants MUTANT=absent

#  This simulator stands for true code that fails at the seed BROKEN.
#  shellcheck disable=SC2016
printf '#!/bin/bash\n[[ $* != *"--seed $BROKEN "* ]]\n' > "$home/sim"
chmod +x "$home/sim"
BROKEN=987654 STINT_BIN=$home expect 1 'table:1: decayed ' tests/sim/sim.sh
BROKEN=3 expect 2 'decayed: seed 3 fails without the bug' \
    make --eval "broken: ; @\$(PLANT) tests/sim/mutants.sh $home --renew decayed" broken
table 987654 | diff - "$home/table" || fail 'a failed run changes the table'

expect 0 '^renewed decayed ' make seeds MUTANT=decayed
table 3 | diff - "$home/table" || fail 'make seeds does not renew exactly the named row'
expect 0 '^renewed new ' make seeds
table 3 2 | diff - "$home/table" || fail 'the new row does not get a reliable seed'
expect 0 '^mutants: ok: 2 of 2 caught: lost 0' make mutants

printf 'new tests/sim/sim_world.c 1 ambiguous\n- }\n' >> "$home/table"
expect 2 'new: two rows have this name' make planted
expect 2 'new: its lines do not occur exactly once' make planted

echo 'decayed and missing seeds are reported by name, and renewed'
