"""Nesting that a statement builds at run time, or by combining kinds that are each within their own limit."""

import resource

import neo4j
import pytest
from harness import Server


def nested(levels, before, innermost, after):
    return before * levels + innermost + after * levels


def clauses(count):
    return "WITH x + 1 AS x " * count


TOO_DEEP = {
    "COLLECT in reduce": ("RETURN size(reduce(l = [], i IN range(1, 1000000) | COLLECT { RETURN l }))", "nested"),
    "pattern comprehension in reduce": (
        "CREATE (a)-[:T]->() RETURN size(reduce(l = [], i IN range(1, 1000000) | [(a)-->() | l]))",
        "nested",
    ),
    "collect() of the deepest list": (
        "WITH reduce(l = [], i IN range(2, 1000) | [l]) AS l RETURN size(collect(l))",
        "nested",
    ),
    "postfix list type": ("RETURN 1 IS :: INTEGER" + " LIST" * 500_000, "nested too deeply"),
    "postfix list types in one another": (
        "RETURN 1 IS :: " + nested(400, "LIST<", "INTEGER", " LIST" * 900 + ">"),
        "nested too deeply",
    ),
    "sums around subqueries": ("RETURN " + nested(100, "COUNT { RETURN ", "1", " AS x }" + "+1" * 2500), "too complex"),
    "lookups around patterns": (
        "MATCH (n) RETURN " + nested(100, "[(n)-->({k: ", "1", "}) | 1]" + "[0]" * 2500),
        "too complex",
    ),
    "disjunctions around labels": (
        "MATCH (n) RETURN " + nested(100, "n:$(", "'A'", ")" + " XOR true" * 2500),
        "too complex",
    ),
    "long subqueries in one another": (
        "RETURN " + nested(15, "COUNT { WITH ", "1", " AS x " + clauses(2500) + "RETURN x }"),
        "too long",
    ),
    "JSON": ("CALL db.createVertexLabelByJson('" + nested(130_000, "[", "", "]") + "')", "must be an object"),
    "long JSON": ("CALL db.createVertexLabelByJson('" + nested(500_000, "[", "", "]") + "')", "longer than 256 KiB"),
    "a number that JSON cannot hold": ("CALL db.createVertexLabelByJson('[1e999]')", "it is not JSON"),
    "full-text query": (
        "CALL db.index.fulltext.queryNodes('texts', '" + nested(500_000, "(", "a", ")") + "')",
        "nested too deeply",
    ),
    "date format": ("RETURN apoc.date.convertFormat('1', '" + nested(500_000, "[", "y", "]") + "')", "too long"),
}

# The most that the limits admit, of several kinds at once.
DEEPEST = {
    "sums and clauses": (
        "WITH COUNT { WITH 1"
        + "+rand()" * 2900
        + " AS x "
        + clauses(1400)
        + "RETURN x } AS x "
        + clauses(1400)
        + "RETURN x",
        1401,
    ),
    "subqueries around the deepest list": (
        "RETURN "
        + nested(200, "COUNT { RETURN ", "size(toString(size(reduce(l = [], i IN range(2, 1000) | [l]))))", " AS x }"),
        1,
    ),
    "siblings do not add up": ("WITH {a: 1} AS m RETURN size([" + ", ".join(["m.a"] * 10_000) + "])", 10_000),
}


@pytest.fixture(scope="module")
def server():
    """Started with a small `ulimit -s`, which its threads must not take over."""
    limits = resource.getrlimit(resource.RLIMIT_STACK)
    server = Server.standalone()
    resource.setrlimit(resource.RLIMIT_STACK, (512 << 10, limits[1]))
    with server:
        resource.setrlimit(resource.RLIMIT_STACK, limits)
        server.wait_serving().write("CREATE FULLTEXT INDEX texts FOR (n:Text) ON EACH [n.text]")
        server.write("CALL db.awaitIndexes()")
        yield server


@pytest.mark.parametrize("kind", TOO_DEEP)
def test_too_deep(server, kind):
    statement, reason = TOO_DEEP[kind]
    with pytest.raises(neo4j.exceptions.ClientError) as refusal:
        server.write(statement)
    assert reason in refusal.value.message


@pytest.mark.parametrize("kind", DEEPEST)
def test_deepest(server, kind):
    statement, answer = DEEPEST[kind]
    assert [list(row.values()) for row in server.query(statement)] == [[answer]]
