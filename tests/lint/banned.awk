#  Fails if a source calls a banned function, or a restricted one in the wrong file.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: awk -f tests/lint/banned.awk FILE...
#
#  Banned everywhere: functions that may overflow a buffer, that hide invalid numbers, that
#  keep state between calls, that start a shell, or that sleep. In broker/ and common/, only
#  stint_clock.c and main.c may read the clock (and stint_log.c for its lines), and only main.c
#  may create a seed. Benchmarks may sleep. listen.c and door_socket.c may call srand, because libzmq takes
#  its random numbers from rand.

BEGIN {
    list("unsafe", "strcpy strcat sprintf vsprintf gets atoi atol atoll atof strtok system " \
                   "popen tmpnam mktemp rand random srandom drand48")
    list("seeds", "srand")
    list("waits", "sleep usleep nanosleep clock_nanosleep zclock_sleep")
    list("clocks", "time clock clock_gettime gettimeofday zclock_time zclock_mono " \
                   "zclock_usecs zclock_timestr")
    list("chance", "getrandom getentropy randombytes_buf randombytes")
    why ["unsafe"] = why ["seeds"] = "not used in this house"
    why ["waits"] = "wait for a condition, not for time"
    why ["clocks"] = "only stint_clock.c asks the clock"
    why ["chance"] = "chance is an argument"
}

function list (kind, names,    name, count) {
    for (count = split (names, name, " "); count > 0; count--)
        kind_of [name [count]] = kind
}

FNR == 1 {
    inner = FILENAME ~ /^(broker|common)\//
    file = FILENAME
    sub (/.*\//, "", file)
    may ["seeds"] = file == "listen.c" || file == "door_socket.c"
    may ["waits"] = file ~ /^bench_/
    may ["clocks"] = !inner || file ~ /^(stint_clock[.]c|main[.]c|stint_log[.]c)$/
    may ["chance"] = !inner || file == "main.c" || file ~ /^stint_keys/
}

#  Tests spell the names out, so that they notice a changed constant.
FILENAME !~ /^tests/ && /[^_]answer_[a-z_]+ \([^,()]*, "/ {
    printf "%s:%d: name the field by a constant of stint_fields.h\n", FILENAME, FNR
    bad = 1
}

/\(/ {
    code = $0
    gsub (/\\"/, "", code)
    gsub (/"[^"]*"/, "\"\"", code)
    sub (/\/\/.*/, "", code)
    #  A member of a struct may have any name, so its "." or ">" counts as a part of it
    while (match (code, /[A-Za-z_0-9.>]+ ?\(/)) {
        name = substr (code, RSTART, RLENGTH - 1)
        sub (/ $/, "", name)
        code = substr (code, RSTART + RLENGTH)
        kind = name in kind_of ? kind_of [name] : ""
        if (kind != "" && !may [kind]) {
            printf "%s:%d: %s (): %s\n", FILENAME, FNR, name, why [kind]
            bad = 1
        }
    }
}

END { exit bad }
