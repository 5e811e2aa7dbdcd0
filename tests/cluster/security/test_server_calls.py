"""Procedures that the server runs, as parts of larger statements."""

import itertools
import random

import neo4j
import pytest
from backups import create, tool
from harness import Cluster, Server, wait_for

pytestmark = pytest.mark.sanitized

NUMBERS = itertools.count()
COUNT = "MATCH (n:New) RETURN count(n)"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("calls")) as cluster:
        yield cluster


@pytest.fixture
def session(shared):
    name = f"calls{next(NUMBERS)}"
    shared.leader().write(f"CREATE DATABASE {name} WAIT")
    with shared.driver() as driver, driver.session(database=name) as session:
        session.run("CREATE INDEX one FOR (n:A) ON (n.k)").consume()
        yield session


@pytest.fixture(params=["auto-commit", "first in a transaction", "after a write"])
def run(request, session):
    def work(tx, text):
        if request.param == "after a write":
            tx.run("CREATE (:Earlier)").consume()
        return tx.run(text).values()

    if request.param == "auto-commit":
        return lambda text: session.run(text).values()
    return lambda text: session.execute_write(work, text)


def test_reads(session, run):
    session.run("UNWIND range(1, 1500) AS k CREATE (:A {k: k, s: 'fox' + k})").consume()
    session.run("CREATE FULLTEXT INDEX words FOR (n:A) ON EACH [n.s]").consume()
    search = "CALL db.index.fulltext.queryNodes('words', 'fox7') YIELD node RETURN node.k"
    assert run("CALL db.awaitIndex('words') " + search) == [[7]]
    assert run("CALL db.awaitIndexes(10) RETURN 'ready'") == [["ready"]]
    assert run("OPTIONAL CALL db.awaitIndexes()") == []
    assert run("UNWIND ['one', 'words'] AS s CALL db.awaitIndex(s, 10) RETURN s") == [["one"], ["words"]]
    late = "MATCH (a:A) CALL db.awaitIndex(CASE a.k WHEN 1500 THEN 'one' ELSE 'words' END) RETURN a.k"
    assert sorted(run(late)) == [[k] for k in range(1, 1501)]
    assert run("CALL db.awaitIndexes(toInteger(rand() * 1e9)) RETURN 1") == [[1]]
    listing = "CALL db.bolt.listTransactions() YIELD user AS u WHERE u = "
    assert run(listing + "'admin' RETURN DISTINCT u") == [["admin"]]
    assert run(f"OPTIONAL {listing} 'nobody' RETURN u") == [[None]]
    assert run(f"RETURN EXISTS {{ {listing} 'admin' RETURN u }}") == [[True]]


def test_writes_take_effect_once_or_not_at_all(run):
    assert run("UNWIND [1, 2] AS i CREATE (n:New {i: i}) WITH n CALL db.awaitIndexes(n.i) RETURN n.i") == [[1], [2]]
    for call, words in (("db.awaitIndex('absent')", "No such index"), ("db.bolt.holdFormat()", "rolled back")):
        with pytest.raises(neo4j.exceptions.ClientError, match=words):
            run(f"CREATE (n:New) WITH n CALL {call} RETURN n")
    assert run(COUNT) == [[2]]


def test_changes_of_a_whole_label(session, run):
    session.run("CALL db.createVertexLabel('New', 'id', 'id', 'INT64', false)").consume()
    run("UNWIND range(1, 3) AS i CREATE (:New {id: i})")
    add = "CALL db.alterLabelAddFields('vertex', 'New', [{}, 'INT64', 7, true]) YIELD record_affected AS n "
    assert run(add.format("'a'") + "WHERE n = 3") == [[3]]
    assert run(add.format("'b'") + "WHERE n = 0") == []
    assert run("OPTIONAL " + add.format("'c'") + "WHERE n = 0") == [[None]]
    assert run("UNWIND ['d', 'e'] AS f " + add.format("f") + "RETURN sum(n)") == [[6]]
    assert run("MATCH (n:New) RETURN sum(n.a + n.b + n.c + n.d + n.e)") == [[105]]


def test_batches_are_not_repeated(session):
    batches = "UNWIND [1, 2] AS i CALL () { CREATE (:New) } IN TRANSACTIONS OF 1 ROW"
    assert session.run(f"CALL db.awaitIndexes() {batches} CALL db.awaitIndex('one') RETURN i").value() == [1, 2]
    with pytest.raises(neo4j.exceptions.ClientError, match="statement of its own.*remain"):
        session.run(f"{batches} WITH count(*) AS n CALL db.bolt.listTransactions() YIELD user RETURN user").consume()
    assert session.run(COUNT).value() == [4]


def test_the_report_of_an_erasure_is_filtered(session):
    assert session.run("CALL db.erasure.run(0) YIELD place AS p WHERE p = 'backups' RETURN p").value() == ["backups"]


def test_a_call_that_changes_its_own_input_is_made_once(shared):
    [row] = shared.followers()[0].write(
        "CALL db.bolt.listRaftNodes() YIELD node_id, is_leader WHERE NOT is_leader WITH node_id LIMIT 1 "
        "CALL db.bolt.transferRaftLeader(node_id) RETURN node_id"
    )
    wait_for(lambda: shared.leader().node_id == row["node_id"], "the chosen member leads")


def test_a_statement_is_not_forwarded_after_an_effect(shared):
    ids = [server.node_id for server in shared.followers()]
    with pytest.raises(neo4j.exceptions.DatabaseError, match="so far remain"):
        shared.leader().write("UNWIND $ids AS id CALL db.bolt.transferRaftLeader(id) RETURN id", {"ids": ids})
    wait_for(lambda: shared.leader().node_id == ids[0], "the first successor leads")


def test_privileges_apply_to_each_call(shared):
    shared.leader().write("CREATE USER ann SET PASSWORD 'a long password' CHANGE NOT REQUIRED")
    shared.leader().write("GRANT ROLE reader TO ann")
    with shared.leader().driver(auth=("ann", "a long password")) as driver, driver.session() as session:
        assert session.run("CALL db.bolt.listTransactions() YIELD user WHERE user <> 'ann' RETURN user").value() == []
        with pytest.raises(neo4j.exceptions.Forbidden):
            session.run("CALL db.awaitIndexes() CALL db.bolt.holdFormat() RETURN 1").consume()


def test_the_memory_limit_of_queries_does_not_apply_to_a_backup(tmp_path):
    with Server.standalone(tmp_path / "server", query_memory_mb=2) as server:
        with server.wait_serving().driver() as driver:
            for _ in range(50):
                driver.execute_query("CREATE ({bytes: $bytes})", bytes=random.randbytes(100_000))
        create(server, tmp_path / "backups")
    tool("verify", tmp_path / "backups")
