"""Compressed texts and divided pages on real servers: queries, damage and repacking."""

import collections
import random

import pytest
from harness import Server, wait_for
from kept import Graph, assert_equal_members, new_database, reader, user_with
from page_file import COLUMN_PARTS, SYMBOL_TABLE_BYTES, SYMBOL_TABLES, extents
from test_healing import data
from test_sharing import busy

pytestmark = pytest.mark.sanitized

SENTENCE = "a leader sends its log to each follower, which votes once in every term; größer 日本語"
ALL_TEXTS = "MATCH (t:Text) RETURN t.text ORDER BY t.i"


def store_texts(db, count):
    draw = random.Random(count)
    texts = [" ".join(draw.choices(SENTENCE.split(), k=draw.randint(20, 60))) for _ in range(count)]
    db.plain("CREATE INDEX FOR (t:Text) ON (t.i)")
    db.plain("UNWIND range(0, size($texts) - 1) AS i CREATE (:Text {i: i, text: $texts[i]})", texts=texts)
    return texts


def repack_state(db):
    return db.plain("CALL db.repack.status() YIELD state, percent")[0]


def wait_repacked(db):
    wait_for(lambda: repack_state(db) == ["finished", 100], "the repacking has finished", 90)


def test_operators_keep_decoded_texts_beyond_their_batch(tmp_path):
    with Server.standalone(tmp_path) as server, Graph(server.wait_serving()) as db:
        texts = store_texts(db, 5000)
        assert db.column("MATCH (t:Text) RETURN t.text AS text ORDER BY text") == sorted(texts)
        assert db.column("MATCH (t:Text) RETURN t.text AS text ORDER BY text LIMIT 7") == sorted(texts)[:7]
        assert sorted(db.value("MATCH (t:Text) RETURN collect(DISTINCT t.text)")) == sorted(texts)
        assert db.plain("MATCH (t:Text) RETURN min(t.text), max(coalesce(t.no, t.text))") == [[min(texts), max(texts)]]
        beginnings = db.plain("MATCH (t:Text) RETURN left(t.text, 12), count(*)")
        assert dict(beginnings) == collections.Counter(text[:12] for text in texts)
        assert db.value("MATCH (a:Text), (b:Text) WHERE a.text = b.text RETURN count(*)") == len(texts)
        assert server.query("MATCH (t:Text {i: 700}) RETURN t") == [{"t": {"i": 700, "text": texts[700]}}]


@pytest.mark.parametrize("table", [COLUMN_PARTS, SYMBOL_TABLES])
def test_a_damaged_part_or_symbol_table_heals(cluster, table):
    with Graph(cluster.leader()) as db:
        texts = store_texts(db, 1000)
    cluster.wait_applied()
    server = cluster.followers()[0]
    assert server.stop() == 0
    [path] = data(server).rglob("pages.graft")
    content = bytearray(path.read_bytes())
    for at, size in list(extents(content, table)):
        if size == SYMBOL_TABLE_BYTES or size > 4096:  # a map node is not meant
            content[at + size // 2] ^= 1
    path.write_bytes(content)
    server.start()
    answer = wait_for(lambda: server.query(ALL_TEXTS), "the member answers again", 90)
    assert [row["t.text"] for row in answer] == texts
    assert (data(server) / "damaged-1").exists()


def test_a_repacking_goes_on_beside_writers_and_after_a_failover(cluster):
    leader = cluster.leader()
    with Graph(leader) as db:
        texts = store_texts(db, 5000)
        db.plain("CREATE (n:Wide) SET n = $keys", keys={f"key{i}": i for i in range(20)})
        assert repack_state(db) == ["not started", 0]
        with user_with(leader, db, "GRANT ALL ON GRAPH *") as user, user.refused("Forbidden"):
            user.plain("CALL db.repack.start()")
        dropped = new_database(db)
        dropped.plain("CALL db.repack.start()")
        dropped.admin("DROP DATABASE DB DESTROY DATA")
        with busy(leader, db) as commits:
            db.plain("CALL db.repack.start()")
            wait_repacked(db)
        assert db.value("MATCH (c:C) RETURN c.n") == len(commits)
        last_commit = db.last_commit()
        assert db.value("CALL db.repack.start() YIELD state") == "running"
        leader.kill()
    with Graph(cluster.leader()) as db:
        wait_repacked(db)
        assert db.last_commit() == last_commit
    leader.start().wait_serving()
    assert_equal_members(cluster)
    with reader(leader) as db:
        assert db.column(ALL_TEXTS) == texts
