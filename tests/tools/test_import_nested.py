"""lgraph_import --nested"""

import contextlib
import json
import re
import sqlite3

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from following import MARK_TABLE, Follower
from postgres import PROGRAMS, running_postgres
from transfer import load, load_online, rows, serving

ALLOW_NESTING = "ALTER DATABASE default SET OPTION nestedProperties 'ON'"
ANN = {"id": 1, "address": {"town": "Oslo", "flat": None}, "visits": [{"year": 2026}, "often"], "empty": {}}
FILES = {
    "people.jsonl": json.dumps(ANN) + "\n",
    "tables/people.json": json.dumps([ANN]),
    "graph.json": json.dumps({"nodes": [ANN], "links": []}),
    "people.csv": 'id,address:json,visits:nested,empty:json\n1,"{""town"": ""Oslo"", ""flat"": null}",'
    '"[{""year"": 2026}, ""often""]",{}\n',
}
COMMANDS = ["--nodes P=people.jsonl", "--from tables", "--from graph.json", "--nodes P=people.csv"]


@pytest.mark.parametrize("command", COMMANDS)
def test_objects_become_maps_in_a_new_directory(tmp_path, command):
    load(tmp_path, f"--to data --nested {command}", FILES)
    with serving(tmp_path) as server:
        assert rows(server, "MATCH (n) RETURN properties(n)") == [(ANN,)]
        server.write("MATCH (n) SET n.address.town = 'Bern'")


def test_an_online_import_names_the_option_before_it_stores_a_row(tmp_path):
    files = {"people.jsonl": "".join(f'{{"id": {i}}}\n' for i in range(2, 30000)) + FILES["people.jsonl"]}
    with serving(tmp_path) as server:
        assert "--nested" in load_online(server, tmp_path, COMMANDS[0], files, code=1)
        assert ALLOW_NESTING in load_online(server, tmp_path, f"--nested {COMMANDS[0]}", code=1)
        assert rows(server, "MATCH (n) RETURN count(n)") == [(0,)]
        server.write(ALLOW_NESTING)
        load_online(server, tmp_path, f"--nested {COMMANDS[0]}")
        assert rows(server, "MATCH (n {id: 1}) RETURN properties(n)") == [(ANN,)]


def test_a_value_that_is_too_deep_makes_a_bad_row(tmp_path):
    files = {"deep.jsonl": '{"id": 1, "x": ' + "[" * 65 + "]" * 65 + "}\n"}
    output = load(tmp_path, "--to data --nested --nodes P=deep.jsonl", files, code=1)
    assert "deep.jsonl:1" in output and "the limit is 64" in output


@pytest.fixture
def nested(online_server, tmp_path):
    def bring(arguments, files=None):
        online_server.write(ALLOW_NESTING)
        load_online(online_server, tmp_path, f"--nested {arguments}", files)
        return [node for (node,) in rows(online_server, "MATCH (n) RETURN properties(n) ORDER BY id(n)")]

    return bring


def test_parquet_structs_maps_and_json(nested, tmp_path):
    people = [
        {"id": i, "home": {"town": "Oslo", "at": [[1], []], "no": None}, "pets": [{"name": "Rex"}, None][: i % 3]}
        for i in range(2500)
    ]
    people[1]["home"] = None
    table = pa.Table.from_pylist(people)
    table = table.append_column(
        "tags", pa.array([[("a", [1, 2]), ("b", None)]] * 2500, pa.map_(pa.string(), pa.list_(pa.int8())))
    )
    table = table.append_column("raw", pa.array(['{"n": [1767225600123456789, 21.5]}'] * 2500, pa.json_()))
    pq.write_table(table, tmp_path / "p.parquet", row_group_size=2300)
    del people[1]["home"]
    others = {"tags": {"a": [1, 2], "b": None}, "raw": {"n": [1767225600123456789, 21.5]}}
    assert nested("--nodes P=p.parquet") == [person | others for person in people]


def test_no_number_is_rounded_and_no_document_stays_text(nested, tmp_path):
    files = {"p.json": '{"a": {"n": [1767225600123456789, 21.5]}}', "q.json": '{"n": [1767225600123456789, 21.5]}'}
    assert nested("--nodes P=p.json --rows .", files) == [{"a": {"n": [1767225600123456789, 21.5]}}]
    assert "--decimals text" in load(tmp_path, "--to refused --nested --nodes P=q.json", code=1)
    assert nested("--nodes P=q.json --decimals text") == [{"n": ["1767225600123456789", "21.5"]}]
    with contextlib.closing(sqlite3.connect(tmp_path / "db")) as database:
        database.executescript(
            """CREATE TABLE t (body JSON); INSERT INTO t VALUES ('{"n": 602000000000000000000000}')"""
        )
    assert nested("--from db") == [{"body": {"n": 6.02e23}}]


MIXED = "[1767225600123456789, 21.5]"
MIXED_AS = {"text": ["1767225600123456789", "21.5"], "float": [1767225600123456789.0, 21.5]}


@pytest.mark.parametrize(
    "source", ["--from db", "--nodes P=p.parquet", "--nodes P=json.csv", "--nodes P=nested.csv", "--from graph.json"]
)
def test_a_whole_list_of_integers_and_floats_is_not_rounded_unasked(nested, online_server, tmp_path, source):
    with contextlib.closing(sqlite3.connect(tmp_path / "db")) as database:
        database.executescript(f"CREATE TABLE t (n JSON); INSERT INTO t VALUES ('{MIXED}')")
    pq.write_table(pa.table({"n": pa.array([MIXED], pa.json_())}), tmp_path / "p.parquet")
    files = {f"{kind}.csv": f'id,n:{kind}\n1,"{MIXED}"\n' for kind in ("json", "nested")}
    files["graph.json"] = f'{{"nodes": [{{"id": 1, "n": {MIXED}}}], "links": []}}'
    online_server.write(ALLOW_NESTING)
    assert "--decimals text" in load_online(online_server, tmp_path, f"--nested {source}", files, code=1)
    assert "--decimals text" in load(tmp_path, f"--to data --nested {source}", code=1)
    for form, expected in MIXED_AS.items():
        assert [node["n"] for node in nested(f"{source} --decimals {form}")] == [expected]


@pytest.mark.parametrize(
    "arguments",
    [
        "--from f",
        "--from f --skip-column user_id --link posts.by.id=users._id",
        "--nodes U=f/users.json --nodes P=f/posts.json --relationships BY:P:U=f/posts.json --ends _id,by.id",
    ],
)
def test_object_ids_and_inner_members_are_keys(nested, online_server, arguments):
    ann = {"$oid": "65a1"}
    post = {"_id": {"$oid": "65b2"}, "user_id": ann, "by": {"id": ann}, "likes": [{"n": 1}]}
    nested(arguments, {"f/users.json": json.dumps({"_id": ann, "n": 1}), "f/posts.json": json.dumps(post)})
    assert set(rows(online_server, "MATCH (a)-->(b) RETURN a.by.id, a.likes[0].n, b._id")) == {("65a1", 1, "65a1")}


DOCUMENTS = """
CREATE TABLE docs (id int PRIMARY KEY, title text, body jsonb, raw json);
ALTER TABLE docs ALTER body SET STORAGE EXTERNAL;
INSERT INTO docs VALUES (1, 'a', jsonb_build_object('town', 'Oslo', 'long', repeat('x', 3000)), '{"b": 1, "a": [{}]}'),
                        (2, 'b', '{"town": "Bern"}', '"text"'), (3, 'c', '{}', 'null'), (4, 'd', '[1, "a", null]', '1.5');
"""


@pytest.mark.skipif(PROGRAMS is None, reason="PostgreSQL is not installed: run `make setup`")
def test_a_follower_gives_the_answers_of_postgres(tmp_path):
    def check(script=""):
        follower.catch_up(script)
        expected = postgres.run("SELECT json_agg(json_build_array(title, body, raw) ORDER BY id) FROM docs")
        assert follower.values("MATCH (d:docs) RETURN [d.title, d.body, d.raw] ORDER BY d.id") == json.loads(expected)

    with running_postgres(wal_level="logical") as postgres, serving(tmp_path) as server, server.driver() as driver:
        postgres.replace(MARK_TABLE + DOCUMENTS)
        server.write(ALLOW_NESTING)
        with Follower(postgres, server.bolt_uri, driver, tmp_path).start("--nested") as follower:
            check()
            check("UPDATE docs SET title = 'new'")  # the stream leaves the long value out
            check("UPDATE docs SET body = '{}' WHERE id = 2; INSERT INTO docs VALUES (5, 'e', '{\"town\": \"Oslo\"}')")
            in_oslo = "MATCH (d:docs) WHERE d.body IS :: MAP AND d.body.town = 'Oslo' RETURN d.id ORDER BY d.id"
            assert follower.values(in_oslo) == [1, 5]
            follower.stop()
            follower.start("--nested --resync")
            check()
            assert not re.search("docs: .* to change", follower.output())


@pytest.mark.skipif(PROGRAMS is None, reason="PostgreSQL is not installed: run `make setup`")
def test_no_list_of_postgres_is_rounded_unasked(tmp_path):
    insert = f"INSERT INTO docs VALUES ({{}}, '{MIXED}')".format
    with running_postgres(wal_level="logical") as postgres, serving(tmp_path) as server, server.driver() as driver:
        postgres.replace(f"{MARK_TABLE} CREATE TABLE docs (id int PRIMARY KEY, body jsonb); {insert(1)}")
        server.write(ALLOW_NESTING)
        with Follower(postgres, server.bolt_uri, driver, tmp_path).start("--nested", decimals="text") as follower:
            follower.catch_up()
            follower.catch_up(insert(2))
            assert follower.values("MATCH (d:docs) RETURN d.body") == [MIXED_AS["text"]] * 2
        for target in ("--to other", f"--online --uri {server.bolt_uri} --merge"):
            assert "--decimals text" in load(tmp_path, f"{target} --nested --from {postgres.uri()}", code=1)


@pytest.mark.skipif(PROGRAMS is None, reason="PostgreSQL is not installed: run `make setup`")
def test_a_follower_never_mixes_texts_and_maps(tmp_path):
    bern = "MATCH (d:docs {id: 2}) RETURN d.body"
    with running_postgres(wal_level="logical") as postgres, serving(tmp_path) as server, server.driver() as driver:
        postgres.replace(MARK_TABLE + DOCUMENTS)
        server.write(ALLOW_NESTING)
        with Follower(postgres, server.bolt_uri, driver, tmp_path).start() as follower:
            follower.catch_up()
            follower.stop()
            for options, body in [("--nested", {"town": "Bern"}), ("", '{"town": "Bern"}')]:
                assert "--resync" in follower.start(options).ends_with(1)
                follower.start(f"{options} --resync").catch_up()
                assert follower.values(bern) == [body]
                follower.stop()
