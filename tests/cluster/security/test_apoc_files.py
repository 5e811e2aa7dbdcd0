"""APOC's exports to files, and the imports that read them back."""

import datetime

import neo4j.exceptions
import pyarrow.ipc
import pytest
from harness import Server

PROPERTIES = {"text": 'a,"<ü>\\\n', "list": [1, 2], "share": 0.5}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("exports")


@pytest.fixture(scope="module")
def server(tmp_path_factory, folder):
    keys = {"export_directory": str(folder), "import_directory": str(folder), "log_dir": str(folder / "log")}
    with Server.standalone(tmp_path_factory.mktemp("apoc"), **keys) as s:
        yield s.wait_serving()


@pytest.mark.parametrize(
    "export, read",
    [
        ("json.all('file:///g.json.gz', {compression: 'GZIP', batchSize: 1})", "json('g.json.gz')"),
        (
            "graphml.all('g.xml', {useTypes: true, compression: 'DEFLATE'})",
            "graphml('g.xml', {readLabels: true, compression: 'DEFLATE'})",
        ),
        (
            "csv.all('g.csv', {bulkImport: true})",
            "csv([{fileName: 'g.nodes.A.B.csv'}], [{fileName: 'g.relationships.R.csv'}], {})",
        ),
    ],
)
def test_an_export_is_imported_again(server, export, read):
    server.write("CALL apoc.periodic.truncate()")
    server.write("CREATE (n:A:B $p)-[:R {ok: true}]->(n)", {"p": PROPERTIES})
    server.write(f"CALL apoc.export.{export}")
    server.write("CALL apoc.periodic.truncate()")
    server.write(f"CALL apoc.import.{read}")
    assert server.query("MATCH (n:A:B)-[:R {ok: true}]->(n) RETURN n {.text, .list, .share} AS p") == [
        {"p": PROPERTIES}
    ]


def test_exports_stay_in_their_directory(server, folder, tmp_path):
    (folder / "link").symlink_to(tmp_path)
    (folder / "link.csv").symlink_to(tmp_path / "x.csv")
    for name in (f"../{tmp_path.name}/x.csv", "link/x.csv", str(tmp_path / "x.csv")):
        with pytest.raises(neo4j.exceptions.ClientError, match="must be in the export_directory"):
            server.write("CALL apoc.export.csv.all($name, {})", {"name": name})
    server.write("CALL apoc.export.csv.all('link.csv', {})")
    assert list(tmp_path.iterdir()) == []


def test_a_failed_export_keeps_the_older_file(server, folder):
    (folder / "kept").mkdir()
    (folder / "kept/x.csv").write_text("old")
    with pytest.raises(neo4j.exceptions.ClientError, match="by zero"):
        server.write(
            "CALL apoc.export.csv.query('UNWIND range(-5000, 0) AS i RETURN 1 / i', 'kept/x.csv', {batchSize: 100})"
        )
    assert [file.read_text() for file in (folder / "kept").iterdir()] == ["old"]


def test_a_file_needs_the_load_privilege(server, folder):
    server.write("DENY LOAD ON ALL DATA TO admin")
    try:
        with pytest.raises(neo4j.exceptions.Forbidden, match="LOAD"):
            server.write("CALL apoc.export.json.all('denied.json')")
    finally:
        server.write("REVOKE DENY LOAD ON ALL DATA FROM admin")
    assert not (folder / "denied.json").exists()


def test_a_time_box_ends_a_long_xpath(server):
    text = "RETURN apoc.xml.parse($xml, '//b[count(//b[count(//b[count(//b) > 0]) > 0]) > 0]')"
    call = "CALL apoc.cypher.runTimeboxed($text, {xml: $xml}, 100) YIELD value RETURN count(*) AS n"
    assert server.query(call, {"text": text, "xml": "<a>" + "<b/>" * 1000 + "</a>"}) == [{"n": 0}]


def test_arrow_exports_keep_the_types_of_a_result(server, folder):
    text = """UNWIND range(0, $last) AS i RETURN i, i / 2.0 AS half, CASE WHEN i > 0 THEN i % 3 = 0 END AS third,
              [i, null] AS list, [[i], 'ü'] AS mixed, {k: i} AS map, date('1969-12-31') AS day, null AS none"""
    given = {"text": text, "config": {"batchSize": 9, "params": {"last": 19}}}
    expected = [
        {"i": i, "half": i / 2, "third": i % 3 == 0 if i else None, "list": [i, None], "mixed": [f"[{i}]", "ü"]}
        | {"map": f'{{"k":{i}}}', "day": datetime.date(1969, 12, 31), "none": None}
        for i in range(20)
    ]
    [done] = server.query("CALL apoc.export.arrow.query('q.arrow', $text, $config)", given)
    streams = server.query("CALL apoc.export.arrow.stream.query($text, $config)", given)
    assert (done["rows"], done["batches"], len(streams)) == (20, 3, 3)
    streamed = pyarrow.concat_tables(pyarrow.ipc.open_stream(row["value"]).read_all() for row in streams)
    for table in (streamed, pyarrow.ipc.open_file(folder / "q.arrow").read_all()):
        table.validate(full=True)
        assert table.to_pylist() == expected


def test_an_arrow_export_of_a_graph_has_a_row_for_each_entity(server, folder):
    server.write("CALL apoc.periodic.truncate()")
    server.write("CALL apoc.export.arrow.all('empty.arrow')")
    assert pyarrow.ipc.open_file(folder / "empty.arrow").read_all().num_rows == 0
    server.write("CREATE (n:A:B $p)-[:R {text: 1}]->(n)", {"p": PROPERTIES})
    server.write("CALL apoc.export.arrow.all('g.arrow')")
    node, link = pyarrow.ipc.open_file(folder / "g.arrow").read_all().to_pylist()
    assert node.items() >= (PROPERTIES | {"labels": ["A", "B"], "<type>": None}).items()
    assert link.items() >= {"<type>": "R", "<source.id>": node["<id>"], "text": "1", "list": None}.items()
    [row] = server.query("MATCH (n) CALL apoc.export.arrow.stream.graph({nodes: [n]}) YIELD value RETURN value")
    assert pyarrow.ipc.open_stream(row["value"]).read_all()["share"].to_pylist() == [0.5]


def test_log_stream_reads_only_the_log(server, folder):
    (folder / "log/lgraph.2.log").write_text("".join(f"line {i}\n" for i in range(10_000)))
    assert server.query("CALL apoc.log.stream('lgraph.2.log', {last: 2}) YIELD lineNo, line") == [
        {"lineNo": i, "line": f"line {i}"} for i in (9999, 9998)
    ]
    (folder / "log/audit.log").write_text("private\n")
    for name in ("audit.log", "../log/lgraph.log", "lgraph.3.log"):
        with pytest.raises(neo4j.exceptions.ClientError, match="No log file"):
            server.query("CALL apoc.log.stream($name)", {"name": name})
