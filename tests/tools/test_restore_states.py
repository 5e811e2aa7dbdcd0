"""Every state that has existed can be copied and restored, also between the commits of one command."""

import contextlib
import itertools
import json

import neo4j
import pytest
from backups import create, tool
from harness import Server, wait_for
from test_backup_databases import GRAPH, restore

NUMBERS = itertools.count()
MANY = 1100  # more than one commit checks or alters
NODES = f"UNWIND range(1, {MANY}) AS i CREATE (:A {{id: i, x: i}})"
TYPED = "CALL db.createVertexLabel('A', 'id', 'id', 'INT64', false, 'x', 'INT64', false)"
RULES = (
    "SHOW INDEXES YIELD createStatement, state WHERE state <> 'FAILED'",
    "SHOW CONSTRAINTS YIELD createStatement",
    "CALL dbms.graph.getGraphSchema()",
)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("states"), backup_log_keep_mb=256) as server:
        server.wait_serving()
        yield server


def run(server, database, text):
    return server.query(text, access=neo4j.WRITE_ACCESS, database=database)


def database_with(server, *statements):
    name = f"states{next(NUMBERS)}"
    server.write(f"CREATE DATABASE {name}")
    for text in statements:
        run(server, name, text)
    return name


def rules(server, name):
    return [run(server, name, text) for text in RULES]


def state(server, name):
    return repr(run(server, name, GRAPH)), rules(server, name)  # repr tells 1 from 1.0


def last_commit(server, name):
    return run(server, name, "CALL db.history.window()")[0]["lastTxId"]


def copy_of(server, source):
    name = f"copy{next(NUMBERS)}"
    server.write(f"CREATE DATABASE {name} AS COPY OF {source}")
    return name


def restore_of(server, repository, source, *options):
    name = f"restored{next(NUMBERS)}"
    restore(server, repository, "--database", source, "--as", name, *options)
    return name


@pytest.mark.parametrize(
    "statements",
    [
        (
            "CALL db.createVertexLabel('A', 'id', 'id', 'INT64', false)",
            """CALL db.createEdgeLabel('E', '[["A","A"]]')""",
            "CREATE (:A {id: 1})-[:E]->(:A {id: 2})",
            "MATCH (n:A {id: 2}) REMOVE n:A",
        ),
        (TYPED, "CREATE (:A:Free {id: 1, x: 1, other: 1})", "MATCH (n) REMOVE n:Free"),
        (
            "CALL db.createVertexLabel('A', 'id', 'id', 'INT64', false, 'x', 'DOUBLE', true)",
            "CREATE (n {id: 1, x: 1}) SET n:A",
        ),
    ],
    ids=["ends", "undeclared", "unconverted"],
)
def test_data_that_does_not_fit_its_schema(server, tmp_path, statements):
    name = database_with(server, *statements)
    create(server, tmp_path, "--only", name)
    for copy in copy_of(server, name), restore_of(server, tmp_path, name):
        assert state(server, copy) == state(server, name)
        for refused in "CREATE (:A {id: 1, x: 1})", "CREATE (:A {id: 3, x: 1, unknown: 1})":
            with pytest.raises(neo4j.exceptions.ConstraintError):
                run(server, copy, refused)


@pytest.mark.parametrize(
    ("odd_one", "rule", "holds"),
    [
        ("{id: 1}", "CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE", False),
        ("{id: 0}", "CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE", True),
        ("{id: 0}", "CREATE CONSTRAINT FOR (n:A) REQUIRE n.x IS NOT NULL", False),
        ("{x: 'text'}", "CREATE CONSTRAINT FOR (n:A) REQUIRE n.x IS :: INTEGER", False),
        ("{x: 0}", "CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS NODE KEY", False),
        ("{id: 1, x: 0}", TYPED, False),
        ("{id: 0, x: 'text'}", TYPED, False),
        ("{id: 0, x: 0}", TYPED, True),
    ],
)
def test_an_unfinished_rule_ends_as_in_the_source(server, tmp_path, odd_one, rule, holds):
    name = database_with(server, NODES, f"CREATE (:A {odd_one})")
    create(server, tmp_path)
    with contextlib.nullcontext() if holds else pytest.raises(neo4j.exceptions.Neo4jError):
        run(server, name, rule)
    wait_for(lambda: bool(run(server, name, "SHOW CONSTRAINTS")) == holds, "the verdict")
    create(server, tmp_path, "--archive")
    first = tool("commits", tmp_path, "--database", name, "--json").stdout.splitlines()[0]
    at = json.loads(first)["bookmark"]
    assert state(server, restore_of(server, tmp_path, name, "--at", at)) == state(server, name)


def test_several_unfinished_rules_are_finished(server, tmp_path):
    name = database_with(
        server, NODES, f"MATCH (n {{id: 1}}) UNWIND range(0, {MANY}) AS i CREATE (n)-[:E {{k: i}}]->(n)"
    )
    create(server, tmp_path)
    with server.driver() as driver, driver.session(database=name) as session, session.begin_transaction() as tx:
        tx.run("CREATE CONSTRAINT ids FOR (n:A) REQUIRE n.id IS UNIQUE")
        tx.run("CREATE CONSTRAINT ks FOR ()-[r:E]-() REQUIRE r.k IS UNIQUE")
        tx.run("CREATE INDEX pairs FOR (n:A) ON (n.id, n.x)")
        tx.commit()
    create(server, tmp_path, "--archive")
    first = tool("commits", tmp_path, "--database", name, "--json").stdout.splitlines()[0]
    copy = restore_of(server, tmp_path, name, "--at", json.loads(first)["bookmark"])
    indexes = run(server, copy, "SHOW INDEXES YIELD name, state, type WHERE type = 'RANGE' RETURN name, state")
    assert indexes == [{"name": index, "state": "ONLINE"} for index in ("ids", "ks", "pairs")]
    assert run(server, copy, GRAPH) == run(server, name, GRAPH)


@pytest.mark.parametrize(
    "change",
    [
        "CALL db.alterLabelDelFields('vertex', 'A', ['x'])",
        "CALL db.alterLabelAddFields('vertex', 'A', ['y', 'INT64', 7, false], ['z', 'STRING', null, true])",
        "CALL db.alterLabelAddFields('vertex', 'A', ['y', 'INT64', 7, true])",
        "CALL db.alterLabelModFields('vertex', 'A', ['x', 'STRING', false])",
        "CALL db.deleteLabel('vertex', 'A')",
    ],
)
def test_a_change_of_a_label_can_be_finished_from_each_of_its_commits(server, change):
    name = database_with(server, TYPED, NODES)
    before = last_commit(server, name)
    run(server, name, change)
    between = range(before + 1, last_commit(server, name))
    assert len(between) >= 2
    for tx in between:
        copy = copy_of(server, f"{name} AT {tx}")
        assert state(server, copy) == state(server, f"{name}@{tx}")
        run(server, copy, change)
        assert state(server, copy) == state(server, name)


def test_a_change_of_fields_with_nothing_left_to_do_is_refused(server):
    name = database_with(server, TYPED, "CREATE (:A:Free {id: 1, x: 1, other: 1})")
    delete = "CALL db.alterLabelDelFields('vertex', 'A', ['other'])"
    with pytest.raises(neo4j.exceptions.ClientError, match="has no field 'other'"):
        run(server, name, delete)
    with pytest.raises(neo4j.exceptions.ClientError, match="has a field 'x' already"):
        run(server, name, "CALL db.alterLabelAddFields('vertex', 'A', ['x', 'INT64', 7, false])")
    run(server, name, "MATCH (n) REMOVE n:Free")
    assert run(server, name, delete) == [{"record_affected": 1}]
    assert run(server, name, "MATCH (n) RETURN properties(n) AS n") == [{"n": {"id": 1, "x": 1}}]


@pytest.mark.parametrize("only", [False, True])
def test_a_dropped_database_comes_back_with_its_access_and_status(server, tmp_path, only):
    name = database_with(server, "CREATE ()")
    shown = f"SHOW DATABASE {name} YIELD access, currentStatus, options"
    for text in (
        f"ALTER DATABASE {name} SET ACCESS READ ONLY",
        f"ALTER DATABASE {name} SET OPTION history '2h' SET OPTION txLogEnrichment 'DIFF'",
        f"STOP DATABASE {name}",
    ):
        server.write(text)
    before = server.write(shown)
    create(server, tmp_path, *(["--only", name] if only else []))
    server.write(f"DROP DATABASE {name}")
    assert "stopped and read-only" in restore(server, tmp_path, "--database", name).stdout
    assert server.write(shown) == before
    server.write(f"START DATABASE {name}")
    with pytest.raises(neo4j.exceptions.ClientError, match="read-only"):
        run(server, name, "CREATE ()")
    server.write(f"ALTER DATABASE {name} SET ACCESS READ WRITE")
    restore(server, tmp_path, "--database", name, "--replace")
    run(server, name, "CREATE ()")
