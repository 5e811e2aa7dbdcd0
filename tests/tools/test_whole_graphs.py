"""Tests lgraph_import --from with the files that other graph products save."""

import gzip
import json

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from transfer import both_ways, graph_of, load, load_online, rows

TOWNS = ["(:Town {name: 'Oslo'})-[:ROAD {km: 60}]->(:Town {name: 'Moss'})"]


def graphml(body, keys="", prolog=""):
    declared = "".join(
        '<key id="{0}" for="{1}" attr.name="{0}" {2}/>'.format(name, of, kind and f'attr.type="{kind}"')
        for name, of, kind in (key.split(":") for key in keys.split())
    )
    return f'<?xml version="1.0"?>\n{prolog}<graphml xmlns="urn:x">{declared}\n<graph>\n{body}\n</graph></graphml>'


def data(**values):
    return "".join(f'<data key="{key}">{value}</data>' for key, value in values.items())


def parquet(columns):
    out = pa.BufferOutputStream()
    pq.write_table(pa.table(columns), out)
    return out.getvalue().to_pybytes()


APOC_GRAPHML = f"""<edge source="n0" target="n1" label="ROAD">{data(label="ROAD", km=60)}</edge>
<node id="n0" labels=":Town">{data(labels=":Town", name="Oslo")}</node>
<node id="n1" labels=":Town">{data(labels=":Town", name="Moss")}</node>"""
APOC_NODES = [
    {"type": "node", "id": str(i), "labels": ["Town"], "properties": {"name": name}}
    for i, name in enumerate(["Oslo", "Moss"])
]
APOC_ROAD = {
    "type": "relationship",
    "id": "0",
    "label": "ROAD",
    "properties": {"km": 60},
    "start": {"id": "0"},
    "end": {"id": "1"},
}
APOC_LINES = "\n".join(map(json.dumps, [*APOC_NODES, APOC_ROAD]))
APOC_ROWS = '"0",":Town","Oslo",,,,\n"1",":Town","Moss",,,,\n,,,"0","1","ROAD","60"\n'
KUZU_SCHEMA = """CREATE NODE TABLE `Town` (`name` STRING, PRIMARY KEY(`name`));
CREATE REL TABLE `ROAD` (FROM `Town` TO `Town`, `km` INT64,MANY_MANY);"""
KUZU_COPY = """COPY `Town` (`name`) FROM "Town.{0}" ({1}parallel=true);
COPY `ROAD` (`km`) FROM "ROAD_Town_Town.{0}" (to='Town', from='Town', {1}parallel=true);"""

CASES = {  # the file, or those of the directory; the graph
    "APOC's GraphML": (
        graphml(APOC_GRAPHML, "name:node:string labels:node:string label:edge:string km:edge:long"),
        TOWNS,
    ),
    "GraphML without types, packed": (gzip.compress(graphml(APOC_GRAPHML, "name:node: km:edge:").encode()), TOWNS),
    "TinkerPop": (
        graphml(
            f'<node id="1">{data(labelV="Town")}</node><edge source="1" target="1">{data(labelE="ROAD")}</edge>',
            "labelV:node:string labelE:edge:string",
        ),
        ["(:Town {id: 1})-[:ROAD]->(:Town {id: 1})"],
    ),
    "NetworkX's GraphML": (
        """<graphml><key id="d0" for="node" attr.name="big" attr.type="boolean"><default>False</default></key>
        <key id="d1" for="edge" attr.name="w" attr.type="double"/><key id="d2" for="graph" attr.name="name"/>
        <key id="d3" for="node" attr.name="v" attr.type="string" attr.list="float"/>
        <graph edgedefault="undirected"><node id="A &amp; B"><data key="d0">True</data><data key="d3">[1.5,2]</data></node>
        <node id="2"/><edge source="A &amp; B" target="2"><data key="d1">2</data></edge><data key="d2">x</data></graph>
        </graphml>""",
        ["({big: True, id: 'A & B', v: [1.5, 2.0]})-[:RELATED {w: 2.0}]->({big: False, id: '2'})"],
    ),
    "APOC's JSON": (APOC_LINES, TOWNS),
    "APOC's JSON as an array": (json.dumps([APOC_ROAD, *APOC_NODES], indent=1, sort_keys=True), TOWNS),
    "APOC's JSON as a document": (json.dumps({"nodes": APOC_NODES, "rels": [APOC_ROAD]}), TOWNS),
    "APOC's table": ('"_id","_labels","name","_start","_end","_type","km"\n' + APOC_ROWS, TOWNS),
    "APOC's table with types": ("_id:id,_labels:label,name,_start:id,_end:id,_type:label,km:long\n" + APOC_ROWS, TOWNS),
    "node-link": (
        '{"graph": {}, "edges": [{"source": 1, "target": 0, "km": 60}], "nodes": [{"id": 1}, {"id": 0, "s": "]\\""}]}',
        ["({id: 1})-[:RELATED {km: 60}]->({id: 0, s: ']\"'})"],
    ),
    "D3 by place": (
        '{"nodes": [{"name": "a"}, {"name": "b"}], "links": [{"source": 1, "target": 0}]}',
        ["({name: 'b'})-[:RELATED]->({name: 'a'})"],
    ),
    "Kùzu's Parquet": (
        {
            "schema.cypher": KUZU_SCHEMA,
            "copy.cypher": KUZU_COPY.format("parquet", ""),
            "Town.parquet": parquet({"a.name": ["Oslo", "Moss"]}),
            "ROAD_Town_Town.parquet": parquet({"a.name": ["Oslo"], "b.name": ["Moss"], "r.km": [60]}),
        },
        TOWNS,
    ),
    "Kùzu's CSV": (
        {
            "schema.cypher": KUZU_SCHEMA,
            "copy.cypher": KUZU_COPY.format("csv", "delim=delim='|', header=true, "),
            "Town.csv": "a.name\nOslo\nMoss\n",
            "ROAD_Town_Town.csv": "a.name|b.name|r.km\nOslo|Moss|60\n",
        },
        TOWNS,
    ),
    "Kùzu's types": (
        {
            "schema.cypher": "CREATE NODE TABLE `T` (`s` STRING[],`id` SERIAL,`e` FLOAT[2],`i` INTERVAL,`b` BLOB,"
            "`d` DECIMAL(5, 2),`z` STRING, PRIMARY KEY(`id`));\nRETURN nextval('T_id_serial');",
            "copy.cypher": 'COPY `T` FROM "elsewhere/T.csv";',
            "T.csv": '"[a b,it\'s]",0,"[1.500000,2.000000]",1 year 2 days 03:00:00,\\xAAb,1.25,007\n',
        },
        ["(:T {b: b'\\xaab', d: 1.25, e: [1.5, 2.0], i: P1Y2DT3H, id: 0, s: ['a b', \"it's\"], z: '007'})"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_graph(online_server, tmp_path, case):
    content, graph = CASES[case]
    files = {f"g/{name}": text for name, text in content.items()} if isinstance(content, dict) else {"g": content}
    assert both_ways(online_server, tmp_path, "--from g" + " --id-key id" * (case == "node-link"), files) == graph


def test_options_name_properties(online_server, tmp_path):
    text = '{"nodes": [{"id": 1, "kind": "A", "at": {"x": [{}]}}], "links": [{"source": 1, "target": 1, "as": "R"}]}'
    assert "--skip-column" in load(tmp_path, "--to data --from g", {"g": text}, code=1)
    options = "--from g --skip-column at --label-column kind --type-column as"
    assert both_ways(online_server, tmp_path, options, {}) == ["(:A {id: 1})-[:R]->(:A {id: 1})"]


def test_many_batches_and_a_bad_row(tmp_path):
    nodes = [{"id": i, f"k{i % 7}": i} for i in range(5000)]
    links = [{"source": i, "target": i + 1} for i in range(5000)]
    output = load(tmp_path, "--to data --from g -i", {"g": json.dumps({"nodes": nodes, "links": links})})
    assert "5,000 nodes and 4,999 relationships" in output
    assert "no end node with the id 5000" in (tmp_path / "bad-rows.csv").read_text()


def test_what_json_cannot_hold_is_restored_or_named(online_server, tmp_path):
    properties = {"at": {"crs": "cartesian", "x": 1.0, "y": 2.0, "z": None}, "born": "1990-01-31"}
    text = json.dumps({"type": "node", "id": "0", "properties": properties})
    assert "'born' has dates, but as strings" in load_online(online_server, tmp_path, "--from g", {"g": text})
    assert rows(online_server, "MATCH (n) RETURN n.at.y") == [(2.0,)]


REFUSED = {
    "g:2: the XML has entities": graphml("&e;", prolog='<!DOCTYPE graphml [<!ENTITY e SYSTEM "other.txt">]>'),
    "entities of its own": graphml("&b;", prolog='<!DOCTYPE graphml [<!ENTITY a "aa"><!ENTITY b "&a;&a;">]>'),
    "more than 64 levels": graphml("<node id='a'><graph>" * 1000),
    "take more than 16 MiB": gzip.compress(graphml(f"<node id='a'>{data(x='x' * (17 << 20))}</node>").encode(), 1),
    "a tag or comment is longer": gzip.compress(graphml(f"<node id='{'x' * (18 << 20)}'/>").encode(), 1),
    "the XML is cut off": graphml(APOC_GRAPHML)[:-12],
    "<hyperedge> cannot be imported": graphml("<hyperedge/>"),
    "'km': 'far' is not of type long": graphml(APOC_GRAPHML.replace("60", "far"), "km:edge:long"),
    "g:4: there is no end node with the id 'n2'": graphml(APOC_GRAPHML.replace('target="n1', 'target="n2')),
    "another node has the id 'a'": graphml("<node id='a'/><node id='a'/>"),
    "g:3: the JSON is cut off": APOC_LINES[:-2],
    "nested too deeply": '{"nodes": [{"a": ' + "[" * 100_000,
    'has no lists "nodes" and "links"': '{"nodes": [{"id": 1}], "adjacency": [[]]}',
    "in GML: convert it": "graph [\n]\n",
    "give a table with --nodes": "id\n1\n",
    "give --online": "CREATE (:Town);",
}


@pytest.mark.parametrize("message", REFUSED)
def test_the_message_names_the_cause(tmp_path, message):
    assert message in load(tmp_path, "--to data --from g", {"g": REFUSED[message]}, code=1)
    assert not list(tmp_path.glob("data/*"))


MEMGRAPH = """CREATE INDEX ON :`Town`;
CREATE INDEX ON :`Town`(`name`);
CREATE EDGE INDEX ON :`ROAD`(`km`);
CREATE CONSTRAINT ON (u:`Town`) ASSERT EXISTS (u.`name`);
CREATE CONSTRAINT ON (u:`Town`) ASSERT u.`name` IS UNIQUE;
CREATE CONSTRAINT ON (u:`Inn`) ASSERT u.`a`, u.`b` IS UNIQUE;
CREATE INDEX ON :__mg_vertex__(__mg_id__);
CREATE (:__mg_vertex__:`Town` {__mg_id__: 0, `name`: "Oslo"});
CREATE (:__mg_vertex__:`Town` {__mg_id__: 1, `name`: "Moss"});
MATCH (u:__mg_vertex__), (v:__mg_vertex__) WHERE u.__mg_id__ = 0 AND v.__mg_id__ = 1 CREATE (u)-[:`ROAD` {`km`: 60}]->(v);
DROP INDEX ON :__mg_vertex__(__mg_id__);
MATCH (u) REMOVE u:__mg_vertex__, u.__mg_id__;
CREATE TRIGGER t ON CREATE AFTER COMMIT EXECUTE RETURN 1;
"""
NEO4J_4 = """:begin
CREATE BTREE INDEX near FOR (node:Inn) ON (node.a);
CALL db.index.fulltext.createNodeIndex('words',['Town','Inn'],['name']);
CREATE CONSTRAINT named ON (node:Town) ASSERT (node.name) IS UNIQUE;
CREATE CONSTRAINT ON (node:`UNIQUE IMPORT LABEL`) ASSERT (node.`UNIQUE IMPORT ID`) IS UNIQUE;
:commit
CALL db.awaitIndexes(300);
:param rows => [{name: "Oslo"},
  {name: "Moss"}]
BEGIN
UNWIND $rows AS row // it's a comment;
CREATE (n:Town {name: row.name});
MATCH (a {name: "Oslo"}), (b {name: "Moss"}) WHERE a.name <> ';' CREATE (a)-[:ROAD {km: 60}]->(b);
COMMIT
DROP CONSTRAINT ON (node:`UNIQUE IMPORT LABEL`) ASSERT (node.`UNIQUE IMPORT ID`) IS UNIQUE;
"""


def schema_of(server):
    found = rows(server, "SHOW INDEXES YIELD type, labelsOrTypes, properties WHERE type <> 'LOOKUP'")
    found += rows(server, "SHOW CONSTRAINTS YIELD type, labelsOrTypes, properties")
    return sorted(f"{kind.split('_')[-1]} {'|'.join(names)}({','.join(keys)})" for kind, names, keys in found)


def test_a_dump_of_memgraph(online_server, tmp_path):
    assert "g:13: left out" in load_online(online_server, tmp_path, "--from g", {"g": MEMGRAPH})
    assert graph_of(online_server) == TOWNS
    assert schema_of(online_server) == [
        "EXISTENCE Town(name)",
        "RANGE Inn(a,b)",
        "RANGE ROAD(km)",
        "RANGE Town(name)",
        "UNIQUENESS Inn(a,b)",
        "UNIQUENESS Town(name)",
    ]


def test_a_dump_of_neo4j_4(online_server, tmp_path):
    output = load_online(online_server, tmp_path, "--from g", {"g": NEO4J_4.replace("\n", "\r\n")})
    assert "2 nodes and 1 relationship" in output and graph_of(online_server) == TOWNS
    assert schema_of(online_server) == [
        "FULLTEXT Town|Inn(name)",
        "RANGE Inn(a)",
        "RANGE Town(name)",
        "UNIQUENESS Town(name)",
    ]


def test_a_broken_dump_is_an_error(online_server, tmp_path):
    cut = MEMGRAPH[: MEMGRAPH.index("MATCH")]
    assert "the dump is cut off" in load_online(online_server, tmp_path, "--from g", {"g": cut}, code=1)
    again = f"--online --uri {online_server.bolt_uri} --from g"
    assert "was not finished" in load(tmp_path, again, {"g": MEMGRAPH}, code=1)
    for text, message in [
        (NEO4J_4[: NEO4J_4.index("COMMIT")], "g:10: the script is cut off"),
        ("CREATE (:A);\nCREATE (:B {m: {a: 1}});", "The statements before line 1 are"),
    ]:
        assert message in load_online(online_server, tmp_path, "--from g", {"g": text}, code=1)
        assert graph_of(online_server) == []
