"""How long a transaction holds its data against waiting writers, and what its client is told when it has lost them."""

import concurrent.futures
import re
import threading

import neo4j
import pytest
from harness import Server
from test_busy import auto

TIMEOUT_MS = 500
WRITER = ("writer", "long enough")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("holders"), reservation_timeout_ms=TIMEOUT_MS) as started:
        started.wait_serving()
        started.write("CREATE ROLE writer AS COPY OF editor")
        started.write("DENY TRAVERSE ON GRAPH * NODES Order TO writer")
        started.write(f"CREATE USER writer SET PASSWORD '{WRITER[1]}' CHANGE NOT REQUIRED")
        started.write("GRANT ROLE writer TO writer")
        yield started


@pytest.fixture
def driver(server):
    server.write("MATCH (n) DETACH DELETE n")
    server.write("CREATE (:Note {k: 1, secret: 1})-[:OF]->(:Order {k: 1})")
    with server.driver(notifications_min_severity="OFF") as connected:
        yield connected


@pytest.mark.parametrize("kind", ["single statement", "after batches", "explicit transaction"])
def test_a_long_write_of_a_restricted_user_commits_beside_writers_of_hidden_data(server, driver, kind):
    done = threading.Event()
    long_write = "MATCH (n) WITH count(n.k) AS c CALL apoc.util.sleep(700) CREATE (:Note {k: 77})"

    def write_hidden_data():
        while not done.wait(0.05):
            auto(driver, "CREATE (:Order {k: 2})")

    def too_long_to_repeat(transaction):
        transaction.run("CREATE (:Note {k: 77}) WITH 1 AS one MATCH (n) RETURN count(n.k)").consume()
        transaction.run("CALL apoc.util.sleep(1100)").consume()

    with server.driver(WRITER) as own, concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write_hidden_data)
        try:
            if kind == "single statement":
                auto(own, long_write)
            elif kind == "after batches":
                auto(
                    own,
                    f"UNWIND [1, 2] AS i CALL (i) {{ CREATE (:Note) }} IN TRANSACTIONS WITH count(*) AS rows {long_write}",
                )
            else:
                with own.session() as session, session.begin_transaction() as transaction:
                    too_long_to_repeat(transaction)
        finally:
            done.set()
        writing.result(30)
    assert auto(driver, "MATCH (n:Note {k: 77}) RETURN count(n)") == [1]


def test_a_conflict_after_a_pause_names_the_pause_and_the_setting(driver):
    with driver.session() as session:
        transaction = session.begin_transaction()
        transaction.run("MATCH (o:Order) WHERE o.k = 1 SET o.k = 2 RETURN o.k").consume()
        auto(driver, "MATCH (o:Order) SET o.k = 23")
        with pytest.raises(neo4j.exceptions.TransientError) as raised:
            transaction.commit()
    assert raised.value.message.startswith("The transaction was rolled back and may be run again.")
    pause = re.search(rf"paused for (\d+) ms, and reservation_timeout_ms is {TIMEOUT_MS}\.", raised.value.message)
    assert pause and int(pause[1]) >= TIMEOUT_MS, raised.value.message


def test_a_conflict_of_a_statement_says_that_the_transaction_was_rolled_back(driver):
    with driver.session() as session:
        transaction = session.begin_transaction()
        transaction.run("MATCH (n:Note) RETURN n.secret").consume()
        auto(driver, "MATCH (n:Note) SET n.secret = 2")
        with pytest.raises(neo4j.exceptions.TransientError, match="rolled back and may be run again") as raised:
            transaction.run("MATCH (o:Order) SET o.k = 2").consume()
    assert "paused" not in raised.value.message


@pytest.mark.parametrize("access", [neo4j.READ_ACCESS, neo4j.WRITE_ACCESS])
def test_the_time_of_a_transaction_is_the_same_in_all_its_statements(driver, access):
    clocks = "CALL apoc.util.sleep(2) RETURN datetime.transaction(), datetime.statement()"
    with driver.session(default_access_mode=access) as session:
        with session.begin_transaction() as transaction:
            first, second = transaction.run(clocks).single(), transaction.run(clocks).single()
        with session.begin_transaction() as transaction:
            later = transaction.run(clocks).single()
    assert first[0] == first[1] == second[0] < second[1] < later[0]
