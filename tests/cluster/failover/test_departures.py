"""A member that is removed or stopped lets its clients leave first."""

import collections
import contextlib
import select
import signal
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from bolt import Failure
from harness import Cluster, wait_for
from kept import Graph

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

POLL_SECONDS = 0.2
REMOVE = "CALL db.bolt.removeRaftNode($id)"


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path, disable_auth=True) as started:
        wait_for(lambda: all(map(is_ready, started.alive())), "all members are ready")
        yield started


def is_ready(server):
    try:
        with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/health/ready", timeout=30):
            return True
    except urllib.error.HTTPError:
        return False


@contextlib.contextmanager
def balanced_clients(cluster, preferred, spare):
    """Clients behind a balancer that drops `preferred` after two failed checks, and a client that routes.

    Nobody retries. Each client commits before and after the block.
    """
    stop, checks, commits = threading.Event(), [], collections.Counter()

    def poll():
        while not stop.wait(POLL_SECONDS):
            checks.append(is_ready(preferred))

    def connect_each_time(number):
        while not stop.wait(0.02):
            with Graph(spare if checks[-2:] == [False, False] else preferred) as client:
                client.write("CALL apoc.util.sleep(30) CREATE (:Item)", explicit=number % 2 == 0)
            commits[number] += 1

    def route(number):
        with cluster.driver(preferred) as driver:
            while not stop.wait(0.02):
                with driver.session(database="default", default_access_mode=neo4j.READ_ACCESS) as session:
                    session.run("CALL apoc.util.sleep(30) MATCH (n) RETURN count(n)").consume()
                commits[number] += 1

    def await_commits():
        seen = commits.copy()
        wait_for(lambda: any(t.done() for t in tasks) or len(commits - seen) == 3, "all clients are served")

    with ThreadPoolExecutor(4) as pool:
        tasks = [pool.submit(poll), pool.submit(route, 2), *(pool.submit(connect_each_time, n) for n in range(2))]
        try:
            wait_for(lambda: len(checks) > 3, "the balancer polls")
            await_commits()
            yield
            await_commits()
        finally:
            stop.set()
    for task in tasks:
        task.result()


@pytest.mark.parametrize("role", ["leader", "follower", "standby", "the member that is asked"])
def test_a_removal_fails_no_request(cluster, role):
    leader, (removed, spare) = cluster.leader(), cluster.followers()
    if role == "leader":
        removed = leader
    elif role == "standby":
        removed = cluster.add(4).start()
        leader.write("CALL db.bolt.addRaftLearnerNode(4, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(4))
        wait_for(lambda: is_ready(removed), "the standby is ready", 60)
    with balanced_clients(cluster, removed, spare):
        (removed if role == "the member that is asked" else leader).write(REMOVE, {"id": removed.node_id})
    wait_for(lambda: "removed" in removed.command("-d", "status").stdout.splitlines()[0], "the member knows")
    assert "critical" not in removed.command("-d", "status").stdout


def test_a_removal_waits_for_requests_and_closes_idle_connections(cluster):
    leader, (removed, _) = cluster.leader(), cluster.followers()
    with Graph(removed) as idle, Graph(removed) as busy, ThreadPoolExecutor() as pool:
        with busy.begun() as run:
            run("CREATE (:Item)")
            removal = pool.submit(leader.write, REMOVE, {"id": removed.node_id})
            wait_for(lambda: run("RETURN 1") and select.select([idle.socket], [], [], 0.2)[0], "a connection ends")
            assert idle.socket.recv(1) == b""
            run("CREATE (:Item)")
        removal.result()
    assert leader.write("MATCH (n:Item) RETURN count(n) AS n") == [{"n": 2}]


def test_a_member_serves_again_if_its_removal_is_refused(cluster):
    leader, (spared, lost) = cluster.leader(), cluster.followers()
    with Graph(spared) as busy, ThreadPoolExecutor() as pool:
        with busy.begun() as run:
            run("CREATE (:Item)")
            removal = pool.submit(leader.write, REMOVE, {"id": spared.node_id})
            wait_for(lambda: run("RETURN 1") and not is_ready(spared), "the member leaves")
            lost.kill()
        with pytest.raises(neo4j.exceptions.Neo4jError, match="no majority"):
            removal.result()
    wait_for(lambda: is_ready(spared), "the member is ready again", interval=0.2)
    spared.write("CREATE (:Item)")


@pytest.mark.parametrize("end", ["terminated", "timeout"])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_removal_ends_with_its_statement(cluster, role, end):
    leader = cluster.leader()
    spared = leader if role == "leader" else cluster.followers()[0]
    removal = neo4j.Query(REMOVE, timeout=3 if end == "timeout" else None)
    with Graph(spared, mode="r") as busy, ThreadPoolExecutor() as pool, busy.begun() as run, Graph(leader) as admin:
        run("RETURN 1")
        with admin.at("system").begun() as keep_open:  # a member that leaves closes idle connections
            keep_open("SHOW TRANSACTIONS")
            removing = pool.submit(leader.write, removal, {"id": spared.node_id})
            wait_for(lambda: run("RETURN 1") and (removing.done() or not is_ready(spared)), "the member leaves")
            if end == "terminated":
                [[found]] = keep_open(
                    "SHOW TRANSACTIONS YIELD transactionId, currentQuery WHERE currentQuery STARTS WITH 'CALL' RETURN transactionId"
                )
                keep_open(f"TERMINATE TRANSACTION '{found}'")
            wait_for(lambda: run("RETURN 1") and removing.done(), "the statement ends", 20)
        with pytest.raises(neo4j.exceptions.Neo4jError, match="stays a member"):
            removing.result()
    wait_for(lambda: is_ready(spared), "the member is ready again", interval=0.2)
    assert len(cluster.leader().raft_nodes()) == 3


def test_a_voter_that_is_stopping_does_not_count_for_the_majority(cluster):
    leader, (stopping, other) = cluster.leader(), cluster.followers()
    with Graph(stopping, mode="r") as busy, contextlib.suppress(Failure), busy.begun() as run:
        run("RETURN 1")  # keeps the follower running
        stopping.signal(signal.SIGTERM)
        warns = "would cost the majority"
        wait_for(lambda: run("RETURN 1") and warns in other.command("-d", "status").stdout, "the others know")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="no majority"):
            leader.write(REMOVE, {"id": other.node_id})
    assert stopping.process.wait(60) == 0
    leader.write("CREATE (:Item)")


def test_a_member_that_does_not_answer_is_removed(cluster):
    leader, (frozen, _) = cluster.leader(), cluster.followers()
    frozen.signal(signal.SIGSTOP)
    leader.write(REMOVE, {"id": frozen.node_id})
    frozen.kill()
    assert len(leader.raft_nodes()) == 2


def test_leadership_does_not_stay_with_a_member_that_leaves(cluster):
    leader, (removed, _) = cluster.leader(), cluster.followers()
    with Graph(removed, mode="r") as busy, ThreadPoolExecutor() as pool:
        with busy.begun() as run:
            run("RETURN 1")
            removal = pool.submit(leader.write, REMOVE, {"id": removed.node_id})
            wait_for(lambda: run("RETURN 1") and not is_ready(removed), "the member leaves")
            leader.write("CALL db.bolt.transferRaftLeader($id)", {"id": removed.node_id})
            wait_for(lambda: run("RETURN 1") and "is leaving; leadership is given" in removed.console(), "a handover")
        removal.result()
    removed.kill()
    assert len(cluster.leader().raft_nodes()) == 2


def test_a_stopping_leader_passes_over_a_follower_that_stops_too(tmp_path):
    cluster = Cluster(tmp_path, disable_auth=True)
    for preferred in 1, 2:
        cluster.servers[preferred].config["leader_priority"] = 2
        cluster.servers[preferred].write_config()
    with cluster:
        wait_for(lambda: all(map(is_ready, cluster.alive())) and cluster.leader().node_id != 3, "a preferred leader")
        leader = cluster.leader()
        follower = cluster.servers[3 - leader.node_id]
        with Graph(follower, mode="r") as busy, contextlib.suppress(Failure), busy.begun() as run:
            run("RETURN 1")  # keeps the follower running
            follower.signal(signal.SIGTERM)
            leader.signal(signal.SIGTERM)
            wait_for(lambda: "is stopping; leadership is given" in leader.console(), "the handover")
        assert "is stopping; leadership is given to node 3" in leader.console()
        assert (leader.process.wait(60), follower.process.wait(60)) == (0, 0)
