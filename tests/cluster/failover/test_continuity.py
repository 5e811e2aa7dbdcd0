"""An open transaction continues on the next leader, if its earlier answers are still the same."""

import contextlib
import json
import signal
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import Cluster, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

# Like an object mapper, the client learns the new node's id, and uses it in a later statement.
SAVE = "CREATE (n:{label} {{at: datetime(), luck: rand(), key: randomUUID()}}) RETURN elementId(n) AS id, n.at, n.luck, n.key"
LINK = "MATCH (n) WHERE elementId(n) = $id CREATE (n)-[r:HAS]->(:Part) RETURN elementId(r) AS id"
STORED = "MATCH (n)-[r:HAS]->(:Part) WHERE elementId(n) = $id RETURN elementId(n), n.at, n.luck, n.key, elementId(r)"


@contextlib.contextmanager
def running(directory):
    with Cluster(directory, disable_auth=True) as cluster:
        yield cluster


@pytest.fixture
def cluster(tmp_path):
    with running(tmp_path) as started:
        yield started


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with running(tmp_path_factory.mktemp("continuity")) as started:
        yield started


@contextlib.contextmanager
def transaction(target, **keys):
    with (
        target.driver() as driver,
        driver.session(database="default") as session,
        contextlib.closing(session.begin_transaction(**keys)) as tx,
    ):
        yield tx


def hand_over(cluster, successor=None):
    successor = successor or cluster.followers()[0]
    cluster.leader().write("CALL db.bolt.transferRaftLeader($id)", {"id": successor.node_id})
    assert cluster.leader() is successor


@contextlib.contextmanager
def loses_its_leader(words):
    """A driver without a routing table wraps NotALeader."""
    with pytest.raises(neo4j.exceptions.WriteServiceUnavailable) as raised:
        yield
    assert raised.value.is_retryable() and words in raised.value.__context__.message


def stored(cluster, node):
    return [list(row.values()) for row in cluster.leader().write(STORED, {"id": node["id"]})]


def count(cluster, label):
    return cluster.leader().write(f"MATCH (n:{label}) RETURN count(n) AS n")[0]["n"]


@pytest.mark.parametrize("route", ["routing", "leader", "successor", pytest.param("other", marks=pytest.mark.races)])
def test_a_transaction_keeps_its_ids_times_and_random_numbers(shared, route):
    leader, (successor, other) = shared.leader(), shared.followers()
    target = {"routing": shared, "leader": leader, "successor": successor, "other": other}[route]
    with transaction(target) as rival, transaction(target) as tx:
        rival.run(SAVE.format(label=f"Rival_{route}")).consume()  # the next leader may number the names otherwise
        node = tx.run(SAVE.format(label=f"New_{route}")).single()
        rival.rollback()
        hand_over(shared, successor)
        successor.write(f"CREATE (:New_{route}), (:Other)")
        link = tx.run(LINK, id=node["id"]).single()
        hand_over(shared, other)
        hand_over(shared, leader)
        tx.commit()
    assert stored(shared, node) == [[*node.values(), link["id"]]]
    assert count(shared, f"New_{route}") == 2


def test_an_id_stays_valid_if_its_block_is_committed_later(shared):
    with transaction(shared.followers()[1]) as tx:
        node = tx.run(SAVE.format(label="Overtaken")).single()
        shared.leader().write("CREATE (:Overtaken)")
        hand_over(shared)
        tx.run(LINK, id=node["id"]).consume()
        tx.commit()
    assert len(stored(shared, node)) == 1


def test_the_time_of_a_transaction_moves_with_it(shared):
    with transaction(shared.followers()[1]) as tx:
        tx.run("CREATE (:Timed {at: datetime.transaction()})").consume()
        hand_over(shared)
        assert tx.run("MATCH (n:Timed) RETURN n.at = datetime.transaction()").value() == [True]


def test_the_next_leader_knows_which_reads_are_intents(shared):
    load, save = "MATCH (n:Loaded) RETURN n.v", "MATCH (n:Loaded) SET n.v = $v + 1"

    def update():
        with transaction(shared) as tx:
            tx.run(save, v=tx.run(load).single()[0]).consume()
            tx.commit()

    def somebody_waits():
        return shared.leader().query("SHOW TRANSACTIONS YIELD status WHERE status STARTS WITH 'Blocked' RETURN status")

    shared.leader().write("CREATE (:Loaded {v: 0})")
    update()
    hand_over(shared)
    with transaction(shared) as tx, ThreadPoolExecutor(1) as pool:
        seen = tx.run(load).single()[0]
        second = pool.submit(update)
        wait_for(somebody_waits, "the second transaction waits for the intent of the first")
        tx.run(save, v=seen).consume()
        tx.commit()
        second.result(30)
    assert shared.leader().write(load) == [{"n.v": 3}]


def test_arriving_transactions_do_not_wait_for_each_others_intents(shared):
    """The next leader knows that the statement loads in order to save, but not that the shared node is an exception."""
    load = "MATCH (n:Setting {id: $id}) RETURN n.v"
    shared.leader().write("CREATE INDEX FOR (n:Setting) ON (n.id)")
    shared.leader().write("CREATE (:Setting {id: 0, v: 0}), (:Setting {id: 1, v: 0})")
    with transaction(shared) as tx:
        tx.run("MATCH (n:Setting {id: 1}) SET n.v = $v + 1", v=tx.run(load, id=1).single()[0]).consume()
        tx.commit()
    with contextlib.ExitStack() as stack:
        readers = [stack.enter_context(transaction(shared)) for _ in range(3)]
        for tx in readers:
            tx.run(load, id=0).consume()
            tx.run("CREATE (:Arriving)").consume()
        hand_over(shared)
        shared.leader().write("CREATE (:AfterArrivals)")
        assert not shared.leader().query("SHOW TRANSACTIONS YIELD status WHERE status STARTS WITH 'Blocked' RETURN 1")
        for tx in readers:
            tx.commit()
    assert shared.leader().write("MATCH (n:Arriving) RETURN count(n) AS n") == [{"n": 3}]


@pytest.mark.parametrize("is_forwarded", [False, True])
def test_a_transaction_that_has_lost_its_data_does_not_get_it_back(shared, is_forwarded):
    leader, (successor, other) = shared.leader(), shared.followers()
    lock = "MATCH (a:Lost {id: $id}) CALL apoc.lock.nodes([a]) "
    leader.write("CREATE (:Lost {id: $id, balance: 10})", {"id": is_forwarded})
    with transaction(other if is_forwarded else leader) as silent, transaction(leader) as holder:

        def go_on_late():
            silent.run(lock + "SET a.balance = 1", id=is_forwarded).consume()
            silent.commit()

        silent.run(lock + "RETURN a.balance", id=is_forwarded).consume()
        holder.run("CALL apoc.util.sleep(200)").consume()  # so the silent transaction would arrive first
        holder.run(lock + "SET a.balance = a.balance * 2 RETURN a.balance", id=is_forwarded).consume()
        hand_over(shared, successor)
        with ThreadPoolExecutor() as pool:
            late = pool.submit(go_on_late)
            waiting = "SHOW TRANSACTIONS YIELD status WHERE status STARTS WITH 'Blocked'"
            wait_for(lambda: late.done() or successor.query(waiting), "the former holder waits")
            holder.commit()
            with loses_its_leader("other results"):
                late.result(30)
    assert successor.write("MATCH (a:Lost {id: $id}) RETURN a.balance AS n", {"id": is_forwarded}) == [{"n": 20}]


def test_an_arriving_transaction_keeps_its_data_and_holds_up_only_its_database(shared):
    shared.leader().write("CREATE DATABASE elsewhere WAIT")
    sleeping = "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery STARTS WITH 'CALL apoc.util.sleep'"

    def hand_over_beside_a_slow_transaction():
        """Returns whether the events had the right order, which a stalled machine may spoil in one attempt."""
        leader, (successor, _) = shared.leader(), shared.followers()

        def timeouts():
            return successor.console().count("that held data at the handover have not arrived")

        before = timeouts()
        with transaction(leader) as slow:
            slow.run("MATCH (s:Slow) SET s.n = s.n + 1 RETURN s.n").consume()
            slow.run("CALL apoc.util.sleep(3200)").consume()  # longer than reservation_timeout_ms
            leader.write("CALL db.bolt.transferRaftLeader($id)", {"id": successor.node_id})
            successor.query("CREATE (:Other)", access=neo4j.WRITE_ACCESS, database="elsewhere")
            other_went_first = successor.query(sleeping)
            with ThreadPoolExecutor() as pool:
                rival = pool.submit(successor.write, "MATCH (s:Slow) SET s.n = s.n * 2")
                try:
                    slow.commit()
                except neo4j.exceptions.NotALeader:
                    assert timeouts() > before
                rival.result(30)
        return other_went_first and timeouts() == before

    shared.leader().write("CREATE (:Slow {n: 1})")
    wait_for(hand_over_beside_a_slow_transaction, "the transaction runs again before its rival", 60)


def test_a_partly_fetched_result_goes_on(shared):
    with transaction(shared.followers()[1]) as tx:
        tx.run("CREATE (:Fetching)").consume()
        rows = tx.run("UNWIND range(1, 5000) AS i RETURN i, rand()")
        first = rows.fetch(1500)
        hand_over(shared)
        assert [row["i"] for row in first + list(rows)] == list(range(1, 5001))
        tx.commit()
    assert count(shared, "Fetching") == 1


@pytest.mark.parametrize("is_forwarded", [False, True])
def test_a_transaction_whose_answers_differ_fails_retryably(shared, is_forwarded):
    shared.leader().write("MERGE (s:Stock) SET s.left = 1")
    with transaction(shared.followers()[1] if is_forwarded else shared.leader()) as tx:
        assert tx.run("MATCH (s:Stock) RETURN s.left").value() == [1]
        hand_over(shared)
        shared.leader().write("MATCH (s:Stock) SET s.left = 0")
        assert tx.run("MATCH (s:Stock) RETURN s.left").value() == [1]  # a reader stays on its version
        with loses_its_leader("other results"):
            tx.run("CREATE (:Oversold)").consume()
    assert count(shared, "Oversold") == 0


@pytest.mark.parametrize("is_forwarded", [False, True])
def test_a_terminated_transaction_does_not_come_back(shared, is_forwarded):
    leader = shared.leader()
    with transaction(shared.followers()[1] if is_forwarded else leader, metadata={"doomed": True}) as tx:
        tx.run("CREATE (:Terminated)").consume()
        (row,) = leader.query("SHOW TRANSACTIONS YIELD transactionId AS id, metaData WHERE metaData.doomed")
        leader.query("TERMINATE TRANSACTION $id", {"id": row["id"]})
        hand_over(shared)
        with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
            tx.commit()
    assert raised.value.code == "Neo.ClientError.Transaction.Terminated" and count(shared, "Terminated") == 0


def test_a_transaction_does_not_enter_a_new_database_of_the_same_name(shared):
    leader = shared.leader()
    leader.write("CREATE DATABASE tenant")
    shared.wait_applied()
    with shared.followers()[1].driver() as driver, driver.session(database="tenant") as session:
        tx = session.begin_transaction()
        tx.run("CREATE (:Secret)").consume()
        leader.write("DROP DATABASE tenant")
        leader.write("CREATE DATABASE tenant")
        hand_over(shared)
        # On a slow machine, the old leader ends the transaction before it hands over.
        with pytest.raises(neo4j.exceptions.Neo4jError, match=r"has been (replaced|dropped)"):
            tx.commit()
        assert session.run("MATCH (n) RETURN count(n)").value() == [0]


def test_an_idle_transaction_with_slow_statements_keeps_its_ids(shared):
    with transaction(shared.followers()[1]) as tx:
        tx.run("CALL apoc.util.sleep(1200)").consume()
        node = tx.run(SAVE.format(label="Slow")).single()
        hand_over(shared)
        shared.leader().write("CREATE (:AfterSlow)")
        tx.run(LINK, id=node["id"]).consume()
        tx.commit()
    assert len(stored(shared, node)) == 1


def test_the_age_goes_along(shared):
    age = "SHOW TRANSACTIONS YIELD elapsedTime, metaData WHERE metaData.old RETURN elapsedTime.milliseconds AS ms"
    with transaction(shared.followers()[1], metadata={"old": True}) as tx:
        tx.run("CREATE (:Aging)").consume()
        wait_for(lambda: shared.leader().query(age)[0]["ms"] > 1000, "the transaction is a second old")
        hand_over(shared)
        assert wait_for(lambda: shared.leader().query(age), "the transaction has moved")[0]["ms"] > 1000


def test_a_transaction_over_http_moves(shared):
    member = shared.followers()[1]

    def post(path, **body):
        url = f"http://{member.host}:{member.config['port']}/db/default/query/v2/tx{path}"
        request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.load(answer)

    begun = post("", statement=SAVE.format(label="Posted"))
    node = {"id": begun["data"]["values"][0][0]}
    hand_over(shared)
    assert "errors" not in post(f"/{begun['transaction']['id']}/commit", statement=LINK, parameters=node)
    assert len(stored(shared, node)) == 1


def test_an_idle_transaction_that_cannot_move_is_rolled_back(shared):
    with transaction(shared.leader()) as tx:
        tx.run("CREATE (:Large {size: size($text)})", text="x" * (5 << 20)).consume()
        hand_over(shared)
        with loses_its_leader("idle while"):
            tx.commit()
    assert count(shared, "Large") == 0


def test_transactions_on_followers_outlive_a_killed_leader(cluster):
    leader, followers = cluster.leader(), cluster.followers()
    leader.write("CREATE (:Known)-[:HAS]->(:Part)")
    with transaction(followers[0]) as one, transaction(followers[1]) as two, transaction(followers[0]) as reader:
        nodes = [tx.run(SAVE.format(label="Known")).single() for tx in (one, two)]
        assert reader.run("MATCH (k:Known) RETURN count(k)").value() == [1]
        with transaction(leader) as rolled_back:  # or the next leader would happen to choose the same block
            rolled_back.run("CREATE (:Skipped)").consume()
        with transaction(followers[0]) as unlucky:
            brand_new = unlucky.run(SAVE.format(label="BrandNew")).single()["id"]
            leader.kill()
            cluster.leader().write("UNWIND range(1, 10) AS i CREATE (:Usurper)")
            with loses_its_leader("other results"):
                unlucky.run(LINK, id=brand_new).consume()
        for tx, node in zip((one, two), nodes, strict=True):
            link = tx.run(LINK, id=node["id"]).single()
            tx.commit()
            assert stored(cluster, node) == [[*node.values(), link["id"]]]
        reader.commit()
    assert count(cluster, "Known") == 3


@contextlib.contextmanager
def clients_without_retries(driver, work):
    """Twelve clients, each of which commits before and after the block. Yields their numbers of commits."""
    stop, commits = threading.Event(), [0] * 12

    def repeat(number):
        while not stop.is_set():
            with driver.session(database="default") as session, session.begin_transaction() as tx:
                work(tx, number, stop.wait)
            commits[number] += 1

    def await_commits():
        seen = list(commits)
        wait_for(
            lambda: any(c.done() for c in clients) or all(map(int.__gt__, commits, seen)), "all clients commit", 90
        )

    with ThreadPoolExecutor(len(commits)) as pool:
        clients = [pool.submit(repeat, number) for number in range(len(commits))]
        try:
            await_commits()
            yield commits
            await_commits()
        finally:
            stop.set()
        for client in clients:
            client.result()


def map_objects(tx, number, pause):
    tx.run("MATCH (s:Setting) RETURN s").consume()
    pause(number % 3 * 0.3)
    node = tx.run(SAVE.format(label="Mapped")).single()
    pause(number % 4 * 0.1)
    tx.run(LINK, id=node["id"]).single(strict=True)


def test_an_application_that_locks_needs_no_retry_at_a_handover(shared):
    def withdraw(tx, number, pause):
        tx.run("MATCH (a:Account {id: $id}) CALL apoc.lock.nodes([a])", id=number % 3).consume()
        (used,) = tx.run("MATCH (a:Account {id: $id}) RETURN a.used", id=number % 3).value()
        pause(0.05)
        tx.run("MATCH (a:Account {id: $id}) SET a.used = $used", id=number % 3, used=used + 1).consume()

    shared.leader().write("CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE")
    shared.leader().write("UNWIND range(0, 2) AS id CREATE (:Account {id: id, used: 0})")
    with shared.followers()[1].driver() as driver, clients_without_retries(driver, withdraw) as commits:
        hand_over(shared)
    assert shared.leader().write("MATCH (a:Account) RETURN sum(a.used) AS n") == [{"n": sum(commits)}]


def test_transactions_that_turn_immovable_do_not_starve_a_handover(shared):
    def tag(tx, number, pause):
        tx.run("CREATE (:Tagged)").consume()
        tx.run("CALL tx.setMetaData({client: $number})", number=number).consume()
        pause(0.3 + number * 0.03)

    with shared.followers()[1].driver() as driver, clients_without_retries(driver, tag) as commits:
        hand_over(shared)
    assert count(shared, "Tagged") == sum(commits)


@pytest.mark.heavy
def test_the_removal_of_the_leader_fails_no_transaction(cluster):
    leader = cluster.leader()
    with cluster.driver() as driver, clients_without_retries(driver, map_objects) as commits:
        leader.write("CALL db.bolt.removeRaftNode($id)", {"id": leader.node_id})
    leader.kill()
    assert count(cluster, "Mapped") == count(cluster, "Part") == sum(commits)


@pytest.mark.heavy
def test_a_stop_of_the_leader_fails_no_transaction(cluster):
    with cluster.followers()[0].driver() as driver, clients_without_retries(driver, map_objects) as commits:
        assert cluster.leader().stop(90) == 0
    assert count(cluster, "Mapped") == count(cluster, "Part") == sum(commits)


@pytest.mark.sanitized(tsan=False)  # under TSan, the leader may take longer to exit than a driver waits for the member
def test_a_stopping_leader_loses_no_reply_to_a_paused_member(cluster):
    leader, member = cluster.leader(), cluster.followers()[0]
    waiting = "SHOW TRANSACTIONS WHERE currentQuery STARTS WITH 'CALL apoc.util.sleep'"
    with ThreadPoolExecutor() as pool:
        write = pool.submit(member.write, "CALL apoc.util.sleep(1500) CREATE (:Late)")
        wait_for(lambda: leader.query(waiting) or write.done(), "the write runs")
        member.signal(signal.SIGSTOP)
        try:
            assert leader.stop(90) == 0
        finally:
            member.signal(signal.SIGCONT)
        assert write.result() == []
    assert count(cluster, "Late") == 1
