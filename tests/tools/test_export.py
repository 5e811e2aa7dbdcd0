"""lgraph_export. test_round_trip.py imports what it writes."""

import concurrent.futures
import contextlib
import csv
import datetime
import gzip
import json

import pyarrow.parquet as pq
import pytest

from transfer import load, run, serving

VALUES = r"""[true, -9223372036854775808, 1.0, -0.0, 5e-324, 1.7976931348623157e308, 0.0 / 0.0, toFloat('NaN'),
  -1.0 / 0.0, '', ' ', '7', 'a;b', 'q"\\\'\r\n,\u0000é😀', date('2020-02-29'), date({year: -999999999}),
  localtime('23:59:59.000000001'), time('01:02-02:05:07'), localdatetime('0001-01-01T00:00'), datetime({year: 99999}),
  datetime('2020-10-25T02:30+01:00[Europe/Berlin]'), datetime('2020-10-25T02:30+02:00[Europe/Berlin]'),
  duration({months: -14, days: 3, nanoseconds: -1}), duration({seconds: 9007199254740993, nanoseconds: 1}),
  point({x: 1, y: 1e30}), point({x: 1, y: 2, z: 3}), point({latitude: 1, longitude: 2, height: 0}), uuid()]"""
STATEMENTS = [
    "CREATE (:Dropped {dropped: 1})-[:DROPPED]->()",
    "CALL db.dropDB()",
    "CREATE INDEX gone FOR (n:Gone) ON (n.gone)",
    "DROP INDEX gone",
    "CALL db.createVertexLabel('city', 'id', 'id', 'INT16', false, 'area', 'FLOAT', true)",
    """CALL db.createEdgeLabelByJson('{"label": "road", "type": "EDGE", "constraints": [["city", "city"]]}')""",
    "UNWIND [vector([0.1, 2], 2, FLOAT32), vector([0.1], 1, FLOAT), vector([-1], 1, INT8)] AS x CREATE (:V {x: x})",
    "CREATE (:city {id: 1, area: 0.1})-[:road]->(:city {id: 2})",
    "CREATE CONSTRAINT one FOR (n:P) REQUIRE n.i IS UNIQUE",
    "CREATE CONSTRAINT typed FOR (n:P) REQUIRE n.i IS :: INTEGER",
    "CREATE INDEX weight FOR ()-[r:R]-() ON (r.w)",
    "CREATE INDEX `o``dd` FOR (n:`a;``/b`) ON (n.`x:int`)",
    "CREATE INDEX items FOR (n:V) ON EACH n.x",
    "CREATE INDEX inside FOR ()-[r:V]-() ON (r.x.`a.b`)",
    "CREATE FULLTEXT INDEX words FOR (n:P|V) ON EACH [n.text]",
    "CREATE VECTOR INDEX near FOR (n:P) ON n.vector OPTIONS {indexConfig: {`vector.dimensions`: 2}}",
    "CREATE (h:Hub) WITH h UNWIND range(1, 1500) AS i "
    "CREATE (h)-[:R {w: i % 7}]->(:P {i: i, text: 'word ' + i, vector: [1.0, i * 1.0]})",
    "MATCH (n:P) WHERE n.i % 5 = 0 DETACH DELETE n",
    "MATCH (n:P) WHERE n.i % 7 = 0 SET n:Q REMOVE n.text",
    f"UNWIND {VALUES} AS v UNWIND [v, [v], [v, v], []] AS x CREATE (n:V {{x: x}})-[:V {{x: x}}]->(n)",
    "CREATE (), (:p), (:`a;``/b` {`x:int`: 's', `:ID`: 1, ` y,\"(z)`: 2, `{}`: 3, id: 4})-[:`t;``` {id: 5}]->()",
    "CREATE (:Simple {s: 'a,b', n: [1, 2], d: date('2020-01-02'), t: localdatetime('2020-01-02T03:04:05.000006')})",
]


def export(server, directory, options="", **keys):
    return run("lgraph_export", directory, f"--to out --uri {server.bolt_uri} {options}", **keys)


def graph_sums(server):
    return server.raft_status()["stateSums"].split(" system=")[0]


def meaning(server, directory):
    """The graph without ids, and its schema. From an export, since the driver cannot hold all of the values."""
    directory.mkdir()
    export(server, directory, "--format jsonl")
    entities = [json.loads(line) for path in directory.glob("out/*.jsonl") for line in path.read_bytes().splitlines()]
    nodes = {entity.pop(":ID"): entity for entity in entities if ":ID" in entity}
    for entity in entities:
        if entity.pop("id:IGNORE", None) is not None:
            entity.update({end: nodes[entity[end]] for end in (":START_ID", ":END_ID")})
    schema = json.loads((directory / "out/export.json").read_text())["schema"]
    return sorted(json.dumps(entity).replace("-NaN", "NaN") for entity in entities), sorted(schema)


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("original")) as server:
        for statement in STATEMENTS:
            server.write(statement)
        yield server


@contextlib.contextmanager
def with_bytes(server):
    server.write("UNWIND $all AS x CREATE (:Bytes {x: x})", {"all": [b"", bytes(range(256)), [1]]})
    try:
        yield
    finally:
        server.write("MATCH (n:Bytes) DELETE n")


def test_a_script_cannot_hold_bytes(original, tmp_path):
    with with_bytes(original):
        assert "another --format" in export(original, tmp_path, "--format cypher", code=1)
    assert not (tmp_path / "out/graph.cypher").exists()


def test_other_programs_read_the_files(original, tmp_path):
    export(original, tmp_path, "--compress gz")
    with gzip.open(tmp_path / "out/nodes-Simple.csv.gz", "rt") as file:
        assert [row[1:] for row in csv.reader(file)] == [
            [":LABEL", "d:date", "n:long[]", "s:string", "t:localdatetime"],
            ["Simple", "2020-01-02", "1;2", "a,b", "2020-01-02T03:04:05.000006"],
        ]
    assert "not empty" in export(original, tmp_path, code=1)
    export(original, tmp_path / "out", "--format parquet")
    assert pq.read_table(tmp_path / "out/out/nodes-Simple.parquet", columns=list("sndt")).to_pylist() == [
        dict(s="a,b", n=[1, 2], d=datetime.date(2020, 1, 2), t=datetime.datetime(2020, 1, 2, 3, 4, 5, 6))
    ]


def test_a_changed_export_is_noticed(original, tmp_path):
    export(original, tmp_path)
    changed = {"out/nodes-P.csv": (tmp_path / "out/nodes-P.csv").read_text().replace("word 43,", "word 34,")}
    assert "state sums differ" in load(tmp_path, "--from out --to data", changed, code=1)
    assert not list(tmp_path.glob("data/*"))


def test_an_export_is_of_one_moment(original, tmp_path):
    with concurrent.futures.ThreadPoolExecutor() as pool, original.driver() as driver:
        exporting = pool.submit(export, original, tmp_path)
        while not exporting.done():
            driver.execute_query("MATCH (h:Hub)-[r]->(:P {i: 1}) SET h.n = rand(), r.n = rand()")
        exporting.result()
    assert "state sums equal" in load(tmp_path, "--from out --to data")


def test_users_export_what_they_may_see(original, tmp_path):
    for statement in [
        "CREATE USER guest SET PASSWORD 'a long password' CHANGE NOT REQUIRED",
        "CREATE ROLE cities",
        "GRANT ROLE cities TO guest",
        "GRANT ACCESS ON DATABASE * TO cities",
        "GRANT EXECUTE ADMIN PROCEDURES ON DBMS TO cities",
        "GRANT SHOW INDEX ON DATABASE * TO cities",
        "GRANT SHOW CONSTRAINT ON DATABASE * TO cities",
        "GRANT MATCH {*} ON GRAPH * ELEMENTS city, road TO cities",
    ]:
        original.write(statement)
    export(original, tmp_path, "--user guest --data-only", password="a long password")
    assert "catalog" not in (tmp_path / "out/export.json").read_text()
    assert "2 nodes and 1 relationship " in load(tmp_path, "--from out --to data")
