"""A majority returns to older files (docs/operate/disaster-recovery.md). The simulator's workload `rollbacks` has the law."""

import pathlib
import re
import shutil
import signal

import neo4j
import pytest
from backups import tool
from harness import Cluster, wait_for
from test_problems import assert_cleared, assert_shown, listed
from test_promotion import http_status, own_health


def write(server, label, count):
    with server.driver() as driver, driver.session() as session:
        for _ in range(count):
            session.run(f"CREATE (:{label})").consume()


def count(server, label):
    return server.write(f"MATCH (n:{label}) RETURN count(n) AS n")[0]["n"]


def data_of(server):
    return pathlib.Path(server.config["directory"])


def add_standby(cluster):
    node = len(cluster.servers) + 1
    standby = cluster.add(node).start()
    call = "CALL db.bolt.addRaftLearnerNode($bolt_raft_node_id, $ip, $bolt_port, $bolt_raft_port)"
    cluster.leader().write(call, cluster.peer(node))
    return standby.wait_serving(60)


def save(server):
    server.signal(signal.SIGSTOP)
    shutil.copytree(data_of(server), server.directory / "saved")
    (server.directory / "start").hardlink_to(data_of(server) / "start")
    server.signal(signal.SIGCONT)


def restore(server, as_volume=False):
    """In a restored volume the file `start` keeps its inode, so the member cannot tell that its files are older."""
    server.kill()
    shutil.rmtree(data_of(server))
    shutil.copytree(server.directory / "saved", data_of(server))
    if as_volume:
        (server.directory / "start").replace(data_of(server) / "start")


def assert_stopped(member, observers):
    for server in observers:
        assert_shown(server, "lost_writes", member.node_id, "critical", accepted=True)
    wait_for(lambda: own_health(member)["health"] == "failed", "the member has failed")
    with pytest.raises(neo4j.exceptions.DatabaseUnavailable, match="lgraph_backup recover"):
        member.query("MATCH (n) RETURN count(n)")
    with (
        member.driver() as driver,
        driver.session(default_access_mode=neo4j.READ_ACCESS) as session,
        pytest.raises(neo4j.exceptions.DatabaseUnavailable),
    ):
        session.begin_transaction().run("MATCH (n) RETURN count(n)").consume()
    assert http_status(member, "/health/current") == http_status(member, "/health/ready") == 503
    assert not list(data_of(member).glob("damaged-*"))


@pytest.mark.parametrize("voters", [1, 3])
def test_a_standby_keeps_the_writes_of_restored_voters_and_recovers_them(tmp_path, voters):
    with Cluster(tmp_path, voters) as cluster:
        restored = cluster.alive()
        standby = add_standby(cluster)
        cluster.wait_applied()
        for server in restored:
            save(server)
        write(cluster.leader(), "Kept", 50)
        cluster.wait_applied()
        for server in restored:
            restore(server)
        for server in restored:
            server.start()
        assert_stopped(standby, restored[:1])

        write(cluster.leader(), "Later", 3)
        wait_for((data_of(standby) / "diverged").exists, "the finding is stored")
        for server in cluster.alive():
            server.stop()
        assert_stopped(standby.start().wait_listening(), [])
        assert standby.stop() == 0
        first = re.search(r"entries (\d+)", (data_of(standby) / "diverged").read_text())[1]
        assert tool("recover", data_of(standby), "--before", first, fails=True).stdout.count("1 node created") == 50
        shutil.copytree(data_of(standby), tmp_path / "copy")
        assert "are not fenced" in tool("recover", tmp_path / "copy", "--no-fence").stdout
        assert "will refuse writes" in tool("recover", data_of(standby)).stdout
        standby.start().wait_serving()
        assert (count(standby, "Kept"), count(standby, "Later")) == (50, 0)
        assert not listed(standby, "lost_writes")


@pytest.mark.heavy
def test_a_former_leader_with_another_history_stops_until_it_is_replaced(cluster):
    cluster.wait_applied()
    former, restored = cluster.leader(), cluster.followers()
    for server in restored:
        save(server)
    write(former, "Lost", 50)
    former.stop()
    for server in restored:
        restore(server, as_volume=True)
    for server in restored:
        server.start()
    write(cluster.leader(), "Later", 100)
    former.start()
    assert_stopped(former, restored[:1])

    remedy = listed(restored[0], "lost_writes")[0]["remedy"]
    wait_for(lambda: restored[0].write(re.search(r"CALL .*", remedy)[0]) == [], "the removal", 60)
    former.stop()
    assert_cleared(restored[0], "lost_writes")
    assert (count(restored[0], "Lost"), count(restored[0], "Later")) == (0, 100)


@pytest.mark.heavy
def test_two_histories_without_a_leader_are_reported_and_either_can_be_kept(cluster):
    cluster.wait_applied()
    former, restored = cluster.leader(), cluster.followers()
    for server in restored:
        save(server)
    write(former, "Lost", 5)
    former.stop()
    for server in restored:
        restore(server, as_volume=True)
    for server in restored:
        server.start()
    survivor = cluster.leader()
    write(survivor, "Later", 7)
    cluster.followers()[0].kill()
    wait_for(lambda: survivor.raft_status()["raftState"] != "StateLeader", "the leader steps down")
    former.start()
    for server in (former, survivor):
        (problem,) = wait_for(lambda s=server: listed(s, "lost_writes"), "the problem", 60, 0.1)
        wait_for(lambda s=server: "has another history" in s.console(), "the line in the log")
        assert "lost_writes" in listed(server, "no_leader")[0]["remedy"]
    to_keep = {int(node_id) for node_id in re.findall(r"--fence` on node (\d)", problem["remedy"])}
    assert to_keep == {former.node_id, survivor.node_id}
    assert sorted(re.findall(r"loses? (\d+) commits", problem["remedy"])) == ["5", "7"]


@pytest.mark.heavy
def test_a_member_that_has_only_elections_at_stake_is_to_be_replaced(cluster):
    voters = cluster.alive()
    standby = add_standby(cluster)
    cluster.wait_applied()
    for server in voters:
        server.kill()
    for server in voters:
        shutil.copytree(data_of(server), server.directory / "saved")
        server.start()
    cluster.wait_applied()
    standby.stop()
    for server in voters:
        restore(server)
    for server in (*voters, standby):
        server.start()
    write(cluster.leader(), "Later", 3)
    (problem,) = wait_for(lambda: listed(voters[0], "lost_writes"), "the problem", 60, 0.1)
    assert "They hold 0 commits of clients" in problem["cause"] and "recover" not in problem["remedy"]
    voters[0].write(re.search(r"CALL .*", problem["remedy"])[0])
    assert_cleared(voters[0], "lost_writes")


@pytest.mark.parametrize("restarts", [False, True])
def test_a_member_serves_again_when_the_right_directory_is_back(tmp_path, restarts):
    with Cluster(tmp_path, 1) as cluster:
        voter, standby = cluster.leader(), add_standby(cluster)
        save(voter)
        write(voter, "Kept", 20)
        cluster.wait_applied()
        voter.stop()
        shutil.copytree(data_of(voter), tmp_path / "right")
        restore(voter)
        write(voter.start().wait_serving(), "Mistaken", 3)
        wait_for((data_of(standby) / "diverged").exists, "the standby stops")
        voter.stop()
        shutil.rmtree(data_of(voter))
        (tmp_path / "right").rename(data_of(voter))
        if restarts:
            standby.stop()
            standby.start()
        # A standby that was still starting when the voter asked makes the voter ask again, which refuses writes briefly.
        voter.start()
        wait_for(lambda: voter.write("MERGE (n:Kept {last: true}) RETURN n"), "the voter takes a write")
        wait_for(lambda: standby.query("MATCH (n) RETURN count(n) AS n") == [{"n": 21}], "the standby follows", 60)
        assert_cleared(voter, "lost_writes")
        assert not (data_of(standby) / "diverged").exists()
