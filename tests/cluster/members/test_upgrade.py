"""From this build to the next and back. The next one is the same server with one more format (src/CMakeLists.txt)."""

import concurrent.futures
import contextlib
import itertools
import shutil
import socket
import subprocess
import threading

import neo4j
import pytest
import xxhash
from harness import PROGRAM, Cluster, Server, wait_for

NEXT = PROGRAM.with_name("next_lgraph_server")


@contextlib.contextmanager
def application(cluster, clients=3):
    """Clients that write and read their writes, with the driver's usual retries. Yields what each has written."""
    written, ended = [[] for _ in range(clients)], threading.Event()

    def work(client):
        with cluster.driver(initial_retry_delay=0.1) as driver:
            for key in itertools.count(client, clients):
                if ended.is_set():
                    return
                driver.execute_query("CREATE (:item {key: $key})", key=key, database_="default")
                written[client].append(key)
                assert driver.execute_query(
                    "MATCH (i:item {key: $key}) RETURN i",
                    key=key,
                    database_="default",
                    routing_=neo4j.RoutingControl.READ,
                ).records

    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        workers = [pool.submit(work, client) for client in range(clients)]
        try:
            yield written
        finally:
            ended.set()
            for worker in workers:
                worker.result()


def wait_progress(written):
    goals = [len(keys) + 20 for keys in written]
    wait_for(lambda: all(len(keys) >= goal for keys, goal in zip(written, goals)), "every client goes on", 60)


def install(cluster, server, program):
    assert server.stop() == 0
    server.program = program
    server.start().wait_serving(60)
    cluster.wait_applied()


def formats(cluster):
    return {server.raft_status()["format"] for server in cluster.alive()}


def settled_format(cluster):
    newest = cluster.leader().raft_status()["newestFormat"]
    wait_for(lambda: formats(cluster) == {newest}, f"format {newest}")
    return newest


def refusal(server):
    done = subprocess.run([PROGRAM, "-c", server.config_path], capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and "install the version" in done.stderr and "damaged" not in done.stderr, done.stderr
    return done.stderr


@pytest.mark.heavy
def test_there_and_back_and_there_under_load(cluster):
    old = settled_format(cluster)
    cluster.leader().write("CALL db.bolt.holdFormat()")
    with application(cluster) as written:
        for program in (NEXT, PROGRAM, NEXT):
            for server in [cluster.leader(), *cluster.followers()]:
                install(cluster, server, program)
                wait_progress(written)
            assert formats(cluster) == {old}
        cluster.leader().write("CALL db.bolt.releaseFormat()")
        assert settled_format(cluster) == old + 1
        wait_progress(written)

        late = cluster.followers()[0]
        late.stop()
        assert f"has format {old + 1}" in refusal(late)
        late.start().wait_serving(60)
    cluster.wait_applied()
    for server in cluster.alive():
        stored = server.query("MATCH (i:item) RETURN i.key AS key ORDER BY key")
        assert [row["key"] for row in stored] == sorted(itertools.chain(*written))
    assert len({server.raft_status()["stateSums"] for server in cluster.alive()}) == 1
    assert not list(cluster.directory.glob("*/data/damaged-*"))


def test_a_server_that_stops_answers_an_open_transaction(standalone):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(standalone.address) == 0

    with standalone.driver() as driver, driver.session(default_access_mode=neo4j.READ_ACCESS) as session:
        transaction = session.begin_transaction()
        transaction.run("MATCH (n) RETURN n").consume()
        standalone.process.terminate()
        wait_for(lambda: not listens(), "the server takes no new clients")
        transaction.commit()
    assert standalone.stop() == 0


def test_without_a_hold_the_last_member_decides(cluster):
    old = settled_format(cluster)
    first, second, third = cluster.alive()
    for server in (first, second):
        install(cluster, server, NEXT)
    assert formats(cluster) == {old}
    install(cluster, third, NEXT)
    assert settled_format(cluster) == old + 1

    third.kill()  # probably before a checkpoint: then only the log has the new format
    third.program = PROGRAM
    third.start()
    wait_for(lambda: not third.running() or third.command("-d", "status").stdout.split()[1] == "failed", "it gives up")
    wait_for(lambda: "install the version" in third.console(), "the trace names the remedy")
    assert not list(third.directory.glob("data/damaged-*"))
    third.kill()
    third.program = NEXT
    third.start().wait_serving(60)


@pytest.fixture(scope="module")
def stopped_member(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as cluster:
        cluster.wait_applied()
        cluster.servers[1].stop()
    return cluster.servers[1]


def raise_format(path):
    """docs/internals/file-formats.md"""
    if path.parent.name == "data":
        body = f"graft {path.name} 9\nsomething new\n".encode()
        return path.write_bytes(body + f"checksum {xxhash.xxh3_64_hexdigest(body)}\n".encode())
    size, nine = (64, b"\x09") if path.parent.name == "log" else (56, b"9")
    with open(path, "r+b") as file:
        header = file.read(size)
        header = header[:7] + nine + header[8:]
        file.seek(0)
        file.write(header + xxhash.xxh3_64_intdigest(header).to_bytes(8, "little"))


@pytest.mark.parametrize(
    "name", ["identity", "vote", "start", "peers", "healing", "seed", "log/log-*", "store/*/pages.graft"]
)
def test_a_newer_file_is_not_taken_for_damage(stopped_member, tmp_path, name):
    data = shutil.copytree(stopped_member.directory / "data", tmp_path / "data")
    path = max(data.glob(name), default=data / name)
    raise_format(path)
    content = path.read_bytes()
    message = refusal(Server(tmp_path, stopped_member.config | {"directory": str(data)}))
    assert str(path) in message and "has format 9" in message
    assert path.read_bytes() == content and not list(data.glob("damaged-*"))
