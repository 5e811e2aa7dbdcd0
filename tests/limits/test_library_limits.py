"""Inputs on which a library would work for many minutes. Each must be answered, or end at a limit."""

import neo4j.exceptions
import pytest
from harness import Server

pytestmark = pytest.mark.timeout(120)


@pytest.fixture(scope="module")
def session():
    with (
        Server.standalone(query_memory_mb=128) as server,
        server.wait_serving().driver() as driver,
        driver.session() as opened,
    ):
        yield opened


def test_a_text_index_searches_in_linear_time(session):
    session.run("CREATE TEXT INDEX FOR (n:D) ON (n.s)")
    session.run("CREATE (:D {s: $s})", s="a" * 8_000_000)
    search = "MATCH (n:D) USING INDEX n:D(s) WHERE n.s CONTAINS $part RETURN count(n)"
    assert session.run(search, part="a" * 4_000_000 + "b").value() == [0]


def test_an_xpath_searches_in_linear_time(session):
    xml = f"<r><a>{'x' * 2_000_000}</a><b>{'x' * 1_000_000}y</b></r>"
    assert session.run("RETURN apoc.xml.parse($xml, '/r[contains(a, b)]')", xml=xml).value() == [None]


def test_an_xpath_keeps_the_memory_limit(session):
    xml, path = f"<a>{'x' * 1_000_000}</a>", f"/a[concat({'., ' * 700}.)]"
    with pytest.raises(neo4j.exceptions.Neo4jError, match="query_memory_mb"):
        session.run("RETURN apoc.xml.parse($xml, $path)", xml=xml, path=path).consume()


@pytest.mark.parametrize("path", ["//b[//b < //b]", "//b/following::b/preceding::b", "//b[count(//b | //*) = 0]"])
def test_an_xpath_keeps_the_time_limit(session, path):
    query = neo4j.Query("RETURN apoc.xml.parse($xml, $path)", timeout=0.3)
    with pytest.raises(neo4j.exceptions.ClientError, match="TimedOut"):
        session.run(query, xml=f"<a>{'<b/>' * 50_000}</a>", path=path).consume()


def test_a_full_text_index_takes_a_long_run_of_accents(session):
    options = "{indexConfig: {`fulltext.analyzer`: 'standard-folding'}}"
    session.run(f"CREATE FULLTEXT INDEX folded FOR (n:F) ON EACH [n.s] OPTIONS {options}")
    session.run("CREATE (:F {s: $s})", s="fo" + "\u0301\u0323" * 300_000 + "x")
    search = "CALL db.index.fulltext.queryNodes('folded', $words) YIELD node RETURN count(*)"
    assert session.run(search, words="fox").value() == [1]
    with pytest.raises(neo4j.exceptions.ClientError, match="at most 1 MiB"):
        session.run(search, words="é" * 600_000).consume()
