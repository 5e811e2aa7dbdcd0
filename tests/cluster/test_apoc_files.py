"""APOC's exports to files, and the imports that read them back."""

import neo4j.exceptions
import pytest
from harness import Server

PROPERTIES = {"text": 'a,"<ü>\\\n', "list": [1, 2], "share": 0.5}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("exports")


@pytest.fixture(scope="module")
def server(tmp_path_factory, folder):
    keys = {"export_directory": str(folder), "import_directory": str(folder)}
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
