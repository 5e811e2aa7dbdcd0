"""The way out of a log entry that no member can apply (docs/operate/disaster-recovery.md)."""

import pathlib
import re
import shutil
import struct
from collections.abc import Iterator

import pytest
import xxhash
from backups import tool
from harness import Cluster, Server, wait_for

SEGMENT_HEADER, RECORD_HEADER, ENTRY_HEADER = 72, 24, 18  # docs/internals/file-formats.md


@pytest.fixture
def cluster(tmp_path: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(tmp_path) as started:
        yield started


def spoil_entry(server: Server, unreadable: bool) -> int:
    """Spoils the entry that creates the label Bad, under a valid checksum. Returns the entry's index."""
    [path] = pathlib.Path(server.config["directory"], "log").glob("log-*")
    log = bytearray(path.read_bytes())
    label, start = log.rindex(b"\x03Bad"), SEGMENT_HEADER
    while (end := start + RECORD_HEADER + struct.unpack_from("<I", log, start)[0]) < label:
        start = end + -end % 8
    body = start + RECORD_HEADER
    if unreadable:
        log[body + ENTRY_HEADER + 1] = 99  # no kind of envelope
    else:
        log[label + 1 : label + 4] = b"Old"  # this label has another number
    seed = xxhash.xxh3_64_intdigest(log[start : start + 16] + log[8:16] + struct.pack("<Q", start))
    struct.pack_into("<Q", log, start + 16, xxhash.xxh3_64_intdigest(log[body:end], seed))
    path.write_bytes(log)
    return struct.unpack_from("<Q", log, body)[0]


def stored_files(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    files = [*directory.glob("log/*"), *directory.glob("store/*/*"), directory / "identity"]
    return {file.relative_to(directory): file.read_bytes() for file in files}


@pytest.mark.parametrize("unreadable", [False, True])
def test_recover_stops_before_an_entry_that_no_member_can_apply(cluster: Cluster, unreadable: bool) -> None:
    leader, members = cluster.leader(), cluster.alive()
    wait_for(lambda: leader.write("CREATE DATABASE sales IF NOT EXISTS") == [], "the database is created")
    for text in "CREATE (:Old)", "USE sales CREATE (:Old)", "CREATE (:Bad)", "USE sales CREATE (:Late), (:Late)":
        leader.write(text)
    cluster.wait_applied()
    for server in members:
        server.kill()
    [entry] = {spoil_entry(server, unreadable) for server in members}
    for server in members:
        server.start()
    advice = f"lgraph_backup recover DIRECTORY --before {entry}"
    wait_for(lambda: all(advice in server.console() for server in members), "every member names the command")
    for server in members:
        server.stop()

    data = pathlib.Path(leader.config["directory"])
    original = stored_files(data)
    assert f"--before {entry}" in tool("recover", data, fails=True).stderr
    for wrong, words in (1, "already contain"), (entry + 1, f"--before {entry}"), (10**6, "log ends at"):
        assert words in tool("recover", data, "--before", wrong, "--accept-loss", fails=True).stderr
    preview = tool("recover", data, "--before", entry, fails=True)
    assert "--accept-loss" in preview.stderr
    bad, late = preview.stdout.splitlines()[2:]
    assert re.fullmatch(f"{entry} .*" + ("unreadable: .*" if unreadable else "admin +default +1 node created"), bad)
    assert re.fullmatch(r"\d+ +\S+Z +admin +sales +2 nodes created", late)
    assert stored_files(data) == original

    report = tool("recover", data, "--before", entry, "--accept-loss").stdout
    assert report.startswith(preview.stdout) and f"up to log entry {entry - 1}" in report and "Warning" not in report
    assert (data / "before-recovery-1/report.txt").read_text() == report
    assert stored_files(data / "before-recovery-1") == original

    leader.start().wait_serving()
    other = next(server for server in members if server is not leader)
    shutil.rmtree(other.config["directory"])
    add = "CALL db.bolt.addRaftNode($bolt_raft_node_id, $ip, $bolt_port, $bolt_raft_port)"
    wait_for(lambda: leader.write(add, cluster.peer(other.node_id)) == [], "the member is added")
    other.start().wait_serving()
    for name in "default", "sales":
        assert other.write(f"USE `{name}` MATCH (n) SET n.v = 1 RETURN labels(n) AS l") == [{"l": ["Old"]}]
