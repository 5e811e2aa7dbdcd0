"""An index that is large enough for a sorted build, beside writers and with a killed leader."""

import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import SLOWDOWN, Cluster, wait_for

pytestmark = pytest.mark.sanitized

NODES = 120_000
WRITERS = 4
CHANGE = """
MATCH (n:Item) WHERE id(n) = $id SET n.key = randomUUID() CREATE (:Item {key: randomUUID()})
WITH n WHERE $id % 3 = 0 DELETE n
"""
SUMMARY = "RETURN count(n) AS nodes, sum(id(n)) AS ids"


def keep_writing(driver: neo4j.Driver, first: int, stop: threading.Event) -> None:
    for step in itertools.count(first, WRITERS):
        try:
            driver.execute_query(CHANGE, id=step * 7919 % NODES)
        except neo4j.exceptions.IncompleteCommit:
            pass  # the leader was killed, and either outcome is right
        if stop.is_set():
            return


def replace_leader_beyond(cluster: Cluster, percent: int) -> None:
    leader = cluster.leader()

    def progress() -> float:
        return sum(row["p"] for row in leader.query("SHOW RANGE INDEXES YIELD populationPercent AS p"))

    wait_for(lambda: progress() > percent, f"{percent} % of the build", seconds=120, interval=0.002)
    print(f"killing the leader at {progress():.0f} %")
    leader.kill()
    leader.start()


@pytest.mark.heavy
@pytest.mark.timeout(600)
def test_a_sorted_build_survives_a_failover_beside_writers(cluster: Cluster) -> None:
    stop = threading.Event()
    with cluster.driver() as driver, ThreadPoolExecutor(WRITERS) as pool:
        for _ in range(NODES // 10_000):
            driver.execute_query("UNWIND range(1, 10000) AS i CREATE (:Item {key: randomUUID()})")
        writers = [pool.submit(keep_writing, driver, first, stop) for first in range(WRITERS)]
        try:
            driver.execute_query("CREATE INDEX by_key FOR (n:Item) ON (n.key)")
            replace_leader_beyond(cluster, 50)  # the merge has begun
            driver.execute_query("CALL db.awaitIndexes($seconds)", seconds=300 * SLOWDOWN)
        finally:
            stop.set()
        for writer in writers:
            writer.result()

    for server in cluster.servers.values():
        server.wait_serving()
    cluster.wait_applied()
    for server in cluster.servers.values():
        expected = server.query(f"MATCH (n:Item) {SUMMARY}")
        indexed = "MATCH (n:Item) USING INDEX n:Item(key) WHERE n.key"
        assert server.query(f"{indexed} >= '' {SUMMARY}") == expected
        assert server.query(f"MATCH (m:Item) WITH m.key AS key {indexed} = key {SUMMARY}") == expected
    wait_for(lambda: len({s.raft_status()["stateSums"] for s in cluster.servers.values()}) == 1, "equal state sums")
