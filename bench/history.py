#!/usr/bin/env python3
"""Measures the cost of the history, on a server that this program starts.

  bench/history.py build/bin/lgraph_server [--statements 20000]

Prints the server's processor time for a small write without history, with it, and with FULL enrichment; and how long
after a writer's answer db.cdc.wait answers.
"""

import argparse
import concurrent.futures
import json
import pathlib
import statistics
import tempfile
import time

import neo4j
from databases import FILL, WRITE, costs, free_port, run, start

OPTIONS = {"without": "{history: 0}", "history": "{}", "full": "{txLogEnrichment: 'FULL'}"}


def wait_delay(driver: neo4j.Driver) -> float:
    def wait() -> float:
        run(driver, "full", "CALL db.cdc.wait()")
        return time.monotonic()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(wait)
        time.sleep(0.05)
        while True:  # a write may come before the wait has begun
            run(driver, "full", WRITE)
            written = time.monotonic()
            if concurrent.futures.wait([waiting], 1).done:
                return waiting.result() - written


def measure(driver: neo4j.Driver, pid: int, statements: int) -> None:
    for name, options in OPTIONS.items():
        run(driver, "system", f"CREATE DATABASE {name} OPTIONS {options}")
        run(driver, name, "CREATE INDEX FOR (n:Item) ON (n.key)")
        run(driver, name, FILL)
    seconds = dict(zip(OPTIONS, costs(driver, pid, [[name] for name in OPTIONS], WRITE, statements)))
    for name, each in seconds.items():
        print(f"{name}: {each * 1e6:.0f} us for a write, {each / seconds['without']:.2f} times")
    print(f"db.cdc.wait: {statistics.median(wait_delay(driver) for _ in range(21)) * 1e3:.1f} ms after the writer")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--statements", type=int, default=20_000, help="for each database")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        port = free_port()
        config, uri = pathlib.Path(folder) / "lgraph.json", f"bolt://127.0.0.1:{port}"
        keys = {"directory": f"{folder}/data", "host": "127.0.0.1", "port": free_port(), "bolt_port": port}
        config.write_text(json.dumps(keys | {"bolt_raft_port": free_port(), "disable_auth": True}))
        server, _ = start(arguments.program, config, uri)
        try:
            with neo4j.GraphDatabase.driver(uri) as driver:
                measure(driver, server.pid, arguments.statements)
        finally:
            server.terminate()
            server.wait()


if __name__ == "__main__":
    main()
