"""Restricted users of a release keep the present, and get the past by the changelog's statement."""

import neo4j
import pytest
from harness import PROGRAM, Server, wait_for

ANN = ("ann", "a long secret")
READ = "MATCH (n) RETURN n.ssn"


def test_a_reader_gets_the_past_by_one_grant(tmp_path, old):
    server = Server.standalone(tmp_path)
    server.program = old / "lgraph_server"

    def read(database):
        with server.driver(auth=ANN) as driver, driver.session(database=database) as session:
            return session.run(READ).value()

    with server:
        server.wait_serving()
        for statement in (
            "CREATE ({ssn: 1})",
            "CALL db.snapshot.create('old')",
            "MATCH (n) SET n.ssn = 2",
            f"CREATE USER ann SET PASSWORD '{ANN[1]}' CHANGE NOT REQUIRED",
            "GRANT ROLE reader TO ann",
        ):
            server.write(statement)
        assert read("default@old") == [1]
        assert server.stop() == 0
        server.program = PROGRAM
        server.start().wait_serving()
        wait_for(lambda: server.raft_status()["format"] >= 10, "format 10")
        assert read("default") == [2]
        with pytest.raises(neo4j.exceptions.Forbidden, match="GRANT READ HISTORY"):
            read("default@old")
        server.write("GRANT READ HISTORY ON DATABASE * TO reader")
        assert read("default@old") == [1]
