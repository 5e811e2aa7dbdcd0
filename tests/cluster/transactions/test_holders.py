"""How long a transaction holds its data against waiting writers, and what its client is told when it has lost them."""

import concurrent.futures
import contextlib
import re
import threading

import neo4j
import pytest
from harness import Server, wait_for
from test_busy import auto, blocked

TIMEOUT_MS = 500
WRITER = ("writer", "long enough")
# Both roles show the notes with their `k`, and hide the orders and a note's `secret`.
ROLES = {
    "granted": ["GRANT TRAVERSE ON GRAPH * NODES Note", "GRANT READ {k} ON GRAPH * NODES Note"],
    "denied": ["GRANT MATCH {*} ON GRAPH *", "DENY TRAVERSE ON GRAPH * NODES Order", "DENY READ {secret} ON GRAPH *"],
}
HIDDEN_WRITES = {
    "MATCH (n) RETURN count(n.k)": "CREATE (:Order {k: 2})",
    "MATCH (n) RETURN sum(n.k)": "MATCH (o:Order {k: 1}) DETACH DELETE o",
    "MATCH (n:Note) RETURN collect(n)": "MATCH (:Order {k: 1})<-[:OF]-(n) SET n.secret = 2",
    "MATCH (n:Note) CALL apoc.lock.nodes([n]) RETURN count(n)": "MATCH (:Order {k: 1})<-[:OF]-(n) CREATE (n)-[:OF]->(:Order)",
}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("holders"), reservation_timeout_ms=TIMEOUT_MS) as started:
        started.wait_serving()
        for role, privileges in ROLES.items():
            started.write(f"CREATE ROLE {role}")
            for privilege in [*privileges, "GRANT ACCESS ON DATABASE *", "GRANT WRITE ON GRAPH *"]:
                started.write(f"{privilege} TO {role}")
            started.write(f"CREATE USER {role} SET PASSWORD '{WRITER[1]}' CHANGE NOT REQUIRED")
            started.write(f"GRANT ROLE {role} TO {role}")
        yield started


@pytest.fixture
def driver(server):
    server.write("MATCH (n) DETACH DELETE n")
    server.write("CREATE (:Note {k: 1, secret: 1})-[:OF]->(:Order {k: 1})")
    with server.driver(notifications_min_severity="OFF") as connected:
        yield connected


@contextlib.contextmanager
def holding(server, user, read):
    """A transaction that has written and read, and is never silent: the server's own sleep is no pause of its client."""
    done = threading.Event()

    def stay_busy(transaction):
        while not done.is_set():
            transaction.run("CALL apoc.util.sleep(5)").consume()

    with (
        server.driver((user, WRITER[1]), notifications_min_severity="OFF") as own,
        own.session() as session,
        session.begin_transaction() as transaction,
        concurrent.futures.ThreadPoolExecutor(1) as pool,
    ):
        transaction.run(f"CREATE (:Note) WITH 1 AS one {read}").consume()
        busy = pool.submit(stay_busy, transaction)
        try:
            yield
        finally:
            done.set()
        busy.result()


def in_transaction(driver, text):
    with driver.session() as session, session.begin_transaction() as transaction:
        transaction.run(text).consume()


@pytest.mark.parametrize("send", [auto, in_transaction])
@pytest.mark.parametrize(
    ("role", "read"), [("granted", read) for read in HIDDEN_WRITES] + [("denied", next(iter(HIDDEN_WRITES)))]
)
def test_a_user_holds_up_only_the_writers_of_data_that_the_user_sees(server, driver, role, read, send):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        with holding(server, role, read):
            visible = pool.submit(auto, driver, "MATCH (n:Note) WHERE n.k = 1 SET n.k = 3 REMOVE n:Note")
            wait_for(lambda: blocked(driver), "the writer of visible data waits")
            pool.submit(send, driver, HIDDEN_WRITES[read]).result(30)
            assert not visible.done()
        visible.result(30)


def test_a_visible_write_waits_although_its_transaction_has_passed_the_holder(server, driver):
    with (
        driver.session() as session,
        session.begin_transaction() as transaction,
        concurrent.futures.ThreadPoolExecutor(1) as pool,
    ):
        with holding(server, "denied", "MATCH (n) RETURN count(n.k)"):
            transaction.run("CREATE (:Order {k: 2})").consume()
            visible = pool.submit(lambda: transaction.run("CREATE (:Note {k: 2})").consume())
            wait_for(lambda: blocked(driver), "the writer of visible data waits")
        visible.result(30)


@pytest.mark.parametrize("kind", ["single statement", "managed transaction"])
def test_a_long_write_of_a_restricted_user_commits_beside_writers_of_hidden_data(server, driver, kind):
    done = threading.Event()

    def write_hidden_data():
        while not done.wait(0.05):
            auto(driver, "CREATE (:Order {k: 2})")

    def too_long_to_repeat(transaction):
        transaction.run("CREATE (:Note {k: 77}) WITH 1 AS one MATCH (n) RETURN count(n.k)").consume()
        transaction.run("CALL apoc.util.sleep(1100)").consume()

    with server.driver(("denied", WRITER[1])) as own, concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write_hidden_data)
        try:
            if kind == "single statement":
                auto(own, "MATCH (n) WITH count(n.k) AS c CALL apoc.util.sleep(700) CREATE (:Note {k: 77})")
            else:
                with own.session() as session:
                    session.execute_write(too_long_to_repeat)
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
