"""Options set a column's role, so that nobody has to rewrite a file. Each case runs offline and online."""

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from transfer import both_ways, load

THINGS = "id,title,kind\nx1,a,Drug\nx2,b,Gene\n"
EDGES = "--relationships R:P:P=e.csv --create-nodes"


def nested():
    out = pa.BufferOutputStream()
    columns = {"id": [1], "address": [{"city": "Oslo", "zip": 1}], "wait": pa.array([5], pa.duration("s")), "n": [[2]]}
    pq.write_table(pa.table(columns), out)
    return out.getvalue().to_pybytes()


CASES = {  # arguments, files, the graph
    "edges alone": (
        EDGES,
        {"e.csv": "source,target\na,7\n7,c\n"},
        ["(:P {id: '7'})-[:R]->(:P {id: 'c'})", "(:P {id: 'a'})-[:R]->(:P {id: '7'})"],
    ),
    "whole numbers": (
        EDGES + " --relationships S:P:Q=f.csv",
        {"e.csv": "from,to\n1,2.0\n2,1\n", "f.csv": "from,to\n1,1\n"},
        ["(:P {id: 1})-[:R]->(:P {id: 2})", "(:P {id: 1})-[:S]->(:Q {id: 1})", "(:P {id: 2})-[:R]->(:P {id: 1})"],
    ),
    "some ends are known": (
        "--nodes P=p.csv --key no " + EDGES,
        {"p.csv": "no,name\n1,Ada\n", "e.csv": "from,to\n1,2\n"},
        ["(:P {name: 'Ada', no: 1})-[:R]->(:P {no: 2})"],
    ),
    "triples": (
        "--relationships e.csv --type-column p --create-nodes --ends s,o",
        {"e.csv": "s,p,o\nx,IS,y\n"},
        ["({id: 'x'})-[:IS]->({id: 'y'})"],
    ),
    "labels and types": (
        "--nodes p.csv --relationships e.csv --label-column kind --type-column relation --skip-column title",
        {"p.csv": THINGS, "e.csv": "source,target,relation\nx1,x2,BINDS\n"},
        ["(:Drug {id: 'x1'})-[:BINDS]->(:Gene {id: 'x2'})"],
    ),
    "ends of a column's labels": (
        "--nodes p.csv --relationships R:Drug:Gene.title=e.csv --label-column kind",
        {"p.csv": THINGS, "e.csv": "source,target\nx1,b\n"},
        ["(:Drug {id: 'x1', title: 'a'})-[:R]->(:Gene {id: 'x2', title: 'b'})"],
    ),
    "ends by another property": (
        "--nodes P=p.csv --relationships R:P.title:P.title=e.csv --skip-column kind",
        {"p.csv": THINGS, "e.csv": "source,target\nb,a\n"},
        ["(:P {id: 'x2', title: 'b'})-[:R]->(:P {id: 'x1', title: 'a'})"],
    ),
    "that property is the id": (
        "--nodes P=p.csv --relationships R:P.no:P.no=e.csv",
        {"p.csv": "rank,no\n1,1\n1,2\n", "e.csv": "source,target\n2,1\n"},
        ["(:P {no: 2, rank: 1})-[:R]->(:P {no: 1, rank: 1})"],
    ),
    "a nested column": (
        "--nodes P=p.parquet --skip-column address",
        {"p.parquet": nested()},
        ["(:P {id: 1, n: [2], wait: PT5S})"],
    ),
    "Neptune": (
        "--nodes p.csv --relationships e.csv",
        {
            "p.csv": "~id,~label,open:Bool,at:Date,s:String(set)[]\n1,a;b,true,2020-01-02T03:04Z,x;y\n2,a,,,\n",
            "e.csv": "~id,~from,~to,~label\n9,2,1,route\n",
        },
        [
            (
                "(:a {~id: 2})-[:route {~id: 9}]->"
                "(:a:b {at: 2020-01-02T03:04:00.000000000+00:00, open: True, s: ['x', 'y'], ~id: 1})"
            )
        ],
    ),
    "neo4j-admin": (
        (
            '--nodes=p.csv --multiline-fields=true --ignore-empty-strings=true --trim-strings --quote=" --threads=2 '
            "--skip-bad-relationships=false --overwrite-destination --input-encoding=UTF-8"
        ),
        {"p.csv": 'k:ID,a,b\n1,""," x\ny "\n'},
        ["({b: 'x\\ny', k: '1'})"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_graph(online_server, tmp_path, case):
    arguments, files, graph = CASES[case]
    assert both_ways(online_server, tmp_path, arguments, files) == graph


REFUSED = [
    ("--relationships R:P:P=e.csv", "with --create-nodes"),
    ("--nodes P=p.csv --relationships R=e.csv", "R:P.title:P.title=e.csv"),
    ("--nodes p.csv --relationships e.csv", "--type-column"),
    ("--nodes p.csv --label-column knid", "--label-column: none of the files has a column 'knid'"),
    ("--nodes P=p.csv,q.csv --relationships R:P.kind:P.kind=e.csv", "several nodes have the value 'Gene'"),
    ("-c c.json --skip-column a", "leave out the options that name one"),
    ("--nodes n.parquet", "--skip-column 'address'"),
    ("--relationships R:P:P=triples.csv --create-nodes", "--ends"),
    ("--relationships R:P:P=bare.csv --create-nodes", "--no-header"),
    ("--nodes p.csv --skip-bad-relationships", "give --continue-on-error"),
    ("--nodes p.csv --skip-duplicate-nodes=true", "give --continue-on-error"),
    ("--nodes p.csv --quote='", "--no-quotes"),
]


@pytest.mark.parametrize("arguments, message", REFUSED)
def test_the_message_names_the_option(tmp_path, arguments, message):
    files = {"p.csv": THINGS, "q.csv": "x3,c,Gene\n", "e.csv": "source,target\na,b\n", "n.parquet": nested()}
    files |= {"triples.csv": "h,r,t\na,b,c\n", "bare.csv": "ada,bob\nbob,cy\n"}
    assert message in load(tmp_path, "--to data " + arguments, files, code=1)
    assert not list(tmp_path.glob("data/*"))
