"""A past state shows no data that is hidden today, or that is older than the retention window
(docs/develop/history.md)."""

import itertools

import neo4j
import pytest
from harness import Cluster, wait_for
from test_changes import assert_equal_members, refusal, run

NUMBERS = itertools.count()
PASSWORD = "a long password"
READ = neo4j.READ_ACCESS
DOCS = "MATCH (n:Doc) RETURN n.no AS no ORDER BY no"
# Each gives the same in the past as in a present from which the hidden parts have been deleted.
QUESTIONS = [
    "MATCH (n) RETURN id(n), properties(n) ORDER BY id(n)",
    "MATCH (n) RETURN count(n)",
    "MATCH (n:Doc) RETURN count(n)",
    "MATCH ()-[r]->() RETURN count(r)",
    "MATCH (:Shelf)-[r:HOLDS]->() RETURN count(r)",
    "MATCH ()-[r:HOLDS]->() RETURN r.place ORDER BY r.place",
    "MATCH (s:Shelf) RETURN COUNT { (s)--() }, apoc.node.degree(s)",
    "MATCH (n:Doc) WHERE n.text STARTS WITH 'text' RETURN n.no ORDER BY n.no",
    "MATCH (n:Doc {text: 'text 2'}) RETURN n.no",
    "MATCH (n:Doc) RETURN min(n.text), max(n.text)",
    "MATCH p = (:Doc {no: 1})-[*2]-() RETURN count(p)",
    "CALL db.index.fulltext.queryNodes('words', 'text') YIELD node, score RETURN node.no, score ORDER BY node.no",
    "CALL db.index.vector.queryNodes('near', 9, [1.0, 2.0]) YIELD node RETURN node.no ORDER BY node.no",
    (
        "CALL gds.graph.project('g', '*', '*') YIELD nodeCount AS n, relationshipCount AS r"
        " CALL gds.graph.drop('g') YIELD graphName RETURN n, r"
    ),
]


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("hidden")) as cluster:
        yield cluster
        assert_equal_members(cluster)


@pytest.fixture
def driver(shared):
    with shared.leader().driver() as driver:
        yield driver


def create(driver, rest=""):
    name = f"hidden{next(NUMBERS)}"
    run(driver, "system", f"CREATE DATABASE {name} {rest} WAIT")
    return name


def library(driver):
    """A database with four documents on a shelf, and the name of its present state."""
    name = create(driver)
    for text in (
        "CREATE INDEX FOR (n:Doc) ON (n.text)",
        "CREATE FULLTEXT INDEX words FOR (n:Doc) ON EACH [n.text]",
        "CREATE VECTOR INDEX near FOR (n:Doc) ON n.v",
        (
            "CREATE (s:Shelf:Open) WITH s UNWIND range(1, 4) AS i"
            " CREATE (s)-[:HOLDS {place: i}]->(:Doc:Open {no: i, text: 'text ' + i, v: [1.0, i]})"
        ),
    ):
        run(driver, name, text)
    return name, f"{name}@4"


def reader(shared, driver, name, *privileges):
    for text in (
        f"CREATE USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
        f"CREATE ROLE {name}",
        f"GRANT ROLE {name} TO {name}",
        f"GRANT ACCESS ON DATABASE {name} TO {name}",
        f"GRANT READ HISTORY ON DATABASE {name} TO {name}",
        *(f"{privilege.replace('GRAPH', f'GRAPH {name}')} TO {name}" for privilege in privileges),
    ):
        run(driver, "system", text)
    return neo4j.GraphDatabase.driver(shared.leader().bolt_uri, auth=(name, PASSWORD))


def numbers(user, database):
    return [row["no"] for row in run(user, database, DOCS, READ)]


ALL = "GRANT MATCH {*} ON GRAPH"
DELETED = "DETACH DELETE n"


@pytest.mark.parametrize(
    "privileges, change, equivalent",
    [
        ([ALL, "DENY TRAVERSE ON GRAPH NODES Sealed"], "SET n:Sealed", DELETED),
        ([ALL, "DENY READ {text, v} ON GRAPH NODES Sealed"], "SET n:Sealed", "REMOVE n.text, n.v"),
        ([f"{ALL} NODES Open", f"{ALL} RELATIONSHIPS *"], "REMOVE n:Open", DELETED),
        ([f"{ALL} NODES Doc, Shelf", f"{ALL} RELATIONSHIPS *"], "REMOVE n:Doc", DELETED),
    ],
)
def test_what_is_hidden_today_is_hidden_in_the_past(shared, driver, privileges, change, equivalent):
    name, past = library(driver)
    some = "MATCH (n) WHERE n.no IN [2, 4]"
    copy = create(driver, f"AS COPY OF {name}")
    run(driver, copy, f"{some} {equivalent}")
    expected = [run(driver, copy, text) for text in QUESTIONS]
    with reader(shared, driver, name, *privileges) as user:
        run(driver, name, "CREATE ()")
        assert numbers(user, past) == [1, 2, 3, 4]  # from now on the member keeps that state
        run(driver, name, f"{some} {change}")
        assert [run(user, past, text, READ) for text in QUESTIONS] == expected
        run(driver, name, f"{some} {DELETED}")
        assert [run(user, name, f"USE {name} AT 4 {text}", READ) for text in QUESTIONS] == expected
        run(driver, "system", f"CREATE ROLE {name}_unused")  # the state is made anew
        with user.session(database=past) as session, session.begin_transaction() as tx:
            assert [tx.run(text).data() for text in QUESTIONS] == expected
    assert numbers(driver, past) == [1, 2, 3, 4]


def test_the_labels_of_then_and_the_latest_ones_count(shared, driver):
    name, past = library(driver)
    with reader(shared, driver, name, ALL, "DENY TRAVERSE ON GRAPH NODES Sealed") as user:
        for text, visible in (
            ("MATCH (n {no: 1}) SET n:Sealed", [2, 3, 4]),
            ("MATCH (n {no: 2}) SET n:Sealed", [3, 4]),
            ("MATCH (n {no: 1}) REMOVE n:Sealed", [1, 3, 4]),
            ("MATCH (n {no: 3}) DETACH DELETE n", [1, 3, 4]),
            ("CALL db.undo(8) YIELD nodesRestored MATCH (n {no: 3}) SET n:Sealed", [1, 4]),
            ("MATCH (n:Sealed) REMOVE n:Sealed DETACH DELETE n", [1, 4]),
        ):
            run(driver, name, text)
            assert numbers(user, past) == visible, text
        assert numbers(user, f"{name}@5") == [4]


def test_a_denial_reaches_an_open_transaction_in_the_past(shared, driver):
    name, past = library(driver)
    run(driver, name, "MATCH (n {no: 1}) SET n:Sealed")
    with reader(shared, driver, name, ALL) as user, user.session(database=past) as session:
        tx = session.begin_transaction()
        assert tx.run(DOCS).value() == [1, 2, 3, 4]
        run(driver, "system", f"DENY TRAVERSE ON GRAPH {name} NODES Sealed TO {name}")
        assert tx.run(DOCS).value() == [2, 3, 4]


@pytest.mark.parametrize("then", ["", "ALTER DATABASE {} SET ACCESS READ ONLY"])
def test_a_time_that_is_set_limits_an_idle_database(shared, driver, then):
    def window(of=driver):
        return run(of, name, "CALL db.history.window()", READ)[0]

    name = create(driver, "OPTIONS {txLogEnrichment: 'FULL', history: '2s'}")
    first = run(driver, name, "CALL db.cdc.current()")[0]["id"]
    run(driver, name, "CREATE (:Doc {no: 1})")
    run(driver, name, "MATCH (n) DELETE n")
    last = run(driver, name, "CALL db.cdc.current()")[0]["id"]
    if then:
        run(driver, "system", then.format(name))
    wait_for(lambda: window()["earliestTxId"] == 2, "the window is empty")
    assert run(driver, name, "CALL db.history()") == []
    for database, text, message in (
        (f"{name}@1", DOCS, "before the history's window"),
        (f"{name}@-PT1M", DOCS, "before the history's window"),
        ("system", f"CREATE DATABASE late AS COPY OF {name} AT 1", "before the history's window"),
        (name, "CALL db.undo.preview(2)", "has left the history's window"),
        (name, "CALL db.cdc.query($first)", "outdated"),
    ):
        assert message in refusal(driver, database, text, first=first).message
    assert run(driver, name, "CALL db.cdc.query($last)", last=last) == []
    for server in shared.alive():
        with server.driver() as direct:
            wait_for(lambda direct=direct: window(direct)["bytes"] == 0, "the records are dropped")
            assert window(direct)["lastTxId"] == 2


def test_a_member_without_a_leader_keeps_to_the_time(tmp_path):
    with Cluster(tmp_path, size=2) as cluster:
        leader, (follower,) = cluster.leader(), cluster.followers()
        leader.write("ALTER DATABASE default SET OPTION history '2s'")
        leader.write("CREATE ()")
        follower.kill()
        wait_for(lambda: leader.query("CALL db.history.window()")[0]["earliestTxId"] == 1, "the window is empty")
        assert leader.query("CALL db.history()") == []
