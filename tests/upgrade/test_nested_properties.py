"""No member of an earlier format meets a nested value."""

import neo4j
import pytest
from backups import create, tool
from harness import PROGRAM, Server, wait_for

ALLOW_NESTING = "ALTER DATABASE default SET OPTION nestedProperties 'ON'"


def test_a_held_format_refuses_the_option(tmp_path, old):
    server = Server.standalone(tmp_path)
    server.program = old / "lgraph_server"
    with server:
        if server.wait_serving().raft_status()["newestFormat"] != 8:
            pytest.skip("this test needs a release of format 8: name one in GRAFT_OLD_BIN")
        wait_for(lambda: server.raft_status()["format"] == 8, "format 8")
        server.write("CALL db.bolt.holdFormat()")
        assert server.stop() == 0
        server.program = PROGRAM
        server.start().wait_serving()
        for statement in (ALLOW_NESTING, "CREATE DATABASE other OPTIONS {nestedProperties: 'ON'}"):
            with pytest.raises(neo4j.exceptions.Neo4jError, match="format"):
                server.write(statement)
        with Server.standalone(tmp_path / "source") as source:
            source.wait_serving().write(ALLOW_NESTING)
            source.write("CREATE ({m: {a: 1}})")
            create(source, tmp_path / "backups")
        restore = ("restore", tmp_path / "backups", "--uri", server.bolt_uri, "--database", "default", "--as", "twin")
        assert "needs format 9" in tool(*restore, fails=True).stderr
        server.write("CALL db.bolt.releaseFormat()")
        wait_for(lambda: server.raft_status()["format"] >= 9, "format 9")
        server.write(ALLOW_NESTING)
        assert server.write("CREATE (n {m: {a: [1, null]}}) RETURN n.m AS m") == [{"m": {"a": [1, None]}}]
        tool(*restore)
        assert server.write("USE twin MATCH (n) RETURN n.m AS m") == [{"m": {"a": 1}}]
