"""Reading, undoing and copying the past, on three members (docs/develop/history.md)."""

import concurrent.futures
import itertools
import threading

import neo4j
import pytest
from harness import Cluster, wait_for
from test_changes import assert_equal_members, refusal, run

pytestmark = pytest.mark.sanitized

NUMBERS = itertools.count()
COUNT = "MATCH (n) RETURN count(n) AS n"
EVERYTHING = """MATCH (n) OPTIONAL MATCH (n)-[r]->(m)
RETURN id(n), labels(n), properties(n), id(r), type(r), properties(r), id(m) ORDER BY id(n), id(r)"""
PEOPLE = "UNWIND range(1, $n) AS i CREATE (:Person {id: i, secret: 'x'})-[:OWNS {since: i}]->(:Thing)"


def create(driver, rest=""):
    name = f"past{next(NUMBERS)}"
    run(driver, "system", f"CREATE DATABASE {name} {rest} WAIT")
    return name


def last_commit(driver, database):
    return run(driver, database, "CALL db.history.window()")[0]["lastTxId"]


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("past")) as cluster:
        yield cluster
        assert_equal_members(cluster)


@pytest.fixture
def driver(shared):
    with shared.driver() as driver:
        yield driver


def test_deleting_everything_can_be_found_previewed_and_undone(driver):
    run(driver, None, "CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS UNIQUE")
    run(driver, None, PEOPLE, n=50)
    before = run(driver, None, EVERYTHING)
    driver.execute_query("MATCH (n) DETACH DELETE n")
    mistake, _, schema = run(driver, None, "CALL db.history()")
    assert (mistake["nodesDeleted"], mistake["relationshipsDeleted"], mistake["schemaChanged"]) == (100, 50, False)
    assert schema["schemaChanged"] and mistake["user"]
    assert "changed only indexes" in refusal(driver, None, "CALL db.undo($tx)", tx=schema["txId"]).message
    tx = mistake["txId"]

    preview = run(driver, None, "CALL db.undo.preview($tx)", neo4j.READ_ACCESS, tx=tx)
    assert {(row["action"], row["now"], row["conflict"]) for row in preview} == {("restore", None, None)}
    assert {"labels": ["Person"], "properties": {"id": 7, "secret": "x"}} in [row["then"] for row in preview]
    run(driver, None, "CREATE (:Person {id: 7})")
    assert refusal(driver, None, "CALL db.undo($tx)", tx=tx).code.endswith("ConstraintValidationFailed")
    run(driver, None, "CALL db.undo($tx)", tx=tx + 1)
    (undone,) = run(driver, None, "CALL db.undo($tx)", tx=tx)
    assert (undone["nodesRestored"], undone["relationshipsRestored"]) == (100, 50)
    assert run(driver, None, EVERYTHING) == before
    assert f"commit {tx + 3} has restored" in refusal(driver, None, "CALL db.undo($tx)", tx=tx).message
    assert run(driver, None, "CALL db.undo.preview($tx)", tx=tx)[0]["conflictTxId"] == tx + 3


def test_each_member_shows_each_state_as_it_was(shared, driver):
    name = create(driver)
    states = []
    for text in (PEOPLE, "MATCH (p:Person) SET p.id = -p.id, p:Odd", "MATCH (t:Thing) DETACH DELETE t", "CREATE ()"):
        driver.execute_query(text, n=5, database_=name)
        states.append((last_commit(driver, name), run(driver, name, "RETURN datetime() AS now")[0]["now"]))
        states[-1] += (run(driver, name, EVERYTHING),)
    for server in shared.alive():
        with server.driver() as direct:
            for tx, time, state in states:
                assert run(direct, f"{name}@{tx}", EVERYTHING, neo4j.READ_ACCESS) == state
                assert run(direct, None, f"USE {name} AT $time {EVERYTHING}", neo4j.READ_ACCESS, time=time) == state
    tx, time, state = states[0]
    for routing in neo4j.RoutingControl:
        for database, use in ((f"{name}@{time.isoformat()}", ""), (name, f"USE {name} AT {tx} ")):
            records = driver.execute_query(use + EVERYTHING, database_=database, routing_=routing).records
            assert [record.data() for record in records] == state
    assert run(driver, None, f"USE {name} AT duration('-PT10M') {COUNT}") == [{"n": 0}]

    assert "is the past" in refusal(driver, f"{name}@1", "CREATE ()").message
    assert "is no moment" in refusal(driver, name, f"USE {name} AT 'noon' {COUNT}").message
    assert "There is no commit 99" in refusal(driver, f"{name}@99", COUNT).message
    assert "must be negative" in refusal(driver, f"{name}@PT1M", COUNT).message
    mixed = f"USE {name} AT 1 {COUNT} UNION ALL USE {name} {COUNT}"
    apart = [run(driver, database, COUNT)[0] for database in (f"{name}@1", name)]
    assert run(driver, name, mixed) == apart and apart[0] != apart[1]

    run(driver, "system", f"ALTER DATABASE {name} SET OPTION history 0")
    assert "earliest state that can be read is AT 4" in refusal(driver, f"{name}@1", COUNT).message
    run(driver, name, "CREATE ()")
    assert run(driver, name, "CALL db.history()") == []
    assert [(row["lastTxId"], row["bytes"]) for row in run(driver, name, "CALL db.history.window()")] == [(5, 0)]


def test_the_past_obeys_todays_rights(shared, driver):
    name = create(driver, "OPTIONS {txLogEnrichment: 'FULL'}")
    run(driver, name, PEOPLE, n=1)
    run(driver, name, "MATCH (n) DETACH DELETE n")
    for text in (
        "CREATE USER rita SET PASSWORD 'a long password' CHANGE NOT REQUIRED",
        "CREATE ROLE partial AS COPY OF reader",
        "GRANT CREATE DATABASE ON DBMS TO partial",
        "GRANT READ HISTORY ON DATABASE * TO partial",
        "GRANT ROLE partial TO rita",
    ):
        run(driver, "system", text)
    with neo4j.GraphDatabase.driver(shared.leader().bolt_uri, auth=("rita", "a long password")) as rita:
        assert [row["user"] for row in run(rita, name, "CALL db.history()")] == [None, None]
        assert refusal(rita, name, "CALL db.undo(2)").code.endswith("Forbidden")
        run(driver, "system", f"DENY READ {{secret}} ON GRAPH {name} TO partial")
        assert run(rita, f"{name}@1", "MATCH (p:Person) RETURN properties(p) AS p") == [{"p": {"id": 1}}]
        for text in (
            "CALL db.history()",
            "CALL db.undo.preview(2)",
            "CALL db.history.purge()",
            "CALL db.cdc.query()",
            f"CREATE DATABASE leaked AS COPY OF {name} AT 1",
        ):
            assert refusal(rita, name, text).code.endswith("Forbidden"), text


def test_a_copy_has_the_data_and_schema_of_its_moment(driver):
    name = create(driver)
    run(driver, name, "CREATE CONSTRAINT one FOR (p:Person) REQUIRE p.id IS UNIQUE")
    run(driver, name, PEOPLE, n=1200)
    before, tx = run(driver, name, EVERYTHING), last_commit(driver, name)
    run(driver, name, "DROP CONSTRAINT one")
    run(driver, name, "MATCH (p:Person) WHERE p.id > 1 DETACH DELETE p")
    old, new = create(driver, f"AS COPY OF {name} AT {tx}"), create(driver, f"AS COPY OF {name}")
    assert run(driver, old, EVERYTHING) == before
    assert run(driver, new, EVERYTHING) == run(driver, name, EVERYTHING)
    assert refusal(driver, old, "CREATE (:Person {id: 7})").code.endswith("ConstraintValidationFailed")
    run(driver, old, "CREATE (:Person:New {id: 0, other: 1})-[:NEW]->()")
    assert run(driver, old, COUNT) == [{"n": 2402}] and last_commit(driver, old) == 1

    run(driver, "system", f"CREATE DATABASE {old} IF NOT EXISTS AS COPY OF {name}")
    assert run(driver, old, COUNT) == [{"n": 2402}]
    too_small = f"CREATE DATABASE tight AS COPY OF {old} OPTIONS {{maxSize: '20KB'}}"
    assert refusal(driver, "system", too_small).code.endswith("DatabaseLimitReached")
    assert run(driver, "system", "SHOW DATABASE tight") == []


def test_a_large_commit_beside_small_ones_has_the_old_values_of_the_logs_order(shared, driver):
    name = create(driver)
    run(driver, name, "UNWIND range(0, 19) AS i CREATE (:Item {id: i, text: ''})")
    stop, written = threading.Event(), []

    def write():
        for i in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            run(driver, name, "MATCH (n:Item {id: $i % 20}) SET n.text = toString($i)", i=i)
            written.append(i)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            wait_for(lambda: written, "a small write")
            run(driver, name, "MATCH (n:Item) SET n.text = $long", long="x" * 200_000)
        finally:
            stop.set()
        writer.result()
    (large,) = [row["txId"] for row in run(driver, name, "CALL db.history()") if row["nodesUpdated"] == 20]
    expected = dict.fromkeys(range(20), "") | {i % 20: str(i) for i in range(large - 2)}
    for server in shared.alive():
        with server.driver() as direct:
            rows = run(direct, f"{name}@{large - 1}", "MATCH (n) RETURN n.id AS id, n.text AS text", neo4j.READ_ACCESS)
            assert {row["id"]: row["text"] for row in rows} == expected
