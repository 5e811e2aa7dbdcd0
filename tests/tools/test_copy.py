"""lgraph_import --from URI, with Graft and a mock of Neo4j as sources."""

import os
import signal
import subprocess
import threading

import pytest
from harness import tls_keys
from mock_neo4j import PASSWORD, MockNeo4j, Structure, rule
from transfer import AUTH, BUILD, Cluster, Server, graph_of, load, load_online, rows, run, serving

MOCK_GRAPH = ["(:P {a: 1})-[:R {w: 0.5}]->()"]
GRAPH = [
    "CALL db.createVertexLabel('city', 'id', 'id', 'INT64', false, 'name', 'STRING', true)",
    "CALL db.createEdgeLabel('road', '[[\"city\",\"city\"]]', 'km', 'INT32', false)",
    "CALL db.addEdgeIndex('road', 'km', false, true)",
    "CREATE CONSTRAINT `the ``key` FOR (n:P) REQUIRE n.i IS NODE KEY",
    "CREATE CONSTRAINT typed FOR ()-[r:R]-() REQUIRE r.w IS :: INTEGER | FLOAT",
    "CREATE LOOKUP INDEX labels FOR (n) ON EACH labels(n)",
    "CREATE INDEX days FOR (n:P) ON EACH n.days",
    "CREATE INDEX `in FOR side` FOR ()-[r:R]-() ON (r.m.`a.b`)",
    "CREATE FULLTEXT INDEX words FOR (n:P|Q) ON EACH [n.s] OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}",
    "CYPHER 25 CREATE VECTOR INDEX near FOR (n:P|Q) ON n.v WITH [n.i] OPTIONS {indexConfig: {`vector.dimensions`: 2}}",
    """CYPHER 25 CREATE (a:P:Q {i: 0, s: 'running dogs', v: [0.1, 0.2], empty: [], blank: '', nan: 0.0 / 0.0, zero: -0.0,
       bytes: $bytes, at: datetime('2024-10-27T02:30+01:00[Europe/Oslo]'), days: [date('1815-12-10')],
       span: duration('P1M2DT3.000000004S'), place: point({x: 1, y: 2, z: 3}), packed: vector([1, 2], 2, INT8)}),
       (a)-[:R {w: 1}]->(a), (a)-[:R {w: 1}]->(a), (), (:city {id: 1})-[:road {km: 60}]->(:city {id: 2})""",
    "UNWIND range(1, 1500) AS i CREATE (:P {i: i, pad: $pad})-[:R {w: i / 2.0}]->(:`a b`)",
]


def schema_of(server):
    shown = [rows(server, f"SHOW {what} YIELD createStatement") for what in ("CONSTRAINTS", "INDEXES")]
    return [statement for part in shown for (statement,) in part]


@pytest.fixture(scope="module")
def graft(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("source")) as server:
        server.wait_serving(60)
        for statement in GRAPH:
            server.write(statement, {"bytes": b"\0\xff", "pad": "x" * 200})
        yield server


@pytest.fixture
def mock(monkeypatch, tmp_path):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", PASSWORD)
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with MockNeo4j() as server:
        server.source = f"--from neo4j://{server.address}"
        yield server


def assert_nothing_left(server, directory):
    assert graph_of(server) == schema_of(server) == []
    assert rows(server, "SHOW DATABASES YIELD name WHERE name CONTAINS 'restoring'") == []
    assert [path.name for path in directory.rglob("*") if path.name not in ("data", "lock", "LOCK")] == []


def test_a_graft_is_copied_with_all_values_and_rules(graft, online_server, tmp_path, monkeypatch):
    assert "The copy equals the source" in load(tmp_path, f"--to data --from {graft.bolt_uri}")
    refusal = load_online(online_server, tmp_path, f"--from {graft.bolt_uri}", code=1)
    assert "check --from-user and GRAFT_FROM_PASSWORD" in refusal  # the target's password stays with the target
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", AUTH[1])
    assert "3,004 nodes and 1,503 relationships" in load_online(online_server, tmp_path, f"--from {graft.bolt_uri}")
    with serving(tmp_path) as offline:
        for copy in offline, online_server:
            assert graph_of(copy) == graph_of(graft)
            assert schema_of(copy) == schema_of(graft)
            assert rows(copy, "CALL db.index.fulltext.queryNodes('words', 'dog') YIELD node RETURN node.i") == [(0,)]
            assert rows(copy, "CALL db.index.vector.queryNodes('near', 1, [1, 2]) YIELD node RETURN node.i") == [(0,)]


def test_a_user_who_sees_a_part_is_refused(graft, tmp_path):
    graft.write(f"CREATE USER guest SET PASSWORD '{AUTH[1]}' CHANGE NOT REQUIRED")
    assert "must see everything" in load(tmp_path, f"--to data --from {graft.bolt_uri} --from-user guest", code=1)


def test_a_source_with_tls(tmp_path):
    with Server.standalone(tmp_path / "source", **tls_keys(tmp_path)) as source:
        source.wait_listening()
        address = f"127.0.0.1:{source.config['bolt_port']}"
        assert "not trusted" in load(tmp_path, f"--to data --from neo4j+s://{address}", code=1)
        assert "Imported 0 nodes" in load(tmp_path, f"--to data --from bolt+ssc://{address}")


def test_a_named_database_of_a_cluster_is_filled_through_a_follower(mock, tmp_path):
    with Cluster(tmp_path / "cluster") as cluster:
        cluster.leader().write("CREATE DATABASE sales WAIT")
        load(tmp_path, f"--online --uri {cluster.followers()[0].bolt_uri} --database sales {mock.source}")
        cluster.wait_applied()
        for member in cluster.alive():
            assert rows(member, "USE sales MATCH (a)-[r]->() RETURN a.a, r.w") == [(1, 0.5)]
            assert graph_of(member) == []


@pytest.mark.parametrize("version", [(4, 4), (5, 0), (5, 4), (5, 8), (6, 0), (6, 1)])
def test_versions_of_bolt(mock, online_server, tmp_path, version):
    mock.version = version
    assert "Warning" not in load_online(online_server, tmp_path, f"{mock.source} --from-database films")
    assert graph_of(online_server) == MOCK_GRAPH
    assert mock.databases == {"films"}
    assert list(tmp_path.iterdir()) == []


def test_a_cluster_of_neo4j_is_read_at_its_writer(mock, tmp_path):
    with MockNeo4j() as mock.writer:
        mock.writer.nodes.append([1, [], {}])
        assert "3 nodes" in load(tmp_path, f"--to routed {mock.source}")
        assert "2 nodes" in load(tmp_path, f"--to direct --from bolt://{mock.address}")
    assert "--allow-stale" in load(tmp_path, f"--to stale {mock.source}", code=1)
    assert "2 nodes" in load(tmp_path, f"--to stale {mock.source} --allow-stale")


def test_rules_and_date_times_of_neo4j_4(mock, online_server, tmp_path):
    mock.version, mock.has_utc = (4, 4), False
    mock.nodes[0][2].update(z=Structure(ord("f"), [0, 0, "Europe/Oslo"]), o=Structure(ord("F"), [0, 5, 7200]))
    mock.constraints = [rule("k", "NODE_KEY", "a"), rule("e", "RELATIONSHIP_PROPERTY_EXISTENCE", "w", "RELATIONSHIP")]
    mock.indexes = [
        rule("k", "BTREE", "a", uniqueness="UNIQUE"),
        rule("old", "BTREE", "bc", settings={"spatial.cartesian.min": [0.0, 0.0]}),
        rule("twin", "RANGE", "bc"),
        rule("broken", "BTREE", "d", state="FAILED"),
        rule("labels", "LOOKUP", ""),
    ]
    output = load_online(online_server, tmp_path, mock.source)
    for warning in "`twin`: index `old` does the same", "`broken`: it has failed", "sends `z` without offsets":
        assert warning in output
    assert schema_of(online_server) == [
        "CREATE CONSTRAINT `e` FOR ()-[r:`P`]-() REQUIRE (r.`w`) IS NOT NULL",
        "CREATE CONSTRAINT `k` FOR (n:`P`) REQUIRE (n.`a`) IS NODE KEY",
        "CREATE RANGE INDEX `k` FOR (n:`P`) ON (n.`a`)",
        "CREATE RANGE INDEX `old` FOR (n:`P`) ON (n.`b`, n.`c`)",
    ]
    assert rows(online_server, "MATCH (n:P) RETURN n.z.epochSeconds, n.o.epochSeconds") == [(-3600, -7200)]


def test_what_graft_cannot_hold_is_left_out_only_on_request(mock, online_server, tmp_path):
    mock.nodes[0][2] = {"at": [Structure(ord("i"), [0, 0, "Mars/Olympus"])], "a": 1}
    assert "`at` of the node with id() 7" in load_online(online_server, tmp_path, mock.source, code=1)
    mock.indexes = [rule("words", "FULLTEXT", "s", settings={"fulltext.analyzer": "martian"})]
    assert "index `words`: No such full text analyzer" in load_online(online_server, tmp_path, mock.source, code=1)
    assert_nothing_left(online_server, tmp_path)
    output = load_online(online_server, tmp_path, mock.source + " --continue-on-error")
    assert "left out index `words`" in output and "left out 1 value of `at`" in output
    assert graph_of(online_server) == MOCK_GRAPH


def test_long_values_are_indexed(mock, tmp_path):
    mock.nodes[0][2]["s"] = "x" * 20_000
    mock.indexes = [rule("long", "TEXT", "s"), rule("also", "RANGE", "s")]
    load(tmp_path, f"--to data {mock.source}")
    with serving(tmp_path) as copy:
        assert rows(copy, "MATCH (n:P) USING INDEX n:P(s) WHERE n.s STARTS WITH 'x' RETURN n.a") == [(1,)]


def test_a_read_only_database_is_not_replaced(mock, online_server, tmp_path):
    online_server.write("CREATE DATABASE frozen")
    online_server.write("ALTER DATABASE frozen SET ACCESS READ ONLY")
    assert "is read-only" in load_online(online_server, tmp_path, f"--database frozen {mock.source}", code=1)


def vanish(_):
    raise ConnectionError


@pytest.mark.parametrize(
    "event, message",
    [
        (lambda mock: setattr(mock, "bookmark", mock.bookmark + "1"), "was changed while"),
        (lambda mock: mock.relationships.append([7, 99, "R", {}]), "was changed while"),
        (lambda mock: mock.relationships.append([7, 7, "R", {}]), "but has sent"),
        (lambda mock: mock.relationships.append([7, 7, ["R"], {}]), "malformed"),
        (vanish, "was lost"),
    ],
)
def test_a_source_that_changes_or_vanishes_leaves_nothing(mock, online_server, tmp_path, event, message):
    mock.indexes = [rule("a", "RANGE", "a")]
    mock.before_relationships = lambda: event(mock)
    assert message in load(tmp_path, f"--to data {mock.source}", code=1)
    assert message in load_online(online_server, tmp_path, mock.source, code=1)
    assert_nothing_left(online_server, tmp_path)


def test_an_interrupted_copy_leaves_nothing(mock, online_server, tmp_path):
    online_server.write("CALL db.dropDB()")
    reached, ended = threading.Event(), threading.Event()
    mock.before_relationships = lambda: (reached.set(), ended.wait(60))
    command = [BUILD / "bin/lgraph_import", "--online", "--uri", online_server.bolt_uri, *mock.source.split()]
    with subprocess.Popen(command, env={**os.environ, "GRAFT_PASSWORD": AUTH[1]}) as process:
        assert reached.wait(60)
        process.send_signal(signal.SIGTERM)
        assert process.wait(60) == 1
    ended.set()
    assert_nothing_left(online_server, tmp_path)


def test_what_others_write_into_the_target_is_not_replaced(mock, online_server, tmp_path):
    mock.before_relationships = lambda: online_server.write("CREATE (:Mine)")
    assert "needs an empty database" in load_online(online_server, tmp_path, mock.source, code=1)
    assert "needs an empty database" in load(tmp_path, f"--online --uri {online_server.bolt_uri} {mock.source}", code=1)
    assert graph_of(online_server) == ["(:Mine)"]
    assert rows(online_server, "SHOW DATABASES YIELD name WHERE name CONTAINS 'restoring'") == []


def test_mistakes_name_their_remedy(mock, tmp_path):
    for arguments, message in [
        (f"{mock.source} --from-user other", "login of other was refused: check --from-user and GRAFT_FROM_PASSWORD"),
        (f"{mock.source}/films", "--from-database"),
        (f"--from neo4j://neo4j:secret@{mock.address}", "use --from-user and GRAFT_FROM_PASSWORD"),
        (f"{mock.source} --skip-column a", "leave out --skip-column"),
        ("--from export --from-database films", "give --from neo4j://HOST"),
    ]:
        output = load(tmp_path, "--to data " + arguments, code=1)
        assert message in output and "secret" not in output
    swapped = f"--online --uri bolt://{mock.address} --user neo4j {mock.source}"
    assert "is not a Graft server" in run("lgraph_import", tmp_path, swapped, 1, PASSWORD)
    mock.version = (4, 3)
    assert "upgrade an older Neo4j" in load(tmp_path, f"--to data {mock.source}", code=1)


def test_a_neo4j_is_exported_unless_it_changes(mock, online_server, tmp_path):
    mock.indexes = [rule("a", "BTREE", "a")]
    source = f"--uri neo4j://{mock.address} --user neo4j"
    run("lgraph_export", tmp_path, f"--to export {source}", 0, PASSWORD)
    load_online(online_server, tmp_path, "--from export")
    assert graph_of(online_server) == MOCK_GRAPH
    assert schema_of(online_server) == ["CREATE RANGE INDEX `a` FOR (n:`P`) ON (n.`a`)"]
    mock.before_relationships = lambda: setattr(mock, "bookmark", "2")
    assert "was changed while" in run("lgraph_export", tmp_path, f"--to torn {source}", 1, PASSWORD)
    assert not (tmp_path / "torn/export.json").exists()
