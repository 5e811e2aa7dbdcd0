"""Planned handovers and stops while clients are at work. The simulator's workload `handovers` has more statements."""

import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import wait_for
from test_changes import wait_for_format

# The batches are slow until the test creates a Release node, and would otherwise outlast the test.
BATCHES = (
    "UNWIND range(1, 400) AS i CALL (i) { OPTIONAL MATCH (r:Release) WHERE r.batches >= i "
    "CALL apoc.util.sleep(CASE WHEN r IS NULL THEN 250 ELSE 0 END) CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW"
)


def batches(server):
    return server.write("MATCH (b:Batch) RETURN count(b) AS n")[0]["n"]


def transfer(leader, successor):
    leader.write("CALL db.bolt.transferRaftLeader($id)", {"id": successor.node_id})


def remove(leader, _):
    leader.write("CALL db.bolt.removeRaftNode($id)", {"id": leader.node_id})


def prefer(_, successor):
    successor.stop()
    successor.config["leader_priority"] = 2
    successor.write_config()
    successor.start()


@pytest.mark.parametrize("cause", [transfer, remove, prefer])
def test_a_handover_waits_for_batches_while_others_write(cluster, cause):
    cluster.wait_serving()
    leader, (successor, other) = cluster.leader(), cluster.followers()
    with ThreadPoolExecutor() as pool, other.driver() as driver:
        running = pool.submit(other.write, BATCHES)
        wait_for(lambda: batches(leader), "the first batch")
        caused = pool.submit(cause, leader, successor)
        wait_for(lambda: "waits for running work" in leader.console(), "the handover is due", 60)
        seen = batches(leader)
        wait_for(lambda: batches(leader) > seen + 3, "the batches go on", interval=0.2)
        driver.execute_query("CREATE (:Release {batches: 400})")
        running.result(), caused.result()
    wait_for(lambda: other.raft_status()["lead"] not in (0, leader.node_id), "another member leads", 60)
    assert batches(other) == 400


def test_a_forgotten_transaction_does_not_prevent_a_transfer(cluster):
    cluster.wait_serving()
    leader = cluster.leader()
    with cluster.driver() as driver, driver.session(database="default") as session:
        forgotten = session.begin_transaction()
        forgotten.run("CREATE (:Batch)").consume()
        transfer(leader, cluster.followers()[0])
        with pytest.raises(neo4j.exceptions.Neo4jError, match="idle while") as raised:
            forgotten.commit()
    assert raised.value.is_retryable() and batches(leader) == 0


def test_a_waiting_consumer_holds_up_neither_a_transfer_nor_a_stop(cluster):
    wait_for_format(cluster)
    first, second = cluster.leader(), cluster.followers()[0]
    first.write("CREATE DATABASE sales OPTIONS {txLogEnrichment: 'DIFF'} WAIT")

    def consume(server, cursor):
        with server.driver() as driver, driver.session(database="sales") as session, session.begin_transaction() as tx:
            return tx.run("CALL db.cdc.wait($cursor, [], 100)", cursor=cursor).data()

    def start_consumer(pool, server):
        consumer = pool.submit(consume, server, server.write("USE sales CALL db.cdc.current()")[0]["id"])
        wait_for(lambda: server.query("SHOW TRANSACTIONS WHERE currentQuery STARTS WITH 'CALL db.cdc.wait'"), "a wait")
        return consumer

    with ThreadPoolExecutor() as pool:
        consumer = start_consumer(pool, first)
        transfer(first, second)
        second.write("USE sales CREATE ()")
        assert len(consumer.result()) == 1
        consumer = start_consumer(pool, second)
        assert second.stop(50) == 0
        assert consumer.result() == []


def test_a_polled_member_fails_its_health_check_and_goes_on_serving(cluster):
    cluster.wait_serving()
    member = cluster.followers()[0]
    answers = []

    def poll():
        try:
            with urllib.request.urlopen(f"http://{member.host}:{member.config['port']}/health/current") as answer:
                answers.append(answer.read().decode())
        except urllib.error.HTTPError as error:
            answers.append(error.read().decode())
        return answers[-1]

    wait_for(lambda: poll() and len(answers) >= 3, "three polls", interval=3)
    member.process.terminate()
    wait_for(lambda: "stopping" in poll(), "the check fails")
    assert member.write("CREATE () RETURN 1 AS n") == [{"n": 1}]
    assert member.process.wait(60) == 0
    assert "until health checks have noticed" in member.console()
