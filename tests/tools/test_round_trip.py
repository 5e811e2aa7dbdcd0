"""The law of round trips: importing an export gives the same graph, whatever its values and in each format.

GRAFT_ROUND_TRIP_SEED and GRAFT_ROUND_TRIP_ROUNDS choose the first round and the number of rounds.
"""

import os
import random

import pytest
from test_export import STATEMENTS, VALUES, export, graph_sums, meaning, with_bytes
from transfer import AUTH, load, rows, run, serving

FIRST = int(os.environ.get("GRAFT_ROUND_TRIP_SEED", "0"))
SEEDS = range(FIRST, FIRST + int(os.environ.get("GRAFT_ROUND_TRIP_ROUNDS", "1")))
ALLOW_NESTING = "ALTER DATABASE default SET OPTION nestedProperties 'ON'"
KEYS = ["a", "b", "a.b", "x:typed", "$type", "_value", "crs", " ", 'é"\n']
WHOLE_VALUES = ["vector([0.1, 2], 2, FLOAT32)", "vector([-1], 1, INT8)", "[1, 2.5]", "[]"]
DEEPEST = "reduce(inner = {}, i IN range(2, 64) | CASE i % 2 WHEN 0 THEN [inner] ELSE {a: inner} END)"


class Values:
    """Cypher expressions in which `all` is a list with extreme values of each simple type."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def simple(self):
        return f"all[{self.random.randrange(1000)} % size(all)]"

    def entries(self, value, most):
        keys = self.random.sample(KEYS, self.random.randint(0, most))
        return "{" + ", ".join(f"`{key}`: {value()}" for key in keys) + "}"

    def inner(self, depth=3):
        kind = self.random.randrange(6 if depth else 3)
        if kind < 3:
            return "null" if kind == 0 else self.simple()
        if kind == 3:
            return "[" + ", ".join(self.inner(depth - 1) for _ in range(self.random.randint(0, 3))) + "]"
        return self.entries(lambda: self.inner(depth - 1), 3)

    def whole(self):
        plain_list = f"[item IN [{self.simple()}] | [item, item]][0]"
        return self.random.choice([self.inner(), self.inner(), plain_list, self.random.choice(WHOLE_VALUES)])

    def statement(self):
        first, second, link = (self.entries(self.whole, 4) for _ in range(3))
        labels = self.random.choice(["", ":A", ":A:B"])
        return f"WITH {VALUES} AS all CREATE ({labels} {first})-[:R {link}]->(:A {second})"


@pytest.fixture(scope="module", params=SEEDS)
def original(request, tmp_path_factory):
    values = Values(request.param)
    with serving(tmp_path_factory.mktemp("original")) as server:
        for statement in [*STATEMENTS, ALLOW_NESTING]:
            server.write(statement)
        server.write("CREATE INDEX FOR (n:A) ON (n.a)")
        server.write("CREATE FULLTEXT INDEX texts FOR (n:A) ON EACH [n.b]")
        server.write(f"CREATE (:A {{a: {DEEPEST}}})")
        for _ in range(150):
            server.write(values.statement())
        yield server


@pytest.mark.parametrize("form", ["csv --compress gz", "jsonl --compress zst", "parquet"])
def test_an_export_of_tables_gives_the_same_graph(original, tmp_path, form):
    with with_bytes(original):
        export(original, tmp_path, f"--format {form}")
        sums, expected = graph_sums(original), meaning(original, tmp_path / "b")
    assert "nestedProperties 'ON'" in load(tmp_path, "--from out --to data")
    with serving(tmp_path) as copy:
        assert graph_sums(copy) == sums
        copy.write("CREATE INDEX FOR (n:New) ON (n.new)")
        copy.write("MATCH (h:Hub) CREATE (h)-[:NEW]->(:P:New {new: 1, i: 0, text: '43'})")
        found = "CALL db.index.fulltext.queryNodes('words', '43') YIELD node MATCH (:Hub)-->(node) RETURN node.i"
        assert sorted(rows(copy, found)) == [(0,), (43,)]
        copy.write("CALL db.dropDB()")
        load(tmp_path, f"--from out --online --uri {copy.bolt_uri}")
        assert meaning(copy, tmp_path / "a") == expected


def test_a_script_gives_the_same_graph(original, tmp_path):
    export(original, tmp_path, "--format cypher")
    with serving(tmp_path) as copy:
        copy.write(ALLOW_NESTING)
        run("lgraph_cli", tmp_path, f"--uri {copy.bolt_uri}", stdin=(tmp_path / "out/graph.cypher").read_text())
        assert meaning(copy, tmp_path / "a") == meaning(original, tmp_path / "b")


def test_a_copy_of_the_server_gives_the_same_graph(original, tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", AUTH[1])
    load(tmp_path, f"--from {original.bolt_uri} --to data")
    with serving(tmp_path) as copy:
        assert meaning(copy, tmp_path / "a") == meaning(original, tmp_path / "b")
        copy.write("CALL db.dropDB()")
        load(tmp_path, f"--from {original.bolt_uri} --online --uri {copy.bolt_uri}")
        assert meaning(copy, tmp_path / "c") == meaning(original, tmp_path / "d")
