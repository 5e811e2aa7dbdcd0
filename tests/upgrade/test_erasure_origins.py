"""The last release recorded no origins. Its copies are listed all the same, during an upgrade and afterwards."""

from erasing import delete_and_erase, follow_until_clean, listed, store_marker
from harness import wait_for
from kept import Graph, assert_equal_members
from test_erasure import files_with_marker
from test_from_release import NEW, Daemons, lead, replace


def test_copies_without_a_record_are_listed_and_can_be_cleaned(tmp_path, old):
    with Daemons(tmp_path, old) as cluster:
        first, *others = cluster.servers.values()
        wait_for(lambda: first.raft_status()["format"] >= 5, "format 5")
        for name, upgraded in ("mixed", [first]), ("upgraded", others):
            with Graph(cluster.leader(), name) as db:
                db.admin("CREATE DATABASE DB")
                store_marker(db)
                db.admin("CREATE DATABASE DB2 AS COPY OF DB")
                db.plain("CALL db.snapshot.create('old')")
                db.at(f"{name}2").plain("CALL db.erasure.run()")
            for server in upgraded:
                replace(cluster, server, NEW)
            lead(cluster, first)
            if upgraded is others:
                wait_for(lambda: first.raft_status()["format"] >= 6, "format 6")
            with Graph(first, name) as db:
                delete_and_erase(db)
                assert {("copy", f"{name}2"), ("snapshot", f"{name}@old")} <= set(listed(db))
                db.plain("CALL db.snapshot.drop('old')")
                assert "free space" in dict(listed(db))
                follow_until_clean([db, db.at(f"{name}2")], cluster.servers)
            assert [files_with_marker(server.config["directory"]) for server in cluster.alive()] == [[], [], []]
            assert_equal_members(cluster)
