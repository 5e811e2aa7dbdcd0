"""Backups of a cluster under load, the servers' schedule, and recovery after the loss of the majority."""

import concurrent.futures
import itertools
import json
import os
import shutil
import threading
import time

import neo4j
import pytest

from backups import commit, content, create, fill, graph_sums, index_of, killed_at, listed, metric, restored, sums, tool
from harness import Cluster, Server, wait_for
from test_disks import hanging_disk  # noqa: F401 (a fixture)

INTERVAL = float(os.environ.get("GRAFT_BACKUP_INTERVAL", 0.2))  # seconds between the ten backups


@pytest.fixture
def three(tmp_path):
    with Cluster(tmp_path) as cluster:
        fill(cluster.leader())
        yield cluster


def write_until(stop, cluster, history):
    """The only writer, so the sums that it reads after a commit are those of that commit."""
    statement = """MATCH (p:person {id: $i % 2000 + 1}) SET p.name = randomUUID()
                   FOREACH (n IN range(1, 10) | CREATE (p)-[:OWNS {since: $i}]->(:thing {n: n}))
                   WITH p MATCH (p)-->(t) WITH t LIMIT 3 DETACH DELETE t"""
    with cluster.driver() as driver, driver.session() as session:
        while not stop.wait(0.005):
            session.execute_write(lambda tx: tx.run(statement, i=len(history) * 37).consume())
            index = index_of(min(session.last_bookmarks().raw_values))
            status = session.execute_read(lambda tx: tx.run("CALL db.bolt.getRaftStatus()").single()[0])
            history.append((index, graph_sums(json.loads(status))))


@pytest.mark.heavy
@pytest.mark.timeout(600 + 10 * INTERVAL)
def test_ten_backups_under_load_are_the_moments_they_name(three, tmp_path):
    repository, history, stop, acknowledged = tmp_path / "repository", [], threading.Event(), []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(write_until, stop, three, history)
        try:
            for member in itertools.islice(itertools.cycle(three.alive()), 10):
                due, writes = time.monotonic() + INTERVAL, len(history) + 5
                wait_for(lambda: load.done() or len(history) > writes and time.monotonic() > due, "load", INTERVAL + 60)
                acknowledged.append(history[-1][0])
                create(member, repository, "--archive")
        finally:
            stop.set()
        load.result()
    tool("verify", repository)
    backups = listed(repository)
    assert len({graph_sums(backup) for backup in backups}) == 10

    def sums_at(index):
        return [state for at, state in history if at <= index][-1]

    for backup, least in zip(backups, acknowledged):
        assert index_of(backup["bookmark"]) >= least
        assert restored(repository, "--at", backup["time"], read=sums) == sums_at(index_of(backup["bookmark"]))
    # The first backup and the whole archive lead to the same state.
    for manifest in sorted((repository / "backups").iterdir())[1:]:
        manifest.unlink()
    assert restored(repository, read=sums) == sums_at(index_of(backups[-1]["bookmark"]))
    print(f"{len(history)} transactions; bytes added: {[backup['addedBytes'] for backup in backups]}")


def test_restored_founders_are_a_new_cluster(three, tmp_path):
    bookmark, state = commit(three.leader(), "CREATE ()"), content(three.leader())
    create(three.followers()[0], tmp_path / "repository")
    for server in three.alive():
        server.kill()
        shutil.rmtree(server.config["directory"])
        tool("restore", tmp_path / "repository", "--to", server.config["directory"])
        server.start()
        if server.node_id == 1:
            wait_for(lambda: "belongs to a cluster already" in server.console(), "node 1 keeps away from the others")
    three.wait_serving()
    three.leader().write("CALL db.bolt.addRaftNode(4, $ip, $bolt_port, $bolt_raft_port)", three.peer(4))
    three.add(4).start()
    for server in three.alive():
        assert content(server.wait_serving()) == state
    with pytest.raises(neo4j.exceptions.ClientError, match="another cluster"):
        three.leader().query("RETURN 1", bookmarks=neo4j.Bookmarks.from_raw_values([bookmark]))


def test_the_archive_continues_under_the_next_leader(tmp_path):
    repository = tmp_path / "repository"
    with Cluster(tmp_path, backup_to=str(repository), backup_archive=True) as cluster:
        wait_for(lambda: listed(repository), "the first backup", interval=0.2)
        fill(cluster.leader())
        cluster.leader().kill()
        last = index_of(commit(cluster.leader(), "CREATE (:person {id: 0})"))
        wait_for(lambda: index_of(listed(repository)[0]["logUntil"]) >= last, "the log is archived", interval=0.2)
        assert restored(repository) == content(cluster.leader())


def test_the_schedule_reports_failures_resumes_and_prunes(tmp_path):
    repository = tmp_path / "repository"
    repository.write_text("in the way")
    with Server.standalone(tmp_path, backup_to=str(repository), backup_interval_s=1, backup_keep=2) as server:
        fill(server.wait_serving())
        wait_for(lambda: metric(server, "graft_backup_failures_total") > 0, "a failure")
        assert metric(server, "graft_backup_last_success_timestamp_seconds") == 0
        assert "backups:   failing since" in server.command("-d", "status").stdout
        repaired = time.time()
        repository.unlink()
        wait_for(lambda: server.console().count("backed up") >= 3 and len(listed(repository)) == 2, "pruning")
        assert metric(server, "graft_backup_last_success_timestamp_seconds") > repaired
        state = content(server)
        assert server.stop() == 0
    assert restored(repository) == state


def test_verify_reports_no_damage_in_files_that_are_pruned_meanwhile(tmp_path):
    repository = tmp_path / "repository"
    with Server.standalone(tmp_path) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        fill(server.wait_serving(), 100)
        for _ in range(3):
            server.write("MATCH (p:person) SET p.name = randomUUID()")
            create(server, repository, "--archive", "--full")
        # The check waits at the oldest manifest, which is a pipe, until the retention has run.
        oldest = min((repository / "backups").iterdir())
        manifest = oldest.read_bytes()
        oldest.unlink()
        os.mkfifo(oldest)
        verified = pool.submit(tool, "verify", repository)
        with open(oldest, "wb") as pipe:
            oldest.unlink()
            create(server, repository, "--archive", "--keep", 2)
            pipe.write(manifest)
        assert "No problems in 1 backup" in verified.result().stdout


def test_a_routed_backup_leaves_a_member_that_lags(tmp_path, hanging_disk, monkeypatch):  # noqa: F811
    monkeypatch.setenv("LD_PRELOAD", str(hanging_disk))
    with Cluster(tmp_path) as cluster:
        leader, lagging = cluster.leader(), cluster.followers()[0].wait_serving()
        (lagging.directory / "hang").touch()
        leader.write("UNWIND range(1, 500) AS i CREATE ()")
        made = tool("create", "--uri", lagging.bolt_uri.replace("bolt:", "neo4j:"), "--to", tmp_path / "repository")
        (lagging.directory / "hang").unlink()
    assert "warning" not in made.stderr
    assert [(backup["nodes"], backup["confirmed"]) for backup in listed(tmp_path / "repository")] == [(500, True)]


def test_without_a_quorum_the_member_with_the_most_writes_is_backed_up(tmp_path):
    repository = tmp_path / "repository"
    with Cluster(tmp_path, 4) as cluster:
        behind, *gone = cluster.followers()
        cluster.wait_applied()
        behind.stop()
        ahead = cluster.leader()
        ahead.write("UNWIND range(1, 10) AS i CREATE ()")
        for server in gone:
            server.kill()
        ahead.stop()
        # Two voters of four elect nobody, so neither catches up.
        for server in (ahead, behind):
            server.start().wait_listening()
        wait_for(lambda: ahead.query("MATCH (n) RETURN count(n) AS n") == [{"n": 10}], "the log is replayed")
        made = tool("create", "--uri", behind.bolt_uri.replace("bolt:", "neo4j:"), "--to", repository, "--allow-stale")
        assert "may lack the latest writes" in made.stderr and "10 nodes" in made.stdout
        made = create(behind, repository, "--keep", 1, "--allow-stale")
        assert "no backup was removed" in made.stderr and len(listed(repository)) == 2


def test_the_survivor_of_three_is_recovered(three, tmp_path):
    three.wait_applied()
    survivor = three.followers()[0]
    lost = [server for server in three.alive() if server is not survivor]
    state, old_id = content(survivor), survivor.raft_status()["clusterId"]
    for server in lost:
        server.kill()
    assert "may lack the latest writes" in create(survivor, tmp_path / "repository", "--allow-stale").stderr
    assert [backup["confirmed"] for backup in listed(tmp_path / "repository")] == [False]
    assert "Stop the server" in tool("recover", survivor.config["directory"], fails=True).stderr
    survivor.kill()
    assert "May be missing" in tool("recover", survivor.config["directory"]).stdout
    assert content(survivor.start().wait_serving()) == state
    assert survivor.raft_status()["clusterId"] != old_id

    # The others return after all, while the survivor's configuration still lists them.
    for server in lost:
        server.start()
    lost[0].wait_serving().write("CREATE (:old)")
    survivor.kill()
    survivor.start().wait_serving().write("CREATE (:new)")
    for server, label in (survivor, "new"), (lost[0], "old"):
        assert server.write("MATCH (n:old|new) RETURN labels(n) AS labels") == [{"labels": [label]}]
    assert len(survivor.raft_nodes()) == 1

    for server in lost:
        server.kill()
        shutil.rmtree(server.config["directory"])
    for server in lost:
        add = "CALL db.bolt.addRaftNode($bolt_raft_node_id, $ip, $bolt_port, $bolt_raft_port)"
        wait_for(lambda: survivor.write(add, three.peer(server.node_id)) == [], "the member is added")
        assert content(server.start().wait_serving()) == content(survivor)


@pytest.mark.slow
def test_a_killed_recovery_is_completed_by_the_next(tmp_path):
    with Server.standalone(tmp_path / "member") as member:
        fill(member.wait_serving())
        member.stop()  # some is in the checkpoint, some only in the log
        member.start().wait_serving().write("CREATE (:person {id: 5})")
        state = content(member)
        member.kill()
    for number in itertools.count(1):
        data = shutil.copytree(tmp_path / "member/data", tmp_path / "copy/data")
        if tool("recover", data, **killed_at("rename", number)).returncode == 0:
            break
        server = Server.standalone(data.parent)
        if (data / "seed").exists():
            assert server.start().process.wait(60) == 1 and "has not finished" in server.console()
        tool("recover", data)
        assert {"identity", "vote", "store", "log"} <= {file.name for file in (data / "before-recovery-1").iterdir()}
        with server:
            assert content(server.wait_serving()) == state
        shutil.rmtree(data.parent)
    assert number > 10
    assert "Start the server" in tool("recover", data, fails=True).stderr
