"""Measures clients' latency while a leader is killed, restarts or commits a large transaction, on three members with
the default settings. `.venv/bin/python bench/pauses.py [--only failover|large] [--kills N]`"""

import argparse
import itertools
import logging
import pathlib
import sys
import tempfile
import threading
import time
from collections.abc import Callable

import neo4j

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / folder) for folder in ("cluster", "cluster/transactions")]
from harness import Cluster, Server, wait_for
from test_large import LARGE, REMOVALS, SHAPES, TEXT, start_writers
from write_load import described

WRITE = "CREATE (:probe)"


class Probe:
    """Writes every 10 ms through each driver, and notes when a write succeeds."""

    def __init__(self, drivers: list[neo4j.Driver], write: Callable[[neo4j.Session], object]) -> None:
        self.write, self.stop = write, threading.Event()
        self.stamps: list[float] = []
        self.threads = [threading.Thread(target=self.run, args=[driver], daemon=True) for driver in drivers]
        for thread in self.threads:
            thread.start()

    def run(self, driver: neo4j.Driver) -> None:
        with driver:
            while not self.stop.wait(0.01):
                try:
                    with driver.session(database="default") as session:
                        self.write(session)
                except neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError, OSError:
                    continue
                self.stamps.append(time.monotonic())

    def longest_gap(self, since: float) -> float:
        """Waits until writes succeed again."""
        seen = len(self.stamps)
        wait_for(lambda: len(self.stamps) > seen + 5, "writes go on")
        return max(b - a for a, b in itertools.pairwise(sorted(self.stamps)) if b > since)

    def finish(self) -> None:
        self.stop.set()
        for thread in self.threads:
            thread.join()


def managed(session: neo4j.Session) -> None:
    session.execute_write(lambda transaction: transaction.run(WRITE).consume())


def lose_leader(cluster: Cluster, probes: dict[str, Probe], end: Callable[[Server], object]) -> list[float]:
    leader, begun = cluster.leader(), time.monotonic()
    end(leader)
    gaps = [probe.longest_gap(begun) for probe in probes.values()]
    leader.start()
    commit = cluster.leader().raft_status()["commit"]
    wait_for(lambda: leader.raft_status()["applied"] >= commit, "it is back")
    return gaps


def failover(cluster: Cluster, kills: int) -> None:
    direct = [server.driver(connection_timeout=0.5) for server in cluster.alive()]
    probes = {
        "any member over bolt://": Probe(direct, lambda session: session.run(WRITE).consume()),
        "a driver with initial_retry_delay=0.1": Probe([cluster.driver(initial_retry_delay=0.1)], managed),
        "a driver with its defaults": Probe([cluster.driver()], managed),
    }
    try:
        wait_for(lambda: all(probe.stamps for probe in probes.values()), "all write")
        for title, end in ("kill -9", Server.kill), ("clean stop", Server.stop):
            print(f"{title} of the leader, {kills} times: the pause in ms, median and longest")
            rounds = [lose_leader(cluster, probes, end) for _ in range(kills)]
            for name, gaps in zip(probes, zip(*rounds, strict=True), strict=True):
                print(f"  {name:40}{1000 * sorted(gaps)[kills // 2]:8.0f}{1000 * max(gaps):8.0f}", flush=True)
    finally:
        for probe in probes.values():
            probe.finish()


def large(cluster: Cluster, words: str) -> None:
    huge = {"text": "x" * 50_000_000}
    work: list[tuple[str, list[str], dict]] = [("60 MB", [LARGE], {"n": 60_000})]
    work += [(shape, statements, {}) for shape, statements in SHAPES.items()]
    for removal in REMOVALS:
        work.append(("a value of 50 MB", ["CREATE (:huge {text: $text})"], huge))
        work.append((f"{removal} on it", [f"MATCH (n:huge) REMOVE n:huge {removal}"], {}))
    writers = start_writers(cluster)
    took = writers[0].took
    for title, statements, parameters in (each for each in work if words in each[0]):
        leader, first = cluster.leader(), len(took)
        term = leader.raft_status()["term"]
        with leader.driver() as driver, driver.session() as session, session.begin_transaction() as transaction:
            for statement in statements:
                transaction.run(statement, {"n": 50_000, "of": title, "text": TEXT, **parameters}).consume()
        cluster.wait_applied(120)
        last = len(took)
        wait_for(lambda last=last: len(took) > last or writers[0].error, "small writes go on")
        elections = cluster.leader().raft_status()["term"] - term
        print(f"beside {title}: {elections} elections; {described(took[first:])}", flush=True)
    for writer in writers:
        writer.finish()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=["failover", "large"])
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--words", default="", help="a part of the title of the large transactions to run")
    options = parser.parse_args()
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)  # it reports each retry
    with tempfile.TemporaryDirectory(prefix="graft-pauses-") as folder, Cluster(folder) as cluster:
        if options.only != "large":
            failover(cluster, max(1, options.kills))
        if options.only != "failover":
            large(cluster, options.words)


if __name__ == "__main__":
    main()
