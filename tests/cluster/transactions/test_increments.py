"""An increment adds to the number that is stored at its commit, without running a statement again."""

import concurrent.futures
import contextlib

import neo4j
import pytest
from harness import Server
from test_busy import auto

COUNTER = "MATCH (c:Counter) "
# More random numbers than a server keeps, so only the increment itself can correct the sum.
NOT_REPEATABLE = "RETURN size([i IN range(0, 65536) WHERE rand() < 0])"
ROUTES = {
    "replay": [],
    "parts": ["CREATE (:Large {text: apoc.text.repeat('x', 2500000)})"],
    "refresh": ["MATCH (o:Other) SET o.n = o.n * 2"],
    "rolled back batch": [
        f"CALL apoc.periodic.iterate('RETURN 0 AS z', '{COUNTER}SET c.n = c.n + 7 SET c.m = 1 / z', {{}})"
    ],
}


@pytest.fixture(scope="module")
def driver(tmp_path_factory):
    server = Server.standalone(tmp_path_factory.mktemp("increments"), reservation_timeout_ms=60_000)
    with server, server.wait_serving().driver(notifications_min_severity="OFF") as connected:
        yield connected


@pytest.fixture
def begin(driver):
    auto(driver, "DROP INDEX by_n IF EXISTS")
    auto(driver, "MATCH (n) DETACH DELETE n")
    auto(driver, "CREATE (:Counter {n: 5})-[:LINK {n: 5}]->(:Other {n: 1})")
    with contextlib.ExitStack() as stack:
        yield lambda: stack.enter_context(driver.session()).begin_transaction(timeout=30)


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize(
    ("change", "meanwhile", "expected"),
    [
        ("SET c.n = c.n + 1", 100, 101),
        ("SET c.n = 2 + (c.n - 3) + 4", 100, 103),
        ("SET c.n = c.n + 0.1 + 0.2", 0.7, 0.7 + 0.1 + 0.2),
        ("SET c.n = c.n + 1", 0.5, 1.5),
        ("SET c.n = c.n + 0", 100, 100),
        ("SET c.n = c.n + toInteger(rand()) + COUNT { (:Counter) }", 100, 101),
        ("SET c.n = coalesce(c.n + 1, 1)", 100, 101),
        ("UNWIND [1, 2, 3] AS i SET c.n = coalesce(c.n, 0) + i", 100, 106),
        ("SET c.n = 9 WITH c SET c.n = c.n + 1", 100, 10),
        ("SET c.n = c.n + 1 WITH c SET c.n = 9", 100, 9),
    ],
)
def test_the_sum_is_that_of_the_serial_order(driver, begin, route, change, meanwhile, expected):
    transaction = begin()
    for text in COUNTER + change, NOT_REPEATABLE:
        transaction.run(text).consume()
    auto(driver, COUNTER + "MATCH (o:Other) SET c.n = $n, o.n = 2", n=meanwhile)
    for text in ROUTES[route]:
        transaction.run(text).consume()
    transaction.commit()
    assert auto(driver, COUNTER + "RETURN c.n") == [expected]


def test_an_amount_is_evaluated_once(begin):
    def hits(plan):
        return plan["args"].get("DbHits", 0) + sum(map(hits, plan.get("children", [])))

    transaction = begin()
    amount = "COUNT { UNWIND range(1, 1000) AS i MATCH (c)-->(o) WHERE o.n <> -i }"
    increment, store = (
        hits(transaction.run(f"PROFILE {COUNTER}SET c.n = c.n {sign} {amount}").consume().profile) for sign in "+*"
    )
    assert increment == store >= 1000


def test_a_relationship_can_count(driver, begin):
    transactions = [begin(), begin()]
    for transaction in transactions:
        transaction.run("MATCH ()-[l:LINK]->() SET l.n = l.n + 1").consume()
        transaction.run(NOT_REPEATABLE).consume()
    for transaction in transactions:
        transaction.commit()
    assert auto(driver, "MATCH ()-[l:LINK]->() RETURN l.n") == [7]


def test_a_sum_that_overflows_at_the_commit_fails(driver, begin):
    transaction = begin()
    transaction.run(COUNTER + "SET c.n = c.n + 1").consume()
    auto(driver, COUNTER + "SET c.n = $n", n=2**63 - 1)
    with pytest.raises(neo4j.exceptions.TransientError, match="rolled back"):
        transaction.commit()
    assert auto(driver, COUNTER + "RETURN c.n") == [2**63 - 1]


def test_an_index_follows_the_corrected_sums(driver, begin):
    auto(driver, "CREATE INDEX by_n FOR (c:Counter) ON (c.n)")
    transactions = [begin() for _ in range(8)]
    for transaction in transactions:
        transaction.run(COUNTER + "SET c.n = c.n + 1").consume()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(neo4j.Transaction.commit, transactions))
    assert auto(driver, "MATCH (c:Counter) USING INDEX c:Counter(n) WHERE c.n = 13 RETURN count(c)") == [1]


@pytest.mark.parametrize(
    "reads",
    [
        ["SET c.n = c.n + 1", "USING INDEX c:Counter(n) WHERE c.n > 6 RETURN count(c)"],
        ["SET c.n = c.n + 1, c.n = c.n + 2"],
        ["SET c.n = c.n + c.n"],
    ],
    ids=["through an index", "stored twice", "in the amount"],
)
def test_a_counter_is_held_if_the_transaction_depends_on_its_value(driver, begin, reads):
    auto(driver, "CREATE INDEX by_n FOR (c:Counter) ON (c.n)")
    transaction = begin()
    for text in reads:
        transaction.run(COUNTER + text).consume()
    with driver.session() as session, pytest.raises(neo4j.exceptions.ClientError, match="TimedOut"):
        session.run(neo4j.Query(COUNTER + "SET c.n = 6", timeout=0.2)).consume()


def test_an_index_of_other_nodes_does_not_hold_a_counter(driver, begin):
    auto(driver, "CREATE INDEX of_others IF NOT EXISTS FOR (o:Other) ON (o.n)")
    transaction = begin()
    transaction.run(COUNTER + "SET c.n = c.n + 1").consume()
    transaction.run("MATCH (o:Other) USING INDEX o:Other(n) WHERE o.n = 1 RETURN count(o)").consume()
    with driver.session() as session:
        session.run(neo4j.Query(COUNTER + "SET c.n = c.n + 10", timeout=30)).consume()
    transaction.commit()
    assert auto(driver, COUNTER + "RETURN c.n") == [16]


def test_a_refused_sum_is_a_read_of_the_counter(driver, begin):
    auto(driver, "CALL db.createVertexLabel('Tiny', 'id', 'id', 'INT64', false, 'n', 'INT8', false)")
    auto(driver, "CREATE (:Tiny {id: 1, n: 127})")
    transaction = begin()
    overflow = "CALL apoc.periodic.iterate('RETURN 1', 'MATCH (t:Tiny) SET t.n = t.n + 1', {}) YIELD failedBatches"
    assert transaction.run(f"CREATE (:Attempt) WITH 1 AS one {overflow} RETURN failedBatches").value() == [1]
    with driver.session() as session, pytest.raises(neo4j.exceptions.ClientError, match="TimedOut"):
        session.run(neo4j.Query("MATCH (t:Tiny) SET t.n = 0", timeout=0.2)).consume()


def test_a_long_single_statement_does_not_wait_for_open_increments(driver, begin):
    transaction = begin()
    transaction.run(COUNTER + "SET c.n = c.n + 1").consume()
    with driver.session() as session:
        session.run(neo4j.Query("CALL apoc.util.sleep(30) " + COUNTER + "SET c.n = c.n + 10", timeout=30)).consume()
    transaction.commit()
    assert auto(driver, COUNTER + "RETURN c.n") == [16]
