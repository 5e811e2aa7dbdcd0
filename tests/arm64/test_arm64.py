"""The arm64 build under qemu-user, alone and together with the x86-64 build."""

import shlex
import subprocess
from pathlib import Path

import pytest
from harness import PROGRAM, ROOT, Cluster, Server
from kept import PEOPLE, QUESTIONS, UPHEAVAL, Graph, assert_equal_members, reader

ARM64 = ROOT / "build/arm64"
# Pointer authentication, which newer processors have, is slow to emulate.
QEMU = ["qemu-aarch64", "-cpu", "neoverse-n1", "-L", str(ARM64 / "sysroot")]
# These values depend on the sign of char, on the bits of NaN, and on conversions between floats and integers.
DELICATE = (
    "UNWIND [0.0 / 0.0, -0.0, 1e300, -1e300, 9223372036854775807, 9223372036854775808.0, 'ÿ北', duration('P1.5M')] AS v"
    " CREATE (:Delicate {v: v, list: [v]})"
)


@pytest.fixture
def emulated_server(tmp_path: Path) -> Path:
    script = tmp_path / "lgraph_server"
    script.write_text(f'#!/bin/sh\nexec {shlex.join([*QEMU, str(ARM64 / "bin/lgraph_server")])} "$@"\n')
    script.chmod(0o755)
    return script


def fill(server: Server) -> None:
    with Graph(server, "default") as graph:
        graph.furnish()
        graph.each("CREATE INDEX FOR (n:Delicate) ON (n.v)", DELICATE)


@pytest.mark.parametrize("layer", ["storage", "raft", "graph"])
def test_unit_tests(layer: str) -> None:
    # ScratchFault executes its own program again, and the kernel cannot start an arm64 program.
    subprocess.run([*QEMU, ARM64 / f"bin/{layer}_test", "--gtest_filter=-ScratchFault.*"], check=True)


def test_a_data_directory_moves_to_arm64_and_back(emulated_server: Path) -> None:
    with Server.standalone(receive_timeout_s=60) as server:
        fill(server.wait_serving())
        # A server with another version of ICU would rebuild the full-text index, and so change the sums.
        server.write("DROP INDEX words")
        questions = [text for text in QUESTIONS if "fulltext" not in text]
        for program, first in [(emulated_server, 100), (PROGRAM, 200)]:
            assert server.stop() == 0  # leaves a checkpoint, and the next write is only in the log
            with Graph(server.start().wait_serving(120), "default") as graph:
                graph.plain(PEOPLE, first=first, last=first + 50)
                answers, sums = list(map(graph.plain, questions)), graph.sums()
            server.kill()
            server.program = program
            with Graph(server.start().wait_serving(120), "default") as graph:
                assert list(map(graph.plain, questions)) == answers
                assert graph.sums() == sums


def test_a_mixed_cluster_agrees_after_a_failover_to_arm64(emulated_server: Path, tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, bolt_raft_election_tick=150, receive_timeout_s=60)
    native, *emulated = cluster.servers.values()
    for server in emulated:
        server.program = emulated_server
    with cluster:
        if (leader := cluster.leader()) is not native:
            leader.write("CALL db.bolt.transferRaftLeader(1)")
        assert cluster.leader() is native
        fill(native)
        assert_equal_members(cluster)
        native.kill()
        with Graph(cluster.leader(120), "default") as graph:
            assert graph.value("MATCH (p:Person) RETURN count(p)") == 20
            graph.each(*UPHEAVAL, DELICATE)
            content = graph.content()
        native.start()
        cluster.wait_applied(120)
        assert_equal_members(cluster)
        with reader(native) as graph:
            assert graph.content() == content
