"""The history records a batch's statement only if that statement began in format 9."""

import neo4j
import pytest
from harness import PROGRAM, Server, wait_for

# The server produces rows ahead of the client only up to a size, so wide rows let the client pace the batches.
BATCHES = "UNWIND range(1, 50) AS i CALL () { CREATE () } IN TRANSACTIONS OF 1 ROW RETURN apoc.text.repeat('x', 70000)"


def test_the_undo_does_not_guess_at_batches_of_an_earlier_format(tmp_path, old):
    server = Server.standalone(tmp_path)
    server.program = old / "lgraph_server"
    with server:
        if server.wait_serving().raft_status()["newestFormat"] != 8:
            pytest.skip("this test needs a release of format 8: name one in GRAFT_OLD_BIN")
        wait_for(lambda: server.raft_status()["format"] == 8, "format 8")
        server.write("CALL db.bolt.holdFormat()")
        server.write(BATCHES)
        assert server.stop() == 0
        server.program = PROGRAM
        with server.start().wait_serving().driver() as driver, driver.session(fetch_size=1) as session:
            rows = session.run(BATCHES)
            rows.peek()
            server.write("CALL db.bolt.releaseFormat()")
            wait_for(lambda: server.raft_status()["format"] >= 9, "format 9")
            assert server.write("CALL db.history.window()")[0]["lastTxId"] < 100
            list(rows)
        for tx in (1, 51, 100):
            with pytest.raises(neo4j.exceptions.ClientError, match="cannot tell"):
                server.write("CALL db.undo.statement($tx)", {"tx": tx})
        server.write(BATCHES)
        assert server.write("CALL db.undo.statement(101)")[0]["nodesDeleted"] == 50
