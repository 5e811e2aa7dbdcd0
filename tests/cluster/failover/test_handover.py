"""Planned handovers and stops while clients are at work. The simulator's workload `handovers` has more statements."""

import contextlib
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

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


def nested_read(driver, tx, pause):
    tx.run("CREATE (:Batch {nested: 'read'})").consume()
    driver.execute_query("MATCH (r:Release) RETURN r", database_="default")


def nested_write(driver, tx, pause):
    tx.run("CREATE (:Batch {writes: true})").consume()
    driver.execute_query("CREATE (:Log)", database_="default")
    pause(0.05)


def load_and_save(driver, tx, pause):
    tx.run("MATCH (s:Setting) RETURN s").consume()
    pause(0.4)
    tx.run("CREATE (:Batch)").consume()


def late_start(driver, tx, pause):
    pause(0.5)
    tx.run("CREATE (:Batch {late: true})").consume()


def only_reads(driver, tx, pause):
    before = tx.run("MATCH (b:Batch) RETURN count(b)").value()
    pause(1)
    assert tx.run("MATCH (b:Batch) RETURN count(b)").value() == before


@contextlib.contextmanager
def working_clients(driver, server):
    """Twenty clients whose transactions are never retried. Each commits before and after the block."""
    kinds = [nested_read, nested_write, load_and_save, late_start, only_reads] * 4
    stop, commits = threading.Event(), [0] * len(kinds)

    def work(number):
        while not stop.wait(0.02):
            with driver.session(database="default") as session, session.begin_transaction() as tx:
                kinds[number](driver, tx, stop.wait)
            commits[number] += 1

    def await_commits():
        seen = list(commits)
        wait_for(lambda: any(c.done() for c in clients) or all(map(int.__gt__, commits, seen)), "all clients commit")

    with ThreadPoolExecutor(len(kinds)) as pool:
        clients = [pool.submit(work, number) for number in range(len(kinds))]
        try:
            await_commits()
            yield
            await_commits()
        finally:
            stop.set()
        for client in clients:
            client.result()
    assert batches(server) == sum(n for n, kind in zip(commits, kinds, strict=True) if kind is not only_reads)


@pytest.mark.parametrize("route", ["routing", "leader", "successor", pytest.param("other", marks=pytest.mark.races)])
def test_a_transfer_fails_no_working_client(cluster, route):
    leader, (successor, other) = cluster.leader(), cluster.followers()
    leader.write("CREATE (b:Batch:Log {nested: 1, writes: 1, late: 1}) DELETE b")
    target = {"routing": cluster, "leader": leader, "successor": successor, "other": other}[route]
    with target.driver() as driver, working_clients(driver, other):
        transfer(leader, successor)


@pytest.mark.parametrize("cause", [transfer, prefer])
def test_reads_hold_up_no_handover_and_finish_on_their_own_version(cluster, cause):
    cluster.wait_serving()
    leader, (successor, other) = cluster.leader(), cluster.followers()
    endless, count = "CALL apoc.util.sleep(600000) RETURN 1", "MATCH (b:Batch) RETURN count(b)"
    reports = "SHOW TRANSACTIONS YIELD transactionId AS id, currentQuery WHERE currentQuery STARTS WITH 'CALL apoc'"
    with ThreadPoolExecutor() as pool, leader.driver() as driver, driver.session(database="default") as session:
        reader = session.begin_transaction()
        assert reader.run(count).value() == [0]
        pool.submit(driver.execute_query, endless)
        (report,) = wait_for(lambda: leader.query(reports), "the report runs")
        try:
            cause(leader, successor)
            wait_for(lambda: other.raft_status()["lead"] == successor.node_id, "the successor leads", 60)
            assert leader.query(reports) == [report]
        finally:
            leader.query("TERMINATE TRANSACTION $id", {"id": report["id"]})
        other.write("CREATE (:Batch)")
        assert reader.run(count).value() == [0]
        with pytest.raises(neo4j.exceptions.WriteServiceUnavailable) as raised:
            reader.run("CREATE (:Batch)").consume()
    assert raised.value.is_retryable() and batches(other) == 1


def test_a_stop_waits_for_a_client_that_works_through_its_rows(cluster):
    cluster.wait_serving()
    leader, other = cluster.leader(), cluster.followers()[0]
    writes = "UNWIND range(1, 2100) AS i CALL (i) { CREATE (:Batch) } IN TRANSACTIONS OF 100 ROWS RETURN i"
    with leader.driver() as driver, driver.session() as one, driver.session() as two:
        results = [one.run("UNWIND range(1, 2100) AS i RETURN i"), two.run(writes)]
        assert [result.peek()["i"] for result in results] == [1, 1]
        leader.process.terminate()
        silent = "SHOW TRANSACTIONS YIELD elapsedTime WHERE elapsedTime.seconds >= 7 RETURN count(*) AS n"
        wait_for(lambda: leader.query(silent) == [{"n": 2}], "both clients have been silent for longer than 5 s")
        assert [len(result.value()) for result in results] == [2100, 2100]
    assert leader.process.wait(60) == 0 and batches(other) == 2100


def test_a_waiting_consumer_holds_up_neither_a_transfer_nor_a_stop(cluster):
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
