"""The shell and the tools survive a failover even if their first routing table lists only the leader."""

import os
import signal
import subprocess

import pytest
from backups import create
from harness import AUTH, BUILD, SHELL, Cluster, wait_for

ENVIRONMENT = {**os.environ, "GRAFT_PASSWORD": AUTH[1]}


@pytest.fixture
def growing(tmp_path):
    """A leader, and two added members that have not started yet."""
    with Cluster(tmp_path / "cluster", size=1) as cluster:
        leader = cluster.leader()
        wait_for(lambda: leader.raft_status()["format"] >= 3, "format 3")
        for node_id in (2, 3):
            call = "CALL db.bolt.addRaftNode($bolt_raft_node_id, $ip, $bolt_port, $bolt_raft_port)"
            leader.write(call, cluster.peer(node_id))
        yield cluster


def start_members_and_kill_leader(cluster):
    leader = cluster.leader()
    added = [cluster.add(node_id).start() for node_id in (2, 3)]
    wait_for(lambda: all(voters(server) == 3 for server in added), "three voters")
    leader.kill()


def voters(server):
    return sum(row["role"] != "learner" for row in server.query("CALL db.bolt.listRaftHealth()"))


def test_the_shell_finds_the_next_leader(growing):
    command = [SHELL, "--uri", growing.leader().bolt_uri.replace("bolt", "neo4j"), "--format", "plain"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=ENVIRONMENT) as shell:
        print("CREATE (:Step) RETURN 'first';", file=shell.stdin, flush=True)
        assert shell.stdout.readline() == "first\n"
        start_members_and_kill_leader(growing)
        output, _ = shell.communicate("CREATE (:Step) RETURN COUNT { (:Step) };\n", timeout=50)
    assert (shell.returncode, output) == (0, "2\n")


def test_a_restore_finds_the_next_leader(growing, tmp_path):
    leader = growing.leader()
    leader.write("UNWIND range(1, 100000) AS i CREATE (:Item {no: i})")
    create(leader, tmp_path / "repository")
    command = [BUILD / "bin/lgraph_backup", "restore", tmp_path / "repository", "--database", "default"]
    command += ["--as", "copy", "--uri", leader.bolt_uri.replace("bolt", "neo4j")]
    with subprocess.Popen(command, env=ENVIRONMENT) as restore:
        wait_for(lambda: "beginRestore" in leader.console(), "the restore has begun", interval=0.002)
        restore.send_signal(signal.SIGSTOP)
        try:
            start_members_and_kill_leader(growing)
        finally:
            restore.send_signal(signal.SIGCONT)
        assert restore.wait(120) == 0
    assert growing.leader().write("USE copy MATCH (n:Item) RETURN count(n) AS n") == [{"n": 100000}]
