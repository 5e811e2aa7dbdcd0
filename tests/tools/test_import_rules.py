"""lgraph_import obeys the rules on a graph's shape. test_law_of_copies.py has the exports."""

import pytest
from mock_neo4j import PASSWORD, MockNeo4j, rule
from transfer import load, rows, serving

FILES = {"p.csv": "id,size\n1,1\n2,-2\n", "k.csv": "from,to\n1,2\n2,1\n"}
BOTH = "--nodes Part=p.csv --relationships IN=k.csv"
CONDITION = "CREATE CONSTRAINT rule FOR (p:Part) REQUIRE p.size > 0"
MINIMUM = "CREATE CONSTRAINT rule FOR (p:Part) REQUIRE COUNT { (p)-[:IN]->() } >= 2"


@pytest.mark.parametrize(
    ("statement", "reason"),
    [
        (CONDITION, "requires p.size > 0"),
        (MINIMUM, "stores the nodes first"),
        ("ALTER CURRENT GRAPH TYPE SET {(:Part => {id :: INTEGER} CLOSED)}", "does not declare the property 'size'"),
        ("ALTER CURRENT GRAPH TYPE SET {()-[:IN =>]->(:Whole)}", "label Whole of the end node"),
    ],
)
def test_an_online_import_is_refused_before_it_stores_a_row(standalone, tmp_path, statement, reason):
    standalone.write("ALTER CURRENT GRAPH TYPE SET {}")
    standalone.write(statement)
    assert reason in load(tmp_path, f"--online --uri {standalone.bolt_uri} {BOTH}", FILES, code=1)
    assert rows(standalone, "MATCH (n) RETURN count(n)") == [(0,)]


def test_an_offline_import_publishes_no_violation(tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", PASSWORD)
    with MockNeo4j() as source:
        statement = "CREATE CONSTRAINT c FOR (p:P) REQUIRE p.a > 1"
        source.constraints = [rule("c", "NODE_CONDITION", "a", createStatement=statement)]
        assert "`a` is 1" in load(tmp_path, f"--to data --from bolt://{source.address}", code=1)
    assert not (tmp_path / "data/seed").exists()


def test_a_copy_from_neo4j_has_its_constraint_on_a_vector(tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", PASSWORD)
    vector = "VECTOR<FLOAT32 NOT NULL>(3)"
    with MockNeo4j() as source:
        source.constraints = [rule("v", "NODE_PROPERTY_TYPE", "v", propertyType=vector, createStatement="CREATE ...")]
        load(tmp_path, f"--to data --from bolt://{source.address}")
    with serving(tmp_path) as copy:
        assert rows(copy, "SHOW CONSTRAINTS YIELD name, propertyType") == [("v", vector)]
