"""While format 3 is held, nothing is kept or shared, and no transaction is huge (docs/develop/copies.md)."""

import pytest
from harness import PROGRAM, TEST_KEYS, Server, wait_for
from kept import Graph
from test_huge import CREATE, ITEMS, MEMORY, NO_MEMORY, N
from test_idempotency import wait_format


def test_the_old_behaviour_holds_until_the_format_is_released(tmp_path, old):
    server = Server.standalone(tmp_path, **MEMORY)
    server.config = {key: value for key, value in server.config.items() if key not in TEST_KEYS}
    server.write_config()
    server.program = old / "lgraph_server"
    with server:
        if server.wait_serving().raft_status()["newestFormat"] != 3:
            pytest.skip("this test needs a release of format 3: name one in GRAFT_OLD_BIN")
        wait_for(lambda: server.raft_status()["format"] == 3, "format 3")
        server.write("CALL db.bolt.holdFormat()")

        def install(program):
            assert server.stop() == 0
            server.program = program
            return Graph(server.start().wait_serving())

        with install(PROGRAM) as db:
            content = db.furnish()
            for text in (
                "CALL db.snapshot.create('one')",
                "UNDROP DATABASE other",
                "PURGE DATABASE other",
                "ALTER DATABASE default SET OPTION maxSnapshots 5",
            ):
                with db.refused("UnsupportedOperationError", "format"):
                    db.plain(text)
            with db.refused(NO_MEMORY, "IN TRANSACTIONS"):
                db.plain(CREATE)
            for name in ("trial", "other"):
                db.admin(f"CREATE DATABASE {name} AS COPY OF default")
            db.admin("DROP DATABASE other")
            db.plain("CALL db.dropDB()")
            assert db.admin("SHOW DROPPED DATABASES") == []
        with install(old / "lgraph_server") as db:
            assert db.at("trial").content() == content
        with install(PROGRAM) as db:
            db.plain("CALL db.bolt.releaseFormat()")
            wait_format(server)
            trial = db.at("trial")
            trial.each("CALL db.snapshot.create('one')", CREATE)
            assert trial.value(ITEMS) == N
            trial.each("CALL db.snapshot.restore('one')", "CALL db.awaitIndexes(20)")
            assert trial.content() == content
