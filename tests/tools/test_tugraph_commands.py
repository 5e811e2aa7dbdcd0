"""The command lines that TuGraph documents for its programs, and the files that its export writes."""

import json

from transfer import AUTH, load, rows, run, serving

SCHEMA = [
    {
        "label": "p",
        "type": "VERTEX",
        "primary": "id",
        "properties": [
            {"name": "id", "type": "INT32"},
            {"name": "age", "type": "INT32", "optional": True},
            {"name": "name", "type": "STRING", "optional": True, "index": True},
            {"name": "home", "type": "POINT", "optional": True},
        ],
    },
    {"label": "k", "type": "EDGE", "properties": [{"name": "no", "type": "INT32", "index": True, "pair_unique": True}]},
]
SOURCES = [
    {"path": "p.json", "format": "JSON", "label": "p", "columns": ["id", "age", "name", "home"]},
    {
        "path": "k.csv",
        "format": "CSV",
        "label": "k",
        "SRC_ID": "p",
        "DST_ID": "p",
        "columns": ["SRC_ID", "DST_ID", "no"],
    },
]
FILES = {
    "import.json": json.dumps({"schema": SCHEMA, "files": SOURCES}),
    "p.json": f'["1","40","{"x" * 20000}","0101000020231C0000000000000000F03F0000000000000040"]\n["2","NUL","NUL","NUL"]\n',
    "k.csv": "1,2,7\n2,1,7\n",
}
IMPORT = "--dir data --verbose 2 -c import.json --dry_run 0 --continue_on_error 1 --overwrite 1 --online false"


def test_import_and_export(tmp_path):
    load(tmp_path, IMPORT + " --compact true --quiet false --parse_file_threads 4", FILES)
    assert "db.dropDB()" in load(tmp_path, IMPORT, code=1)
    with serving(tmp_path) as server:
        assert rows(server, "MATCH (n) RETURN n.age, size(n.name), n.home.y ORDER BY n.id") == [
            (40, 20000, 2.0),
            (None, None, None),
        ]
        run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to out")
    assert "addEdgeIndex" in (tmp_path / "out/export.json").read_text()
    assert "state sums equal" in load(tmp_path, "--from out --to copy")


def test_a_line_break_of_its_csv_is_restored(tmp_path):
    for kind, row in [("CSV", '1,,"a\\nb",\n'), ("JSON", '["1","NUL","a\\nb","NUL"]\n')]:
        configuration = json.dumps({"schema": SCHEMA, "files": [{**SOURCES[0], "path": "p", "format": kind}]})
        load(tmp_path, f"-c c.json --dir {kind}", {"c.json": configuration, "p": row})
    assert (tmp_path / "CSV/seed").read_text() == (tmp_path / "JSON/seed").read_text()


def test_import_enforces_pair_unique(tmp_path):
    assert "same two nodes" in load(tmp_path, "-c import.json --dir data", {**FILES, "k.csv": "1,2,7\n1,2,7\n"}, code=1)


def test_a_dry_run_imports_nothing(tmp_path):
    assert "no dry run" in load(tmp_path, "-c import.json --dir data --dry_run 1", FILES, code=1)
    assert not (tmp_path / "data").exists()


def test_export_and_backup_say_what_to_type(tmp_path):
    said = run("lgraph_export", tmp_path, "-d data -e out -g default -u eve -p secret -f json -s ,", code=1)
    assert "--user eve --to out --format jsonl" in said and "secret" not in said
    assert "restore REPOSITORY --to copy" in run("lgraph_backup", tmp_path, "-s data -d copy -c true", code=1)


def test_shell(tmp_path):
    with serving(tmp_path) as server:
        arguments = f"--ip {server.host} --port {server.address[1]} --graph default --user admin --password {AUTH[1]}"
        arguments += " --format csv --print_time false"
        assert run("lgraph_cli", tmp_path, arguments, password="other", stdin="RETURN 1 AS x;").split() == ["x", "1"]
