#!/usr/bin/env python3
"""bench_steps: measures the steps of tasks, or the same writes to PostgreSQL or to a file

SPDX-License-Identifier: MPL-2.0

usage: bench_steps.py SYSTEM PROCESSES THREADS SECONDS

Each thread of each process records 64 bytes again and again, and waits each time until they are
durable. Prints a line of JSON. Started by bench_steps.sh, which says where the servers are.

  stint        payload.step; each process is a worker, and each thread has a task
  insert       an INSERT with psycopg2, which commits by itself; each thread has a connection
  select       the same after a SELECT that looks for an earlier result
  sqlalchemy   this SELECT and this INSERT through SQLAlchemy, each in a transaction, as in DBOS
  disk         a write into a file that has its size already, and fdatasync
"""

import concurrent.futures
import itertools
import json
import multiprocessing
import os
import sys
import time

import stint

GROUP, TEXT = "bench-steps", 62 * "x"  # with its quotes in JSON it has 64 bytes
WARM = 1  # seconds of writes before the measurement


def repeat(record, begin, seconds):
    """Calls record() with new names, and returns the durations of the calls in the given time."""
    times, names = [], map(str, itertools.count())
    time.sleep(max(0, begin - WARM - time.monotonic()))
    while (now := time.monotonic()) < begin + seconds:
        record(next(names))
        if now >= begin:
            times.append(time.monotonic() - now)
    return times


def handler(payload):
    payload.checkpoint("none")  # connects
    return json.dumps(repeat(lambda name: payload.step(name, str, TEXT), *json.loads(payload)))


def connect_psycopg():
    import psycopg2
    connection = psycopg2.connect("")
    connection.autocommit = True
    return connection.cursor()


def connect(system, task):
    """Returns the function with which a thread records a step without stint."""
    if system == "disk":
        file = os.open(f"{os.environ['BENCH_STORE']}/file-{task}", os.O_CREAT | os.O_WRONLY)
        os.write(file, bytes(1 << 20))
        return lambda name: (os.pwrite(file, TEXT.encode(), int(name) % 256 * 4096),
                             os.fdatasync(file))
    if system == "sqlalchemy":
        return connect_sqlalchemy(task)
    cursor = connect_psycopg()

    def record(name):
        if system == "select":
            cursor.execute("select value from steps where task = %s and name = %s", (task, name))
            cursor.fetchall()
        cursor.execute("insert into steps values (%s, %s, %s)", (task, name, TEXT))
    return record


def connect_sqlalchemy(task):
    import sqlalchemy
    engine = sqlalchemy.create_engine("postgresql://")
    steps = sqlalchemy.Table("steps", sqlalchemy.MetaData(), autoload_with=engine)

    def record(name):
        with engine.begin() as transaction:
            transaction.execute(steps.select().where(steps.c.task == task, steps.c.name == name)
                                ).fetchall()
        with engine.begin() as transaction:
            transaction.execute(steps.insert().values(task=task, name=name, value=TEXT))
    return record


def run_threads(system, tasks, begin, seconds):
    records = [connect(system, task) for task in tasks]
    assert time.monotonic() < begin, "the connections were made too late"
    with concurrent.futures.ThreadPoolExecutor(len(tasks)) as pool:
        return sum(pool.map(lambda record: repeat(record, begin, seconds), records), [])


def busy(moment):
    """Waits for a moment, and returns the processor time of the whole machine in seconds."""
    time.sleep(max(0, moment - time.monotonic()))
    with open("/proc/stat") as file:
        user, nice, system, _, _, interrupts, soft = map(int, file.readline().split()[1:8])
    return (user + nice + system + interrupts + soft) / os.sysconf("SC_CLK_TCK")


def measure_stint(processes, threads, seconds):
    """Returns the durations of all steps, and the processor time."""
    stint.Payload().step("none", str)  # loads the modules once for all processes
    workers = [multiprocessing.Process(target=stint.serve, args=(GROUP, handler, threads),
                                       daemon=True) for _ in range(processes)]
    for worker in workers:
        worker.start()
    client = stint.Client()
    while len(client.worker.list()) < processes:
        time.sleep(0.1)
    begin = time.monotonic() + WARM + processes / 16
    tasks = client.push_many(GROUP, processes * threads * [json.dumps([begin, seconds])])
    used = -busy(begin) + busy(begin + seconds)
    return [json.loads(client.wait(task)) for task in tasks], used


def measure_other(system, processes, threads, seconds):
    """The same for the other systems."""
    connect_psycopg().execute("drop table if exists steps; create table steps"
                              " (task bigint, name text, value text, primary key (task, name))")
    if system == "sqlalchemy":
        connect(system, 0)  # loads the modules once for all processes
    begin = time.monotonic() + WARM + 1 + processes * threads / 32
    with multiprocessing.Pool(processes) as pool:
        times = pool.starmap_async(run_threads, [
            (system, range(first, first + threads), begin, seconds)
            for first in range(0, processes * threads, threads)], 1)
        used = -busy(begin) + busy(begin + seconds)
        return times.get(), used


def main():
    system, (processes, threads, seconds) = sys.argv[1], map(int, sys.argv[2:])
    lists, used = (measure_stint(processes, threads, seconds) if system == "stint" else
                   measure_other(system, processes, threads, seconds))
    assert all(lists), "a thread has recorded nothing"
    times = sorted(itertools.chain(*lists))
    print(json.dumps({
        "system": system, "processes": processes, "threads": threads,
        "per_second": round(len(times) / seconds), "median_us": round(times[len(times) // 2] * 1e6),
        "p99_us": round(times[len(times) * 99 // 100] * 1e6),
        "processor_us": round(used / len(times) * 1e6)}))


if __name__ == "__main__":
    main()
