"""A transaction's reads and writes after db.dropDB or db.dropAllVertex."""

import itertools

import neo4j
import pytest
from harness import Cluster
from test_changes import assert_equal_members, refusal, run

NUMBERS = itertools.count()
DROPS = ["CALL db.dropDB()", "CALL db.dropAllVertex()"]
GONE = "has left the history's window"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("dropped")) as cluster:
        yield cluster
        assert len(cluster.alive()) == 3
        assert_equal_members(cluster)


@pytest.fixture
def driver(shared):
    with shared.driver() as driver:
        yield driver


@pytest.fixture
def name(driver):
    """A database whose commit 2 has deleted 3,000 entities, and commit 3 has created three."""
    name = f"dropped{next(NUMBERS)}"
    run(driver, "system", f"CREATE DATABASE {name} OPTIONS {{txLogEnrichment: 'FULL'}} WAIT")
    run(driver, name, "UNWIND range(1, 1000) AS i CREATE (:P {k: i})-[:R {w: i}]->(:Q)")
    run(driver, name, "MATCH (n) DETACH DELETE n")
    run(driver, name, "CREATE (:P {k: 0})-[:R]->(:Q)")
    return name


@pytest.mark.parametrize("drop", DROPS)
def test_the_history_ends_at_once_and_a_rollback_brings_it_back(driver, name, drop):
    cursor = run(driver, name, "CALL db.cdc.earliest()")[0]["id"]
    for read, message in (
        ("CALL db.undo.preview(2) YIELD then RETURN then", GONE),
        ("CALL db.diff(1, 2) YIELD before RETURN before", "before the history's window"),
        ("CALL db.undo(2) YIELD nodesRestored RETURN nodesRestored", GONE),
        ("CALL apoc.cypher.run('CALL db.undo.preview(2)', {}) YIELD value RETURN value", GONE),
        ("RETURN COLLECT { CALL db.undo.preview(2) YIELD then RETURN then } AS all", GONE),
        ("CALL db.cdc.query($cursor) YIELD event RETURN event", "outdated"),
        ("CALL db.cdc.wait($cursor, [], 0) YIELD event RETURN event", "outdated"),
    ):
        assert message in refusal(driver, name, f"{drop} {read}", cursor=cursor).message
        assert (
            message
            in refusal(driver, name, f"CALL () {{ {drop} {read} }} IN TRANSACTIONS RETURN 1", cursor=cursor).message
        )
        with driver.session(database=name) as session:
            tx = session.begin_transaction()
            tx.run(drop).consume()
            assert tx.run("CALL db.history()").data() == []
            assert tx.run("CALL db.cdc.earliest() YIELD id AS c CALL db.cdc.query(c) YIELD seq RETURN seq").data() == []
            assert tx.run("CALL db.history.window() YIELD earliestTxId").value() == [3]
            with pytest.raises(neo4j.exceptions.ClientError, match=message):
                tx.run(read, cursor=cursor).consume()
    assert run(driver, name, "CALL db.undo(2)")[0]["nodesRestored"] == 2000
    run(driver, name, drop)
    assert run(driver, name, "CALL db.history.window() YIELD earliestTxId, bytes") == [{"earliestTxId": 5, "bytes": 0}]


@pytest.mark.parametrize(
    "read",
    [
        "CALL db.undo.preview(2) YIELD then WITH then.labels AS labels",
        (
            "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD txId, event WHERE txId = 1"
            " WITH event.labels AS labels"
        ),
    ],
)
@pytest.mark.parametrize(
    "drop",
    [
        "CALL db.dropDB()",
        "CALL apoc.cypher.runSchema('CALL db.dropDB() RETURN 1 AS one', {}) YIELD value",
        "CALL () { CALL db.dropDB() } IN TRANSACTIONS",
    ],
)
def test_a_reader_that_began_before_the_drop_gives_right_rows_or_an_error(driver, name, read, drop):
    try:
        rows = run(driver, name, f"{read} {drop} RETURN count(CASE labels WHEN ['P'] THEN 1 END) AS n")
    except neo4j.exceptions.Neo4jError as error:
        assert "dropped" in error.message
    else:
        assert rows == [{"n": 1000}]


@pytest.mark.parametrize("last", ["", "CREATE ()"])
@pytest.mark.parametrize("read", ["CALL db.undo.preview(2) YIELD then", "MATCH (n:N)-->() WHERE n.k > 0"])
def test_a_reader_between_two_clauses_with_batches(driver, name, read, last):
    text = f"""CALL () {{ UNWIND range(1, 3000) AS i CREATE (:N {{k: i}})-[:R]->() }} IN TRANSACTIONS
    {read} CALL () {{ CREATE () }} IN TRANSACTIONS OF 500 ROWS {last} RETURN count(*) AS n"""
    assert run(driver, name, text) == [{"n": 3000}]


@pytest.mark.parametrize(
    "text, value",
    [
        ("MATCH ()-[r]->() DELETE r WITH r CALL db.dropDB() RETURN type(r)", None),
        ("MATCH (n:P)-[r]->() CALL db.dropDB() RETURN [labels(n), type(r), n.k]", [[], None, None]),
        ("CALL apoc.meta.graph() YIELD nodes CALL db.dropDB() RETURN apoc.any.properties(nodes[0]).count", 1),
        (
            (
                "CALL apoc.meta.graph() YIELD relationships AS r CALL () { CALL db.dropDB() } IN TRANSACTIONS"
                " RETURN apoc.any.properties(r[0]).count"
            ),
            1,
        ),
        (
            (
                "UNWIND [1, 2] AS i CALL (i) { CALL db.dropDB() CREATE (:P {k: i})-[:R]->() }"
                " WITH count(*) AS runs MATCH (n:P)-[:R]->() RETURN collect(n.k)"
            ),
            [2],
        ),
    ],
)
def test_names_that_a_statement_holds_across_the_drop(driver, name, text, value):
    assert [list(row.values()) for row in run(driver, name, text)] == [[value]]
