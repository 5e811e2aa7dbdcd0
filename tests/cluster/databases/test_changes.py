"""Change streams on three members (docs/develop/changes.md)."""

import concurrent.futures
import itertools
import random
import threading

import neo4j
import pytest
from harness import Cluster, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

NUMBERS = itertools.count()
RETRIED = (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError, OSError)


def run(driver, database, text, access=neo4j.WRITE_ACCESS, **parameters):
    with driver.session(database=database, default_access_mode=access) as session:
        return session.run(text, parameters).data()


def refusal(driver, database, text, **parameters):
    with pytest.raises(neo4j.exceptions.Neo4jError) as error:
        run(driver, database, text, **parameters)
    return error.value


def create(driver, mode="FULL"):
    name = f"stream{next(NUMBERS)}"
    run(driver, "system", f"CREATE DATABASE {name} OPTIONS {{txLogEnrichment: '{mode}'}} WAIT")
    return name


def current(driver, database):
    return run(driver, database, "CALL db.cdc.current()")[0]["id"]


def changes(driver, database, cursor, selectors=()):
    text = "CALL db.cdc.query($cursor, $selectors)"
    return run(driver, database, text, neo4j.READ_ACCESS, cursor=cursor, selectors=list(selectors))


def assert_equal_members(cluster):
    def sums():
        cluster.wait_applied()
        return {server.raft_status()["stateSums"] for server in cluster.alive()}

    wait_for(lambda: len(sums()) == 1, "equal state sums")
    assert not list(cluster.directory.glob("*/data/damaged-*"))


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("changes")) as cluster:
        yield cluster
        assert_equal_members(cluster)


@pytest.fixture
def driver(shared):
    """Does not route, and is on a follower: it reads there, and its writes are forwarded."""
    with shared.followers()[0].driver() as driver:
        yield driver


def test_events_have_neo4js_form(driver):
    name = create(driver)
    run(driver, name, "CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS NODE KEY")
    cursor = current(driver, name)
    with driver.session(database=name) as session, session.begin_transaction(metadata={"app": "crm"}) as tx:
        text = "CREATE (a:Person {id: 1, age: 3})-[r:OWNS {n: 1}]->(b) RETURN elementId(a), elementId(r), elementId(b)"
        a, r, b = tx.run(text).single()
    run(driver, name, "MATCH (p:Person) SET p.age = 4, p.id = 1, p:Old CREATE (t:Temporary) DELETE t")
    run(driver, "system", f"ALTER DATABASE {name} SET OPTION txLogEnrichment 'DIFF'")
    run(driver, name, "MATCH (p:Person) SET p.name = 'x' REMOVE p.age, p:Old")
    run(driver, name, "MATCH (p:Person) DETACH DELETE p")

    rows = changes(driver, name, cursor)
    assert [(row["txId"], row["seq"]) for row in rows] == [(2, 0), (2, 1), (2, 2), (3, 0), (4, 0), (5, 0), (5, 1)]
    assert rows[-1]["id"] == current(driver, name)
    assert changes(driver, name, rows[1]["id"]) == rows[2:]
    assert run(driver, "system", f"SHOW DATABASE {name} YIELD lastCommittedTxn") == [{"lastCommittedTxn": 5}]
    metadata = rows[0]["metadata"]
    assert metadata["txMetadata"] == {"app": "crm"} and metadata["txStartTime"] <= metadata["txCommitTime"]
    assert (metadata["captureMode"], metadata["connectionType"], metadata["databaseName"]) == ("FULL", "bolt", name)
    assert metadata["executingUser"] == metadata["authenticatedUser"] != "" and metadata["serverId"]
    keys = {"Person": [{"id": 1}]}
    assert rows[3]["event"] == {
        "elementId": a,
        "eventType": "n",
        "operation": "u",
        "labels": ["Person"],
        "keys": keys,
        "state": {
            "before": {"labels": ["Person"], "properties": {"id": 1, "age": 3}},
            "after": {"labels": ["Person", "Old"], "properties": {"id": 1, "age": 4}},
        },
    }
    assert rows[4]["event"]["state"] == {
        "before": {"labels": ["Old"], "properties": {"age": 4}},
        "after": {"labels": [], "properties": {"name": "x"}},
    }
    assert rows[5]["event"] == {
        "elementId": r,
        "eventType": "r",
        "operation": "d",
        "type": "OWNS",
        "keys": [],
        "start": {"elementId": a, "labels": ["Person"], "keys": keys},
        "end": {"elementId": b, "labels": [], "keys": {}},
        "state": {"before": {"properties": {"n": 1}}, "after": None},
    }

    def selected(*selectors):
        return [rows.index(row) for row in changes(driver, name, cursor, selectors)]

    assert selected({"select": "r"}, {"select": "e", "operation": "d"}) == [2, 5, 6]
    assert selected({"select": "n", "labels": ["Person", "Old"]}) == [3, 4]
    assert selected({"select": "n", "key": {"id": 1}, "changesTo": ["name"]}) == [4, 6]
    assert selected({"select": "r", "type": "OWNS", "start": {"labels": ["Person"]}, "end": {"elementId": b}}) == [2, 5]
    assert selected({"select": "e", "txMetadata": {"app": "crm"}}) == [0, 1, 2]
    assert selected({"select": "n", "labels": ["Unknown"]}, {"select": "e", "executingUser": "nobody"}) == []
    assert "`type` is no field" in refusal(driver, name, "CALL db.cdc.query('', [{select: 'n', type: 'T'}])").message


def test_cursors_that_would_miss_changes_are_refused(driver):
    name, other = create(driver), create(driver)

    def status(cursor):
        error = refusal(driver, name, "CALL db.cdc.query($cursor)", cursor=cursor)
        assert error.code == "Neo.ClientError.ChangeDataCapture.InvalidIdentifier"
        return error.gql_status

    first = current(driver, name)
    run(driver, name, "CREATE ()")
    assert run(driver, name, "CALL db.cdc.earliest()")[0]["id"] == first
    assert (status("nonsense"), status(current(driver, other))) == ("52N26", "52N31")
    run(driver, name, "CALL db.history.purge()")
    assert status(first) == "52N29"
    last = current(driver, name)
    run(driver, "system", f"ALTER DATABASE {name} SET OPTION txLogEnrichment 'OFF'")
    assert refusal(driver, name, "CALL db.cdc.current()").code == "Neo.DatabaseError.ChangeDataCapture.Disabled"
    run(driver, "system", f"ALTER DATABASE {name} SET OPTION txLogEnrichment 'FULL'")
    assert status(last) == "52N29"


def test_the_earliest_cursor_moves_with_a_full_window(driver):
    name = create(driver)
    run(driver, "system", f"ALTER DATABASE {name} SET OPTION history {{size: '1MB'}}")

    def earliest():
        return run(driver, name, "CALL db.cdc.earliest()")[0]["id"]

    def move_window():
        edge = earliest()
        wait_for(
            lambda: run(driver, name, "CREATE ({text: $filler})", filler="x" * 50_000) or earliest() != edge, "a move"
        )

    complete = earliest()
    move_window()
    cursor = earliest()
    first = changes(driver, name, cursor)[0]["id"]
    for _ in range(3):
        move_window()
    assert changes(driver, name, cursor) == changes(driver, name, earliest()) != []
    assert run(driver, name, "CALL db.cdc.wait($cursor, [], 1) YIELD id RETURN id", cursor=cursor)
    for missed in (complete, first, first.upper()):
        assert refusal(driver, name, "CALL db.cdc.query($cursor)", cursor=missed).gql_status == "52N29"


@pytest.mark.parametrize("explicit", [False, True])
def test_wait_returns_with_the_first_matching_change(driver, explicit):
    name = create(driver)
    text = "CALL db.cdc.wait($cursor, [{select: 'n', labels: ['Wanted']}], $seconds) YIELD txId RETURN txId"

    def wait(cursor, seconds):
        with driver.session(database=name, default_access_mode=neo4j.READ_ACCESS) as session:
            if not explicit:
                return session.run(text, cursor=cursor, seconds=seconds).value()
            return session.execute_read(lambda tx: tx.run(text, cursor=cursor, seconds=seconds).value())

    def is_waiting():
        rows = run(driver, name, "SHOW TRANSACTIONS YIELD currentQuery", neo4j.READ_ACCESS)
        return {"currentQuery": text} in rows

    assert wait("", 0.1) == []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(wait, current(driver, name), 60)
        wait_for(is_waiting, "the waiting statement")
        run(driver, name, "CREATE (:Other)")
        run(driver, name, "CREATE (:Wanted)")
        assert waiting.result(30) == [2]
    assert "cannot wait here" in refusal(driver, name, "CALL db.cdc.wait() YIELD id CREATE ()").message


class Mirror:
    """A consumer that polls as Neo4j's clients do."""

    def __init__(self, cursor):
        self.cursor, self.last, self.entities = cursor, (0, 0), {}

    def poll(self, driver, database, limit):
        session = driver.session(database=database, default_access_mode=neo4j.READ_ACCESS)
        with session, session.begin_transaction() as tx:
            newest = tx.run("CALL db.cdc.current()").single()[0]
            text = "CALL db.cdc.query($cursor) YIELD id, txId, seq, event RETURN id, txId, seq, event LIMIT $limit"
            rows = tx.run(text, cursor=self.cursor, limit=limit).values()
        assert newest >= self.cursor
        self.cursor = rows[-1][0] if rows else newest
        for _, tx_id, seq, event in rows:
            assert (tx_id, seq) in ((self.last[0], self.last[1] + 1), (self.last[0] + 1, 0))
            self.last = (tx_id, seq)
            before, after = (state and state["properties"] for state in map(event["state"].get, ("before", "after")))
            assert self.entities.pop(event["elementId"], None) == before
            if after is not None:
                self.entities[event["elementId"]] = after
        return len(rows)


def test_a_consumer_on_random_members_rebuilds_the_graph_across_a_failover(cluster):
    stop, written = threading.Event(), []
    small = [
        "MATCH (n:Item {id: $i}) SET n.text = 'small', n.count = $i",
        "MATCH (n:Item {id: $i}) CREATE (n)-[:HAS {i: $i}]->(:Part)",
        "MATCH (:Item {id: $i})-[:HAS]->(part) DETACH DELETE part",
    ]
    large = "UNWIND range(0, 99) AS i MATCH (n:Item {id: i}) SET n.text = $text"  # 3 MB: sent in parts

    def write(driver):
        while not stop.wait(0.005):
            try:
                run(driver, name, random.choice(small), i=random.randrange(100))
                written.append(1)
            except RETRIED:
                stop.wait(0.05)

    def follow(more):
        target = len(written) + more

        def polled():
            try:
                mirror.poll(direct[random.choice(cluster.alive()).node_id], name, random.choice([3, 70, 1000]))
            except RETRIED as error:
                assert "ChangeDataCapture" not in str(error)
            return len(written) >= target

        wait_for(polled, "further writes", 60)

    direct = {server.node_id: server.driver() for server in cluster.alive()}
    with cluster.driver() as driver, concurrent.futures.ThreadPoolExecutor() as pool:
        name = create(driver)
        mirror = Mirror(current(driver, name))
        run(driver, name, "UNWIND range(0, 99) AS i CREATE (:Item {id: i})")
        writers = [pool.submit(write, driver) for _ in range(2)]
        try:
            for letter in "ab":
                follow(30)
                driver.execute_query(large, text=letter * 30_000, database_=name)
                follow(30)
                if letter == "a":
                    killed = cluster.leader()
                    killed.kill()
            killed.start()
            follow(10)
        finally:
            stop.set()
        for writer in writers:
            writer.result()
        cluster.wait_serving()
        wait_for(lambda: mirror.poll(driver, name, 1000) == 0, "the end of the stream")
        text = "MATCH (e) RETURN elementId(e) AS id, properties(e) AS p UNION ALL MATCH ()-[e]->() "
        rows = run(driver, name, text + "RETURN elementId(e) AS id, properties(e) AS p")
        assert mirror.entities == {row["id"]: row["p"] for row in rows}
    for each in direct.values():
        each.close()
    assert_equal_members(cluster)


def test_selectors_take_whole_keys_and_the_labels_of_one_state(driver):
    name = create(driver, "DIFF")
    run(driver, name, "CREATE CONSTRAINT FOR (p:Person) REQUIRE (p.a, p.b) IS NODE KEY")
    run(driver, name, "CREATE (:Person:Lead {a: 1, b: 2})")
    cursor = current(driver, name)
    run(driver, name, "MATCH (n:Lead) SET n:Customer REMOVE n:Lead CREATE (n)-[:BOUGHT]->()-[:FOR]->(n)")
    for node, expected in [
        ({"labels": ["Person", "Lead"]}, 1),
        ({"labels": ["Person", "Customer"]}, 1),
        ({"labels": ["Lead", "Customer"]}, 0),
        ({"key": {"b": 2, "a": 1}}, 1),
        ({"key": {"a": 1}}, 0),
    ]:
        for selector in ({"select": "n", **node}, {"select": "r", "start": node}, {"select": "r", "end": node}):
            assert len(changes(driver, name, cursor, [selector])) == expected, selector
    assert changes(driver, name, cursor)[0]["metadata"]["connectionServer"].startswith("127.")


@pytest.mark.parametrize("removal", ["db.erasure.run()", "db.history.purge()", "db.dropAllVertex()"])
def test_the_earliest_cursor_does_not_move_over_removed_commits(driver, removal):
    name = create(driver)
    for _ in range(2):  # the first purge makes the stream incomplete, so that its earliest cursor may move
        run(driver, name, "CALL db.history.purge()")
        run(driver, name, "CREATE ()")
    cursor = run(driver, name, "CALL db.cdc.earliest()")[0]["id"]
    run(driver, name, f"CALL {removal}")
    assert refusal(driver, name, "CALL db.cdc.query($cursor)", cursor=cursor).gql_status == "52N29"
