"""lgraph_import: headers, formats, bad input, TuGraph's configuration, online."""

import csv
import datetime
import decimal
import gzip
import json
import shutil

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from neo4j.spatial import WGS84Point
from neo4j.time import Date, DateTime, Duration, Time

from transfer import Cluster, load, rows, serving

PEOPLE = 'id,name,zip,score,born,active\n1,"Ada ""A"", L",01234,1,1815-12-10,true\n2,Zoë,99,2.5,,FALSE\n'
KNOWS = "from,to,since\n1,2,1840\n2,2,\n"
BOTH = "--nodes person=p.csv --relationships KNOWS=k.csv"


def content(directory, arguments, files):
    """Imports; returns the seed's note, which has a hash of the state sums."""
    load(directory, "--to data " + arguments, files)
    return (directory / "data/seed").read_text()


def bad_rows(directory):
    with open(directory / "bad-rows.csv", newline="") as file:
        return [(row["file"], int(row["line"]), row["reason"], row["row"]) for row in csv.DictReader(file)]


def test_plain_files_start_a_cluster(tmp_path):
    assert "2 nodes and 2 relationships" in load(tmp_path, f"--to data {BOTH}", {"p.csv": PEOPLE, "k.csv": KNOWS})
    cluster = Cluster(tmp_path)
    for server in cluster.servers.values():
        shutil.copytree(tmp_path / "data", server.config["directory"])
    with cluster:
        load(
            tmp_path,
            f"--online --uri neo4j://{cluster.followers()[0].host}:{cluster.ports[0]} {BOTH}",
            {"p.csv": "id\n3\n", "k.csv": "from,to\n3,1\n"},
        )
        cluster.wait_applied()
        for server in cluster.alive():
            assert rows(server, "MATCH (n:person) RETURN n ORDER BY n.id") == [
                (dict(id=1, name='Ada "A", L', zip="01234", score=1.0, born=Date(1815, 12, 10), active=True),),
                (dict(id=2, name="Zoë", zip="99", score=2.5, active=False),),
                (dict(id=3),),
            ]
            assert rows(server, "MATCH (a)-[k:KNOWS]->(b) RETURN a.id, b.id, k.since ORDER BY a.id") == [
                (1, 2, 1840),
                (2, 2, None),
                (3, 1, None),
            ]
        assert rows(server, "SHOW INDEXES YIELD properties, state WHERE properties = ['id']") == [(["id"], "ONLINE")]


def respelled(delimiter):
    return PEOPLE.replace(",", delimiter).replace(delimiter + " L", ", L")


SPELLINGS = {
    "windows": "\ufeff" + PEOPLE.replace("\n", "\r\n"),
    "utf-16": PEOPLE.encode("utf-16"),
    "old mac": PEOPLE.replace("\n", "\r"),
    "no last line end": PEOPLE.rstrip(),
    "empty rows": "\n" + PEOPLE.replace("\n", "\n,,,,,\n\n"),
    "empty column": PEOPLE.replace("\n", ",\n"),
    "excel": "sep=;\r\n" + respelled(";"),
    "tabs": respelled("\t"),
    "spaced": respelled(", "),
    "gzip": gzip.compress(PEOPLE[:40].encode()) + gzip.compress(PEOPLE[40:].encode()),
    "zstd": pa.compress(PEOPLE.encode(), "zstd", asbytes=True),
}


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_files_as_people_save_them(tmp_path, spelling):
    assert content(tmp_path / "a", "--nodes person=p.csv", {"p.csv": SPELLINGS[spelling]}) == content(
        tmp_path / "b", "--nodes person=p.csv", {"p.csv": PEOPLE}
    )


def test_formats_and_layouts_give_the_same_graph(tmp_path):
    people = [{"id": i * 997, "column2": f'line\n"{i}",\n' * (i % 5 + 1), "column3": i} for i in range(9000)]
    people[77]["column2"] *= 10_000  # longer than a block
    people[-1]["column3"] = 0.5  # decides the type
    lines = ['{},"{}",{}\n'.format(p["id"], p["column2"].replace('"', '""'), p["column3"]) for p in people]
    header, first, rest = "id,column2,column3\n", "".join(lines[:100]), "".join(lines[100:])
    table, parquet = pa.Table.from_pylist(people), pa.BufferOutputStream()
    pq.write_table(table, parquet, row_group_size=4000)
    inputs = {
        "p.csv --skip-lines 1": {"p.csv": "A title\n" + header + first + rest},
        "p.csv --no-header": {"p.csv": first + rest},
        "h.csv,p.csv.gz": {"h.csv": header, "p.csv.gz": gzip.compress((first + rest).encode())},
        "parts": {"parts/1.csv": header + first, "parts/2.csv": header + rest, "parts/_SUCCESS": ""},
        "p.jsonl": {"p.jsonl": "\n".join(map(json.dumps, table.to_pylist()))},
        "p.parquet": {"p.parquet": parquet.getvalue().to_pybytes()},
    }
    assert len({content(tmp_path / str(i), f"--nodes P={name}", inputs[name]) for i, name in enumerate(inputs)}) == 1


def test_neo4j_headers(tmp_path):
    load(
        tmp_path,
        "--to data --nodes Person=p.csv --nodes m.csv --relationships LIKES=r.csv",
        {
            "p.csv": "pid:ID(P),n,lucky:int[],:LABEL,at:point,x:IGNORE,d:duration,e\n"
            '1,5,3;7,Actor;Star,"{latitude:55.5, longitude:12}",x,P1D,""\n',
            "m.csv": "mid:ID(M){id-type:long},:LABEL\n1,Movie\n",
            "r.csv": ":END_ID(M),:TYPE,:START_ID(P),roles:string[]\n1,ACTED_IN,1,Neo;Tom\n1,,1,\n",
        },
    )
    with serving(tmp_path) as server:
        assert rows(server, "MATCH (n:Person:Actor:Star) RETURN n") == [
            (dict(pid="1", n="5", lucky=[3, 7], at=WGS84Point((12, 55.5)), d=Duration(days=1), e=""),)
        ]
        assert rows(server, "MATCH (:Star)-[r]->(:Movie {mid: 1}) RETURN type(r) AS t, r.roles ORDER BY t") == [
            ("ACTED_IN", ["Neo", "Tom"]),
            ("LIKES", None),
        ]


def test_parquet_types(tmp_path):
    moment, stored = datetime.datetime(1969, 2, 3, 4, 5, 6, 7000), DateTime(1969, 2, 3, 4, 5, 6, 7_000_000)
    columns = {  # type, value written, value stored
        "u32": (pa.uint32(), 2**32 - 1, 2**32 - 1),
        "u64": (pa.uint64(), 2**64 - 1, str(2**64 - 1)),
        "f32": (pa.float32(), 1.5, 1.5),
        "money": (pa.decimal128(9, 2), decimal.Decimal("-1.10"), -1.1),
        "flag": (pa.bool_(), True, True),
        "blob": (pa.binary(), b"\xff", b"\xff"),
        "day": (pa.date32(), moment.date(), Date(1969, 2, 3)),
        "time": (pa.time32("ms"), moment.time(), Time(4, 5, 6, 7_000_000)),
        "local": (pa.timestamp("ns"), moment, stored),
        "utc": (pa.timestamp("ms", "UTC"), moment, stored.replace(tzinfo=datetime.timezone.utc)),
        "list": (pa.list_(pa.string()), ["a", ""], ["a", ""]),
        "none": (pa.list_(pa.int8()), [], []),
    }
    table = pa.table({name: pa.array([None, value], kind) for name, (kind, value, _) in columns.items()})
    for codec in ("snappy", "gzip", "zstd", "lz4"):
        pq.write_table(table, tmp_path / f"{codec}.parquet", compression=codec)
    pq.write_table(table.select(["utc"]), tmp_path / "spark.parquet", use_deprecated_int96_timestamps=True)
    load(tmp_path, "--to data --nodes T=snappy.parquet,gzip.parquet,zstd.parquet,lz4.parquet,spark.parquet")
    expected = {name: value for name, (_, _, value) in columns.items()}
    with serving(tmp_path) as server:
        found = [node for (node,) in rows(server, "MATCH (n) RETURN n ORDER BY id(n)")]
    assert found == [{}, expected] * 4 + [{}, {"utc": expected["utc"]}]
    pq.write_table(pa.table({"address": [{"city": "Oslo"}]}), tmp_path / "nested.parquet")
    assert "'address' is nested" in load(tmp_path, "--to other --nodes nested.parquet", code=1)


@pytest.mark.parametrize(
    "arguments, files, message",
    [
        (BOTH, {"k.csv": KNOWS + "1,3,\n"}, "k.csv:4: there is no end node with the id 3"),
        (BOTH, {"k.csv": "1,2\n"}, "--no-header"),
        (BOTH, {"p.csv": 'id,name\n1,a\n2,"b\n3,c\n'}, "p.csv:3: a quote is never closed"),
        (BOTH, {"p.csv": "id,n:itn\n"}, "unknown type 'itn'"),
        (BOTH, {"p.csv": "id,n,n\n"}, "two columns are called 'n'"),
        (BOTH, {"p.csv": "My people\n" + PEOPLE}, "--skip-lines"),
        (BOTH, {"p.csv": PEOPLE.encode("latin-1")}, "not UTF-8"),
        (BOTH, {"p.csv": PEOPLE.encode("utf-16-le")}, "--encoding"),
        (BOTH, {"p.csv": SPELLINGS["gzip"][:-3]}, "cut off"),
        (BOTH, {"p.csv": SPELLINGS["zstd"][:-3]}, "cut off"),
        (BOTH, {"p.csv": ""}, "is empty"),
        (BOTH, {"p.csv": "My people,,,,,\n" + PEOPLE}, "looks like a title"),
        (BOTH, {"p.csv": "id,\n1,a\n"}, "field 2 has a value but no name"),
        (BOTH, {"p.csv": "id,v:vector{dimensions:3}\n1,1;2\n"}, "2 dimensions instead of 3"),
        (BOTH, {"k.csv": "person.mail,person.id\n"}, "no person has the property 'mail'"),
        (BOTH + " --nodes city=p.csv", {}, "KNOWS:START_LABEL:END_LABEL=k.csv"),
        (BOTH + ",l.csv", {"l.csv": "to,from,since\n"}, "another order"),
        ("--nodes q.csv", {}, "there is no file 'q.csv'"),
        ("--nodes p.jsonl", {"p.jsonl": '{"a": 1}\n{"a": [{}]}'}, "p.jsonl:2: column 'a'"),
        ("--nodes p.parquet", {"p.parquet": PEOPLE}, "p.parquet: "),
        ("-c c.json", {"c.json": '{"files": [{"label": 1}]}'}, "files[0].label must be a string"),
        ("--from .", {"nodes-a.csv": ":ID\n1\n"}, "no export.json"),
    ],
)
def test_bad_input_is_explained_and_leaves_nothing(tmp_path, arguments, files, message):
    assert message in load(tmp_path, f"--to data {arguments}", {"p.csv": PEOPLE, "k.csv": KNOWS, **files}, code=1)
    assert not list(tmp_path.glob("data/*"))


def test_a_database_is_never_overwritten(tmp_path):
    before = content(tmp_path, "--nodes p.csv", {"p.csv": PEOPLE})
    assert "not empty" in load(tmp_path, "--to data --overwrite true --nodes other=p.csv", code=1)
    assert (tmp_path / "data/seed").read_text() == before


def test_bad_rows_are_listed(tmp_path):
    good = "".join(f'{i},1,"two\nlines"\n' for i in range(10_000))
    output = load(
        tmp_path,
        f"--to data --continue-on-error {BOTH}",
        {"p.csv": "id,age:int,note\n" + good + "-1,old,\n5,1,\n-2,1\n,1,\n-3,1,\n", "k.csv": "from,to\n-1,1\n-3,1\n"},
    )
    assert "10,001 nodes and 1 relationship " in output and "Skipped 5 bad rows" in output
    assert bad_rows(tmp_path) == [
        ("p.csv", 20002, "column 'age:int': 'old' is not of type long", "-1,old,"),
        ("p.csv", 20003, "another node has the id 5 in 'id'", "5,1,"),
        ("p.csv", 20004, "the row has 2 fields instead of 3", "-2,1"),
        ("p.csv", 20005, "column 'id': it is empty", ",1,"),
        ("k.csv", 2, "there is no start node with the id -1", "-1,1"),
    ]


SCHEMA = [
    {
        "label": "author",
        "type": "VERTEX",
        "primary": "key",
        "properties": [
            {"name": "key", "type": "STRING"},
            {"name": "age", "type": "INT8", "index": True, "unique": True},
        ],
    },
    {
        "label": "book",
        "type": "VERTEX",
        "primary": "no",
        "properties": [{"name": "no", "type": "INT32"}, {"name": "cover", "type": "BLOB", "optional": True}],
    },
    {
        "label": "wrote",
        "type": "EDGE",
        "constraints": [["author", "book"]],
        "properties": [{"name": "at", "type": "DATETIME", "optional": True}],
    },
]
FILES = [
    {
        "path": "wrote",
        "format": "CSV",
        "label": "wrote",
        "SRC_ID": "author",
        "DST_ID": "book",
        "columns": ["SRC_ID", "at", "DST_ID"],
    },
    {"path": "authors", "format": "CSV", "header": 2, "label": "author", "columns": ["key", "SKIP", "age"]},
    {"path": "books", "format": "JSON", "label": "book", "columns": ["no", "cover"]},
]


def test_tugraph_configuration(tmp_path):
    offline = r"-c import.json --dir data --online false --delimiter \001\002 --continue_on_error "
    assert "authors:4" in load(
        tmp_path,
        offline + "false",
        code=1,
        files={
            "import.json": json.dumps({"schema": SCHEMA, "files": FILES}),
            "authors": "[authors]\nkey, x, age\n  a\1\2x\1\1\00240\nb\1\2\1\002400\n",
            "books": '[1, "aGk="]\n["2", null]\n',
            "wrote": "a\1\0022020-01-02 03:04:05\1\00201\n",
        },
    )
    load(tmp_path, offline + "true")
    with serving(tmp_path) as server:
        load(
            tmp_path,
            f"-c more.json --online true --uri {server.bolt_uri} -u admin -p 73@TuGraph -g default",
            {"more.json": json.dumps({"schema": SCHEMA[:1], "files": FILES[:1]}), "wrote": "a,,2\n"},
        )
        assert rows(server, "MATCH (:author {key: 'a', age: 40})-[w]->(b:book) RETURN w.at, b ORDER BY b.no") == [
            (DateTime(2020, 1, 2, 3, 4, 5), {"no": 1, "cover": b"hi"}),
            (None, {"no": 2}),
        ]
        assert len(server.query("CALL db.indexes()")) == 3
    assert "`age` = 40" in load(tmp_path, "-c import.json --dir other", {"authors": "\n\na,,40\nb,,40\n"}, code=1)
    assert not list(tmp_path.glob("other/*"))


def test_online_finds_the_rows_that_the_server_refuses(tmp_path):
    with serving(tmp_path) as server:
        server.write("CREATE CONSTRAINT FOR (n:person) REQUIRE n.mail IS UNIQUE")
        online = f"--online --uri {server.bolt_uri} "
        files = {"p.csv": "id,mail\n1,a\n2,b\n3,a\n4,c\n", "k.csv": "from,to\n1,4\n1,3\n"}
        assert "p.csv:4: " in load(tmp_path, online + BOTH, files, code=1)
        assert rows(server, "MATCH (n) RETURN n.id") == []
        assert "3 nodes and 1 relationship " in load(tmp_path, online + BOTH + " -i")
        assert [row[:2] for row in bad_rows(tmp_path)] == [("p.csv", 4), ("k.csv", 3)]
        load(tmp_path, online + "--relationships KNOWS:person.mail:person=k.csv", {"k.csv": "from,to\nb,1\n"})
        assert rows(server, "MATCH (a)-->(b) RETURN a.id, b.id ORDER BY a.id") == [(1, 4), (2, 1)]
