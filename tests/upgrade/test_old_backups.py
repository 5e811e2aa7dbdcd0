"""Data that an earlier release accepted is restored, even where this build would refuse to write it."""

import pytest
from backups import create, tool
from harness import Server, wait_for
from neo4j.exceptions import ConstraintError

KEYS = [b"ab", [97, 98], b"cd"]


def test_a_byte_array_and_its_list_under_one_constraint(tmp_path, old):
    source = Server.standalone(tmp_path / "source")
    source.program = old / "lgraph_server"
    with source:
        if source.wait_serving().raft_status()["newestFormat"] >= 5:
            pytest.skip("only a release before format 5 accepts such a pair: name one in GRAFT_OLD_BIN")
        source.write("CREATE CONSTRAINT FOR (n:Item) REQUIRE n.key IS UNIQUE")
        source.write("UNWIND $keys AS key CREATE (:Item {key: key})", {"keys": KEYS})
        create(source, tmp_path / "backups")

    with Server.standalone(tmp_path / "target") as target:
        wait_for(lambda: target.wait_serving().raft_status()["format"] >= 5, "format 5")
        tool("restore", tmp_path / "backups", "--uri", target.bolt_uri, "--database", "default", "--as", "restored")
        rows = target.write("USE restored MATCH (n:Item) RETURN n.key AS key ORDER BY id(n)")
        assert [row["key"] for row in rows] == KEYS
        with pytest.raises(ConstraintError):
            target.write("USE restored CREATE (:Item {key: [99, 100]})")
