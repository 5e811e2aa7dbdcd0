"""Transactions beside each other: memory, temporary space, reservations and background work."""

import contextlib
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from backups import metric
from bolt import BEGIN, COMMIT, ROLLBACK, RUN
from harness import Server, wait_for
from kept import Graph, new_database
from test_huge import NO_MEMORY, assert_no_files
from test_idempotency import both_ways

INCREMENT = "MATCH (c:C) SET c.n = c.n + 1 RETURN c.n"
EXPIRY = "CREATE INDEX FOR (s:Session) ON s.seen OPTIONS {expireAfter: 0}"
SORT = "UNWIND range(1, $n) AS i WITH i, $t + i AS text ORDER BY -i RETURN i, text"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    keys = {"query_memory_mb": 8, "total_query_memory_mb": 32, "temp_limit_mb": 100}
    with Server.standalone(tmp_path_factory.mktemp("sharing"), **keys) as started:
        started.wait_serving()
        yield started


@pytest.fixture
def db(server):
    with Graph(server) as connection:
        yield new_database(connection)
    assert_no_files(server)


@contextlib.contextmanager
def busy(server, db):
    """Increments the counter all the time. Yields the list of its commits."""
    ended, commits = threading.Event(), []

    def increment():
        with Graph(server, db.database) as other:
            while not ended.is_set():
                commits.append(other.value(INCREMENT))

    db.plain("CREATE (:C {n: 0})")
    with ThreadPoolExecutor() as pool:
        running = pool.submit(increment)
        try:
            wait_for(lambda: commits, "the other writer has begun")
            yield commits
        finally:
            ended.set()
        running.result()


def test_rows_that_have_been_read_no_longer_count(db):
    db.plain("CREATE (:C {n: 0, t: $t})", t="x" * 100_000)
    with db.begun() as run:
        for _ in range(150):
            run("MATCH (c:C) SET c.n = c.n + 1 RETURN c.t")
    assert db.value("MATCH (c:C) RETURN c.n") == 150


def test_open_sorts_spill_for_the_limit_of_all_statements(db):
    with db.begun():
        for _ in range(30):
            db.ask(RUN, SORT, {"n": 20_000, "t": ""}, {})
            assert db.pull(1) == [[20_000, "20000"]]


@both_ways
def test_the_rows_of_a_write_spill(db, explicit):
    text = "x" * 1000
    rows = db.write("UNWIND range(1, 40000) AS i CREATE () RETURN i, $t", explicit, t=text)
    assert rows == [[i, text] for i in range(1, 40_001)]


def test_a_copy_of_the_past_spills(db):
    rows = "UNWIND range(1, 1200) AS i CALL (i) { CREATE ({t: $t + i}) } IN TRANSACTIONS OF 50 ROWS"
    db.plain(rows, t="x" * 10_000)
    full = db.last_commit()
    db.plain("MATCH (n) CALL (n) { DELETE n } IN TRANSACTIONS OF 50 ROWS")
    db.admin(f"CREATE OR REPLACE DATABASE DB AS COPY OF DB AT {full}")
    assert db.value("MATCH (n) RETURN sum(toInteger(substring(n.t, 10000)))") == 600 * 1201


def test_a_tenant_gets_half_of_the_temporary_space_and_loses_it_when_stopped(server, db):
    db.admin("ALTER DATABASE DB SET OPTION maxSize '1MB'")
    with Graph(server, db.database) as first, Graph(server, db.database) as second:
        rows = {"n": 30_000, "t": "x" * 1000}
        first.ask(BEGIN, first.extra), first.ask(RUN, f"OPTIONAL MATCH (n) {SORT}", rows, {})
        with second.refused(NO_MEMORY, "share"):
            second.plain(SORT, **rows)
        assert len(db.at("default").plain(SORT, **rows)) == 30_000
        db.admin("STOP DATABASE DB")
        assert_no_files(server)


@pytest.mark.parametrize("earlier", [0, 7, 8, 9, 16, 20, 50])
def test_a_stale_statement_is_run_again_at_any_position(server, db, earlier):
    db.plain("CREATE (:C {n: 0}), (:Other)")
    with Graph(server, db.database) as other, db.begun() as run:
        for _ in range(earlier):
            run("CREATE (:Other)")
        other.plain(INCREMENT)
        assert run(INCREMENT) == [[2]]


def test_a_write_behind_batches_commits_beside_another_writer(server, db):
    text = "UNWIND range(1, 30) AS i CALL (i) { CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW"
    with busy(server, db) as commits:
        db.plain(f"{text} MATCH (c:C) SET c.n = c.n + 1 WITH i CALL apoc.util.sleep(2) RETURN i")
    assert db.plain("MATCH (c:C) RETURN c.n, COUNT { (:Batch) }") == [[len(commits) + 30, 30]]


def test_a_snapshot_in_a_transaction_commits_beside_another_writer(server, db):
    with busy(server, db):
        for number in range(10):
            db.write(f"CALL db.snapshot.create('s{number}')", explicit=True)
    assert len(db.snapshots()) == 10


def test_the_pauses_of_a_client_do_not_add_up_while_another_waits(server, db):
    db.plain("CREATE (:C {n: 0})")
    with Graph(server, db.database) as other, ThreadPoolExecutor() as pool:
        db.ask(BEGIN, db.extra), db.run(INCREMENT)
        waiting = pool.submit(other.value, INCREMENT)
        for _ in range(15):
            db.run("RETURN 1")
            time.sleep(0.2)  # each pause is far below the limit, and their sum is above it
        db.ask(COMMIT)
        assert waiting.result() == 2


def test_waiting_background_jobs_do_not_hold_up_other_databases(tmp_path):
    with Server.standalone(tmp_path, reservation_timeout_ms=600_000) as server, contextlib.ExitStack() as stack:
        server.wait_serving()
        free, *held = (new_database(stack.enter_context(Graph(server)), "OPTIONS {expiry: 'PAUSED'}") for _ in range(6))
        for db in free, *held:
            db.each(EXPIRY, "CREATE (:Session {seen: 10^12 + 1})")
        for db in held:
            db.ask(BEGIN, db.extra), db.run("MATCH (s:Session) SET s.touched = true")
            free.at(db.database).admin("ALTER DATABASE DB SET OPTION expiry 'ON'")
        wait_for(lambda: metric(server, "graft_write_waits_total") >= len(held), "all of their jobs wait")
        free.admin("ALTER DATABASE DB SET OPTION expiry 'ON'")
        wait_for(lambda: free.nodes() == 0, "the free database's node expires")
        for db in held:
            db.ask(ROLLBACK)
            wait_for(lambda db=db: db.nodes() == 0, "the waiting job goes on")


def test_an_entity_that_cannot_expire_is_reported_and_skipped(server, db):
    db.plain("CREATE (:Session {seen: 10^12 + 1, t: $t})", t="x" * 1_200_000)
    db.plain(
        "CREATE (s:Session {seen: 10^12 + 2}) FOREACH (i IN range(1, 300) | CREATE (s)-[:R {t: $t + i}]->(s))",
        t="x" * 5000,
    )
    db.plain("CREATE (:Session {seen: 10^12 + 3})")
    db.admin("ALTER DATABASE DB SET OPTION txLogEnrichment 'DIFF' SET OPTION queryMemory '1MB'")
    db.plain(EXPIRY)
    wait_for(lambda: db.column("MATCH (s:Session) RETURN s.seen") == [10**12 + 1], "all other nodes expire")
    assert metric(server, "graft_expiry_failures_total") >= 1
