"""The memory of three members whose data is four times their budget: while it is loaded, and then under updates, sorts,
vector searches, a forgotten reader and a follower that returns. `.venv/bin/python bench/memory.py [--budget-mb 512]`

Prints each phase's highest anonymous memory (RssAnon) of each member, and counts elections. The exit status is 1 if a
member has exceeded its budget or ended, or if there was an election."""

import argparse
import base64
import collections
import contextlib
import os
import pathlib
import random
import re
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import neo4j

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster")]
from harness import Cluster, Server

TEXT_BYTES, DIMENSIONS, BATCH, NODES_PER_VECTOR = 2000, 128, 500, 20
LOAD = (
    "UNWIND range($first, $first + $count - 1) AS i "
    "CREATE (n:Item {key: i, rank: rand(), text: i + $text})-[:OF {weight: i % 7}]->(:Part) "
    f"FOREACH (_ IN CASE i % {NODES_PER_VECTOR} WHEN 0 THEN [1] END | "
    f"SET n.vector = [d IN range(1, {DIMENSIONS}) | rand()])"
)
UPDATE = "UNWIND $keys AS key MATCH (n:Item {key: key}) SET n.rank = rand()"
SORT = "MATCH (n:Item) WITH n.key AS key, left(n.text, 200) AS text ORDER BY n.rank SKIP 1 RETURN count(text)"
SEARCH = "CALL db.index.vector.queryNodes('near', 10, $vector) YIELD node RETURN node.key"


class Sampler:
    """Keeps the highest RssAnon of each member, in MiB. Kills one at three times its budget."""

    def __init__(self, cluster: Cluster, budget_mb: int) -> None:
        self.cluster, self.budget_mb = cluster, budget_mb
        self.peaks: dict[int, int] = collections.defaultdict(int)
        self.highest = 0

    def sample(self) -> None:
        for server in self.cluster.alive():
            with contextlib.suppress(OSError):
                status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
                held = int(found[1]) >> 10 if (found := re.search(r"RssAnon:\s+(\d+)", status)) else 0
                self.peaks[server.node_id] = max(self.peaks[server.node_id], held)
                self.highest = max(self.highest, held)
                if held > 3 * self.budget_mb:
                    server.kill()
        time.sleep(0.02)

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        self.peaks.clear()
        begun = time.monotonic()
        yield
        peaks = "".join(f"{self.peaks.get(node) or '-':>8}" for node in self.cluster.servers)
        print(f"{name:<44}{time.monotonic() - begun:7.1f}{peaks}", flush=True)


@contextlib.contextmanager
def repeating(*works: Callable[[], None]) -> Iterator[None]:
    """Calls each again and again, on a thread of its own."""
    over = threading.Event()

    def repeat(work: Callable[[], None]) -> None:
        while not over.is_set():
            work()

    threads = [threading.Thread(target=repeat, args=(work,)) for work in works]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join()


def run(driver: neo4j.Driver, text: str, **parameters: Any) -> None:
    with driver.session() as session:
        session.run(text, parameters).consume()


def measure(cluster: Cluster, sampler: Sampler, nodes: int, seconds: float) -> None:
    leader: Server = cluster.leader()
    staying, leaving = cluster.followers()
    outcomes: collections.Counter[str] = collections.Counter()

    def counted(name: str, driver: neo4j.Driver, text: str, make: Callable[[], dict[str, Any]]) -> Callable[[], None]:
        def work() -> None:
            try:
                run(driver, text, **make())
                outcomes[name] += 1
            except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError) as error:
                outcomes[f"{name}: {getattr(error, 'code', None) or type(error).__name__}"] += 1
                time.sleep(0.1)

        return work

    def load(first: int, end: int) -> None:
        for at in range(first, end, BATCH):
            text = base64.b85encode(os.urandom(TEXT_BYTES * 4 // 5)).decode()  # too random to be compressed
            first_driver.execute_query(LOAD, first=at, count=min(BATCH, end - at), text=text)

    def keys() -> dict[str, Any]:
        return {"keys": [random.randrange(nodes) for _ in range(BATCH)]}

    def vector() -> dict[str, Any]:
        return {"vector": [random.random() for _ in range(DIMENSIONS)]}

    with leader.driver() as first_driver, staying.driver() as second_driver, first_driver.session() as forgetful:
        run(first_driver, "CREATE INDEX FOR (n:Item) ON (n.key)")
        options = f"{{indexConfig: {{`vector.dimensions`: {DIMENSIONS}, `vector.similarity_function`: 'cosine'}}}}"
        run(first_driver, f"CREATE VECTOR INDEX near FOR (n:Item) ON n.vector OPTIONS {options}")
        with sampler.phase("loading"):
            load(0, nodes // 2)
        reader = forgetful.begin_transaction()
        reader.run("MATCH (n:Item) RETURN count(n)").consume()
        leaving.stop()
        with sampler.phase("loading; a forgotten reader, a member away"):
            load(nodes // 2, nodes)
        works = [counted("updates", first_driver, UPDATE, keys)]
        for driver in (first_driver, second_driver):
            works += [counted("sorts", driver, SORT, dict), counted("searches", driver, SEARCH, vector)]
        with repeating(*works):
            with sampler.phase("updates, sorts and searches"):
                time.sleep(seconds)
            with sampler.phase("the same, until the member has caught up"):
                leaving.start().wait_serving(900)
                cluster.wait_applied(900)
        try:
            reader.run("RETURN 1").consume()
            outcomes["the forgotten reader went on"] = 1
        except neo4j.exceptions.Neo4jError as error:
            outcomes[f"the forgotten reader: {error.code}"] = 1
    (size,) = leader.query("SHOW DEFAULT DATABASE YIELD currentSize")
    print(f"\n{size['currentSize'] >> 20} MiB of data in {nodes} items")
    for outcome, count in sorted(outcomes.items()):
        print(f"{count:8} {outcome}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--budget-mb", type=int, default=512)
    parser.add_argument("--data-mb", type=int, help="default: four times the budget")
    parser.add_argument("--seconds", type=float, default=30, help="of updates, sorts and searches")
    arguments = parser.parse_args()
    nodes = ((arguments.data_mb or 4 * arguments.budget_mb) << 20) // TEXT_BYTES
    with (
        tempfile.TemporaryDirectory(prefix="graft-memory-") as folder,
        Cluster(folder, memory_limit_mb=arguments.budget_mb) as cluster,
    ):
        term = cluster.leader().raft_status()["term"]
        sampler = Sampler(cluster, arguments.budget_mb)
        print(f"{f'MiB; node {cluster.leader().node_id} leads':<44}{'s':>7}{'node 1':>8}{'node 2':>8}{'node 3':>8}")
        with repeating(sampler.sample):
            measure(cluster, sampler, nodes, arguments.seconds)
        elections = cluster.leader().raft_status()["term"] - term
        print(f"\nat most {sampler.highest} of {arguments.budget_mb} MiB; {elections} elections")
        return int(sampler.highest > arguments.budget_mb or elections > 0 or len(cluster.alive()) < 3)


if __name__ == "__main__":
    sys.exit(main())
