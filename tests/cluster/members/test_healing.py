"""Members whose files are damaged or lost heal without an operator."""

import pathlib
import shutil
import signal

import pytest
from harness import Cluster, wait_for

pytestmark = pytest.mark.sanitized

NODES = 20000


def write(cluster, first, count):
    cluster.leader().write(
        "UNWIND range($from, $to) AS i CREATE (:big {id: i, text: 'text of ' + toString(i)})",
        {"from": first, "to": first + count - 1},
    )


def healed(cluster, server, total):
    """The server is serving, has all the data, and its state sums equal the others'."""
    wait_for(
        lambda: server.query("MATCH (n:big) RETURN count(n) AS n") == [{"n": total}],
        f"node {server.node_id} serves all",
        60,
    )
    cluster.wait_applied(60)

    def equal():
        statuses = [s.raft_status() for s in cluster.alive()]
        return (
            len(statuses) == 3
            and all(s["state"] == "serving" for s in statuses)
            and len({str(s["stateSums"]) for s in statuses}) == 1
        )

    wait_for(equal, "equal state sums", 60)
    assert not (pathlib.Path(server.config["directory"]) / "healing").exists()


def damage(path):
    """Flips one bit in every 4 KiB of the pages."""
    with open(path, "r+b") as file:
        size = file.seek(0, 2)
        for at in range((1 << 20) + 100, size, 4096):
            file.seek(at)
            byte = file.read(1)
            file.seek(at)
            file.write(bytes([byte[0] ^ 4]))


@pytest.mark.heavy
def test_a_follower_that_has_lost_the_end_of_its_log(cluster):
    """In most rounds, the follower dies before it has reported the lost entry as applied."""
    for total in (1, 2):
        leader, (server, other) = cluster.leader(), cluster.followers()
        text = f"the entry of round {total}"
        with leader.driver() as driver:
            other.signal(signal.SIGSTOP)
            driver.execute_query("MERGE (:big {text: $text})", text=text)
            server.kill()
            other.signal(signal.SIGCONT)
        wait_for(lambda s=other, n=total: len(s.query("MATCH (b:big) RETURN b")) == n, "two members keep the entry")
        segment = max(pathlib.Path(server.config["directory"]).glob("log/log-*"))
        content = segment.read_bytes()
        segment.write_bytes(content[: content.index(text.encode())].ljust(len(content), b"\0"))
        server.start()
        healed(cluster, server, total)


def test_damaged_pages_a_lost_log_and_a_lost_store(cluster):
    write(cluster, 0, NODES)
    cluster.wait_applied(60)
    total = NODES

    server = cluster.followers()[0]
    directory = pathlib.Path(server.config["directory"])
    assert server.stop() == 0
    current = (directory / "store" / "CURRENT").read_text()
    damage(directory / "store" / current / "pages.graft")
    write(cluster, total, 100)
    total += 100
    server.start()
    healed(cluster, server, total)
    assert (directory / "damaged-1" / "store").exists()

    server = cluster.followers()[1]
    directory = pathlib.Path(server.config["directory"])
    server.kill()
    shutil.rmtree(directory / "log")
    server.start()
    write(cluster, total, 100)
    total += 100
    healed(cluster, server, total)

    # The leader loses its store: another member leads, and sends it a snapshot.
    server = cluster.leader()
    directory = pathlib.Path(server.config["directory"])
    server.kill()
    shutil.rmtree(directory / "store")
    write(cluster, total, 100)
    total += 100
    server.start()
    healed(cluster, server, total)
    write(cluster, total, 100)
    cluster.wait_applied(60)


def data(server):
    return pathlib.Path(server.config["directory"])


def page_file(server):
    return data(server) / "store" / (data(server) / "store" / "CURRENT").read_text() / "pages.graft"


def damage_one_text(server):
    """Flips a bit where neither a start nor a count reads."""
    content = bytearray(page_file(server).read_bytes())
    content[content.rindex(b"text of 1234")] ^= 4
    page_file(server).write_bytes(content)


def says(server, text):
    wait_for(lambda: text in server.command("-d", "status").stdout, f"the status of node {server.node_id} has '{text}'")
    wait_for(lambda: text in server.console(), f"the log of node {server.node_id} has '{text}'")


@pytest.mark.parametrize("behind", [False, True], ids=["level", "behind"])
def test_two_damaged_page_files(cluster, behind):
    write(cluster, 0, 2000)
    cluster.wait_applied()
    leader, (follower, whole) = cluster.leader(), cluster.followers()
    if behind:
        whole.kill()
    write(cluster, 2000, 100)
    for server in (follower, leader):
        assert server.stop() == 0
    damage(page_file(follower))
    damage_one_text(leader)
    for server in cluster.servers.values():
        if not server.running():
            server.start()

    texts = "MATCH (n:big) WHERE n.text = 'text of ' + toString(n.id) RETURN count(n) AS n"
    for server in (follower, leader, whole):
        wait_for(lambda s=server: s.query(texts) == [{"n": 2100}], f"node {server.node_id} has every text", 60)
    cluster.wait_serving()
    write(cluster, 2100, 100)
    healed(cluster, leader, 2200)
    for server in (follower, leader):
        assert [path.name for path in data(server).glob("damaged-*/*")] == ["store"]


def test_damaged_pages_in_a_cluster_of_two(tmp_path):
    with Cluster(tmp_path, size=2) as cluster:
        write(cluster, 0, 100)
        server = cluster.leader()
        server.kill()
        page_file(server).unlink()
        server.start()
        wait_for(lambda: server.query("MATCH (n:big) RETURN count(n) AS n") == [{"n": 100}], "it has healed")


def test_without_whole_pages_the_members_name_the_remedy(cluster):
    for server in cluster.servers.values():
        server.kill()
        shutil.rmtree(data(server) / "store")
    for server in cluster.start().alive():
        says(server, "no member has whole pages: restore a backup")


@pytest.mark.heavy
def test_without_most_logs_the_members_name_the_remedy(cluster):
    cluster.wait_applied()
    whole, *others = cluster.alive()
    for server in others:
        server.kill()
        shutil.rmtree(data(server) / "log")
    for server in others:
        server.start()
    remedy = f"run lgraph_backup recover on node {whole.node_id}"
    for server in others:
        says(server, remedy)
    wait_for(lambda: remedy in str(whole.query("CALL db.bolt.listRaftHealth()")), "the whole member shows it too")
