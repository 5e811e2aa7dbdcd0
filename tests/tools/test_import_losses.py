"""The exit code 0 means that every table, row, link and digit has arrived, or that an option has named the loss."""

import contextlib
import decimal
import json
import sqlite3

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from transfer import graph_of, load, load_online

LONG = "12345678901234567.89"
AS_TEXT = [f"(:P {{id: 1, x: '{LONG}'}})", "(:P {id: 2, x: '1.50'})"]
AS_FLOATS = ["(:P {id: 1, x: 1.2345678901234568e+16})", "(:P {id: 2, x: 1.5})"]
ROWS = f'[{{"id": 1, "x": {LONG}}}, {{"id": 2, "x": 1.50}}]'
N = "--nodes P=p"


def parquet(**columns):
    out = pa.BufferOutputStream()
    pq.write_table(pa.table(columns), out)
    return out.getvalue().to_pybytes()


def sqlite(script):
    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        database.executescript(script)
        return database.serialize()


DECIMALS = [
    (N, f"id,x\n1,{LONG}\n2,1.50\n"),
    (N, ROWS),
    (N, parquet(id=[1, 2], x=[decimal.Decimal(LONG), decimal.Decimal("1.50")])),
    ("--from p --label P", f'{{"nodes": {ROWS}, "links": []}}'),
]
PEOPLE = "id,name\n1,Иван\n"
SHOP = """CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1);
    CREATE TABLE j (x int REFERENCES a, y int REFERENCES a, price int, PRIMARY KEY (x, y)); INSERT INTO j VALUES (1, 9, 5)"""

CASES = [  # the command, its files, a part of the refusal, the option that goes on, and the graph
    *((command, {"p": file}, f"{LONG} in 'x'", "--decimals text", AS_TEXT) for command, file in DECIMALS),
    *((command, {"p": file}, "--decimals x=text", "--decimals x=float", AS_FLOATS) for command, file in DECIMALS),
    (
        N,
        {"p": '{"id": 1, "x": 18446744073709551617}'},
        "in 'x'",
        "--decimals text",
        ["(:P {id: 1, x: '18446744073709551617'})"],
    ),
    (N, {"p": "id;x\n1;1.234\n"}, "1.234 in 'x'", "--decimals float", ["(:P {id: 1, x: 1.234})"]),
    *(
        (N, {"p": PEOPLE.encode(name)}, "--encoding", f"--encoding {name}", ["(:P {id: 1, name: 'Иван'})"])
        for name in ("windows-1251", "utf-16le", "utf-16be", "shift_jis", "gbk")
    ),
    (N + " -i", {"p": "Имя\nИван\n".encode("utf-16le")}, "zero byte", "--encoding utf-16le", ["(:P {Имя: 'Иван'})"]),
    (N + " -i", {"p": b"id,n\n1,\xe9\n"}, "--encoding", "--encoding latin1", ["(:P {id: 1, n: 'é'})"]),
    (N, {"p": '{"id": 7, "result": [{"id": 1}]}'}, "--rows", "--rows result", ["(:P {id: 1})"]),
    (N, {"p": '{"n": 1, "people": [{"id": 1}]}'}, "--rows 'people'", "--rows people", ["(:P {id: 1})"]),
    (N, {"p": '{"data": {"items": [{"id": 1}]}}'}, "--rows", "--rows data.items", ["(:P {id: 1})"]),
    (
        "--from f",
        {"f/a.csv": "id\n1\n", "f/b.json": '[{"id": 1},'},
        "--skip-table b",
        "--skip-table b",
        ["(:a {id: 1})"],
    ),
    (
        "--from f",
        {"f/a.csv": "id\n1\n", "f/b/c/d.csv": "id\n1\n"},
        "--skip-table b",
        "--skip-table b",
        ["(:a {id: 1})"],
    ),
    (
        "--from f",
        {"f/a.csv": "id\n1\n", "f/b.csv": "id,a_id\n1,1\n2,8\n3,9\n"},
        "2 dangling references",
        "--skip-dangling",
        ["(:b {a_id: 1, id: 1})-[:A]->(:a {id: 1})", "(:b {a_id: 8, id: 2})", "(:b {a_id: 9, id: 3})"],
    ),
    (
        "--from p",
        {"p": sqlite(SHOP)},
        "1 dangling reference",
        "--skip-dangling",
        ["(:j {price: 5, x: 1, y: 9})-[:X]->(:a {id: 1})"],
    ),
    (
        "--from p",
        {"p": json.dumps({"nodes": [{"name": "a"}], "links": [{"source": "a", "target": "a"}]})},
        "--id-key 'name'  (finds 1 of 1",
        "--id-key name",
        ["({name: 'a'})-[:RELATED]->({name: 'a'})"],
    ),
]


@pytest.mark.parametrize("command, files, refusal, option, graph", CASES, ids=[case[3] for case in CASES])
def test_a_loss_stops_the_import_until_an_option_names_it(
    online_server, tmp_path, command, files, refusal, option, graph
):
    assert refusal in load_online(online_server, tmp_path, command, files, code=1)
    assert graph_of(online_server) == []
    load_online(online_server, tmp_path, f"{command} {option}")
    assert graph_of(online_server) == graph


@pytest.mark.parametrize(
    "text, graph",
    [
        (PEOPLE.encode("utf-16"), ["(:P {id: 1, name: 'Иван'})"]),
        (",n\n4711,a\n1815,b\n", ["(:P {index: 1815, n: 'b'})", "(:P {index: 4711, n: 'a'})"]),
        (",n\n1,a\n2,b\n", ["(:P {n: 'a'})", "(:P {n: 'b'})"]),
        ('{"x": 602000000000000000000000}', ["(:P {x: 6.02e+23})"]),
    ],
)
def test_what_needs_no_option(online_server, tmp_path, text, graph):
    load_online(online_server, tmp_path, N, {"p": text})
    assert graph_of(online_server) == graph


def test_a_late_gap_keeps_the_first_column(online_server, tmp_path):
    text = ",n\n" + "".join(f"{i},{'x' * 50}\n" for i in [*range(3000), 3001])
    assert "index:long" in load_online(online_server, tmp_path, N, {"p": text})


def test_an_unknown_time_zone_is_not_dropped(tmp_path):
    times = pa.array([0], pa.timestamp("us", "Mars/Olympus"))
    pq.write_table(pa.table({"id": [1], "at": times}), tmp_path / "p.parquet")
    assert "unknown time zone 'Mars/Olympus'" in load(tmp_path, "--to data --nodes P=p.parquet", code=1)
    load(tmp_path, "--to data --nodes P=p.parquet --skip-column at")
