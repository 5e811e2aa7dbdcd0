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
        tool("recover", data_of(standby), "--fence")
        standby.start().wait_serving()
        assert (count(standby, "Kept"), count(standby, "Later")) == (50, 0)
        assert not listed(standby, "lost_writes")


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
