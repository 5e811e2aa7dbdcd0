"""CALL { } IN TRANSACTIONS beside a writer that keeps changing the data that the batches read."""

import concurrent.futures
import contextlib
import threading

import pytest
from harness import CLEAN_EXIT, Server, wait_for

NODES = 4_000 if CLEAN_EXIT else 20_000  # sanitizers are slow
BATCHES = f"IN TRANSACTIONS OF {NODES // 2} ROWS"


@pytest.fixture
def server(tmp_path):
    with Server.standalone(tmp_path) as s:
        s.wait_serving().write("CREATE CONSTRAINT FOR (n:Item) REQUIRE n.id IS UNIQUE")
        s.write(f"UNWIND range(0, {NODES - 1}) AS i CREATE (:Item {{id: i, n: 0}})")
        yield s


@contextlib.contextmanager
def small_writer(server):
    """Adds 1 to one item after another, without retries. Yields the list of the items that it has changed."""
    changed, stop = [], threading.Event()

    def write():
        with server.driver() as driver, driver.session() as session:
            while not stop.is_set():
                item = len(changed) * 7919 % NODES
                session.run("MATCH (n:Item {id: $id}) SET n.n = n.n + 1", id=item).consume()
                changed.append(item)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            wait_for(lambda: changed or writer.done(), "the small writer writes")
            yield changed
        finally:
            stop.set()
        writer.result()


def run(server, text):
    with server.driver() as driver, driver.session() as session:
        result = session.run(text)
        return result.data(), result.consume().counters


def test_large_batches_complete_and_no_update_is_lost(server):
    with small_writer(server) as changed:
        rows, counters = run(
            server,
            f"MATCH (n:Item) CALL (n) {{ SET n.n = n.n + 1 RETURN n.id AS id }} {BATCHES} "
            "RETURN count(*) AS rows, count(DISTINCT id) AS items",
        )
    assert rows == [{"rows": NODES, "items": NODES}]
    assert counters.properties_set == NODES
    assert server.query("MATCH (n:Item) RETURN sum(n.n) AS n") == [{"n": NODES + len(changed)}]


def test_a_batch_that_deletes_can_read_its_nodes_when_it_runs_again(server):
    with small_writer(server):
        _, counters = run(server, f"MATCH (n:Item) CALL (n) {{ WITH n WHERE n.n >= 0 DELETE n }} {BATCHES}")
    assert counters.nodes_deleted == NODES
    assert server.query("MATCH (n) RETURN count(n) AS n") == [{"n": 0}]
