"""Transactions of up to 60 MB alongside small writes: writers of other data do not wait, and no leader is deposed because of
them. bench/pauses.py measures the waits, and counts elections with the default timeout."""

import itertools
import re
import threading
import urllib.request

import neo4j
import pytest
from harness import CLEAN_EXIT, Server, wait_for
from write_load import Writes

TEXT = "x" * 1000
LARGE = "UNWIND range(1, $n) AS i CREATE (:big {of: $of, number: i, text: $text})"


def write_large(server, megabytes, of):
    with server.driver() as driver, driver.session() as session:
        session.run(LARGE, n=megabytes * 1000, of=of, text=TEXT).consume()


def count(server, of):
    return server.query("MATCH (n:big {of: $of}) RETURN count(n) AS n", {"of": of})[0]["n"]


def taken(server, route):
    with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as answer:
        return int(re.search(rf'^graft_write_routes_total{{route="{route}"}} (\d+)', answer.read().decode(), re.M)[1])


def equal_sums(cluster):
    cluster.wait_applied(120)
    return len({str(s.raft_status()["stateSums"]) for s in cluster.alive()}) == 1


def start_writers(cluster):
    leader = cluster.leader()
    leader.write("CREATE (:big {of: 'nobody', number: 0, text: ''}), (:small {id: 0})")  # create the names
    ids = itertools.count(1)
    threads = [Writes(cluster, "CREATE (:small {id: $id})", ids) for _ in range(2)]
    for thread in threads:
        thread.start()
    wait_for(lambda: all(len(t.took) > 20 for t in threads), "they write")
    return threads


@pytest.fixture
def writers(cluster):
    return start_writers(cluster)


@pytest.mark.heavy
@pytest.mark.timeout(300)
def test_sixty_megabytes_beside_small_writes(cluster):
    writers = start_writers(cluster)
    leader = cluster.leader()
    term = leader.raft_status()["term"]
    write_large(leader, 60, "all three")
    next(s for s in cluster.servers.values() if s is not leader).kill()
    write_large(leader, 20, "two of three")
    took = [seconds for writer in writers for seconds in writer.finish()]
    assert leader.raft_status()["term"] == term
    assert count(leader, "all three") == 60_000 and count(leader, "two of three") == 20_000
    assert leader.query("MATCH (n:small) RETURN count(n) AS n")[0]["n"] == len(took) + 1
    assert equal_sums(cluster)


SHAPES = {
    "400,000 nodes and relationships": ["CREATE (h:hub) WITH h UNWIND range(1, 400000) AS i CREATE (h)-[:R]->(:leaf)"],
    "800,000 properties": ["MATCH (n:leaf) SET n.flag = true, n.at = 'today'"],
    "deleting a hub": ["MATCH (h:hub) DETACH DELETE h"],
    "deleting 400,000 nodes": ["MATCH (n:leaf) DELETE n"],
    "50 MB and an index": ["CREATE INDEX FOR (n:other) ON (n.number)", LARGE],
    "20 MB and a constraint": [
        "CREATE CONSTRAINT FOR (n:keyed) REQUIRE n.id IS UNIQUE",
        "UNWIND range(1, 20000) AS i CREATE (:keyed {id: i, text: $text})",
    ],
}


@pytest.mark.timeout(300)
@pytest.mark.slow
def test_large_transactions_of_other_shapes(cluster):
    writers = start_writers(cluster)
    leader = cluster.leader()
    term = leader.raft_status()["term"]
    with leader.driver() as driver, driver.session() as session:
        for shape, statements in SHAPES.items():
            with session.begin_transaction() as transaction:
                for statement in statements:
                    transaction.run(statement, n=50_000, of=shape, text=TEXT).consume()
            cluster.wait_applied(120)
    for writer in writers:
        writer.finish()
    assert leader.raft_status()["term"] == term
    assert count(leader, "50 MB and an index") == 50_000
    assert leader.query("MATCH (n:leaf|hub) RETURN count(n) AS n") == [{"n": 0}]
    assert equal_sums(cluster)
    assert taken(leader, "parts_replayed_on_lane") == 0


@pytest.mark.parametrize("meanwhile", ["CREATE INDEX FOR (n:late) ON (n.number)", LARGE], ids=["index", "large"])
def test_a_worker_replays_what_needs_the_order_of_the_log(cluster, writers, meanwhile):
    leader = cluster.leader()
    leader.write("CREATE (n:late) DELETE n")  # create the name
    with leader.driver() as driver, driver.session() as session, session.begin_transaction() as transaction:
        transaction.run(
            "UNWIND range(1, 20000) AS i CREATE (n:late {text: $text}) SET n.number = i", text=TEXT
        ).consume()
        leader.write(meanwhile, {"n": 3000, "of": "meanwhile", "text": TEXT})
    for writer in writers:
        writer.finish()
    assert leader.query("MATCH (n:late) WHERE n.number > 0 RETURN count(n) AS n") == [{"n": 20_000}]
    assert taken(leader, "parts_replayed_on_worker") > 0
    assert equal_sums(cluster)
    assert taken(leader, "parts_replayed_on_lane") == 0


def test_an_update_of_all_nodes_beside_updates_of_another_property(cluster):
    leader = cluster.leader()
    leader.write("CREATE (:counter {n: 0}) WITH 1 AS one UNWIND range(1, 150000) AS i CREATE ()")
    writer = Writes(cluster, "MATCH (c:counter) SET c.n = c.n + 1", itertools.count())
    writer.start()
    wait_for(lambda: writer.took, "it writes")
    leader.write("MATCH (n) SET n.flag = true, n.at = 'today'")
    expected = {"flags": 150_001, "n": len(writer.finish())}
    assert leader.query("MATCH (n) RETURN count(n.flag) AS flags, sum(n.n) AS n") == [expected]
    assert equal_sums(cluster)


@pytest.mark.timeout(300)
@pytest.mark.slow
@pytest.mark.sanitized
def test_an_update_of_all_nodes_beside_writers_that_create_nodes(cluster):
    writers = start_writers(cluster)
    leader = cluster.leader()
    term = leader.raft_status()["term"]
    nodes = 30_000 if CLEAN_EXIT else 800_000  # sanitizers are slow
    leader.write(f"UNWIND range(1, {nodes}) AS i CALL (i) {{ CREATE (:old) }} IN TRANSACTIONS OF 20000 ROWS")
    with leader.driver() as driver, driver.session() as session:
        result = session.run("MATCH (n) SET n.flag = true, n.at = 'today' RETURN count(*)")
        changed, summary = result.single()[0], result.consume()
    for writer in writers:
        writer.finish()
    assert summary.counters.properties_set == 2 * changed
    assert leader.query("MATCH (n) RETURN count(n.flag) AS n") == [{"n": changed}]
    # Ids grow in the order of the commits: the update has exactly the nodes before it.
    flags = [row["flag"] for row in leader.query("MATCH (n:small) RETURN n.flag AS flag ORDER BY id(n)")]
    assert flags == sorted(flags, key=lambda flag: flag is None)
    assert leader.raft_status()["term"] == term
    assert equal_sums(cluster)


@pytest.mark.parametrize("kind", ["autocommit", "explicit", "batches"])
@pytest.mark.slow
def test_a_small_but_costly_transaction_is_not_replayed_on_the_lane(tmp_path, kind):
    create = "UNWIND range(1, 300) AS i CREATE (n)-[:R]->(n)"  # each is counted once for each label
    statement = "MATCH (n:L1) " + (f"CALL (n) {{ {create} }} IN TRANSACTIONS" if kind == "batches" else create)
    with Server.standalone(tmp_path) as server, server.wait_serving().driver() as driver:
        server.write("CREATE (:$([i IN range(1, 20000) | 'L' + i]))")
        before = taken(server, "parts")
        driver.execute_query(statement) if kind == "explicit" else server.write(statement)
        assert taken(server, "parts") == before + 1 and taken(server, "parts_replayed_on_lane") == 0


REMOVALS = ["SET n.text = 'short'", "REMOVE n.text", "SET n = {}", "DELETE n"]


@pytest.mark.parametrize("explicit", [False, True], ids=["autocommit", "explicit"])
def test_removing_a_long_value_is_a_large_transaction(tmp_path, explicit):
    with Server.standalone(tmp_path) as server, server.wait_serving().driver() as driver:
        run = driver.execute_query if explicit else server.write
        for removal in REMOVALS:
            server.write("CREATE (:long {text: $text})", {"text": "x" * 3_000_000})
            before = taken(server, "parts")
            run(f"MATCH (n:long) REMOVE n:long {removal}")
            assert taken(server, "parts") == before + 1, removal
        assert server.query("MATCH (n) RETURN count(n) AS n, collect(n.text) AS t") == [{"n": 3, "t": ["short"]}]


@pytest.mark.timeout(300)
@pytest.mark.slow
def test_removing_a_huge_value_beside_small_writes(cluster):
    writers = start_writers(cluster)
    leader = cluster.leader()
    term = leader.raft_status()["term"]
    text = "x" * 50_000_000
    for removal in REMOVALS:
        leader.write("CREATE (:huge {text: $text})", {"text": text})
        cluster.wait_applied(120)
        leader.write(f"MATCH (n:huge) REMOVE n:huge {removal}")
    for writer in writers:
        writer.finish()
    assert leader.raft_status()["term"] == term
    assert equal_sums(cluster)
    assert taken(leader, "parts_replayed_on_lane") == 0


@pytest.mark.heavy
def test_unique_values_beside_writers_of_other_values(cluster, writers):
    leader = cluster.leader()
    leader.write("CREATE CONSTRAINT FOR (n:small) REQUIRE n.id IS UNIQUE")
    leader.write("UNWIND range(1, 100000) AS i MERGE (n:small {id: -i}) SET n.text = $text", {"text": TEXT[:200]})
    for writer in writers:
        writer.finish()
    assert leader.query("MATCH (n:small) WHERE n.id < 0 RETURN count(n) AS n") == [{"n": 100_000}]
    assert equal_sums(cluster)
    assert taken(leader, "parts_replayed_on_lane") == 0


@pytest.mark.slow
def test_long_texts_are_indexed_beside_small_writes(cluster, writers):
    leader = cluster.leader()
    text = " ".join(f"w{i}" for i in range(200_000))
    leader.write("UNWIND range(1, 100) AS i CREATE (:doc {text: $text})", {"text": text[:20_000]})
    for statement, found in [
        ("CREATE FULLTEXT INDEX docs FOR (d:doc) ON EACH [d.text]", 100),
        ("CREATE (:doc:long {text: $text})", 101),
        ("MATCH (d:long) REMOVE d:doc", 100),
        ("MATCH (d:doc) DELETE d", 0),
    ]:
        leader.write(statement, {"text": text})
        leader.write("CALL db.awaitIndexes(120)")
        assert len(leader.query("CALL db.index.fulltext.queryNodes('docs', 'w7') YIELD score RETURN score")) == found
    for writer in writers:
        writer.finish()
    assert equal_sums(cluster)


@pytest.mark.heavy
@pytest.mark.timeout(300)
def test_a_leader_killed_in_the_middle_leaves_all_or_nothing(cluster):
    cluster.leader().write("CREATE (:big {of: 'nobody', number: 0, text: ''})")
    for round_number in range(3):
        leader = cluster.leader()
        of, told = f"round {round_number}", []

        def write(leader=leader, of=of, told=told):
            try:
                write_large(leader, 30, of)
                told.append("committed")
            except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError) as error:
                told.append(repr(error))

        before = leader.raft_status()["commit"]
        thread = threading.Thread(target=write)
        thread.start()
        wait_for(
            lambda: leader.raft_status()["commit"] >= before + 5 + 10 * round_number or told,
            "parts are on their way",
            60,
        )
        leader.kill()
        thread.join(60)
        new_leader = cluster.leader(30)
        new_leader.write("CREATE (:small {id: 0})")  # no transaction of the old term is open after this
        found = count(new_leader, of)
        assert found in (0, 30_000), told
        assert found == 30_000 or told != ["committed"]
        leader.start()
        commit = new_leader.raft_status()["commit"]
        wait_for(lambda: leader.raft_status()["applied"] >= commit, "it is back", 60)
        assert equal_sums(cluster)
