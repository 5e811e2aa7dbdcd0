"""Moving from TuGraph: a copy of a running one, which is a mock here, and its export."""

import json
import struct

import pytest
from mock_neo4j import PASSWORD, Structure
from mock_tugraph import MockTuGraph
from neo4j.spatial import CartesianPoint
from neo4j.time import Date, DateTime
from transfer import load, load_online, rows, serving

POINT = struct.pack("<BIIdd", 1, 0x20000001, 7203, 0.1, 2).hex().upper()
LINE = struct.pack("<BIII4d", 1, 0x20000002, 7203, 2, 0, 0, 1, 1).hex().upper()
FIELDS = {  # the type, the value in TuGraph, and the value in Graft
    "id": ("INT32", 1, 1),
    "name": ("STRING", "NUL", "NUL"),
    "rank": ("DOUBLE", 4e-7, 4e-7),
    "share": ("FLOAT", 1.2345e-6, 1.2345e-6),
    "day": ("DATE", Structure(ord("D"), [1]), Date(1970, 1, 2)),
    "early": ("DATETIME", Structure(ord("d"), [-1, -250_000_000]), DateTime(1969, 12, 31, 23, 59, 58, 750_000_000)),
    "seal": ("BLOB", b"\0\xff", b"\0\xff"),
    "place": ("POINT", POINT, CartesianPoint((0.1, 2))),
    "river": ("LINESTRING", LINE, LINE),
    "vector": ("FLOAT_VECTOR", [2**-30, 1.0], [2**-30, 1.0]),
}


@pytest.fixture
def tugraph(monkeypatch):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", PASSWORD)
    with MockTuGraph() as mock:
        towns = [{"id(e)": 0} | {key: field[1] for key, field in FIELDS.items()}, {"id(e)": 9, "id": 2, "seal": b""}]
        mock.add_label("town", {key: field[0] for key, field in FIELDS.items()}, towns, primary="id")
        mock.add_label("unused", {"code": "STRING"}, [], primary="code")
        mock.add_label("road", {"no": "INT8"}, [{"id(a)": 9, "id(b)": 0, "no": 6}], constraints=[["town", "town"]])
        mock.add_label("near", {}, [{"id(a)": 0, "id(b)": 9}], constraints=[])
        mock.listed["db.indexes"] += [
            ["town", "rank", "vertex", False, False],
            ["town", "name,day", "vertex", True, False],
            ["road", "no", "edge", False, True],
        ]
        mock.listed["db.fullTextIndexes"] = [[True, "town", "name"]]
        mock.listed["db.showVertexVectorIndex"] = [["town", "vector", "hnsw", 2, "ip", '{"hnsw.m":24}']]
        yield mock


def check_copy(server):
    towns = [({key: field[2] for key, field in FIELDS.items()},), ({"id": 2, "seal": b""},)]
    assert rows(server, "MATCH (t:town) RETURN properties(t) ORDER BY t.id") == towns
    edges = rows(server, "MATCH (a)-[r]->(b) RETURN a.id, type(r), r.no, b.id ORDER BY a.id")
    assert edges == [(1, "near", None, 2), (2, "road", 6, 1)]
    labels = json.loads(rows(server, "CALL dbms.graph.getGraphSchema()")[0][0])["schema"]
    keys = {label["label"]: label.get("primary", label.get("constraints")) for label in labels}
    assert keys == {"town": "id", "unused": "code", "road": [["town", "town"]], "near": []}
    assert rows(server, "CALL db.indexes() YIELD field, pair_unique WHERE pair_unique RETURN field") == [("no",)]
    assert (["name", "day"],) in rows(server, "SHOW CONSTRAINTS YIELD properties")
    assert rows(server, "CALL db.showVertexVectorIndex() YIELD dimension, distance_type") == [(2, "ip")]
    search = "CALL db.index.fulltext.queryNodes('vertex_town_fulltext', 'nul') YIELD node RETURN node.id"
    assert rows(server, search) == [(1,)]


def test_values_and_schema_arrive_exactly(tugraph, tmp_path, online_server):
    output = load(tmp_path, f"--to data --from bolt://{tugraph.address}")
    assert "The copy equals the source" in output and "9 definitions" in output and "Warning" not in output
    with serving(tmp_path) as server:
        check_copy(server)
    tugraph.graph = "Other"
    load_online(online_server, tmp_path, f"--from neo4j://{tugraph.address} --from-database Other")
    check_copy(online_server)


def test_fields_that_cannot_be_sent_exactly_are_named(tugraph, tmp_path):
    def refuse(statement):
        if "* 1.0" in statement or "e.seal" in statement:
            raise ValueError("not supported")

    tugraph.before_statement = refuse
    tugraph.add_label("area", {"id": "INT8", "shape": "SPATIAL"}, [{"id(e)": 3, "id": 1, "shape": LINE}], primary="id")
    for option, code in (("", 1), ("--continue-on-error", 0)):
        output = load(tmp_path, f"--to data --from bolt://{tugraph.address} {option}", code=code)
        for loss in ("the decimals of town.share", "the values of town.seal", "the type of area.shape"):
            assert loss in output
    assert "Otherwise the copy equals" in output


def test_names_that_tugraph_takes_for_keywords(tugraph, tmp_path):
    profile = {"id(e)": 3, "id": 1, "day": FIELDS["day"][1], "join": "yes"}
    tugraph.add_label("Profile", {"id": "INT8", "day": "DATE", "join": "STRING"}, [profile], primary="id")
    tugraph.add_label("CALL", {"start": "INT8"}, [{"id(a)": 3, "id(b)": 9, "start": 7}], constraints=[])
    assert "Warning" not in load(tmp_path, f"--to data --from bolt://{tugraph.address}")
    with serving(tmp_path) as server:
        assert rows(server, "MATCH (p:Profile)-[c:CALL]->(t) RETURN p.join, c.start, t.id") == [("yes", 7, 2)]


def test_a_float_under_a_keyword_is_not_rounded_unasked(tugraph, tmp_path):
    tugraph.add_label("span", {"id": "INT8", "start": "FLOAT"}, [{"id(e)": 3, "id": 1, "start": 1e-7}], primary="id")
    assert "the decimals of span.start" in load(tmp_path, f"--to data --from bolt://{tugraph.address}", code=1)
    assert not list(tmp_path.glob("data/*"))


@pytest.mark.parametrize("changed", ["value", "schema"])
def test_a_concurrent_write_leaves_nothing(tugraph, tmp_path, changed):
    def write(statement):
        if statement.endswith("e.no") and changed == "value":
            tugraph.entities["town"][0]["rank"] = 0.5
        elif statement.endswith("e.no"):
            tugraph.listed["db.fullTextIndexes"] = []

    tugraph.before_statement = write
    assert "stop its writers" in load(tmp_path, f"--to data --from bolt://{tugraph.address}", code=1)
    assert not list(tmp_path.glob("data/*"))


def test_a_refused_login_names_the_options(tugraph, tmp_path):
    assert "check --from-user" in load(tmp_path, f"--to data --from bolt://{tugraph.address} --from-user ann", code=1)


def test_a_moved_export_is_found_and_its_losses_are_named(tmp_path):
    fields = [{"name": "id", "type": "INT64"}, {"name": "rank", "type": "DOUBLE"}]
    configuration = {
        "schema": [{"label": "town", "type": "VERTEX", "primary": "id", "properties": fields}],
        "files": [{"path": "out/town.jsonl", "format": "JSON", "label": "town", "columns": ["id", "rank"]}],
    }
    files = {"moved/import.config": json.dumps(configuration), "moved/town.jsonl": '["1","0.000000"]\n'}
    output = load(tmp_path, "--to data -c moved/import.config", files | {"out/town.jsonl": "a later export"})
    assert "moved/town.jsonl: 1 node" in output and "six decimals of town.rank" in output and "--from bolt" in output
