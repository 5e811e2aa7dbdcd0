"""Zones, priorities, and changes of leader that applications do not notice. tests/distance has the long links."""

import threading
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import AUTH, Cluster, wait_for


def health(server):
    return {row["node_id"]: row for row in server.query("CALL db.bolt.listRaftHealth()")}


def restart(server, **keys):
    server.stop()
    server.config.update(keys)
    server.write_config()
    server.start().wait_serving()
    wait_for(lambda: "ready" in server.command("-d", "status").stdout.splitlines()[0], "the member is ready")


def test_reads_stay_in_their_zone_and_the_highest_priority_leads(tmp_path):
    with Cluster(tmp_path, zone="west") as cluster:
        first, east = cluster.leader(), cluster.followers()[0]
        restart(east, zone="east", leader_priority=5)
        wait_for(lambda: cluster.leader() is east, "the member with the highest priority leads")
        seen = wait_for(lambda: (row := health(first)[east.node_id])["fsync_ms"] is not None and row, "an fsync time")
        assert (seen["zone"], seen["leader_priority"]) == ("east", 5) and seen["round_trip_ms"] > 0
        for key in "zone", "policy":
            with neo4j.GraphDatabase.driver(
                f"{first.bolt_uri.replace('bolt', 'neo4j')}?{key}=east", auth=AUTH
            ) as driver:
                wait_for(
                    lambda: all(
                        driver.execute_query("RETURN 1", routing_="r").summary.server.address[0] == east.host
                        for _ in range(5)
                    ),
                    "reads go to the zone",
                )


def test_a_killed_leader_is_replaced_without_an_election_timeout(tmp_path):
    with Cluster(tmp_path) as cluster:
        for server in [*cluster.followers(), cluster.leader()]:
            restart(server, bolt_raft_election_tick=10_000)  # 200 s, far beyond the deadlines below
        cluster.leader().write("CREATE (:Before)")
        cluster.wait_applied()
        cluster.leader().kill()
        assert cluster.leader().write("MATCH (n:Before) SET n.after = true RETURN count(n) AS n")[0]["n"] == 1


@pytest.mark.heavy
def test_a_rolling_restart_fails_no_auto_commit_statement(tmp_path):
    with Cluster(tmp_path) as cluster, ThreadPoolExecutor() as pool:
        over = threading.Event()

        def write_and_read(driver):
            written = 0
            while not over.wait(0.01):
                with driver.session(database="default") as session:
                    session.run("CREATE (:W)").consume()
                    written += 1
                    bookmarks = session.last_bookmarks()
                with driver.session(database="default", default_access_mode="READ", bookmarks=bookmarks) as session:
                    assert session.run("MATCH (w:W) RETURN count(w)").single()[0] == written
            return written

        with cluster.driver() as driver:
            application = pool.submit(write_and_read, driver)
            try:
                for server in [*cluster.followers(), cluster.leader()]:
                    restart(server)
            finally:
                over.set()
            assert application.result() > 0


def test_a_stopping_leader_finishes_its_long_requests(cluster):
    leader = cluster.leader()
    # The batches are slow until the test commits its own transaction, and would otherwise outlast the stop.
    slowly = (
        "UNWIND range(1, 200) AS i CALL (i) { OPTIONAL MATCH (l:Long) WHERE l.releases >= i "
        "CALL apoc.util.sleep(CASE WHEN l IS NULL THEN 500 ELSE 0 END) CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW"
    )
    count = "MATCH (b:Batch) RETURN count(b) AS n"
    with ThreadPoolExecutor() as pool, cluster.driver() as driver, driver.session() as session:
        batches = pool.submit(leader.write, slowly)
        wait_for(lambda: leader.query(count)[0]["n"], "the first batch")
        with session.begin_transaction() as transaction:
            transaction.run("CREATE (:Long {releases: 200})").consume()
            stopped = pool.submit(leader.stop, 90)
            for _ in range(70):  # the long transaction under test
                transaction.run("CALL apoc.util.sleep(100)").consume()
            assert not batches.done() and not stopped.done()
        batches.result(), stopped.result()
        assert driver.execute_query("MATCH (n:Batch|Long) RETURN count(n)").records[0][0] == 201


def test_a_follower_keeps_the_replies_of_forwarded_requests_in_order(tmp_path):
    with (
        Cluster(tmp_path) as cluster,
        cluster.followers()[0].driver() as driver,
        driver.session(database="default") as session,
    ):
        session.begin_transaction().rollback()
        session.begin_transaction().commit()
        with pytest.raises(neo4j.exceptions.ClientError, match="zero"), session.begin_transaction() as tx:
            tx.run("UNWIND [1, 0] AS i CREATE (:A {i: 1 / i})").consume()
        with pytest.raises(neo4j.exceptions.ClientError, match="zero"):
            session.run(
                "UNWIND [2, 1, 0, 3] AS i CALL (i) { CREATE (:A {i: 6 / i}) } IN TRANSACTIONS OF 1 ROW"
            ).consume()
        assert session.execute_write(lambda tx: tx.run("MATCH (a:A) RETURN a.i ORDER BY a.i").value()) == [3, 6]
