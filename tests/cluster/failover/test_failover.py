"""kill -9 of the leader under load, of all nodes, and bookmarks. bench/pauses.py measures what clients wait."""

import errno
import signal
import threading
import time

import neo4j
import pytest
from bolt import ROUTE, Bolt
from harness import AUTH, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]


class Writer(threading.Thread):
    """Managed write transactions, each creating one node with its own number."""

    def __init__(self, cluster, name, database=None, **driver_keys):
        super().__init__(name=name, daemon=True)
        self.cluster, self.database, self.driver_keys = cluster, database, driver_keys
        self.acknowledged, self.unknown, self.errors = [], [], []
        self.broken_handshakes = []
        self.stop_asked = threading.Event()

    def run(self):
        number = 0
        with self.cluster.driver(**self.driver_keys) as driver:
            while not self.stop_asked.wait(0.005):
                number += 1
                try:
                    with driver.session(database=self.database) as session:
                        session.execute_write(
                            lambda tx: tx.run("CREATE (:w {writer: $w, number: $n})", w=self.name, n=number).consume()
                        )
                    self.acknowledged.append(number)
                except neo4j.exceptions.IncompleteCommit:
                    self.unknown.append(number)
                except Exception as error:  # any exception that reaches the application is a failure
                    # The driver raises a bare OSError if a server dies in mid-handshake. No statement was sent then.
                    in_handshake = isinstance(error, OSError) and error.errno == errno.ENOTCONN
                    (self.broken_handshakes if in_handshake else self.errors).append(repr(error))

    def finish(self):
        self.stop_asked.set()
        self.join(60)
        assert not self.is_alive(), f"{self.name} hangs"


def readers(server):
    """The members to which ROUTE sends reads."""
    with Bolt(server.address, (5, 8), AUTH) as bolt:
        table = bolt.ask(ROUTE, {}, [], {})["rt"]
    return {address for role in table["servers"] if role["role"] == "READ" for address in role["addresses"]}


def check_writes(cluster, writers):
    for writer in writers:
        assert writer.errors == []
        rows = cluster.leader().query(
            "MATCH (n:w {writer: $w}) RETURN n.number AS number, count(*) AS times", {"w": writer.name}
        )
        found = {r["number"]: r["times"] for r in rows}
        assert all(times == 1 for times in found.values()), f"{writer.name}: a write was doubled"
        lost = set(writer.acknowledged) - set(found)
        assert not lost, f"{writer.name}: acknowledged and lost: {sorted(lost)[:10]}"
        assert set(found) <= set(writer.acknowledged) | set(writer.unknown)


def state_sums(cluster):
    cluster.wait_applied()
    return {s.node_id: s.raft_status().get("stateSums") for s in cluster.alive()}


@pytest.mark.timeout(600)
@pytest.mark.parametrize("rounds", [4, pytest.param(20, marks=pytest.mark.slow)])
@pytest.mark.smoke
def test_the_leader_is_killed_repeatedly(cluster, rounds):
    writers = [
        Writer(cluster, "eager-1", initial_retry_delay=0.1),
        Writer(cluster, "eager-2", initial_retry_delay=0.1),
        Writer(cluster, "defaults"),
    ]
    for writer in writers:
        writer.start()
    try:
        for _ in range(rounds):
            before = {w: len(w.acknowledged) for w in writers}
            wait_for(lambda: all(len(w.acknowledged) > before[w] + 5 for w in writers), "all write", 30)
            leader = cluster.leader()
            leader.kill()
            after = {w: len(w.acknowledged) for w in writers}
            wait_for(lambda: all(len(w.acknowledged) > after[w] + 5 for w in writers), "all write again", 30)
            leader.start()
            # Read once: under load the commit index advances between two queries.
            commit = wait_for(lambda: cluster.leader().raft_status()["commit"], "a leader", 30)
            wait_for(lambda: leader.raft_status()["applied"] >= commit, "it is back", 30)
    finally:
        for writer in writers:
            writer.finish()
    check_writes(cluster, writers)
    assert not any(writer.broken_handshakes for writer in writers)
    assert len(set(map(str, state_sums(cluster).values()))) == 1


@pytest.mark.heavy
@pytest.mark.timeout(300)
@pytest.mark.parametrize("rounds", [2, pytest.param(5, marks=pytest.mark.slow)])
def test_all_three_are_killed_at_once(cluster, rounds):
    writers = [Writer(cluster, f"w{i}", initial_retry_delay=0.1) for i in range(3)]
    for writer in writers:
        writer.start()
    try:
        for _ in range(rounds):
            before = {w: len(w.acknowledged) for w in writers}
            wait_for(lambda: all(len(w.acknowledged) > before[w] + 20 for w in writers), "all write", 30)
            for server in cluster.servers.values():
                server.signal(signal.SIGKILL)
            for server in cluster.servers.values():
                server.kill()
            cluster.start().wait_serving()
    finally:
        for writer in writers:
            writer.finish()
    for writer in writers:  # with no node up a driver may give up: the application gets an error, and nothing is lost
        writer.errors = [
            e
            for e in writer.errors
            if "ServiceUnavailable" not in e and "SessionExpired" not in e and "DatabaseUnavailable" not in e
        ]
    check_writes(cluster, writers)
    assert len(set(map(str, state_sums(cluster).values()))) == 1


@pytest.mark.heavy
@pytest.mark.timeout(300)
def test_members_are_restarted_one_after_another(cluster):
    writers = [Writer(cluster, f"r{i}", initial_retry_delay=0.1) for i in range(2)]
    for writer in writers:
        writer.start()
    try:
        for server in list(cluster.servers.values()):
            before = {w: len(w.acknowledged) for w in writers}
            wait_for(lambda: all(len(w.acknowledged) > before[w] + 20 for w in writers), "all write", 30)
            server.stop()
            server.start()
            commit = wait_for(lambda: cluster.leader().raft_status()["commit"], "a leader", 30)
            wait_for(lambda: server.raft_status()["applied"] >= commit, "it is back", 30)
    finally:
        for writer in writers:
            writer.finish()
    check_writes(cluster, writers)
    assert sum(len(w.unknown) for w in writers) == 0, "a clean stop finishes what it has begun"


@pytest.mark.timeout(300)
def test_a_leader_that_falls_silent_is_given_up_by_its_clients(cluster):
    """As if its machine lost power: no connection is reset, nothing answers.

    The session names its database, as docs/develop/connecting.md advises: otherwise this driver asks the resolver's
    first address in each session, and waits there for its connection_timeout.
    """
    leader = cluster.leader()
    writer = Writer(cluster, "silent", database="default", initial_retry_delay=0.1, first=leader)
    writer.start()
    try:
        wait_for(lambda: len(writer.acknowledged) > 20, "it writes", 30)
        leader.signal(signal.SIGSTOP)
        stopped = len(writer.acknowledged)
        wait_for(lambda: len(writer.acknowledged) > stopped + 20, "it goes on elsewhere", 30)
        silent = "{}:{}".format(*leader.address)
        for server in (s for s in cluster.servers.values() if s is not leader):
            wait_for(lambda s=server: readers(s) and silent not in readers(s), "readers are not sent to it", 30)
    finally:
        leader.signal(signal.SIGCONT)
        writer.finish()
    check_writes(cluster, [writer])


def test_a_driver_that_was_given_only_the_first_leader_survives_its_death(cluster):
    """Just after the cluster's start, the leader has usually not yet heard that its followers are ready."""
    leader = cluster.leader()
    with neo4j.GraphDatabase.driver(leader.bolt_uri.replace("bolt", "neo4j"), auth=AUTH) as driver:
        driver.execute_query("CREATE (:Step)", database_="default")
        leader.kill()
        result = driver.execute_query("CREATE (:Step) RETURN COUNT { (:Step) } AS steps", database_="default")
    assert result.records[0]["steps"] == 2


@pytest.mark.heavy
@pytest.mark.timeout(300)
def test_a_bookmark_is_honoured_on_every_follower(shared_cluster):
    leader = shared_cluster.leader()
    followers = shared_cluster.followers()
    leader.write("CREATE (:b {id: 0, n: 0})")
    readers = [s.driver() for s in followers]
    try:
        with leader.driver() as driver, driver.session() as session:
            for n in range(1, 1001):
                session.run("MATCH (b:b {id: 0}) SET b.n = $n", n=n).consume()
                reader = readers[n % len(readers)]
                with reader.session(
                    bookmarks=session.last_bookmarks(), default_access_mode=neo4j.READ_ACCESS
                ) as reading:
                    assert reading.run("MATCH (b:b {id: 0}) RETURN b.n AS n").single()["n"] == n
    finally:
        for reader in readers:
            reader.close()


@pytest.mark.smoke
def test_a_bookmark_is_honoured_by_a_follower_that_was_stopped(cluster):
    leader, follower = cluster.leader(), cluster.followers()[0]
    leader.write("CREATE (:b {id: 0, n: 0})")
    with leader.driver() as driver, driver.session() as session:
        follower.signal(signal.SIGSTOP)
        session.run("MATCH (b:b {id: 0}) SET b.n = 1").consume()
        bookmarks = session.last_bookmarks()
        follower.signal(signal.SIGCONT)
    with (
        follower.driver() as driver,
        driver.session(bookmarks=bookmarks, default_access_mode=neo4j.READ_ACCESS) as session,
    ):
        assert session.run("MATCH (b:b {id: 0}) RETURN b.n AS n").single()["n"] == 1


def test_statements_that_need_no_graph_leave_a_session_its_bookmark(shared_cluster):
    with shared_cluster.leader().driver() as driver, driver.session() as session:
        session.run("CREATE (:b)").consume()
        (written,) = session.last_bookmarks().raw_values
    cluster_and_epoch, index = written.rsplit(":", 1)
    ahead = f"{cluster_and_epoch}:{int(index) + 1000}"  # as if the follower lagged
    bookmarks = neo4j.Bookmarks.from_raw_values([ahead])
    with (
        shared_cluster.followers()[0].driver() as driver,
        driver.session(bookmarks=bookmarks, default_access_mode=neo4j.READ_ACCESS) as session,
    ):
        for text in ("EXPLAIN RETURN 1", "CALL dbms.clientConfig()", "CALL db.bolt.getRaftStatus()"):
            session.run(text).consume()
            assert session.last_bookmarks().raw_values == {ahead}, text


def test_a_foreign_bookmark_is_refused(shared_cluster):
    follower = shared_cluster.followers()[0]
    for bookmark in ("graft:00000000000000000000000000000000:0:5", "nonsense"):
        with (
            follower.driver() as driver,
            driver.session(bookmarks=neo4j.Bookmarks.from_raw_values([bookmark])) as session,
        ):
            with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
                session.run("RETURN 1").consume()
            assert "Bookmark" in raised.value.code


def test_an_idle_cluster_holds_no_election(cluster):
    leader = cluster.leader()
    before = leader.raft_status()
    longest_timeout_ms = 2 * leader.config["bolt_raft_election_tick"] * leader.config["bolt_raft_tick_interval"]
    time.sleep(longest_timeout_ms / 1000)  # the idleness under test
    after = cluster.leader().raft_status()
    assert (after["term"], after["id"]) == (before["term"], before["id"])


@pytest.mark.smoke
def test_reads_and_writes_over_the_routing_driver(shared_cluster):
    with shared_cluster.driver() as driver:
        driver.execute_query("CREATE (:r {id: 1})")
        records, _, _ = driver.execute_query("MATCH (n:r) RETURN n.id AS id", routing_=neo4j.RoutingControl.READ)
        assert [r["id"] for r in records] == [1]
