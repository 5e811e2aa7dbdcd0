"""Dropped databases, snapshots and stored answers stay for their time, and follow the current privileges."""

import pytest
from backups import create, restored
from harness import Server
from kept import Graph, new_database, user_with

READ = "GRANT MATCH {*} ON GRAPH DB"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("retained")) as started:
        started.wait_serving()
        yield started


@pytest.fixture
def db(server):
    with Graph(server) as connection:
        yield new_database(connection)


def test_a_search_among_snapshots_keeps_the_live_state_until_it_is_destroyed(db):
    db.each("CREATE ()", "CALL db.snapshot.create('one')", "CREATE ()", *["CALL db.snapshot.restore('one')"] * 5)
    assert db.dropped() == [1, 1, 1, 1, 2]
    db.admin("DROP DATABASE DB DESTROY DATA")
    assert db.dropped() == []


def test_a_snapshot_from_before_a_replacement_can_be_restored_and_changed(db):
    db.each("CREATE (:Old {a: 1})-[:WAS]->(:Old {a: 2})", "CALL db.snapshot.create('old')")
    db.admin(f"CREATE OR REPLACE DATABASE DB AS COPY OF {new_database(db).database}")
    new = "CREATE (:New {b: 3})-[:IS]->(:New {b: 4})"  # takes the numbers and ids that the snapshot has too
    db.each(new, "CALL db.snapshot.restore('old')", new)
    assert db.plain("MATCH (x)-[r]->(y) RETURN labels(x), type(r), properties(y) ORDER BY type(r)") == [
        [["New"], "IS", {"b": 4}],
        [["Old"], "WAS", {"a": 2}],
    ]


def test_a_database_that_is_replaced_by_an_empty_one_stays_as_long_as_its_snapshots(db):
    db.plain("CALL db.snapshot.create('for-good')")
    db.admin("CREATE OR REPLACE DATABASE DB")
    assert db.dropped("expiresAt") == [None]


def test_a_frozen_database_takes_a_snapshot(db):
    db.admin("ALTER DATABASE DB SET ACCESS READ ONLY")
    db.plain("CALL db.snapshot.create('frozen')")
    assert db.snapshots() == ["frozen"]


def test_undrop_pauses_expiry(db):
    db.plain("CREATE INDEX FOR (s:Session) ON s.seen OPTIONS {expireAfter: '1h'}")
    db.admin("DROP DATABASE DB"), db.admin("UNDROP DATABASE DB")
    assert db.option("expiry") == "PAUSED"


def test_a_restored_cluster_purges_nothing_by_itself(server, db, tmp_path):
    db.each("CREATE ()", "CALL db.snapshot.create('brief', {keep: '1h'})", "CALL db.dropDB()")
    create(server, tmp_path / "backups")

    def deadlines(other):
        with Graph(other, db.database) as there:
            return there.snapshots("expiresAt") + there.dropped("expiresAt")

    assert restored(tmp_path / "backups", read=deadlines) == [None, None]


def test_a_snapshot_hides_a_node_that_was_sealed_and_then_deleted(server, db):
    db.each("UNWIND ['secret', 'deleted', 'kept'] AS t CREATE (:Doc {t: t})", "CALL db.snapshot.create('then')")
    db.each("MATCH (n {t: 'secret'}) SET n:Sealed", "MATCH (n) WHERE n.t <> 'kept' DELETE n")
    with user_with(server, db, READ, "DENY TRAVERSE ON GRAPH DB NODES Sealed") as reader:
        texts = "MATCH (n:Doc) RETURN n.t ORDER BY n.t"
        assert reader.at(f"{db.database}@then").column(texts) == ["deleted", "kept"]
        db.each("CALL db.history.purge()", "CREATE ()")  # now the labels of the deleted nodes are unknown
        assert reader.at(f"{db.database}@then").column(texts) == ["kept"]


def test_a_stored_answer_follows_the_current_privileges(server, db):
    db.plain("CREATE ({t: 'secret', n: 0})")
    text = "MATCH (n) SET n.n = n.n + 1 RETURN n.t"
    with user_with(server, db, READ, "GRANT WRITE ON GRAPH DB", "DENY READ {other} ON GRAPH DB") as writer:
        assert writer.once("key", text)[0] == writer.once("key", text)[0] == [["secret"]]
        db.admin(f"DENY READ {{t}} ON GRAPH DB TO {writer.user}")
        with writer.refused("AlreadyCommitted", "privileges"):
            writer.once("key", text)
    assert db.value("MATCH (n) RETURN n.n") == 1


def test_a_user_who_may_not_write_stores_no_answer(server, db):
    with user_with(server, db, READ) as reader:
        before = db.sums()
        assert reader.once("key", "MATCH (n) RETURN count(n)", explicit=True)[0] == [[0]]
        assert db.sums() == before
