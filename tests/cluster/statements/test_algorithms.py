"""Projections and algorithms on three members: found from everywhere, written by the leader, within rights and limits."""

import concurrent.futures

import neo4j
import neo4j.exceptions
import pytest
from harness import Cluster, Server, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

NODES = 12_000  # more than one batch of a write, and than one answer between members
RING = f"""UNWIND range(0, {NODES - 1}) AS i CREATE (n:N {{i: i}}) WITH collect(n) AS nodes
UNWIND range(0, size(nodes) - 1) AS i WITH nodes[i] AS a, nodes[(i + 1) % size(nodes)] AS b CREATE (a)-[:R {{w: 2}}]->(b)"""
ENDLESS = "CALL gds.node2vec.stream($graph, {jobId: $job, embeddingDimension: 2, iterations: 1000000})"


@pytest.fixture(scope="module")
def ring(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("algorithms")) as cluster:
        cluster.wait_serving()
        cluster.leader().write(RING)
        cluster.wait_applied()
        yield cluster


def test_a_projection_is_found_from_every_member(ring):
    ring.followers()[0].query("CALL gds.graph.project('found', 'N', {R: {properties: 'w'}})")
    for server in ring.alive():
        assert server.query("RETURN gds.graph.exists('found') AS x") == [{"x": True}]
        assert server.query("CALL gds.graph.list('found') YIELD nodeCount") == [{"nodeCount": NODES}]
        degrees = (
            "CALL gds.degree.stream('found', {relationshipWeightProperty: 'w'}) YIELD score RETURN sum(score) AS x"
        )
        assert server.query(degrees) == [{"x": 2.0 * NODES}]
        assert server.query("CALL gds.degree.stream('found') YIELD score RETURN score LIMIT 1") == [{"score": 1.0}]
        path = """MATCH (a:N {i: 0}), (b:N {i: 3})
            CALL gds.shortestPath.dijkstra.stream('found', {sourceNode: a, targetNode: b}) YIELD path
            RETURN path"""
        with server.driver() as driver:
            found = driver.execute_query(path, routing_="r").records[0]["path"]
        steps = [(r.start_node["i"], r.type, r["cost"], r.end_node["i"]) for r in found]
        assert steps == [(i, "PATH_0", 1.0, i + 1) for i in range(3)]
        with pytest.raises(neo4j.exceptions.ClientError, match="'found' already exists"):
            server.query("CALL gds.graph.project('found', 'N', 'R')")
        with pytest.raises(neo4j.exceptions.ClientError, match="Unexpected configuration key: nope"):
            server.query("CALL gds.wcc.stats('found', {nope: 1})")
    ring.leader().query("CALL gds.graph.drop('found')")
    for server in ring.alive():
        with pytest.raises(neo4j.exceptions.ClientError, match="`found` does not exist"):
            server.query("CALL gds.wcc.stats('found')")


def test_the_leader_writes_what_another_member_computes(ring):
    ring.followers()[1].query("CALL gds.graph.project('written', 'N', 'R')")
    with ring.driver() as driver:
        driver.execute_query("CALL gds.wcc.mutate('written', {mutateProperty: 'c'})")
        in_transaction = driver.execute_query("CALL gds.graph.nodeProperties.write('written', 'c')")
        assert in_transaction.records[0]["propertiesWritten"] == NODES
        with driver.session() as session:
            in_batches = session.run("CALL gds.degree.write('written', {writeProperty: 'd'})").single()
            assert in_batches["nodePropertiesWritten"] == NODES
            assert session.run("MATCH (n:N) RETURN count(n.c), sum(n.d)").values() == [[NODES, float(NODES)]]


def test_a_part_is_made_where_its_source_is(ring):
    holder, asked = ring.followers()
    holder.query("CALL gds.graph.project('whole', {N: {properties: 'i'}}, 'R')")
    part = "CALL gds.graph.filter($name, 'whole', 'n.i < 10', '*') YIELD relationshipCount"
    assert asked.query(part, {"name": "part"}) == [{"relationshipCount": 9}]
    asked.query("CALL gds.graph.generate('taken', 2, 1)")
    with pytest.raises(neo4j.exceptions.ClientError, match="'taken' already exists"):
        ring.leader().query(part, {"name": "taken"})
    sample = "CALL gds.alpha.graph.sample.rwr('half', 'part', {samplingRatio: 0.5}) YIELD nodeCount"
    assert asked.query(sample) == [{"nodeCount": 5}]
    with ring.driver() as driver:
        driver.execute_query("CALL gds.graph.nodeLabel.write('half', 'Sampled', {nodeFilter: '*'})")
        assert driver.execute_query("MATCH (n:Sampled) RETURN count(n)").records[0][0] == 5


@pytest.mark.parametrize(
    "call",
    [
        "randomWalk.stats(null, {walksPerNode: 2000000000})",
        "kmeans.stats(null, {nodeLabels: ['N'], nodeProperty: 'i', numberOfRestarts: 2000000000})",
    ],
)
def test_the_time_limit_ends_a_kernel(ring, call):
    with (
        ring.leader().driver() as driver,
        driver.session() as session,
        pytest.raises(neo4j.exceptions.Neo4jError, match="TimedOut"),
    ):
        session.run(neo4j.Query("CALL gds." + call, timeout=0.5)).consume()


def test_a_statement_that_is_run_again_projects_once(ring):
    with ring.driver() as driver, driver.session() as session:
        session.run("CREATE (:Counter {n: 0})").consume()
        with session.begin_transaction() as transaction:
            transaction.run(
                "CALL gds.graph.project('once', 'Counter', '*') YIELD nodeCount MATCH (c:Counter) SET c.n = c.n + nodeCount"
            ).consume()
            ring.leader().write("MATCH (c:Counter) SET c.n = c.n + 10")
        assert session.run("MATCH (c:Counter) RETURN c.n, gds.graph.exists('once')").values() == [[11, True]]


def test_a_projection_is_its_users_and_goes_with_the_rights(ring):
    leader, holder = ring.leader(), ring.followers()[0]
    for command in (
        "CREATE USER bob SET PASSWORD 'secret password' CHANGE NOT REQUIRED",
        "CREATE ROLE analyst AS COPY OF reader",
        "GRANT ROLE analyst TO bob",
    ):
        leader.write(command)
    ring.wait_applied()

    def as_bob(server, text):
        with (
            neo4j.GraphDatabase.driver(server.bolt_uri, auth=("bob", "secret password")) as bob,
            bob.session() as session,
        ):
            return session.run(text).value()

    as_bob(holder, "CALL gds.graph.project('bobs', 'N', 'R')")
    assert as_bob(leader, "CALL gds.graph.list() YIELD graphName") == ["bobs"]
    assert holder.query("RETURN gds.graph.exists('bobs') AS x") == [{"x": False}]
    with pytest.raises(neo4j.exceptions.Forbidden):
        as_bob(leader, "CALL gds.degree.write('bobs', {writeProperty: 'd'})")
    with pytest.raises(neo4j.exceptions.Forbidden):
        as_bob(leader, "CALL gds.graph.nodeLabel.write('bobs', 'N2', {nodeFilter: '*'})")
    older_name = "CALL gds.alpha.scc.stats('bobs') YIELD componentCount"
    assert as_bob(holder, older_name) == [1]
    leader.write("DENY EXECUTE PROCEDURE gds.scc.* ON DBMS TO analyst")
    ring.wait_applied()
    with pytest.raises(neo4j.exceptions.Forbidden):
        as_bob(holder, older_name)
    leader.write("DENY TRAVERSE ON GRAPH * RELATIONSHIPS R TO analyst")
    ring.wait_applied()
    assert as_bob(leader, "RETURN gds.graph.exists('bobs')") == [False]


def test_a_projection_belongs_to_its_database(ring):
    leader, holder = ring.leader(), ring.followers()[0]
    leader.write("CREATE DATABASE other")
    ring.wait_applied()
    holder.query("RETURN gds.graph.project('elsewhere', 1, 2)", database="other")
    exists = "RETURN gds.graph.exists('elsewhere') AS x"
    assert leader.query(exists, database="other") == [{"x": True}]
    assert leader.query(exists) == [{"x": False}]
    leader.write("DROP DATABASE other")
    leader.write("CREATE DATABASE other")
    ring.wait_applied()
    assert leader.query(exists, database="other") == [{"x": False}]


def test_progress_is_listed_everywhere_and_terminate_reaches_the_computing_member(ring):
    holder, asked = ring.followers()
    holder.query("CALL gds.graph.project('long', 'N', 'R')")

    def jobs():
        return ring.leader().query("CALL gds.listProgress() YIELD jobId, taskName, status")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(asked.query, ENDLESS, {"graph": "long", "job": "j1"})
        try:
            assert wait_for(jobs, "the job is listed") == [{"jobId": "j1", "taskName": "node2vec", "status": "RUNNING"}]
        finally:
            asked.query(
                "SHOW TRANSACTIONS YIELD transactionId AS id, currentQuery WHERE currentQuery = $text "
                "TERMINATE TRANSACTIONS id YIELD message RETURN message",
                {"text": ENDLESS},
            )
        with pytest.raises(neo4j.exceptions.Neo4jError, match="terminated"):
            running.result(60)
    wait_for(lambda: not jobs(), "the job has ended")
    with (
        asked.driver() as driver,
        driver.session() as session,
        pytest.raises(neo4j.exceptions.Neo4jError, match="time limit"),
    ):
        session.run(neo4j.Query(ENDLESS, timeout=0.3), graph="long", job="j2").consume()
    wait_for(lambda: not jobs(), "the job has ended")


def test_a_lost_member_is_named(ring):
    holder, asked = ring.followers()
    holder.query("CALL gds.graph.project('lost', 'N', 'R')")
    holder.kill()
    with pytest.raises(neo4j.exceptions.ClientError, match=f"Node {holder.node_id} could not be asked.*restarts"):
        asked.query("CALL gds.wcc.stats('lost')")
    assert asked.query("CALL gds.graph.project('lost', 'N', 'R') YIELD nodeCount") == [{"nodeCount": NODES}]
    holder.start()
    ring.wait_serving()


def test_a_projection_that_would_not_fit_is_refused(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=16) as server:
        server.wait_serving().write("UNWIND range(1, 5000) AS i CREATE (:N)-[:R]->(:N)")
        copies = {f"R{i}": {"type": "R"} for i in range(200)}
        with pytest.raises(neo4j.exceptions.Neo4jError, match=r"projection needs about .*query_memory_mb"):
            server.query("CALL gds.graph.project('large', 'N', $types)", {"types": copies})
        assert server.query("CALL gds.graph.project('large', 'N', 'R') YIELD nodeCount") == [{"nodeCount": 10000}]
