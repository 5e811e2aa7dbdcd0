#!/usr/bin/env python3
"""Measures the cost of an idempotency key, on a server that this program starts.

  bench/keyed_writes.py build/bin/lgraph_server [--seconds 28]

Prints the server's processor time for a small write without a key and with one, as an auto-commit statement and as a
managed transaction. The target is at most 1.15 times.
"""

import argparse
import json
import pathlib
import tempfile
import time
import uuid

import neo4j
from databases import FILL, WRITE, free_port, processor_seconds, run, start

TARGET = 1.15
TURN = 100  # writes; both kinds take short turns, so that they see the same machine
DATABASES = ("plain", "keyed")  # apart, so that receipts cost the plain writes nothing


def write(session: neo4j.Session, managed: bool, keyed: bool, item: int) -> None:
    metadata = {"graft.idempotencyKey": str(uuid.uuid4())} if keyed else None
    if not managed:
        session.run(neo4j.Query(WRITE, metadata=metadata), key=item).consume()
        return

    @neo4j.unit_of_work(metadata=metadata)
    def work(transaction: neo4j.ManagedTransaction) -> None:
        transaction.run(WRITE, key=item).consume()

    session.execute_write(work)


def turn(driver: neo4j.Driver, pid: int, managed: bool, database: str) -> float:
    with driver.session(database=database) as session:
        before = processor_seconds(pid)
        for item in range(TURN):
            write(session, managed, database == "keyed", item % 100)
        return processor_seconds(pid) - before


def measure(driver: neo4j.Driver, pid: int, seconds: float) -> None:
    for name in DATABASES:
        run(driver, "system", f"CREATE DATABASE {name}")
        run(driver, name, "CREATE INDEX FOR (n:Item) ON (n.key)")
        run(driver, name, FILL)
        turn(driver, pid, True, name)  # warms up, and the driver waits for a new server's format to rise
    for title, managed in (("auto-commit", False), ("managed", True)):
        used, writes, end = dict.fromkeys(DATABASES, 0.0), 0, time.monotonic() + seconds / 2
        while writes == 0 or time.monotonic() < end:
            for name in DATABASES + DATABASES[::-1]:
                used[name] += turn(driver, pid, managed, name)
            writes += 2 * TURN
        plain, keyed = (used[name] / writes * 1e6 for name in DATABASES)
        print(
            f"{title}: {plain:.0f} us without a key, {keyed:.0f} us with one, {keyed / plain:.2f} times "
            f"(target {TARGET}; {writes} writes each)"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--seconds", type=float, default=28, help="of all measurements together")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        port = free_port()
        config, uri = pathlib.Path(folder) / "lgraph.json", f"bolt://127.0.0.1:{port}"
        keys = {"directory": f"{folder}/data", "host": "127.0.0.1", "port": free_port(), "bolt_port": port}
        config.write_text(json.dumps(keys | {"bolt_raft_port": free_port(), "disable_auth": True}))
        server, _ = start(arguments.program, config, uri)
        try:
            with neo4j.GraphDatabase.driver(uri) as driver:
                measure(driver, server.pid, arguments.seconds)
        finally:
            server.terminate()
            server.wait()


if __name__ == "__main__":
    main()
