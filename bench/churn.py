#!/usr/bin/env python3
"""Whether the store follows its live data, on servers that this program starts.

  bench/churn.py build/bin/lgraph_server [--rounds 12] [--nodes 300000] [--idle 120]

Each round creates indexed events with a relationship to a hub, and deletes all but every 200th. After some idle time,
the disk space of the data directory and the time of a scan of the index are compared with those of a second server,
which has only ever had the survivors. Then the survivors are deleted too.
"""

import argparse
import contextlib
import json
import pathlib
import tempfile
import time
from collections.abc import Iterator

import neo4j
from databases import free_port, start

CREATE = (
    "MATCH (hub:Hub) UNWIND range($first, $last, $step) AS i "
    "CREATE (:Ev {i: i, k: randomUUID(), a: i % 7, b: i * 0.5, c: 'kind ' + i % 10})-[:OF {w: i % 100}]->(hub)"
)
DELETE = "MATCH (e:Ev) WHERE e.i % 200 <> $kept WITH e LIMIT 20000 DETACH DELETE e RETURN count(*)"
SCAN = "MATCH (e:Ev) USING INDEX e:Ev(k) WHERE e.k > '' RETURN count(e.k)"
BATCH = 20_000


@contextlib.contextmanager
def server(program: str, folder: pathlib.Path) -> Iterator[neo4j.Session]:
    port = free_port()
    config, uri = folder.with_suffix(".json"), f"bolt://127.0.0.1:{port}"
    keys = {"directory": str(folder), "host": "127.0.0.1", "port": free_port(), "bolt_port": port}
    config.write_text(json.dumps(keys | {"bolt_raft_port": free_port(), "disable_auth": True}))
    process, _ = start(program, config, uri)
    try:
        with neo4j.GraphDatabase.driver(uri, notifications_min_severity="OFF") as driver:
            driver.execute_query("CREATE DATABASE events OPTIONS {history: 0}", database_="system")
            with driver.session(database="events") as session:
                session.run("CREATE INDEX FOR (e:Ev) ON (e.k)").consume()
                session.run("CREATE (:Hub)").consume()
                yield session
    finally:
        process.terminate()
        process.wait()


def delete(session: neo4j.Session, kept: int) -> None:
    while session.run(DELETE, kept=kept).value()[0]:
        pass


def scan_seconds(session: neo4j.Session) -> float:
    begun = time.monotonic()
    session.run(SCAN).consume()
    return time.monotonic() - begun


def show_disk(name: str, folder: pathlib.Path) -> None:
    def mib(part: str) -> float:
        return sum(path.stat().st_blocks * 512 for path in (folder / part).rglob("*")) / 2**20

    length = sum(path.stat().st_size for path in (folder / "store").rglob("*")) / 2**20
    print(f"{name:24}{mib('.'):10.1f}{mib('store'):10.1f}{length:12.1f}{mib('log'):10.1f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--nodes", type=int, default=300_000, help="in each round")
    parser.add_argument("--idle", type=float, default=120, help="seconds before a size counts")
    arguments = parser.parse_args()
    events = arguments.rounds * arguments.nodes
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        old, new = pathlib.Path(folder) / "old", pathlib.Path(folder) / "new"
        with server(arguments.program, old) as aged, server(arguments.program, new) as fresh:
            fresh.run(CREATE, first=0, last=events - 1, step=200).consume()
            for begin in range(0, events, arguments.nodes):
                end = begin + arguments.nodes
                for first in range(begin, end, BATCH):
                    aged.run(CREATE, first=first, last=min(first + BATCH, end) - 1, step=1).consume()
                delete(aged, kept=0)
            print(f"{'MiB on disk':24}{'all':>10}{'page file':>10}{'its length':>12}{'log':>10}")
            show_disk("after the churn", old)
            time.sleep(arguments.idle)
            show_disk("when idle", old)
            show_disk("loaded anew", new)
            times = [(scan_seconds(aged), scan_seconds(fresh)) for _ in range(30)]
            print(f"a scan of the index takes {min(t[0] for t in times) / min(t[1] for t in times):.2f} times as long")
            delete(aged, kept=-1)
            time.sleep(arguments.idle)
            show_disk("all deleted", old)


if __name__ == "__main__":
    main()
