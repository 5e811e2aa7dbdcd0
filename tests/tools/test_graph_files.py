"""Edge lists and whole graphs as other programs write them. No guess joins the wrong nodes silently."""

import json

import pytest
from transfer import graph_of, load, load_online, rows, serving

EDGES = "--create-nodes --relationships R:P:P=g"
BARE = EDGES + " --no-header"
CHAIN = ["(:P {id: 1})-[:R]->(:P {id: 2})", "(:P {id: 2})-[:R]->(:P {id: 3})"]
SNAP = "# Directed graph, of 2008\r\n# Nodes: 3 Edges: 2\r\n# FromNodeId\tToNodeId\r\n1\t2\r\n2\t3\r\n"
ELEMENTS = [
    {"data": {"id": "a"}, "position": {"x": 1, "y": 2}, "selected": False},
    {"data": {"id": "b"}},
    {"data": {"source": "a", "target": "b", "km": 60}},
]
ROAD = ["({id: 'a', x: 1, y: 2})-[:RELATED {km: 60}]->({id: 'b'})"]
SHUFFLED = {"nodes": [{"id": 1}, {"id": 0}], "links": [{"source": 0, "target": 1}]}
GEXF = """<gexf xmlns:viz="urn:viz"><graph><attributes class="node"><attribute id="0" title="tags" type="liststring"/>
<attribute id="1" title="big" type="boolean"><default>false</default></attribute></attributes>
<attributes class="edge"><attribute id="0" title="km" type="integer"/></attributes>
<nodes><node id="1" label="007"><attvalues><attvalue for="0" value="a|b"/><attvalue for="1" value="true"/></attvalues>
<viz:position x="1" y="2"/><viz:color r="255" g="0" b="16"/>
<nodes><node id="2"><attvalues><attvalue for="0" value="[c, d]"/></attvalues></node></nodes></node></nodes>
<edges><edge source="1" target="2" weight="2"><attvalues>
<attvalue for="0" value="70" end="1990"/><attvalue for="0" value="60" start="1990"/></attvalues></edge></edges>
</graph></gexf>"""

CASES = {  # the arguments, the file, the graph, and a part of the warning if there is one
    "SNAP": (EDGES, SNAP, CHAIN),
    "SNAP without a header": (BARE, SNAP, CHAIN),
    "names in a comment": (EDGES, "# source target\n 1   2 \n# the rest\n2 3 # last\n", CHAIN),
    "a comment above the names": (EDGES, "# Roads, 2020\n\nto,from\n2,1\n3,2\n", CHAIN),
    "KONECT": (BARE + " --skip-column column3", "% asym positive\n% 2 3 3\n1 2\t5\n2 3\t5\n", CHAIN),
    "weights": (BARE, "1 2 1\n", ["(:P {id: 1})-[:R {column3: 1}]->(:P {id: 2})"]),
    "hashtags": (BARE, "#a #b\n", ["(:P {id: '#a'})-[:R]->(:P {id: '#b'})"]),
    "names with blanks": (BARE, "# roads\nLa Paz\tEl Alto\n", ["(:P {id: 'La Paz'})-[:R]->(:P {id: 'El Alto'})"]),
    "NetworkX": (
        EDGES,
        """1 2 {}\n2 3 {'w': np.float64(0.5), 'by': "Bo's (True)", 'on': True, 'at': (1, 2), 'no': None}\n""",
        [CHAIN[0], """(:P {id: 2})-[:R {at: [1, 2], by: "Bo's (True)", on: True, w: 0.5}]->(:P {id: 3})"""],
    ),
    "a doubtful header": (EDGES + " --ends Oslo,Moss", "Oslo,Moss\nA,B\n", ["(:P {id: 'A'})-[:R]->(:P {id: 'B'})"]),
    "a foreign key": (
        "--nodes P=g --relationships BOSS=g --ends no,boss --key no",
        "no,boss\n1,\n2,1\n",
        ["(:P {boss: 1, no: 2})-[:BOSS]->(:P {no: 1})"],
    ),
    "two kinds of ends": (
        "--create-nodes --relationships R:User:Movie=g",
        "userId,movieId\n1,1\n",
        ["(:User {id: 1})-[:R]->(:Movie {id: 1})"],
    ),
    "Cytoscape": ("--from g", {"data": [], "elements": {"nodes": ELEMENTS[:2], "edges": ELEMENTS[2:]}}, ROAD),
    "Cytoscape's one list": ("--from g", ELEMENTS, ROAD),
    "graphology": (
        "--from g",
        {
            "nodes": [{"key": "a", "attributes": {"id": "b"}}, {"key": "b", "attributes": {"id": "a"}}],
            "edges": [{"key": "geid_1_0", "source": "a", "target": "b", "attributes": {"source": "map"}}],
        },
        ["({id: 'b', key: 'a'})-[:RELATED {source: 'map'}]->({id: 'a', key: 'b'})"],
    ),
    "keys that could be positions": (
        "--from g --id-key key",
        {"nodes": [{"key": 1}, {"key": 0}], "links": [{"from": 0, "to": 1}]},
        ["({key: 0})-[:RELATED]->({key: 1})"],
    ),
    "ids that could be positions": ("--from g --id-key id", SHUFFLED, ["({id: 0})-[:RELATED]->({id: 1})"]),
    "positions": ("--from g --id-key @position", SHUFFLED, ["({id: 1})-[:RELATED]->({id: 0})"]),
    "a multigraph's keys, in Windows-1252": (
        "--from g",
        (
            b'<?xml version="1.0" encoding="windows-1252"?><graphml><graph><node id="\x80"/>'
            b'<edge source="\x80" target="\x80" id="rail"/></graph></graphml>'
        ),
        ["({id: '€'})-[:RELATED {id: 'rail'}]->({id: '€'})"],
    ),
    "a group of yEd": (
        "--from g",
        (
            '<graphml><graph><node id="a"><data key="d"><y:NodeLabel>Sales</y:NodeLabel>'
            "<y:NodeLabel>Folder 1</y:NodeLabel></data></node></graph></graphml>"
        ),
        ["({id: 'a', label: 'Sales'})"],
        "the first caption",
    ),
    "GEXF's default weight": (
        "--from g",
        '<gexf><node id="a"/><edge source="a" target="a"/><edge source="a" target="a" weight="3"/></gexf>',
        [f"({{id: 'a'}})-[:RELATED {{weight: {weight}}}]->({{id: 'a'}})" for weight in (1.0, 3.0)],
    ),
    "GEXF without weights": (
        "--from g",
        '<gexf><node id="a"/><edge source="a" target="a"/></gexf>',
        ["({id: 'a'})-[:RELATED]->({id: 'a'})"],
    ),
    "PostgreSQL's booleans": ("--nodes g", "id,on\n1,t\n", ["({id: 1, on: 't'})"], "on:boolean"),
    "blanks in a table": ("--nodes g --trust-header", "node group\n1 7\n", ["({node group: '1 7'})"]),
    "inner objects": (
        "--nodes g --skip-column old",
        {"id": 1, "home": {"code": "01", "at": {"x": float("-inf")}, "more": {}}, "old": {"a": 1}},
        ["({home.at.x: -inf, home.code: '01', id: 1})"],
    ),
    "NaN": (
        "--from g",
        {"nodes": [{"id": "NaN", "size": {"x": float("nan"), "y": [float("inf")]}}], "edges": []},
        ["({id: 'NaN', size.x: nan, size.y: [inf]})"],
    ),
    "pairs": (
        "--from g",
        {"nodes": ["a", {"id": "b"}], "edges": [["a", "b"], ["b", "a", 2]]},
        ["({id: 'a'})-[:RELATED]->({id: 'b'})", "({id: 'b'})-[:RELATED {weight: 2}]->({id: 'a'})"],
    ),
    "the JSON Graph Format": (
        "--from g",
        {"graphs": [{"nodes": {"a": {"label": "Oslo"}, "b": {}}, "edges": [{"source": "a", "target": "b"}]}]},
        ["({id: 'a', label: 'Oslo'})-[:RELATED]->({id: 'b'})"],
    ),
    "GEXF": (
        "--from g --continue-on-error",
        GEXF,
        [
            (
                "({big: True, color: '#ff0010', id: 1, label: '007', tags: ['a', 'b'], x: 1.0, y: 2.0})"
                "-[:RELATED {km: 60, weight: 2.0}]->({big: False, id: 2, pid: 1, tags: ['c', 'd']})"
            )
        ],
        "only its last value",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_graph_and_its_warning(online_server, tmp_path, case):
    arguments, content, graph, *warning = CASES[case]
    files = {"g": content if isinstance(content, (str, bytes)) else json.dumps(content)}
    output = load_online(online_server, tmp_path, arguments, files)
    assert graph_of(online_server) == graph
    assert output.count("Warning") == len(warning) and all(part in output for part in warning), output


@pytest.mark.smoke
def test_options_give_a_label_with_an_index_and_a_type(tmp_path):
    load(tmp_path, "--to data --from g --label Town --type ROAD --id-key id", {"g": json.dumps(SHUFFLED)})
    with serving(tmp_path) as server:
        assert graph_of(server) == ["(:Town {id: 0})-[:ROAD]->(:Town {id: 1})"]
        assert (["Town"], ["id"]) in rows(server, "SHOW INDEXES YIELD labelsOrTypes, properties")


@pytest.mark.parametrize(
    "arguments, content, message",
    [
        ("--create-nodes --relationships R=g", "userId,movieId\n1,1\n", "two kinds of nodes"),
        (BARE, "% bip unweighted\n1 1\n", "two different labels"),
        (BARE, "%%MatrixMarket matrix coordinate real general\n2 2 1\n1 2 5\n", "--skip-lines"),
        (EDGES, "La Paz Oruro {}\n", "is not two ends"),
        (EDGES + " --label P", "from,to\n1,2\n", "--label is only for"),
        ("--from g --id-key no", json.dumps(SHUFFLED), "no id in 'no'"),
        ("--from g", GEXF, "changes over time"),
        ("--from g", json.dumps(SHUFFLED), "--id-key '@position'"),
        ("--nodes g", "node group\n1 7\n", "--delimiter space"),
        (EDGES, "Oslo,Moss\nA,B\n", "--no-header"),
    ],
)
def test_a_refusal_names_the_cause_and_leaves_nothing(tmp_path, arguments, content, message):
    assert message in load(tmp_path, "--to data " + arguments, {"g": content}, code=1)
    assert not list(tmp_path.glob("data/*"))
