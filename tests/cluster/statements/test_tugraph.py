"""Moving from TuGraph (docs/migrate/from-tugraph.md): its dialect, its configuration, and features that need a
cluster."""

import datetime
import json
import socket
import urllib.request

import bolt
import neo4j
import pytest
from harness import AUTH, Server, wait_for

LABEL = "CALL db.createVertexLabel('p', 'id', 'id', 'INT32', false, 'name', 'STRING', true, 'at', 'DATETIME', true)"
# The file that TuGraph installs, except for its folders and the ports in use.
STOCK = {
    "rpc_port": 9090,
    "enable_rpc": True,
    "enable_ha": False,
    "verbose": 1,
    "disable_auth": False,
    "ssl_auth": False,
    "server_key": "/usr/local/etc/lgraph/server-key.pem",
    "server_cert": "/usr/local/etc/lgraph/server-cert.pem",
    "web": "/usr/local/share/lgraph/browser-resource",
}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("tugraph"), dialect="tugraph", enable_ip_check=True, **STOCK) as s:
        yield s.wait_serving()


@pytest.fixture
def run(server):
    """Runs a statement on a graph with the label p and the type k; returns the rows as lists."""
    with server.driver() as driver, driver.session() as session:
        session.run("CALL db.dropDB()").consume()
        session.run(LABEL).consume()
        session.run("CALL db.createEdgeLabel('k', '[]', 'w', 'INT32', true)").consume()
        yield lambda text, **parameters: session.run(text, parameters).values()


@pytest.mark.smoke
def test_the_stock_configuration_starts_with_a_warning(server):
    assert any("ignored" in line and "enable_ha" in line for line in server.console().splitlines())


def test_flags(tmp_path):
    command = Server.standalone(tmp_path).command
    done = command("--check", "--durable", "true", "--unlimited_token", "1", "--enable_audit_log", "1")
    assert done.returncode == 0 and "durable, unlimited_token" in done.stdout + done.stderr
    assert command("--check", "--enable_ha", "0", "--ha_conf", "a").returncode == 0
    for flags, remedy in (
        (("--enable_ha", "true"), "bolt_raft_init_peers"),
        (("--dialect", "gql"), "cypher or tugraph"),
    ):
        done = command("--check", *flags)
        assert done.returncode == 1 and remedy in done.stderr


@pytest.mark.smoke
def test_delete_detaches(run):
    run("CREATE (:p {id: 1})-[:k]->(:p {id: 2})-[:k]->(:p {id: 3})")
    run("MATCH (n:p {id: 1}) DELETE n")
    run("MATCH (n:p {id: 3}) FOREACH (m IN [n] | DELETE m)")
    assert run("MATCH (n) RETURN n.id, COUNT { (n)--() }") == [[2, 0]]


def test_set_keeps_other_properties(run):
    run("CREATE (:p {id: 1})")
    assert run("MATCH (n) SET n = {name: 'a'} RETURN properties(n)") == [[{"id": 1, "name": "a"}]]


@pytest.mark.smoke
def test_merge_reuses_nodes(run):
    run("CREATE (:p {id: 1})")
    merge = "MERGE path = (a:p {id: 1})-[r:k]->(:p {id: 9}) ON CREATE SET r.w = 1 ON MATCH SET r.w = 2 "
    assert [run(merge + "RETURN [n IN nodes(path) | n.id], r.w") for _ in range(2)] == [[[[1, 9], 1]], [[[1, 9], 2]]]
    run("UNWIND [[1, 5], [5, 9], [1, 5]] AS row MERGE (a:p {id: row[0]})-[:k]->(b:p {id: row[1]})")
    assert run("RETURN COUNT { () }, COUNT { ()-->() }") == [[3, 3]]


def test_null_sorts_first(run):
    run("CREATE (:p {id: 1, name: 'b'}), (:p {id: 2}), (:p {id: 3, name: 'a'})")
    assert run("MATCH (n) RETURN n.id ORDER BY n.name") == [[2], [3], [1]]
    assert run("MATCH (n) WITH n ORDER BY n.name DESC LIMIT 2 RETURN n.id") == [[1], [3]]
    assert run("MATCH (n) RETURN n.id, max(n.name) ORDER BY max(n.name) LIMIT 1") == [[2, None]]
    assert run("MATCH (n) RETURN DISTINCT n.name ORDER BY n.name") == [[None], ["a"], ["b"]]
    assert run("MATCH (n) RETURN n.id ORDER BY COUNT { (m) WHERE m.id > n.id }") == [[3], [2], [1]]


def test_the_vector_search_of_dbgpt(run):
    run("CREATE (:e {id: 1, v: [1.0]}), (:e {id: 2, v: [5.0]})")
    run("CALL db.addVertexVectorIndex('e', 'v', {dimension: 1})")
    search = "CALL db.vertexVectorKnnSearch('e', 'v', [0], {top_k: 2}) YIELD node, distance WHERE "
    assert run(search + "node.distance < 2 RETURN node.id") == [[1], [2]]
    assert run(search + "node.distance < 2 AND distance < 2 RETURN node.id") == [[1]]


def test_union_and_functions(run):
    assert run("RETURN 1 AS x UNION RETURN 1 AS x") == [[1], [1]]
    assert run("RETURN substring('abcd', 1, 2), substring('abcd', 4)") == [["ab", "d"]]
    with pytest.raises(neo4j.exceptions.ClientError, match="counts from 1"):
        run("RETURN substring('abcd', 0, 2)")
    created = "CREATE (a:p {id: 1})-[r:k]->(b:p {id: 2}) "
    assert run(created + "RETURN [startNode(r), endNode(r), id(endNode(r))] = [id(a), id(b), id(b)]") == [[True]]


def test_there_is_one_type_of_datetime(run):
    zoned = datetime.datetime(2020, 1, 2, 5, 4, 5, tzinfo=datetime.timezone(datetime.timedelta(hours=2)))
    run("CREATE (:p {id: 1, at: '2020-01-02 03:04:05'}), (:p {id: 2, at: datetime('2020-01-02 03:04:05')})")
    run("CALL db.upsertVertex('p', $rows)", rows=[{"id": 3, "at": zoned}])
    found = run("MATCH (n) WHERE n.at < datetime() AND n.at = $at RETURN n.at, count(*)", at=zoned)
    assert found == [[neo4j.time.DateTime(2020, 1, 2, 3, 4, 5), 3]]


def test_maps_of_procedures_are_json(run, server):
    def document(call):
        return json.loads(run(f"CALL {call}")[0][-1])

    assert document("db.getVertexSchema('p')")["primary"] == "id"
    assert document("db.getEdgeSchema('k')")["properties"] == [{"name": "w", "type": "INT32", "optional": True}]
    assert document("dbms.security.getUserPermissions('admin')") == {"default": "FULL"}
    assert {"auth_method", "memory_limit"} <= document("dbms.security.listUsers()").keys()
    assert "field_permissions" in document("dbms.security.getRoleInfo('admin')")
    assert document("dbms.graph.listGraphs()")["description"] == ""
    assert document("dbms.task.listTasks()")["elapsed_time"] >= 0
    assert server.query("CALL db.edgeLabels()") == [{"label": "k"}]
    assert dict(run("CALL dbms.system.info()"))["lgraph_version"] == "4.5.2"


@pytest.mark.smoke
def test_algorithms(run):
    run("UNWIND range(0, 22) AS i MERGE (:p {id: i})-[:k {w: i}]->(:p {id: i + 1})")
    ends = "MATCH (a:p {id: 0}), (b:p {id: $to}) CALL algo."
    shortest = ends + "shortestPath(a, b, $config) YIELD nodeCount, totalCost RETURN nodeCount, totalCost"
    assert [run(shortest, to=to, config={"other": 1}) for to in (0, 20, 21)] == [[[0, 0]], [[21, 20]], [[0, 0]]]
    assert run(shortest, to=21, config={"maxHops": 21}) == [[22, 21]]
    assert run(ends + "shortestPath(a, b) YIELD path RETURN path =~ $form", to=1, form=r"\[V.+,E.+,V.+\]") == [[True]]
    [[cost, weight]] = run(
        ends + "allShortestPaths(a, b) YIELD relationshipIds, cost UNWIND relationshipIds AS id "
        "CALL algo.native.extract(id, {isNode: false, field: 'w'}) YIELD value RETURN cost, sum(value)",
        to=23,
    )
    assert (repr(cost), weight) == ("23.0", sum(range(23)))
    assert run("CALL algo.jaccard([], [])") == [[None]]


def test_only_administrators_drop_the_graph(run, server):
    run("CALL dbms.security.createUser('eve', 'secret')")
    run("CALL dbms.security.modRoleAccessLevel('eve', {default: 'FULL'})")
    with neo4j.GraphDatabase.driver(server.bolt_uri, auth=("eve", "secret")) as driver:
        for name in ("dropDB", "dropAllVertex"):
            with pytest.raises(neo4j.exceptions.Forbidden, match="admin procedure"):
                driver.execute_query(f"CALL db.{name}()")


def test_config_update(run):
    run("CALL dbms.config.update({durable: true, optimistic_txn: true, enable_audit_log: true})")
    with pytest.raises(neo4j.exceptions.Neo4jError, match="set it in lgraph.json"):
        run("CALL dbms.config.update({enable_audit_log: false})")


def test_allowed_hosts(run, server):
    def logs_in(source):
        hello = bytes([0xB1, bolt.HELLO]) + bolt.pack(
            {"user_agent": "test", "scheme": "basic", "principal": AUTH[0], "credentials": AUTH[1]}
        )
        with socket.create_connection(server.address, 30, (source, 0)) as connection:
            answers = connection.makefile("rb")
            connection.sendall(bolt.MAGIC + bytes([0, 0, 4, 4]) + bytes(12))
            answers.read(4)
            connection.sendall(len(hello).to_bytes(2, "big") + hello + bytes(2))
            while (size := answers.read(2)) == bytes(2):  # keep-alives
                pass
            return answers.read(int.from_bytes(size, "big"))[1] == bolt.SUCCESS

    assert logs_in("127.0.0.8")
    run("CALL dbms.security.addAllowedHosts('127.0.0.7')")
    assert [logs_in(f"127.0.0.{last}") for last in (1, 7, 8)] == [True, True, False]


def test_members_with_different_dialects_hold_the_same_graph(cluster):
    cluster.wait_serving()
    member = cluster.followers()[0]
    member.stop()
    member.config["dialect"] = "tugraph"
    member.write_config()
    member.start().wait_serving()
    wait_for(lambda: cluster.leader().write(f"CALL db.bolt.transferRaftLeader({member.node_id})") == [], "a transfer")
    wait_for(lambda: cluster.leader() is member, "the member leads")
    for statement in (
        LABEL,
        "CALL db.addEdgeIndex('k', 'w', false, true)",
        "CALL db.addIndex('p', 'name', false)",
        "UNWIND [1, 2] AS i MERGE (a:p {id: i})-[:k {w: 1}]->(:p {id: 3}) SET a = {name: $long, at: datetime()}",
        "MATCH (n:p {id: 1}) DELETE n",
    ):
        member.write(statement, {"long": "x" * 20000})
    cluster.wait_applied()
    assert len({s.raft_status()["stateSums"] for s in cluster.alive()}) == 1
    assert all(s.query("MATCH (a)-->() RETURN a.id") == [{"a.id": 2}] for s in cluster.alive())


def test_a_removed_member_is_not_unreachable(cluster):
    def unreachable(member):
        with urllib.request.urlopen(f"http://{member.host}:{member.config['port']}/metrics", timeout=10) as answer:
            return b"\ngraft_members_unreachable 0" not in answer.read()

    cluster.wait_serving()
    lost = cluster.followers()[0]
    lost.kill()
    wait_for(lambda: all(map(unreachable, cluster.alive())), "both miss the member")
    cluster.leader().write(f"CALL db.bolt.removeRaftNode({lost.node_id})")
    wait_for(lambda: not any(map(unreachable, cluster.alive())), "neither misses it")
    assert "2, all reachable" in cluster.leader().command("-d", "status").stdout


@pytest.mark.parametrize("dialect, name", [(None, "Ann"), ("cypher", None), ("tugraph", "Ann")])
def test_a_typed_label_gets_no_meaning_that_nobody_has_chosen(tmp_path, dialect, name):
    with Server.standalone(tmp_path, **({"dialect": dialect} if dialect else {})) as server:
        server.wait_serving().write(
            "CALL db.createVertexLabel('p', 'id', 'id', 'INT64', false, 'name', 'STRING', true, 'at', 'DATETIME', true)"
        )
        server.write("CREATE (:p {id: 1, name: 'Ann'}), (:Other {name: 'Bob'})")
        server.write("MATCH (n:Other) WHERE n.at < datetime() OR true SET n = {id: 1}")
        for text in ("MATCH (n:p) SET n = {id: 1}", "MATCH (n:p) WHERE n.at < datetime() RETURN n"):
            if dialect:
                server.write(text)
                continue
            with pytest.raises(neo4j.exceptions.ClientError, match='"tugraph".*"cypher"'):
                server.write(text)
        assert server.write("MATCH (n:p) RETURN n.name AS name")[0]["name"] == name
