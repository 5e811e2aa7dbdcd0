"""lgraph_export --query"""

import datetime
import json

import pyarrow.parquet as pq
import pytest
from transfer import load, rows, run, serving

QUERY = (
    "CYPHER 25 UNWIND [1, 2] AS i RETURN i, [1, 2.5][i - 1] AS n, [['a;b'], []][i - 1] AS tags, date('2020-01-02') AS day, "
    "vector([0.5, 0.25], 2, FLOAT32) AS v, [{a: 1}, null][i - 1] AS map"
)


@pytest.fixture
def export(online_server, tmp_path):
    def export_query(name, statement=QUERY, code=0):
        output = run(
            "lgraph_export", tmp_path, ["--uri", online_server.bolt_uri, "--to", name, "--query", statement], code
        )
        assert [path.name for path in tmp_path.iterdir()] == [name] * (code == 0)
        return output if code else tmp_path / name

    return export_query


def test_csv(export):
    assert export("r.csv").read_text().splitlines() == [
        "i,n,tags,day,v,map",
        '1,1,"[""a;b""]",2020-01-02,"[0.5,0.25]","{""a"":1}"',
        '2,2.5,[],2020-01-02,"[0.5,0.25]",',
    ]


def test_json_lines(export):
    assert list(map(json.loads, export("r.jsonl").read_text().splitlines())) == [
        {"i": 1, "n": 1, "tags": ["a;b"], "day": "2020-01-02", "v": [0.5, 0.25], "map": {"a": 1}},
        {"i": 2, "n": 2.5, "tags": [], "day": "2020-01-02", "v": [0.5, 0.25]},
    ]


def test_parquet(export):
    day = datetime.date(2020, 1, 2)
    assert pq.read_table(export("r.parquet")).to_pylist() == [
        {"i": 1, "n": 1.0, "tags": ["a;b"], "day": day, "v": [0.5, 0.25], "map": '{"a":1}'},
        {"i": 2, "n": 2.5, "tags": [], "day": day, "v": [0.5, 0.25], "map": None},
    ]


def test_a_null_inside_a_list_or_a_map_is_no_text(export):
    line = export("r.jsonl", "RETURN [1, null, 'null'] AS items, {a: null} AS map").read_text()
    assert json.loads(line) == {"items": [1, None, "null"], "map": {"a": None}}


def test_an_unknown_extension_chooses_no_format(export):
    assert "--format" in export("r.xlsx", code=1)
    assert pq.read_table(export("R.PARQUET"))["i"].to_pylist() == [1, 2]


def test_a_long_result(export):
    table = pq.read_table(export("r.parquet", "UNWIND range(1, 60000) AS i RETURN i, 'row ' + i AS text"))
    assert table["i"].to_pylist() == list(range(1, 60001))


def test_an_empty_result_has_its_columns(export):
    assert export("r.csv", "UNWIND [] AS i RETURN i").read_text() == "i\n"


@pytest.mark.parametrize("statement", ["CREATE (n) RETURN 1", "UNWIND [1, 0] AS i RETURN 1 / i"])
def test_a_failure_leaves_no_file_and_no_change(export, online_server, statement):
    export("r.csv", statement, 1)
    assert rows(online_server, "MATCH (n) RETURN count(n)") == [(0,)]


def test_a_whole_export_has_vectors_as_lists_and_its_script_can_run_again(tmp_path):
    load(tmp_path, "--to data --nested --nodes P=p.csv", {"p.csv": 'id,v:vector,m:nested\n1,0.5;0.25,"{""a"": 1}"\n'})
    with serving(tmp_path) as server:
        run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to tables --format parquet")
        run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to script --format cypher")
        server.write("CREATE DATABASE other")
        arguments = f"--online --uri {server.bolt_uri} --database other --from script/graph.cypher"
        assert "nestedProperties" in load(tmp_path, arguments, code=1)
        server.write("ALTER DATABASE other SET OPTION nestedProperties 'ON'")
        assert "has 1 node" in load(tmp_path, arguments)
    assert [0.5, 0.25] in pq.read_table(tmp_path / "tables/nodes-P.parquet").to_pylist()[0].values()
    assert "state sums equal" in load(tmp_path, "--to copy --from tables")
