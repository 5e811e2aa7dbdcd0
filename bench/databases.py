#!/usr/bin/env python3
"""Many small databases against one, on a server that this program starts.

  bench/databases.py build/bin/lgraph_server [--databases 10000] [--statements 20000]

Fills each database with 100 nodes and 300 relationships. Prints the server's processor time for a point read and a
small write, with all databases used in turn and with one; its processor time when idle; the time of a start; the size
of the page file for each database; and the p99 of one tenant's writes, alone and beside another's at full speed.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import json
import multiprocessing
import os
import pathlib
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator

import neo4j

FILL = (
    "UNWIND range(0, 99) AS i CREATE (n:Item {key: i, name: 'item ' + i}) WITH collect(n) AS all "
    "UNWIND range(0, 299) AS i WITH all[i % 100] AS a, all[i * 7 % 97] AS b CREATE (a)-[:NEXT]->(b)"
)
READ = "MATCH (n:Item {key: $key}) RETURN n.name"
WRITE = "MATCH (n:Item {key: $key}) SET n.seen = $key + rand()"
BUSY_CLIENTS = 8
TURN = 500  # statements; the sides take short turns, because the machine's speed drifts


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def run(driver: neo4j.Driver, database: str, text: str, key: int = 0) -> None:
    with driver.session(database=database) as session:
        session.run(text, key=key).consume()


def start(program: str, config: pathlib.Path, uri: str) -> tuple[subprocess.Popen[bytes], float]:
    """The server, and the seconds until it has answered."""
    begun = time.monotonic()
    server = subprocess.Popen([program, "-c", config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    while server.poll() is None and time.monotonic() - begun < 120:
        try:
            with neo4j.GraphDatabase.driver(uri) as driver:
                run(driver, "system", "CREATE DATABASE db0 IF NOT EXISTS")
            return server, time.monotonic() - begun
        except neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError:
            time.sleep(0.01)
    server.kill()
    raise SystemExit("the server does not start")


@contextlib.contextmanager
def own_server(program: str) -> Iterator[tuple[neo4j.Driver, int]]:
    """A driver for a temporary server without authentication, and the server's process id."""
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        port = free_port()
        config, uri = pathlib.Path(folder) / "lgraph.json", f"bolt://127.0.0.1:{port}"
        keys = {"directory": f"{folder}/data", "host": "127.0.0.1", "port": free_port(), "bolt_port": port}
        config.write_text(json.dumps(keys | {"bolt_raft_port": free_port(), "disable_auth": True}))
        server, _ = start(program, config, uri)
        try:
            with neo4j.GraphDatabase.driver(uri) as driver:
                yield driver, server.pid
        finally:
            server.terminate()
            server.wait()


def processor_seconds(pid: int) -> float:
    """Reads the process's CPU clock (clock_getcpuclockid), because a turn is too short for the ticks of /proc."""
    return time.clock_gettime(~pid << 3 | 2)


def costs(driver: neo4j.Driver, pid: int, sides: list[list[str]], text: str, statements: int) -> list[float]:
    """Returns the CPU seconds of a statement for each side. A side is a list of databases that are used in turn."""
    for name in itertools.chain(*sides):
        run(driver, name, text)
    totals = [0.0] * len(sides)
    for first in range(0, statements, TURN):
        for side, used in enumerate(sides):
            before = processor_seconds(pid)
            for i in range(first, min(first + TURN, statements)):
                run(driver, used[i % len(used)], text, i % 100)
            totals[side] += processor_seconds(pid) - before
    return [total / statements for total in totals]


def keep_writing(uri: str, seconds: float) -> None:
    os.nice(19)  # clients that share the server's processors must not starve the one that measures
    end = time.monotonic() + seconds
    with neo4j.GraphDatabase.driver(uri) as driver:
        while time.monotonic() < end:
            run(driver, "db0", WRITE)


def p99(driver: neo4j.Driver, seconds: float) -> float:
    times, end = [], time.monotonic() + seconds
    while (begun := time.monotonic()) < end:
        run(driver, "db1", WRITE)
        times.append(time.monotonic() - begun)
    return sorted(times)[len(times) * 99 // 100]


def idle_load(pid: int, seconds: float) -> float:
    """The lowest of three measurements, since the checkpoint of the earlier writes may fall into one of them."""
    loads = []
    for _ in range(3):
        before = processor_seconds(pid)
        time.sleep(seconds)
        loads.append((processor_seconds(pid) - before) / seconds)
    return min(loads)


def measure(uri: str, pid: int, names: list[str], arguments: argparse.Namespace) -> None:
    idle_with_one = idle_load(pid, arguments.seconds)
    with neo4j.GraphDatabase.driver(uri) as driver:

        def fill(name: str) -> None:
            run(driver, "system", f"CREATE DATABASE {name} IF NOT EXISTS")
            run(driver, name, "CREATE INDEX FOR (n:Item) ON (n.key)")
            run(driver, name, FILL)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(fill, names))
        for what, text in (("read", READ), ("write", WRITE)):
            one, many = costs(driver, pid, [names[:1], names], text, arguments.statements)
            print(f"{what}: {one * 1e6:.0f} us with one database, {many * 1e6:.0f} us with {len(names)}")
        alone = p99(driver, arguments.seconds)
        context = multiprocessing.get_context("spawn")
        busy = [context.Process(target=keep_writing, args=(uri, arguments.seconds + 2)) for _ in range(arguments.busy)]
        for process in busy:
            process.start()
        time.sleep(1)
        print(
            f"p99 of a write: {alone * 1e3:.1f} ms alone, {p99(driver, arguments.seconds) * 1e3:.1f} ms beside a busy tenant"
        )
        for process in busy:
            process.join()
    print(
        f"idle: {idle_with_one:.1%} of a processor with one database, {idle_load(pid, arguments.seconds):.1%} with all"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--databases", type=int, default=10_000)
    parser.add_argument("--statements", type=int, default=20_000)
    parser.add_argument("--seconds", type=float, default=5)
    parser.add_argument("--busy", type=int, default=BUSY_CLIENTS, help="clients of the busy tenant")
    arguments = parser.parse_args()
    names = [f"db{i}" for i in range(max(arguments.databases, 2))]
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        directory, port = pathlib.Path(folder), free_port()
        config, uri = directory / "lgraph.json", f"bolt://127.0.0.1:{port}"
        keys = {"directory": f"{folder}/data", "host": "127.0.0.1", "port": free_port(), "bolt_port": port}
        config.write_text(json.dumps(keys | {"bolt_raft_port": free_port(), "disable_auth": True}))
        server, _ = start(arguments.program, config, uri)
        try:
            measure(uri, server.pid, names, arguments)
            server.terminate()
            server.wait()
            server, seconds = start(arguments.program, config, uri)
            size = sum(file.stat().st_blocks * 512 for file in directory.glob("data/store/*/pages.graft"))
            print(f"start: {seconds:.2f} s; page file: {size / len(names) / 1000:.0f} KB for each database")
        finally:
            server.terminate()
            server.wait()


if __name__ == "__main__":
    main()
