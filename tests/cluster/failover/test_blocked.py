"""One thread of the leader stands still, as in a page fault on a hanging disk: writes continue on another member."""

import contextlib
import ctypes
import os
import pathlib
import re
import select
import time

import neo4j
import pytest
from bolt import PULL, RESET, RUN, SUCCESS, Bolt
from harness import AUTH, wait_for

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_THREADS = 17, 0x4206, 0x4207, 0x40000000
libc = ctypes.CDLL(None, use_errno=True)


@contextlib.contextmanager
def blocked(server, role):
    tasks = pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()
    threads = [int(task.name) for task in tasks if re.fullmatch(rf"{role}(-\d+)?\n", (task / "comm").read_text())]
    assert threads
    with contextlib.ExitStack() as stack:
        for thread in threads:
            stack.enter_context(stopped(thread))
        yield


@contextlib.contextmanager
def stopped(thread):
    if libc.ptrace(PTRACE_SEIZE, thread, None, None) != 0:
        pytest.skip(f"ptrace is not allowed here: {os.strerror(ctypes.get_errno())}")
    libc.ptrace(PTRACE_INTERRUPT, thread, None, None)
    os.waitpid(thread, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        libc.ptrace(PTRACE_DETACH, thread, None, None)


def leads(server):
    return server.raft_status()["raftState"].lower().endswith("leader")


def names(server):
    return server.query("MATCH (n:Write) RETURN collect(n.name) AS names", access=neo4j.WRITE_ACCESS)[0]["names"]


@pytest.mark.parametrize("role", ["bolt-io", "bolt-io-1", "raft", "log", "lane", "apply"])
def test_a_blocked_leader_is_replaced(cluster, role):
    old, others = cluster.leader(), cluster.followers()
    old.write("CREATE (:Write {name: 'before'})")
    with Bolt(old.address, (5, 8), AUTH) as waiting:
        with blocked(old, role):
            started = time.monotonic()
            waiting.send(RUN, "CREATE (:Write {name: 'meanwhile'})", {}, {})
            waiting.send(PULL, {"n": -1})
            new = wait_for(lambda: next(filter(leads, others), None), "another member leads", 20)
            new.write("CREATE (:Write {name: 'after'})")
            print(f"\nwritten again {time.monotonic() - started:.1f} s after the leader's {role} thread stopped")
        acknowledged = waiting.receive().tag == SUCCESS
    found = wait_for(lambda: names(old), "the old leader is back")
    assert (
        sorted(found) == ["after", "before", "meanwhile"] or not acknowledged and sorted(found) == ["after", "before"]
    )


@pytest.mark.parametrize("role", ["bolt-io", "lane", "apply"])
def test_a_member_that_is_elected_while_blocked_hands_over(cluster, role):
    leader, (stuck, healthy) = cluster.leader(), cluster.followers()
    with blocked(stuck, role):
        wait_for(lambda: re.search("had no answer|has been stalled", stuck.console()), "it notices")
        leader.write("CALL db.bolt.transferRaftLeader($id)", {"id": stuck.node_id})
        wait_for(lambda: "leadership is given to" in stuck.console(), "it hands over", 20)
        new = wait_for(lambda: next(filter(leads, (leader, healthy)), None), "another member leads", 20)
        new.write("CREATE (:Write {name: 'after'})")
    assert wait_for(lambda: names(stuck), "it is back") == ["after"]


def test_a_blocked_io_thread_holds_up_only_its_own_clients(standalone):
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Bolt(standalone.address, (5, 8), AUTH)) for _ in range(9)]
        sockets = [client.socket for client in clients]
        with blocked(standalone, "bolt-io-2"):
            for client in clients:
                client.send(RESET)
            wait_for(lambda: "had no answer" in standalone.console(), "it notices")
            answered = select.select(sockets, [], [], 0)[0]
        assert 5 <= len(answered) <= 7  # two thirds; a connection that was just closing may have counted
        assert all(client.receive().tag == SUCCESS for client in clients)


def test_a_follower_applies_a_password_before_the_leader_answers(cluster):
    leader, follower = cluster.leader(), cluster.followers()[0]
    leader.write("CREATE (:Write {name: 'before'})")
    with Bolt(follower.address, (5, 8), AUTH) as changer, Bolt(follower.address, (5, 8), AUTH) as other:
        with blocked(leader, "log"):  # the followers commit, but the leader applies only what it has on its own disk
            changer.send(RUN, "CALL dbms.security.changePassword($old, 'a better one')", {"old": AUTH[1]}, {})
            ended = "{}:{}: the login ends".format(*other.socket.getsockname())
            wait_for(lambda: ended in follower.console(), "the follower ends logins with the old password")
        changer.receive()
        assert follower.console().count("the login ends") == 1


def test_a_blocked_trace_stops_no_election(cluster):
    leader, (first, second) = cluster.leader(), cluster.followers()
    with blocked(first, "trace"), blocked(second, "trace"):
        before = first.console()
        leader.kill()
        cluster.leader().write("CREATE (:Write {name: 'after'})")
        assert first.console() == before
    wait_for(lambda: first.console() != before, "the queued lines are written")


def test_a_member_that_cannot_write_its_log_is_not_relied_on(cluster):
    leader, (stuck, healthy) = cluster.leader(), cluster.followers()
    with blocked(stuck, "log"):
        leader.write("CREATE (:Write {name: 'before'})")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="no majority"):
            leader.write(f"CALL db.bolt.removeRaftNode({healthy.node_id})")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="cannot lead"):
            leader.write(f"CALL db.bolt.transferRaftLeader({stuck.node_id})")
        leader.write("CREATE (:Write {name: 'after'})")


@pytest.mark.parametrize("text, database", [("", "default@s1"), ("USE `default@s1` ", "default")])
def test_a_follower_that_is_behind_does_not_deny_a_new_snapshot(cluster, text, database):
    leader, follower = cluster.leader(), cluster.followers()[0].wait_serving()
    with blocked(follower, "apply"):
        leader.write("CREATE (:Write)")
        leader.write("CALL db.snapshot.create('s1')")
        assert follower.query(text + "MATCH (n) RETURN count(n) AS n", database=database) == [{"n": 1}]
