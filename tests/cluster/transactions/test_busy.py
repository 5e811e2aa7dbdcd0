"""Every write commits on a busy graph, and those in its way wait without an error (docs/develop/transactions.md)."""

import base64
import concurrent.futures
import contextlib
import json
import random
import re
import threading
import urllib.request

import neo4j
import pytest
from harness import AUTH, Server, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

USERS = 2000
HARVEST = (
    "MATCH (u:User) WITH u, u.visits AS visits SET u.visits = 0 WITH sum(visits) AS visits "
    "MATCH (t:Total) SET t.visits = t.visits + visits RETURN visits"
)
HARVEST_ONE = "MATCH (t:Total) SET t.visits = t.visits + u.visits SET u.visits = 0"
VISIT = "MATCH (u:User {id: $id}) SET u.visits = u.visits + 1"


def fill(server):
    server.write("CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE")
    server.write(
        f"CREATE (:Total {{visits: 0}}) FOREACH (i IN range(1, {USERS}) | CREATE (:User {{id: i, visits: 0}}))"
    )


def once(driver, text, **parameters):
    """An explicit transaction that the driver does not retry."""
    with driver.session() as session, session.begin_transaction() as transaction:
        return transaction.run(text, parameters).value()


def auto(driver, text, **parameters):
    with driver.session() as session:
        return session.run(text, parameters).value()


def http(server, path, body=None):
    headers = {
        "Content-Type": "application/json",
        "Authorization": "Basic " + base64.b64encode(":".join(AUTH).encode()).decode(),
    }
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://{server.host}:{server.config['port']}{path}", data, headers)
    with urllib.request.urlopen(request) as answer:
        return answer.read().decode()


def over_http(server, text):
    begun = json.loads(http(server, "/db/neo4j/query/v2/tx", {"statement": text}))
    assert "errors" not in json.loads(http(server, f"/db/neo4j/query/v2/tx/{begun['transaction']['id']}/commit", {}))


@contextlib.contextmanager
def traffic(driver):
    """Visits of old and new users, in both kinds of transaction. None may fail, and none may be lost."""
    stop, visits = threading.Event(), []

    def client(run):
        while not stop.is_set():
            if random.random() < 0.3:
                run(driver, "CREATE (:User {id: randomUUID(), visits: 1})")
            else:
                run(driver, VISIT, id=random.randint(1, USERS))
            visits.append(1)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        clients = [pool.submit(client, run) for run in (auto, once)]
        try:
            wait_for(lambda: len(visits) > 10, "the traffic flows")
            yield
        finally:
            stop.set()
        for each in clients:
            each.result()
    assert auto(driver, "MATCH (n:User|Total) RETURN sum(n.visits)") == [len(visits)]


def test_one_statement_commits_in_every_kind_of_transaction(standalone):
    fill(standalone)
    with standalone.driver() as driver, traffic(driver):
        auto(driver, HARVEST)
        once(driver, HARVEST)
        over_http(standalone, HARVEST)
        auto(driver, f"MATCH (u:User) CALL (u) {{ {HARVEST_ONE} }} IN TRANSACTIONS OF 1500 ROWS")
        iterate = "CALL apoc.periodic.iterate('MATCH (u:User) RETURN u', $each, {batchSize: 1500}) YIELD failedBatches RETURN *"
        assert auto(driver, iterate, each=HARVEST_ONE) == [0]
        once(driver, "MATCH (u:User) WITH u LIMIT 1000 SET u.degree = COUNT { (u)--() }")


def test_a_forwarded_statement_commits(cluster):
    fill(cluster.leader())
    with cluster.driver() as routed, cluster.followers()[0].driver() as direct, traffic(routed):
        auto(direct, HARVEST)
        once(direct, HARVEST)


def test_several_statements_commit_by_the_second_retry(standalone):
    fill(standalone)
    attempts = []

    def harvest(transaction):
        attempts.append(1)
        visits = transaction.run("MATCH (u:User) RETURN sum(u.visits)").value()[0]
        transaction.run("MATCH (u:User) SET u.visits = 0").consume()
        transaction.run("MATCH (t:Total) SET t.visits = t.visits + $visits", visits=visits).consume()

    with standalone.driver(initial_retry_delay=0.01) as driver, traffic(driver), driver.session() as session:
        session.execute_write(harvest)
    assert len(attempts) <= 3


def blocked(driver):
    with driver.session() as session:
        return session.run("SHOW TRANSACTIONS YIELD * WHERE status STARTS WITH 'Blocked'").data()


@pytest.fixture
def held(tmp_path):
    """A server, a driver, a pool of threads, and a transaction that has reserved the visits of all users for good."""
    with (
        Server.standalone(tmp_path, reservation_timeout_ms=600_000) as server,
        server.wait_serving().driver() as driver,
        concurrent.futures.ThreadPoolExecutor() as pool,
        driver.session() as session,
    ):
        fill(server)
        holder = session.begin_transaction(metadata={"holds": True})
        holder.run(HARVEST).consume()
        yield server, driver, pool, holder


def holder_name(driver):
    return auto(driver, "SHOW TRANSACTIONS YIELD transactionId, metaData WHERE metaData.holds RETURN transactionId")[0]


def test_only_writers_in_the_way_wait_and_they_are_shown(held):
    server, driver, pool, holder = held
    waiters = [pool.submit(run, driver, VISIT, id=1) for run in (auto, once)]
    wait_for(lambda: len(blocked(driver)) == 2, "both wait")

    for run in auto, once:
        assert run(driver, "MATCH (u:User {id: 1}) RETURN u.visits") == [0]
        run(driver, "MATCH (u:User {id: 1}) SET u.name = 'Ada' CREATE (u)-[:OWNS]->(:Other {visits: 1})")
    auto(driver, "CREATE USER ada SET PASSWORD 'long enough'")
    auto(driver, "CREATE DATABASE other")
    auto(driver, "USE other CREATE (:User {id: 1, visits: 1})")

    name = holder_name(driver)
    for row in blocked(driver):
        assert row["status"] == f"Blocked by: [{name}]" and row["currentQueryStatus"] == "waiting"
        assert row["resourceInformation"]["blockedBy"] == name and row["waitTime"] is not None
    assert auto(driver, "CALL db.bolt.listTransactions() YIELD status").count(f"Blocked by: [{name}]") == 2
    assert float(re.search(r"^graft_write_waits_total (\S+)", http(server, "/metrics"), re.MULTILINE)[1]) >= 2

    holder.commit()
    for waiter in waiters:
        waiter.result(60)
    assert auto(driver, "MATCH (u:User {id: 1}) RETURN u.visits") == [2]


@pytest.mark.parametrize("explicit", [False, True], ids=["autocommit", "explicit"])
def test_a_wait_obeys_its_time_limit_and_terminate(held, explicit):
    _, driver, pool, _ = held

    def visit(timeout=None):
        with driver.session() as session:
            if not explicit:
                return session.run(neo4j.Query(VISIT, timeout=timeout), id=1).consume()
            with session.begin_transaction(timeout=timeout) as transaction:
                return transaction.run(VISIT, id=1).consume()

    with pytest.raises(neo4j.exceptions.Neo4jError, match="TransactionTimedOut"):
        visit(0.3)
    wait_for(lambda: not blocked(driver), "it has left")
    waiter = pool.submit(visit)
    auto(driver, "TERMINATE TRANSACTION $id", id=wait_for(lambda: blocked(driver), "it waits")[0]["transactionId"])
    with pytest.raises(neo4j.exceptions.Neo4jError, match="Terminated"):
        waiter.result(60)

    waiter = pool.submit(visit)
    wait_for(lambda: blocked(driver), "it waits")
    auto(driver, "TERMINATE TRANSACTION $id", id=holder_name(driver))
    waiter.result(60)
    assert auto(driver, "MATCH (u:User {id: 1}) RETURN u.visits") == [1]


def test_a_silent_client_loses_its_reservation_and_nothing_else_is_lost(tmp_path):
    with Server.standalone(tmp_path, reservation_timeout_ms=100) as server, server.wait_serving().driver() as driver:
        fill(server)
        with driver.session() as session:
            silent = session.begin_transaction()
            assert silent.run(HARVEST).value() == [0]
            auto(driver, VISIT, id=1)
            with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
                silent.commit()
        assert auto(driver, "MATCH (u:User) RETURN sum(u.visits)") == [1]


def test_parallel_loaders_see_no_retry(standalone):
    standalone.write("CREATE CONSTRAINT FOR (t:Tag) REQUIRE t.name IS UNIQUE")
    load = (
        "UNWIND $names AS name MERGE (t:Tag {name: name}) MERGE (h:Hub {of: name % 3}) MERGE (t)-[:IN]->(h) "
        "SET t.uses = coalesce(t.uses, 0) + 1"
    )
    batches = [random.Random(i).sample(range(50 * i + 200), 200) for i in range(16)]
    with standalone.driver() as driver, concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda names: once(driver, load, names=names), batches))
    found = standalone.query(
        "MATCH (t:Tag)-->(h:Hub) RETURN count(*) AS tags, sum(t.uses) AS uses, count(DISTINCT h) AS hubs"
    )
    assert found == [{"tags": len(set().union(*batches)), "uses": 16 * 200, "hubs": 3}]


@pytest.mark.parametrize("indexed", [True, False])
def test_the_takers_of_a_queue_see_no_retry_and_no_job_twice(standalone, indexed):
    if indexed:
        standalone.write("CREATE INDEX FOR (j:Job) ON (j.due)")
    standalone.write("UNWIND range(1, 120) AS i CREATE (:Job {due: i, number: i})")
    take = "MATCH (j:Job) WHERE j.due > 0 WITH j ORDER BY j.due LIMIT 1 SET j.due = null RETURN j.number"
    with standalone.driver() as driver, concurrent.futures.ThreadPoolExecutor(8) as pool:
        taken = [job for jobs in pool.map(lambda _: once(driver, take), range(130)) for job in jobs]
    assert sorted(taken) == list(range(1, 121))
