"""One vote, one process: a member's data directory that was copied, or replaced by an older state of itself."""

import shutil
import signal

import neo4j.exceptions
import pytest
from harness import Server, wait_for


def write(cluster, first, count):
    cluster.leader().write(
        "UNWIND range($first, $last) AS i CREATE (:P {id: i})", {"first": first, "last": first + count - 1}
    )


def count(server):
    return server.query("MATCH (n:P) RETURN count(n) AS n")[0]["n"]


def copy_beside(server, directory, host):
    """The same configuration but for the address, on a copy of the directory as it is at this moment."""
    peers = [
        dict(p, ip=host) if p["bolt_raft_node_id"] == server.node_id else p
        for p in server.config["bolt_raft_init_peers"]
    ]
    copy = Server(
        directory,
        dict(
            server.config,
            host=host,
            directory=str(directory / "data"),
            log_dir=str(directory / "log"),
            bolt_raft_init_peers=peers,
        ),
    )
    server.signal(signal.SIGSTOP)
    shutil.copytree(server.directory / "data", directory / "data")
    server.signal(signal.SIGCONT)
    return copy


def test_a_copy_beside_its_original_is_refused(cluster, tmp_path):
    write(cluster, 0, 50)
    cluster.wait_applied()
    original, other = cluster.followers()
    term = cluster.leader().raft_status()["term"]
    copy = copy_beside(original, tmp_path / "copy", "127.0.0.99")
    with copy:
        wait_for(
            lambda: f"node {original.node_id} ({original.host}, Bolt port" in copy.console(),
            "it names the other process",
            20,
        )
        with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
            copy.wait_listening().query("RETURN 1")
        assert original.host in raised.value.message and "copy" in raised.value.message, raised.value.message
        write(cluster, 50, 50)
        other.kill()  # the majority needs the original now
        write(cluster, 100, 50)
        other.start()
        cluster.wait_applied()
    assert cluster.leader().raft_status()["term"] == term, "nobody was disturbed"
    assert [count(server) for server in cluster.alive()] == [150] * 3


@pytest.mark.heavy
def test_an_older_state_is_brought_up_to_date_before_it_votes(cluster, tmp_path):
    write(cluster, 0, 50)
    cluster.wait_applied()
    member, other = cluster.followers()
    data = member.directory / "data"
    member.kill()
    shutil.copytree(data, tmp_path / "backup")
    member.start()
    write(cluster, 50, 50)
    cluster.wait_applied()

    member.kill()
    other.kill()  # without it, nobody knows all that the member has promised
    shutil.rmtree(data)
    shutil.copytree(tmp_path / "backup", data)
    member.start()
    wait_for(
        lambda: f"node {other.node_id}:" in member.console().split("may have forgotten")[-1],
        "it waits for the others",
        20,
    )
    other.start()
    cluster.wait_applied(40)
    wait_for(lambda: count(member) == 100, "it has all again")
    wait_for(lambda: "doubt" not in (data / "start").read_text(), "it takes part as before")
