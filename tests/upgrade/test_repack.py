"""Texts from the last release stay readable during a rolling upgrade, and shrink when they are repacked."""

import pytest
from harness import wait_for
from kept import Graph, assert_equal_members, reader
from test_compact_texts import ALL_TEXTS, store_texts, wait_repacked
from test_from_release import NEW, Daemons, lead, replace
from test_sharing import busy


def size_on_disk(server):
    with reader(server, "system") as db:
        return db.value("SHOW DATABASE `default` YIELD sizeOnDisk")


def test_old_texts_shrink_on_all_members(tmp_path, old):
    with Daemons(tmp_path, old) as cluster:
        first, *others = cluster.servers.values()
        if first.raft_status()["newestFormat"] >= 7:
            pytest.skip("the last release has compressed texts already")
        wait_for(lambda: first.raft_status()["format"] >= 4, "format 4")
        with Graph(cluster.leader()) as db:
            db.admin("ALTER DATABASE `DB` SET OPTION history 0")
            texts = store_texts(db, 20_000)
        replace(cluster, first, NEW)
        lead(cluster, first)
        with Graph(first) as db:
            db.plain("MATCH (t:Text) WHERE t.i < 1000 SET t.text = t.text + '.'")
            texts[:1000] = [text + "." for text in texts[:1000]]
            with db.refused("", "format 7"):
                db.plain("CALL db.repack.start()")
        replace(cluster, first, old)  # the new program has written nothing that the old one cannot read
        with reader(first) as db:
            wait_for(lambda: db.column(ALL_TEXTS) == texts, "the old program reads all texts")
        for server in first, *others:
            replace(cluster, server, NEW)
        wait_for(lambda: cluster.leader().raft_status()["format"] >= 7, "format 7")
        before = size_on_disk(first)
        with Graph(cluster.leader()) as db, busy(cluster.leader(), db):
            db.plain("CALL db.repack.start()")
            wait_repacked(db)
        assert_equal_members(cluster)
        for server in cluster.alive():
            assert size_on_disk(server) < before / 3
            with reader(server) as db:
                assert db.column(ALL_TEXTS) == texts
                assert db.value("MATCH (t:Text) WHERE t.i >= 5000 RETURN count(t)") == 15_000
