"""db.schema.model, compared with what MATCH finds for the same user."""

import neo4j
import pytest
from harness import Server

SETUP = """
    UNWIND range(1, 300) AS i CREATE (:Customer {id: i, phone: 'x'})-[:LIKES]->(:Product);
    UNWIND range(1, 900) AS i CREATE (:Customer {id: 'c' + i})-[:LIKES]->(:Shop);
    UNWIND range(1, 900) AS i CREATE (:A)-[:T]->(:B), (:E), (:F);
    CREATE (:C)-[:T]->(:D), (:E)-[:T]->(:F), (:A:C)-[:U]->(), (:A:Secret {code: 1})-[:U]->(:B), (:A)-[:OWES]->(:B);
    CREATE INDEX codes FOR (s:Secret) ON (s.code);
    CREATE CONSTRAINT ids FOR (c:Customer) REQUIRE c.id IS UNIQUE;
    CALL apoc.trigger.add('stamp', 'RETURN 1', {});
    CALL apoc.periodic.repeat('tidy', 'RETURN 2', 3600);
    CREATE USER clerk SET PASSWORD 'a long secret' CHANGE NOT REQUIRED; CREATE ROLE clerk; GRANT ROLE clerk, reader TO clerk;
    DENY TRAVERSE ON GRAPH * NODES Secret, Shop TO clerk; DENY TRAVERSE ON GRAPH * RELATIONSHIPS OWES TO clerk;
    DENY READ {phone} ON GRAPH * TO clerk; DENY SHOW CONSTRAINT ON DATABASE * TO clerk"""
MATCHED = """MATCH (a)-[r]->(b)
    UNWIND CASE labels(a) WHEN [] THEN [''] ELSE labels(a) END + [null] AS start
    UNWIND CASE labels(b) WHEN [] THEN [''] ELSE labels(b) END + [null] AS end
    RETURN [start, type(r), end] AS pattern, count(*) AS count"""
SMALL = {"scan": 10, "sample": 20}


@pytest.fixture(scope="module")
def shop():
    with Server.standalone() as server:
        server.wait_serving()
        for statement in SETUP.split(";"):
            server.write(statement)
        yield server


def model(server, user=None, **options):
    return server.query("CALL db.schema.model($options)", {"options": options}, impersonated_user=user)


def named(rows, kind):
    return {row["name"]: row["details"] | {"count": row["count"]} for row in rows if row["kind"] == kind}


def patterns(rows):
    return {(r["details"]["start"], r["name"], r["details"]["end"]): r["count"] for r in rows if r["kind"] == "pattern"}


@pytest.mark.parametrize("user", [None, "clerk"])
def test_patterns_and_counts_are_those_that_match_finds(shop, user):
    matched = {tuple(row["pattern"]): row["count"] for row in shop.query(MATCHED, impersonated_user=user)}
    assert patterns(model(shop, user)) == {pattern: n for pattern, n in matched.items() if None not in pattern}
    sampled = patterns(model(shop, user, **SMALL))
    assert sampled and all(count in (None, matched[pattern]) for pattern, count in sampled.items())


def test_large_types_have_derived_counts_rare_patterns_and_a_note(shop):
    rows = model(shop, **SMALL)
    found = patterns(rows)
    assert (found["Customer", "LIKES", "Product"], found["Customer", "LIKES", "Shop"]) == (300, 900)
    assert found["A", "T", "B"] is None and found["C", "T", "D"] is None
    assert found["E", "T", None] == found[None, "T", "F"] == 1
    assert named(rows, "note")["pattern"]["text"].startswith("The patterns of T come from a sample")
    assert named(model(shop, sample=2000), "note") == {}


def test_properties_rules_triggers_and_jobs_are_listed(shop):
    rows = model(shop, sample=2000)
    assert named(rows, "label")["Customer"]["properties"] == [
        {"key": "id", "type": "INTEGER | STRING", "share": 1.0},
        {"key": "phone", "type": "STRING", "share": 0.25},
    ]
    assert named(rows, "index")["codes"]["properties"] == ["code"] and list(named(rows, "constraint")) == ["ids"]
    assert named(rows, "trigger")["stamp"]["schedule"] == "before"
    assert named(rows, "job")["tidy"]["schedule"] == "every 3600 s"


@pytest.mark.parametrize("options", [{}, SMALL])
def test_hidden_things_are_neither_named_nor_counted(shop, options):
    rows = model(shop, "clerk", **options)
    assert [word for word in ("Secret", "Shop", "OWES", "phone", "code", "stamp", "tidy") if word in str(rows)] == []
    assert named(rows, "label")["A"]["count"] == 902
    assert set(named(rows, "withheld")) == {"constraint", "trigger"}


def test_a_transaction_sees_its_own_changes(shop):
    with shop.driver() as driver, driver.session() as session, session.begin_transaction() as transaction:
        transaction.run("UNWIND range(1, 50) AS i CREATE (:New)-[:NEXT]->(:New)").consume()
        for options in ({}, SMALL, None):
            assert patterns(transaction.run("CALL db.schema.model($o)", o=options).data())["New", "NEXT", "New"] == 50
        transaction.rollback()


@pytest.mark.parametrize("options", [{"samples": 1}, {"sample": 0}, {"scan": "all"}])
def test_wrong_options_are_refused(shop, options):
    with pytest.raises(neo4j.exceptions.ClientError, match="option"):
        model(shop, **options)
