"""Names and values survive an export and its import, or the export says that they would not."""

import datetime
import xml.etree.ElementTree

import neo4j.exceptions
import pyarrow.ipc
import pytest
from harness import Server

ODD_KEYS = ["labels", "labels_", "label", "dc:title", "k:LABEL", "a\nb", r"CORP\user", r"\\u0041"]
ODD = {key: f"value {i}" for i, key in enumerate([*ODD_KEYS, r"a\u0060:1}) CREATE (:Planted {\u0060b"])}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("exports")


@pytest.fixture(scope="module")
def driver(folder):
    with (
        Server.standalone(export_directory=str(folder), import_directory=str(folder)) as server,
        server.wait_serving().driver() as connected,
    ):
        yield connected


@pytest.fixture
def run(driver):
    with driver.session() as session:
        session.run("CALL apoc.periodic.truncate()").consume()
        yield session.run


@pytest.mark.parametrize("kind", ["cypher", "graphml", "csv"])
def test_odd_names_stay_names(run, folder, kind):
    run("CREATE (n:`x:A` $p)-[:R $p]->(n)", p=ODD)
    options = {"cypher": {"format": "plain"}, "graphml": {}, "csv": {"bulkImport": True}}[kind]
    run(f"CALL apoc.export.{kind}.all('odd.1.{kind}', $options)", options=options)
    run("MATCH (n) DETACH DELETE n").consume()
    if kind == "cypher":
        for statement in (folder / "odd.1.cypher").read_text().split(";\n")[:-1]:
            assert r"\u0060" not in statement and r"\user" not in statement
            run(statement)
    elif kind == "graphml":
        ids = [key.get("id") for key in xml.etree.ElementTree.parse(folder / "odd.1.graphml").findall("{*}key")]
        assert len(set(ids)) == len(ids) == 2 * len(ODD) + 2
        run("CALL apoc.import.graphml('odd.1.graphml', {readLabels: true})")
    else:
        nodes, links = "file:///odd.1.nodes.x:A.csv", "odd.1.relationships.R.csv"
        run("CALL apoc.import.csv([{fileName: $nodes}], [{fileName: $links}], {})", nodes=nodes, links=links)
        run("MATCH (n)-[r]->() REMOVE n.__csv_id, r.__csv_type")
    found = run("MATCH (n) OPTIONAL MATCH (n)-[r:R]->() RETURN labels(n), properties(n), properties(r)")
    assert found.values() == [[["x:A"], ODD, ODD]]


def test_unicode_escapes_in_names(run):
    names = {r"\u0041\uD83D\uDE00": "A😀", r"\u005Cu0041": r"\u0041", r"a\u0060\u0060b": "a`b", r"a\u0060": "a`"}
    for written, read in (names | {same: same for same in (r"CORP\user", r"\\u0041", r"\uD83D", "a\\")}).items():
        assert list(run(f"RETURN 1 AS `{written}`").keys()) == [read]


def test_a_merging_script_runs_twice(run):
    run("CREATE CONSTRAINT FOR (n:K) REQUIRE (n.a, n.b) IS UNIQUE")
    run("CREATE (n:K:L {a: 1, b: 1, c: 1})-[:R {x: 1}]->(m:K {a: 1, b: 2}), (n)-[:R {y: 2}]->(m), (m)-[:R]->(n)")
    state = "MATCH (n)-[r]->(m) RETURN n:L, properties(n), properties(r), m.b ORDER BY r.x, r.y"
    before = run(state).values()
    options = {"cypherFormat": "updateAll", "ifNotExists": True, "format": "plain"}
    script = run("CALL apoc.export.cypher.all(null, $options)", options=options).single()["cypherStatements"]
    run("CALL apoc.periodic.truncate()")
    for statement in 2 * script.split(";\n")[:-1]:
        run(statement)
    assert run(state).values() == before


def test_file_names_are_read_as_in_apoc(run, folder):
    for given, name in {"s.csv": "s.csv", "file:///a%20b%.csv": "a b%.csv", f"{folder}/whole.csv": "whole.csv"}.items():
        run("CALL apoc.export.csv.query('RETURN 1 AS x', $given, {stream: true})", given=given).consume()
        assert (folder / name).read_text() == '"x"\n"1"\n'


def test_an_export_tells_of_data_that_would_be_misread(run):
    def warnings(call):
        return " ".join(status.status_description for status in run(call).consume().gql_status_objects)

    run("CREATE (:A {a: -1, f: '=1+1', list: ['a;b', 'c'], bell: $bell})", bell="\a")
    assert "'=1+1'" in warnings("CALL apoc.export.csv.all(null)")
    with pytest.raises(neo4j.exceptions.ClientError, match="XML cannot hold the control characters"):
        warnings("CALL apoc.export.graphml.all(null)")
    assert "formula" not in warnings("CALL apoc.export.csv.query('RETURN -1.5 AS x', null)")
    with pytest.raises(neo4j.exceptions.ClientError, match="set arrayDelim"):
        run("CALL apoc.export.csv.all('lists.csv', {bulkImport: true})").consume()
    run("MATCH (n:A) REMOVE n.bell")
    assert "another type" in warnings("CALL apoc.export.graphml.all(null)")
    for value, is_lost in (("[1.5]", False), ("date()", True), ("[point({x: 1, y: 2})]", True)):
        run(f"MATCH (n:A) SET n.v = {value}")
        for kind in ("json", "graphml"):
            assert ("another type" in warnings(f"CALL apoc.export.{kind}.all(null, {{useTypes: true}})")) == is_lost


def test_arrow_keeps_times_and_labels(run):
    run("""CREATE (:A {labels: 'B', at: datetime('2024-05-06T09:08:09+02:00'),
           local: [localdatetime('1500-01-02T03:04')], fine: datetime('1970-01-01T00:00:01.000000001Z')})""")
    table = pyarrow.ipc.open_stream(run("CALL apoc.export.arrow.stream.all()").single()[0]).read_all()
    table.validate(full=True)
    assert table["fine"][0].value == 1_000_000_001
    assert table["at"][0].as_py() == datetime.datetime(2024, 5, 6, 7, 8, 9, tzinfo=datetime.UTC)
    assert table["local"][0].as_py() == [datetime.datetime(1500, 1, 2, 3, 4)]
    assert (table["labels"][0].as_py(), table["labels_"][0].as_py()) == (["A"], "B")


def test_a_file_may_be_larger_than_the_statements_memory(driver):
    driver.execute_query("CREATE DATABASE large")
    with driver.session(database="large") as session:
        session.run("UNWIND range(1, 20000) AS i CREATE (:A {s: $s})-[:R]->(:B)", s="x" * 100).consume()
        driver.execute_query("ALTER DATABASE large SET OPTION queryMemory 4194304")
        for kind in ("csv", "json", "graphml", "cypher", "arrow"):
            options = {} if kind == "arrow" else {"compression": "DEFLATE"}
            done = session.run(f"CALL apoc.export.{kind}.all('large', $options)", options=options).single()
            assert (done["nodes"], done["relationships"]) == (40_000, 20_000)


def test_a_result_may_be_larger_than_the_statements_memory(driver, folder):
    rows = "UNWIND range(1, 30000) AS i RETURN CASE i WHEN 30000 THEN 'last' ELSE i END AS i, $s + i AS s"
    driver.execute_query("CREATE DATABASE small OPTIONS {queryMemory: '8MB'}")
    with driver.session(database="small") as session:
        for kind in ("csv", "json", "arrow"):
            export = f"CALL apoc.export.{kind}.query({'$file, $rows' if kind == 'arrow' else '$rows, $file'}, $options)"
            session.run(export, file=f"rows.{kind}", rows=rows, options={"params": {"s": "x" * 400}}).consume()
        assert session.run("CALL apoc.load.csv('rows.csv') YIELD map RETURN count(map.s)").single()[0] == 30_000
    column = pyarrow.ipc.open_file(folder / "rows.arrow").read_all()["i"]
    assert column.to_pylist() == [*map(str, range(1, 30_000)), "last"]
