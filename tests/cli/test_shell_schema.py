"""The shell's commands :schema and :help NAME."""

import pytest
from test_cli import ask, rows

CLERK = {"GRAFT_USER": "clerk", "GRAFT_PASSWORD": "a long secret"}


@pytest.fixture(scope="module", autouse=True)
def shop(server):
    script = """
        CREATE DATABASE shop; CREATE DATABASE odd;
        CREATE USER clerk SET PASSWORD 'a long secret' CHANGE NOT REQUIRED; CREATE ROLE clerk; GRANT ROLE clerk TO clerk;
        GRANT ACCESS ON DATABASE shop TO clerk; GRANT MATCH {id} ON GRAPH shop NODES Customer TO clerk;
        :use shop
        CREATE CONSTRAINT ids FOR (c:Customer) REQUIRE c.id IS UNIQUE;
        CREATE INDEX days FOR ()-[p:PLACED]-() ON (p.day);
        CALL db.awaitIndexes();
        CALL apoc.periodic.repeat('tidy', 'RETURN 1', 3600);
        CREATE (c:Customer {id: 1, tags: ['new']}), (:Customer {id: 'two'})
        FOREACH (i IN range(1, 1200) | CREATE (c)-[:PLACED {day: date()}]->(:Order));"""
    rows(server, text=script)


def test_labels_types_indexes_and_constraints_are_listed(server):
    done = ask(server, "-d", "shop", "--format", "table", ":schema", uri=server.bolt_uri.replace("bolt", "neo4j"))
    assert done.stdout.split("\n\n") == [
        "Labels\n  Customer     2  id: INTEGER | STRING, tags: LIST<STRING>\n  Order     1200",
        "Relationship types\n  PLACED  1200  day: DATE",
        "Patterns\n  (:Customer)-[:PLACED]->(:Order)  1200",
        "Indexes\n  days  RANGE on [:PLACED {day}]\n  ids   RANGE on (:Customer {id})",
        "Constraints\n  ids  UNIQUENESS on (:Customer {id})",
        "Jobs\n  tidy  every 3600 s, active: RETURN 1",
        "",
    ]
    assert "sample of about 1000" in done.stderr


def test_a_restricted_user_sees_a_part_and_keeps_the_transaction(server):
    done = ask(server, "-d", "shop", "--format", "table", text=":begin\n:schema\n:commit\n", **CLERK)
    assert done.returncode == 0 and "Indexes are left out" in done.stderr
    assert done.stdout == "Labels\n  Customer  2  id: INTEGER | STRING\n\nRelationship types\n  none\n\n"


def test_a_name_stays_text(server):
    name = "a`) DELETE e //\n\x1b[2J"
    server.write("USE odd CREATE (:$($name) {x: 1.5})", {"name": name})
    assert rows(server, "-d", "odd", ":schema") == [
        {"kind": "label", "name": name, "count": 1, "properties": {"x": "FLOAT"}, "definition": None}
    ]
    assert "\x1b" not in ask(server, "-d", "odd", "--format", "table", ":schema").stdout


def test_help_shows_an_entry_or_similar_names(server):
    entry = ask(server, "-d", "system", ":help db.snapshot.create").stdout
    assert "Keys of options\n  keep  A duration" in entry and "Example\n  CALL db.snapshot.create(" in entry
    assert ask(server, ":help toupper").stdout.startswith("toUpper(")
    assert "\n  apoc.path.expandConfig " in ask(server, ":help apoc.path").stdout
    assert ":rollback" in ask(server, ":help :param").stdout
    done = ask(server, ":help zzzzzzzzzz")
    assert done.returncode != 0 and "no clause, command, procedure or function" in done.stderr


def test_system_has_no_schema(server):
    done = ask(server, "-d", "system", ":schema")
    assert done.returncode != 0 and ":use" in done.stderr
