"""Full disks, and one that hangs: writes continue elsewhere or are refused with the reason, reads continue, and the
cluster recovers by itself."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

import neo4j
import pytest
from harness import AUTH, Cluster, Server, wait_for
from kept import Graph

SIZE_MB = 192

# fdatasync of files below DIRECTORY/data blocks while DIRECTORY/hang exists, and writes find no space while
# DIRECTORY/full exists.
HANGING_DISK = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int has_gate(int fd, const char* name) {
  char link[64], path[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t n = readlink(link, path, sizeof path - 8);
  path[n > 0 ? n : 0] = 0;
  char* data = strstr(path, "/data/");
  return data && access((strcpy(data, name), path), F_OK) == 0;
}

int fdatasync(int fd) {
  while (has_gate(fd, "/hang")) usleep(10000);
  return syscall(SYS_fdatasync, fd);
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t at) {
  if (!has_gate(fd, "/full")) return syscall(SYS_pwrite64, fd, bytes, size, at);
  errno = ENOSPC;
  return -1;
}
"""


@pytest.fixture(scope="module")
def hanging_disk(tmp_path_factory):
    directory = tmp_path_factory.mktemp("preload")
    (directory / "hang.c").write_text(HANGING_DISK)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", directory / "hang.so", directory / "hang.c"], check=True)
    return directory / "hang.so"


@pytest.fixture
def small_disk():
    """Mounts a file system of SIZE_MB, or of the given size, at a directory."""
    mounted = []

    def mount(directory, size_mb=SIZE_MB):
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        done = subprocess.run(
            ["mount", "-t", "tmpfs", "-o", f"size={size_mb}m", "graft-test", directory], capture_output=True, text=True
        )
        if done.returncode != 0:
            pytest.skip(f"no file system can be mounted here: {done.stderr.strip()}")
        mounted.append(directory)
        return directory

    yield mount
    for directory in mounted:
        subprocess.run(["umount", "-l", directory], check=False)


@pytest.fixture
def btrfs(tmp_path: pathlib.Path) -> Iterator[pathlib.Path]:
    """A small file system that copies on write and compresses."""
    script = "truncate -s 256M image && mkfs.btrfs -q image && mkdir btrfs && mount -o loop,compress image btrfs"
    done = subprocess.run(["sh", "-c", script], cwd=tmp_path, capture_output=True, text=True)
    if done.returncode != 0:
        pytest.skip(f"Btrfs cannot be mounted here: {done.stderr.strip()}")
    yield tmp_path / "btrfs"
    subprocess.run(["umount", "-l", tmp_path / "btrfs"], check=False)
    (tmp_path / "image").unlink()


def fill(server):
    """Another program takes all free space."""
    path = pathlib.Path(server.config["directory"]) / "filler"
    with open(path, "ab", buffering=0) as file:
        for size in 1 << 20, 4096:
            with contextlib.suppress(OSError):
                while file.write(os.urandom(size)) == size:
                    pass
    return path


def fill_all_but_reserve(server):
    """A running server would release its reserve just before the disk is full, and fill() would take that too."""
    server.signal(signal.SIGSTOP)
    try:
        return fill(server)
    finally:
        server.signal(signal.SIGCONT)


def write(driver, number):
    with driver.session(database="default") as session:
        session.execute_write(lambda tx: tx.run("CREATE (:written {id: $id})", id=number).consume())


def written(server):
    return {row["id"] for row in server.query("MATCH (n:written) RETURN n.id AS id")}


def refused(server):
    """The message with which a write is refused for lack of space."""
    try:
        server.write("CREATE (:refused)")
    except neo4j.exceptions.TransientError as error:
        return error.message if "disk" in error.message else None
    return None


def test_writes_go_on_while_the_leaders_disk_hangs(tmp_path, hanging_disk, monkeypatch):
    monkeypatch.setenv("LD_PRELOAD", str(hanging_disk))
    with Cluster(tmp_path) as cluster, cluster.driver(initial_retry_delay=0.1) as driver:
        for number in range(20):
            write(driver, number)
        old = cluster.leader()
        gate = pathlib.Path(old.config["directory"]).parent / "hang"
        gate.touch()
        hung = time.monotonic()
        # The write that meets the hanging disk gets its outcome from the next leader.
        assert old.write("CREATE (:in_flight) RETURN 1 AS one") == [{"one": 1}]
        wait_for(lambda: cluster.leader() is not old, "another member leads")
        assert cluster.leader().write("MATCH (n:in_flight) RETURN count(n) AS n") == [{"n": 1}]
        write(driver, 20)
        print(f"\nwritten again {time.monotonic() - hung:.1f} s after the disk began to hang")
        for number in range(21, 40):
            write(driver, number)
        gate.unlink()
        wait_for(
            lambda: all(written(server) == set(range(40)) for server in cluster.alive()),
            "the member with the slow disk is up to date",
        )


def test_a_full_disk_refuses_writes_and_nothing_else(tmp_path, small_disk):
    with Server.standalone(small_disk(tmp_path / "small")) as server:
        server.wait_serving()
        server.write("UNWIND range(1, 1000) AS i CREATE (:person {id: i})")
        filler = fill(server)
        message = wait_for(lambda: refused(server), "writes are refused")
        assert server.config["directory"] in message and "free" in message and "needed" in message
        count = "MATCH (n:person) RETURN count(n) AS n"
        assert server.query(count) == [{"n": 1000}]
        assert server.query(count, access=neo4j.WRITE_ACCESS) == [{"n": 1000}]
        for _ in range(3):
            server.kill()
            fill(server)  # including the released reserve
            server.start()
            wait_for(lambda: server.query(count) == [{"n": 1000}], "reads after a restart on a full disk")
        assert wait_for(lambda: refused(server), "writes are refused after a restart too")
        filler.unlink()
        wait_for(lambda: server.write("CREATE (:person {id: 1001}) RETURN 1 AS one"), "writes go on")


def test_a_write_that_meets_a_full_disk_is_told_so(tmp_path, hanging_disk, monkeypatch):
    monkeypatch.setenv("LD_PRELOAD", str(hanging_disk))
    with Server.standalone(tmp_path, enable_audit_log=False) as server:  # or a login's record meets the disk first
        server.wait_serving()
        gate = server.directory / "full"
        gate.touch()
        with pytest.raises(neo4j.exceptions.DatabaseError, match="lack of disk space.*may still take effect"):
            server.write("CREATE (:written {id: 1})")
        assert refused(server)
        gate.unlink()
        wait_for(lambda: server.write("CREATE (:written {id: 2}) RETURN 1 AS one"), "writes go on")
        assert written(server) == {1, 2}


def test_a_filling_disk_is_reported_early(tmp_path, small_disk):
    with Server.standalone(small_disk(tmp_path / "small")) as server:
        server.wait_serving()
        (server.directory / "filler").write_bytes(bytes(shutil.disk_usage(server.directory).free - (25 << 20)))
        wait_for(lambda: "writes are refused below" in server.console(), "the warning")
        assert not refused(server)


def test_a_graph_that_outgrows_its_disk_is_refused_in_time(tmp_path, small_disk):
    with Server.standalone(small_disk(tmp_path / "small")) as server:
        server.wait_serving()
        stored = 0
        text = bytes(1000)  # a string would be compressed
        with (
            neo4j.GraphDatabase.driver(server.bolt_uri, auth=AUTH, max_transaction_retry_time=0) as driver,
            driver.session() as session,
        ):
            with pytest.raises(neo4j.exceptions.TransientError, match="disk"):
                while stored < 1_000_000:
                    session.run("UNWIND range(1, 2000) AS i CREATE (:big {text: $text})", text=text).consume()
                    stored += 2000
        assert server.query("MATCH (n:big) RETURN count(n) AS n") == [{"n": stored}]
        assert server.running()


@pytest.mark.heavy
def test_one_full_disk_of_three_and_then_all(tmp_path, small_disk):
    for node in (1, 2, 3):
        small_disk(tmp_path / f"node{node}")
    with Cluster(tmp_path) as cluster, cluster.driver(initial_retry_delay=0.1) as driver:
        write(driver, 0)
        full = cluster.leader()
        fillers = [fill(full)]
        wait_for(lambda: cluster.leader() is not full, "another member leads")
        for number in range(1, 20):
            write(driver, number)
        fillers += [fill(server) for server in cluster.alive() if server is not full]
        wait_for(lambda: refused(cluster.leader()), "writes are refused")
        wait_for(
            lambda: all(len(server.query("MATCH (n:written) RETURN n.id AS id")) >= 1 for server in cluster.alive()),
            "reads go on",
        )
        for filler in fillers:
            filler.unlink()
        write(driver, 20)
        wait_for(lambda: all(written(server) == set(range(21)) for server in cluster.alive()), "all are up to date", 60)


def fill_until_reported(leader, disks, free_mb):
    """Leaves free_mb on each follower's disk, and waits until the leader knows that."""

    def all_are_reported():  # a member may also measure its disk while the filler is being written
        health = str(leader.query("CALL db.bolt.listRaftHealth()"))
        reported = re.findall(r"the disk has (\d+) MB free", health)
        return health.count("disk_nearly_full") == len(disks) and max(map(int, reported)) <= free_mb

    for disk in disks:
        (disk / "filler").write_bytes(bytes(shutil.disk_usage(disk).free - (free_mb << 20)))
    wait_for(all_are_reported, "the leader knows how full the disks are")


@pytest.mark.parametrize("kind", ["new values", "old values in the history"])
def test_a_huge_commit_that_the_followers_cannot_store_is_refused_alone(tmp_path, small_disk, kind):
    cluster = Cluster(tmp_path, disable_auth=True, query_memory_mb=8)
    cluster.servers[1].config["leader_priority"] = 2
    cluster.servers[1].write_config()
    disks = [small_disk(cluster.servers[node].config["directory"]) for node in (2, 3)]
    create = "UNWIND range(1, $n) AS i CREATE (:Big {value: $value})"
    with cluster:
        wait_for(lambda: cluster.leader().node_id == 1, "the member with the large disk leads")
        leader = cluster.leader()
        huge = {"text": create, "parameters": {"n": 300, "value": os.urandom(100_000)}}
        if kind == "old values in the history":
            for _ in range(15):
                leader.write(create, {"n": 20, "value": os.urandom(100_000)})
            cluster.wait_applied()
            huge = {"text": "MATCH (n:Big) SET n.value = 0"}
        fill_until_reported(leader, disks, 25 + (30 if kind == "old values in the history" else 0))
        entries = leader.raft_status()["commit"]
        with pytest.raises(neo4j.exceptions.TransientError, match="this commit needs"):
            leader.write(**huge)
        assert leader.raft_status()["commit"] < entries + 5  # no piece was sent
        leader.write("CREATE (:Small)")


def test_the_pages_of_an_open_transaction_do_not_count_against_the_followers(tmp_path, small_disk):
    cluster = Cluster(tmp_path, disable_auth=True)
    cluster.servers[1].config["leader_priority"] = 2
    cluster.servers[1].write_config()
    disks = [small_disk(cluster.servers[node].config["directory"]) for node in (2, 3)]
    with cluster:
        wait_for(lambda: cluster.leader().node_id == 1, "the member with the large disk leads")
        leader = cluster.leader()
        fill_until_reported(leader, disks, 28)
        with leader.driver() as driver, driver.session() as large, driver.session() as small:
            for _ in range(5):  # the leader measures its pages only now and then
                with large.begin_transaction() as tx:
                    tx.run("UNWIND range(1, 300) AS i CREATE (:Big {value: $v})", v=os.urandom(100_000)).consume()
                    small.run("CREATE (:Small)").consume()
                    with pytest.raises(neo4j.exceptions.TransientError, match="this commit needs"):
                        tx.commit()


@pytest.mark.slow
def test_huge_commits_that_fit_are_accepted(tmp_path, small_disk):
    def leave_free(megabytes):
        (disk / "filler").unlink(missing_ok=True)
        server.stop()  # the last checkpoint ends all changes of the files
        with open(disk / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - (megabytes << 20))
        server.start().wait_serving()

    disk = small_disk(tmp_path / "disk", 512)
    server = Server.standalone(tmp_path / "server", temp_directory=str(tmp_path / "temp"), query_memory_mb=64)
    server.config["directory"] = str(disk / "data")
    server.write_config()
    with server:
        server.wait_serving()
        leave_free(230)
        server.write("UNWIND range(1, 120000) AS i CREATE (:Big {text: i + $text})", {"text": "some words " * 90})
        leave_free(100)
        with pytest.raises(neo4j.exceptions.TransientError, match="are needed"):
            server.write("MATCH (n:Big) DELETE n")
        leave_free(210)  # the history keeps 115 MB of old values
        server.write("MATCH (n:Big) DELETE n")
        assert server.query("MATCH (n) RETURN count(n) AS n") == [{"n": 0}]


def test_a_member_without_space_for_the_snapshot_gets_it_later(tmp_path, small_disk):
    with Cluster(tmp_path, size=1) as cluster:
        leader = cluster.leader()
        leader.write("UNWIND range(1, 40000) AS i CREATE (:written {id: i, text: $text})", {"text": bytes(1000)})
        filler = small_disk(tmp_path / "node2") / "filler"
        filler.write_bytes(bytes((SIZE_MB - 30) << 20))
        new = cluster.add(2)
        leader.write("CALL db.bolt.addRaftNode(2, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(2))
        new.start()
        wait_for(lambda: "node 2 cannot be filled: the disk of" in leader.console(), "the leader says why")
        leader.write("CREATE (:written {id: 0})")
        filler.unlink()
        wait_for(lambda: len(written(new)) == 40001, "it is filled", 60)


@pytest.mark.slow
def test_a_full_btrfs_disk_fails_a_huge_transaction_and_nothing_else(
    tmp_path: pathlib.Path, btrfs: pathlib.Path
) -> None:
    def fill_for_good() -> pathlib.Path:
        for _ in range(3):  # a sync makes the mapped pages clean, and frees the extents that were replaced
            subprocess.run(["sync", "-f", btrfs], check=True)
            filler = fill(server)
        return filler

    server = Server.standalone(tmp_path / "server", query_memory_mb=8)
    server.config["directory"] = str(btrfs / "data")
    server.write_config()
    with server, Graph(server.wait_serving()) as db:
        db.plain("CREATE (:written {id: 1})")
        # The server's periodic check of the disk may end the transaction before a write to a mapped page fails.
        with db.refused("OutOfMemoryError", "temp_directory"), db.begun() as run:
            run("UNWIND range(1, 100000) AS i CREATE (:Item {i: i, text: 'text ' + i})")
            fill_for_good()
            run("MATCH (n:Item) SET n.i = -n.i")
        assert db.nodes() == 1
        for _ in range(2):  # each start needs a part of the reserve
            server.kill()
            filler = fill_for_good()
            server.start()
            wait_for(lambda: written(server) == {1}, "reads after a restart on a full disk")
        assert wait_for(lambda: refused(server), "writes are refused")
        filler.unlink()
        subprocess.run(["sync", "-f", btrfs], check=True)
        wait_for(lambda: server.write("CREATE () RETURN 1"), "writes go on")


def test_an_export_leaves_the_space_that_commits_need(tmp_path, small_disk):
    disk = small_disk(tmp_path / "disk")
    export = "CALL apoc.export.csv.query('UNWIND range(1, 40) AS i RETURN $text', $name, {params: {text: $text}})"
    with Server.standalone(disk, export_directory=str(disk)) as server:
        server.wait_serving()
        (disk / "other").write_bytes(bytes(shutil.disk_usage(disk).free - (48 << 20)))
        with pytest.raises(neo4j.exceptions.ClientError, match="kept for commits"):
            for number in range(20):
                server.query(export, {"name": f"{number}.csv", "text": "x" * 100_000})
        assert (disk / "0.csv").exists() and not list(disk.glob(".export-*"))
        assert server.write("CREATE (n) RETURN count(n) AS n") == [{"n": 1}]
