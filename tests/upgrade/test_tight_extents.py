"""Embeddings get tight extents only from format 9 on, so the last release reads them until then."""

import pytest
from harness import PROGRAM, Server, wait_for

SAVE = (
    "UNWIND range(1, 500) AS i CREATE (n:Chunk) "
    "WITH n, i CALL db.create.setNodeVectorProperty(n, 'v', [k IN range(1, 768) | (i + k) / 4.0])"
)
SUM = "MATCH (n:Chunk) UNWIND n.v AS x RETURN sum(x) AS total"
SUM_OF_ONE_SAVE = sum((i + k) / 4 for i in range(1, 501) for k in range(1, 769))


def save_with(server, program, saves):
    """Returns the format of the page file after the server has stopped."""
    server.program = program
    server.start().wait_serving()
    server.write(SAVE)
    assert server.write(SUM)[0]["total"] == saves * SUM_OF_ONE_SAVE
    assert server.stop() == 0
    [pages] = server.directory.glob("data/store/*/pages.graft")
    with pages.open("rb") as file:
        superblocks = file.read(8192)
    return int(max(superblocks[7:8], superblocks[4096 + 7 : 4096 + 8]))


def test_the_way_back_stays_open_until_the_format_rises(tmp_path, old):
    server = Server.standalone(tmp_path)
    server.program = old / "lgraph_server"
    with server:
        if server.wait_serving().raft_status()["newestFormat"] != 8:
            pytest.skip("this test needs a release of format 8: name one in GRAFT_OLD_BIN")
        wait_for(lambda: server.raft_status()["format"] == 8, "format 8")
        server.write("CALL db.bolt.holdFormat()")
        assert server.stop() == 0
        assert save_with(server, PROGRAM, 1) < 4
        assert save_with(server, old / "lgraph_server", 2) < 4
        server.program = PROGRAM
        server.start().wait_serving().write("CALL db.bolt.releaseFormat()")
        wait_for(lambda: server.raft_status()["format"] >= 9, "format 9")
        assert server.stop() == 0
        assert save_with(server, PROGRAM, 3) == 4
        assert save_with(server, PROGRAM, 4) == 4
