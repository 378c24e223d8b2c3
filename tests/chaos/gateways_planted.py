"""Shows that gateways_judge.py finds planted faults, and accepts the effects of a slow machine."""
#  SPDX-License-Identifier: MPL-2.0
from gateways_judge import RULES, History, faults

RECEIVED = """
    a     0    10 send    ok m -  -
    b  1000  1010 receive ok m r1 10"""
STANDARD_RECEIVED = RECEIVED.replace(" m ", " node/1 ")
GROUP_SENT = """
    a     0    10 send    ok fifo/g/0 - -
    a     0    10 send    ok fifo/g/1 - -"""

#  The rule that a history violates, or None, and the history
HISTORIES = (
    ("lost", "a 0 10 send ok m - -"),
    ("lost", RECEIVED + """
        c 20000 20010 delete  refused - r1 -"""),
    (None, "a 0 10 send unknown m - -"),
    ("never_sent", """
        b  1000  1010 receive ok m r1 10
        c  2000  2010 delete  ok - r1 -"""),

    ("delivered_within_its_time_out", RECEIVED + """
        c  9000  9010 receive ok m r2 10
        d 30000 30010 delete  ok - r2 -"""),
    ("delivered_within_its_time_out", RECEIVED + """
        c  8000  8010 extend  ok - r1 10
        d 12000 12010 receive ok m r2 10
        e 30000 30010 delete  ok - r2 -"""),
    (None, RECEIVED + """
        c  8000  8010 extend  unknown - r1 10
        d  9000 11000 receive ok m r2 10
        e 12000 12010 delete  ok - r2 -"""),
    #  The answer to the first receive arrives after that to the second
    (None, """
        a     0    10 send    ok m -  -
        b  1000 12000 receive ok m r1 10
        c 11000 11010 receive ok m r2 10
        d 13000 13010 delete  ok - r2 -"""),

    #  A standard queue accepts a late extension, which may shorten the next time-out
    (None, STANDARD_RECEIVED + """
        c  9000 13000 extend  ok - r1 10
        d 11000 11010 receive ok node/1 r2 60
        e 23000 23010 receive ok node/1 r3 10
        f 24000 24010 delete  ok - r3 -"""),
    ("delivered_within_its_time_out", STANDARD_RECEIVED + """
        c  8000  8010 extend  ok - r1 10
        d 12000 12010 receive ok node/1 r2 10
        e 13000 13010 extend  ok - r1 10
        f 30000 30010 delete  ok - r2 -"""),
    ("delivered_within_its_time_out", STANDARD_RECEIVED + """
        c 12000 12010 extend  ok - r1 10
        d 13000 13010 receive ok node/1 r2 10
        e 30000 30010 delete  ok - r2 -"""),
    #  Other queues do not
    ("delivered_within_its_time_out", RECEIVED + """
        c  9000 13000 extend  ok - r1 10
        d 11000 11010 receive ok m r2 10
        e 30000 30010 delete  ok - r2 -"""),

    ("delivered_after_its_delete", RECEIVED + """
        c  2000  2010 delete  ok - r1 -
        d  1500 12000 receive ok m r2 10"""),
    ("delivered_after_its_delete", RECEIVED + """
        c 12000 12010 delete  ok - r1 -
        d 13000 13010 receive ok m r2 10"""),
    (None, RECEIVED + """
        c 12000 12010 delete  ok - r1 -
        d 11000 13000 receive ok m r2 10"""),

    ("refused_without_reason", "a 0 10 receive refused - - 10"),
    ("refused_without_reason", RECEIVED + """
        c  2000  2010 extend  refused - r1 10
        d  3000  3010 delete  ok - r1 -"""),
    ("refused_without_reason", RECEIVED + """
        c  8000  8010 extend  ok - r1 10
        d 12000 12010 delete  unknown - r1 -
        e 13000 13010 delete  refused - r1 -"""),
    (None, RECEIVED + """
        c  2000 11000 extend  refused - r1 10
        d 12000 12010 delete  ok - r1 -"""),
    (None, RECEIVED + """
        c  2000  2030 extend  refused - r1 10
        d  2010  2020 delete  ok - r1 -"""),

    ("delivered_out_of_order", GROUP_SENT + """
        b  1000  1010 receive ok fifo/g/1 r1 10
        b  1000  1010 receive ok fifo/g/0 r0 10
        c  2000  2010 delete  ok - r0 -
        c  2000  2010 delete  ok - r1 -"""),
    ("delivered_out_of_order", GROUP_SENT + """
        b  1000  1010 receive ok fifo/g/0 r0 10
        c 12000 12010 receive ok fifo/g/1 r1 10
        d 13000 13010 delete  ok - r0 -
        d 13000 13010 delete  ok - r1 -"""),
    ("delivered_while_its_group_is_in_flight", GROUP_SENT + """
        b  1000  1010 receive ok fifo/g/0 r0 10
        b  1000  1010 receive ok fifo/g/1 r1 10
        c  8000  8010 extend  ok - r1 10
        d 12000 12010 receive ok fifo/g/0 r2 10
        e 13000 13010 delete  ok - r2 -
        f 14000 14010 delete  ok - r1 -"""),
    (None, GROUP_SENT + """
        b  1000  1010 receive ok fifo/g/0 r0 10
        c  2000  5000 delete  unknown - r0 -
        d  1500  2010 receive ok fifo/g/1 r1 10
        e  3000  3010 delete  ok - r1 -"""),
)

assert {rule for rule, _ in HISTORIES} == {None, *(rule.__name__ for rule in RULES)}
for rule, text in HISTORIES:
    found = list(faults(History(text.strip().splitlines())))
    assert found == ([rule] if rule else []), f"{found} instead of {rule}: {text}"
