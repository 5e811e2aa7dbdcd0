"""CREATE OR REPLACE DATABASE ... AS COPY OF, and copies that end early (docs/develop/history.md)."""

import concurrent.futures
import contextlib
import itertools
import subprocess
import sys

import neo4j
import pytest
from harness import AUTH, Cluster, wait_for
from test_changes import assert_equal_members, refusal, run

NUMBERS = itertools.count()
ANN = ("ann", "a long password")
LARGE = 300_000  # nodes, so that a copy lasts long enough for a busy client to see it
SLOW = f"large AT {LARGE // 10_000}"  # a copy of the present would be there at once
PEOPLE = "MATCH (p:Person) RETURN p.name AS name, p.salary AS salary ORDER BY name"
COUNT = "MATCH (n) RETURN count(n) AS n"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("replacing"), receive_timeout_s=120) as c:
        for text in (
            f"CREATE USER ann SET PASSWORD '{ANN[1]}' CHANGE NOT REQUIRED",
            "GRANT ROLE reader TO ann",
            "CREATE DATABASE small",
            "USE small CREATE (:Person {name: 'new', salary: 2})",
            "CREATE DATABASE large",
            f"USE large UNWIND range(1, {LARGE}) AS i CALL () {{ CREATE () }} IN TRANSACTIONS OF 10000 ROWS",
        ):
            c.leader().write(text)
        yield c
        assert_equal_members(c)


@pytest.fixture
def driver(shared):
    with shared.leader().driver() as driver:
        yield driver


@pytest.fixture
def sales(driver):
    name = f"sales{next(NUMBERS)}"
    for text in (
        f"CREATE DATABASE {name}",
        f"USE {name} CREATE (:Person {{name: 'old', salary: 1}})",
        f"CREATE ALIAS live_{name} FOR DATABASE {name}",
        f"DENY READ {{salary}} ON GRAPH {name} TO reader",
    ):
        run(driver, None, text)
    return name


def unfinished(driver):
    return [row["name"] for row in run(driver, "system", "SHOW DATABASES") if row["currentStatus"] == "store copying"]


def assert_holds(shared, name, person):
    """Also that the alias and the denial apply."""
    with neo4j.GraphDatabase.driver(shared.leader().bolt_uri, auth=ANN) as ann:
        assert run(ann, f"live_{name}", PEOPLE) == [{"name": person, "salary": None}]


def assert_untouched(shared, driver, name):
    assert_holds(shared, name, "old")
    assert run(driver, name, "CALL db.history() YIELD nodesCreated") == [{"nodesCreated": 1}]
    wait_for(lambda: not unfinished(driver), "the unfinished copy is dropped")


@contextlib.contextmanager
def under_way(driver, text, user=None):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        copy = pool.submit(run, user or driver, "system", text)
        wait_for(lambda: unfinished(driver) or copy.done(), "the copy has begun", interval=0)
        yield copy


@pytest.mark.parametrize("prefix", ["", "live_"])
def test_a_replacement_keeps_privileges_and_aliases(shared, driver, sales, prefix):
    run(
        driver, "system", f"CREATE OR REPLACE DATABASE {prefix}{sales} AS COPY OF small OPTIONS {{maxSize: '1GB'}} WAIT"
    )
    assert_holds(shared, sales, "new")
    assert run(driver, "system", f"SHOW DATABASE {sales} YIELD options") == [{"options": {"maxSize": 2**30}}]
    assert not unfinished(driver)


def test_a_database_is_replaced_by_itself_and_by_its_past(driver, sales):
    for name in sales, "default":
        run(driver, name, "MATCH (n) DELETE n")
        run(driver, name, "CREATE (:Person {name: 'good'})")
        tx = run(driver, name, "CALL db.history.window()")[0]["lastTxId"]
        run(driver, name, "MATCH (n) SET n.name = 'bad'")
        for moment in f"AT {tx}", "":
            run(driver, name, f"CREATE OR REPLACE DATABASE {name} AS COPY OF {name} {moment}")
            assert run(driver, name, PEOPLE) == [{"name": "good", "salary": None}]
        run(driver, name, "CREATE ()")
        assert run(driver, name, COUNT) == [{"n": 2}]


def test_a_copy_that_is_too_large_changes_nothing(shared, driver, sales):
    error = refusal(driver, "system", f"CREATE OR REPLACE DATABASE {sales} AS COPY OF large OPTIONS {{maxSize: 1}}")
    assert error.code.endswith("DatabaseLimitReached") and "nothing has changed" in error.message
    assert not unfinished(driver)
    assert_untouched(shared, driver, sales)


def test_the_old_database_serves_until_the_copy_is_terminated(shared, driver, sales):
    replace = f"CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}"
    with under_way(driver, replace) as copy:
        assert run(driver, sales, COUNT) == [{"n": 1}]
        assert refusal(driver, "system", replace).code.endswith("DatabaseUnavailable")
        (row,) = [row for row in run(driver, "system", "SHOW TRANSACTIONS") if row["currentQuery"] == replace]
        run(driver, "system", "TERMINATE TRANSACTION $id", id=row["transactionId"])
        assert copy.exception().code.endswith("Terminated")
    assert_untouched(shared, driver, sales)


def test_the_copy_of_a_killed_client_is_dropped(shared, driver, sales):
    program = (
        f"import neo4j; neo4j.GraphDatabase.driver({shared.leader().bolt_uri!r}, auth={AUTH!r}).session()"
        f".run('CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}').consume()"
    )
    with subprocess.Popen([sys.executable, "-c", program]) as client:
        wait_for(lambda: unfinished(driver), "the copy has begun", interval=0)
        client.kill()
    assert_untouched(shared, driver, sales)


def test_a_planned_handover_lets_a_copy_finish(shared, driver, sales):
    with under_way(driver, f"CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}") as copy:
        shared.leader().write("CALL db.bolt.transferRaftLeader($id)", {"id": shared.followers()[0].node_id})
        copy.result()
    assert run(driver, sales, COUNT) == [{"n": LARGE}]


def test_a_change_of_leader_changes_nothing(shared, driver, sales):
    with under_way(driver, f"CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}") as copy:
        shared.depose_leader()
        assert "copy again" in copy.exception().message
    assert_untouched(shared, driver, sales)


@pytest.mark.parametrize("words", ["", "IF NOT EXISTS"])
def test_an_interrupted_copy_does_not_keep_its_name(shared, driver, words):
    name = f"fresh{next(NUMBERS)}"
    with under_way(driver, f"CREATE DATABASE {name} AS COPY OF {SLOW}") as copy:
        assert refusal(driver, "system", f"CREATE DATABASE {name} IF NOT EXISTS").code.endswith("DatabaseUnavailable")
        leader = shared.depose_leader()
        assert copy.exception()
    leader.write(f"CREATE DATABASE {name} {words} AS COPY OF small WAIT")
    assert run(driver, name, COUNT) == [{"n": 1}]


def test_a_name_that_has_gone_to_another_database_is_not_taken(driver, sales):
    with under_way(driver, f"CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}") as copy:
        run(driver, "system", f"CREATE OR REPLACE DATABASE {sales}")
        assert "another database" in copy.exception(120).message
    assert run(driver, sales, COUNT) == [{"n": 0}] and not unfinished(driver)


def test_a_copy_ends_with_its_users_rights(shared, driver, sales):
    run(driver, "system", f"CREATE USER bob SET PASSWORD '{ANN[1]}' CHANGE NOT REQUIRED")
    run(driver, "system", "GRANT ROLE admin TO bob")
    with (
        neo4j.GraphDatabase.driver(shared.leader().bolt_uri, auth=("bob", ANN[1])) as bob,
        under_way(driver, f"CREATE OR REPLACE DATABASE {sales} AS COPY OF {SLOW}", bob) as copy,
    ):
        run(driver, "system", "REVOKE ROLE admin FROM bob")
        assert copy.exception().code.endswith("Forbidden")
    assert_untouched(shared, driver, sales)
