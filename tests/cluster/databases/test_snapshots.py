"""Copies that share their pages, named snapshots and restores in place (docs/develop/copies.md)."""

import concurrent.futures
import random

import pytest
from backups import create, restored, tool
from bolt import BEGIN, COMMIT, PULL, RUN, Failure
from harness import Cluster, Server, wait_for
from kept import (
    BULK,
    FULL,
    NOT_FOUND,
    PEOPLE,
    QUESTIONS,
    TAKEN,
    UPHEAVAL,
    Graph,
    assert_equal_members,
    bytes_in,
    join,
    new_database,
    reader,
    restart,
    steady,
    store_bytes,
    user_with,
)
from test_idempotency import both_ways
from test_routes import taken

pytestmark = pytest.mark.sanitized

CREATE, DROP, RESTORE = (f"CALL db.snapshot.{verb}('one')" for verb in ("create", "drop", "restore"))
READ_ALL, MAY_CREATE = "GRANT MATCH {*} ON GRAPH DB", "GRANT CREATE DATABASE ON DBMS"
IDS = "MATCH (p:Person) WHERE p.id <= 4 RETURN p.id ORDER BY p.id"
BULK_SUM = "MATCH (b:Bulk) RETURN count(b), sum(b.i), sum(size(b.noise)), max(b.noise)"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with steady(tmp_path_factory.mktemp("snapshots")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def leader(shared):
    return shared.leader()


@pytest.fixture
def db(leader):
    with Graph(leader) as connection:
        yield new_database(connection)


def copy_of(db, rest=""):
    return new_database(db, f"AS COPY OF {db.database} {rest}")


def snapshot(db, name="one"):
    return db.at(f"{db.database}@{name}")


# ---- copies


def test_a_copy_and_its_source_go_their_own_ways(shared, db):
    content = db.furnish()
    first, second = copy_of(db), copy_of(db)
    assert first.content() == content and not set(first.element_ids()) & set(db.element_ids())
    db.each(*UPHEAVAL)
    changed = db.content()
    assert first.content() == content != changed
    first.enforces_constraints()
    first.each(*UPHEAVAL)
    assert first.content()[3:] == changed[3:] and db.content() == changed
    for graph in (db, first):
        graph.admin("DROP DATABASE DB DESTROY DATA WAIT")
    for member in shared.alive():
        with reader(member, second.database) as there:
            assert there.content() == content


def test_new_ids_and_names_after_a_copy(db):
    db.furnish()
    copy = copy_of(db)
    for graph, name in ((db, "Here"), (copy, "There")):
        graph.plain(f"CREATE (:{name} {{{name}: 1}})-[:{name}]->(:{name})")
        graph.plain(PEOPLE, first=21, last=40)
    for graph, name in ((db, "Here"), (copy, "There")):
        assert graph.plain(f"MATCH (n:{name})-[r]->() RETURN labels(n), keys(n), type(r)") == [[[name], [name], name]]
        assert sorted(graph.column("CALL db.labels()")) == sorted(["Person", "Thing", name])
        assert graph.plain("MATCH (a)-[r]->(b) RETURN count(DISTINCT a), count(DISTINCT r), count(DISTINCT b)") == [
            [41] * 3
        ]


def test_a_copy_has_no_options_grants_history_or_snapshots(leader, db):
    db.admin("ALTER DATABASE DB SET OPTION description 'ours'")
    db.each("CREATE ()", CREATE)
    with user_with(leader, db, READ_ALL) as user:
        copy = copy_of(db)
        with user.refused("Forbidden"):
            user.at(copy.database).nodes()
    assert copy.option("description") is None and copy.snapshots() == copy.plain("CALL db.history()") == []
    copy.plain("MATCH (n) DELETE n")
    copy.plain(f"CALL db.undo({copy.last_commit()})")
    assert copy.nodes() == 1 and copy_of(db, "OPTIONS {description: 'own'}").option("description") == "own"


def test_copies_of_a_snapshot_a_moment_a_copy_and_an_empty_database(db):
    empty = copy_of(db)
    content, moment = db.furnish(), db.last_commit()
    db.each(CREATE, *UPHEAVAL)
    copies = [copy_of(db, "AT 'one'"), copy_of(db, f"AT {moment}"), new_database(db, f"AS COPY OF `{db.database}@one`")]
    copies.append(copy_of(copies[0]))
    db.plain(DROP)
    assert [copy.content() for copy in copies] == [content] * 4
    assert empty.nodes() == 0
    # A write that the server runs a second time skips ids, so only the answers without ids have to be equal.
    for question, got, expected in zip(QUESTIONS, empty.furnish(), content, strict=True):
        assert len(got) == len(expected) if "RETURN id(" in question else got == expected


def test_a_copy_is_one_commit(leader, db):
    db.plain(BULK, n=3000)
    db.plain(CREATE)
    for source in ("", "AT 'one'"):
        before = float(taken(leader)["lane"])
        copy = copy_of(db, source)
        # One write looks for abandoned copies, and one makes the copy. Each further step would begin on the lane too.
        assert float(taken(leader)["lane"]) - before == 2
        assert copy.plain(BULK_SUM) == db.plain(BULK_SUM)


def await_indexes(graph):
    """Polls, because under a sanitizer db.awaitIndexes would outlast the timeout of the client's socket."""
    unfinished = "SHOW INDEXES YIELD state WHERE state <> 'ONLINE' RETURN count(*)"
    wait_for(lambda: graph.value(unfinished) == 0, "the indexes are online", interval=0.1)


def test_a_copy_finishes_an_index_that_was_being_built(db):
    db.plain("UNWIND range(1, 30000) AS i CREATE (:Item {i: i})")
    db.each("CREATE INDEX FOR (n:Item) ON (n.i)", CREATE)
    copy = copy_of(db, "AT 'one'")
    await_indexes(db)
    db.plain(RESTORE)
    for graph in (copy, db):
        await_indexes(graph)
        assert graph.value("MATCH (n:Item) USING INDEX n:Item(i) WHERE n.i > 0 RETURN count(n)") == 30000


@pytest.mark.parametrize("source", ["AT 'one'", "AT 10"])
def test_or_replace_keeps_name_grants_and_aliases(leader, db, source):
    content = db.furnish()
    assert db.last_commit() == 10
    db.each(CREATE, *UPHEAVAL)
    changed = db.content()
    db.admin("CREATE ALIAS toDB FOR DATABASE DB")
    with user_with(leader, db, READ_ALL) as user:
        db.admin(f"CREATE OR REPLACE DATABASE DB AS COPY OF DB {source}")
        assert user.at(f"to{db.database}").column(IDS) == [1, 2, 3, 4]
    assert db.content() == content == snapshot(db).content()
    db.admin("UNDROP DATABASE DB AS oldDB")
    old = db.at(f"old{db.database}")
    assert old.content() == changed and old.snapshots() == []


def test_copies_that_are_refused(db):
    db.plain(BULK, n=300)
    roots = db.roots()
    for text, status, words in (
        ("CREATE DATABASE DB AS COPY OF DB", TAKEN, ""),
        ("CREATE DATABASE trial AS COPY OF nothing", NOT_FOUND, ""),
        ("CREATE DATABASE trial AS COPY OF DB AT 'nothing'", "ArgumentError", "db.snapshot.list()"),
        ("CREATE DATABASE trial AS COPY OF DB OPTIONS {maxSize: '100KB'}", FULL, "maxSize"),
        ("CREATE OR REPLACE DATABASE DB AS COPY OF DB OPTIONS {maxSize: '100KB'}", FULL, "maxSize"),
    ):
        with db.refused(status, words):
            db.admin(text)
    with db.refused("", "auto-commit"):
        db.at("system").write(f"CREATE DATABASE trial AS COPY OF {db.database}", explicit=True)
    db.admin("CREATE DATABASE DB IF NOT EXISTS AS COPY OF default")
    assert db.roots() == roots and db.dropped() == []


def test_a_copy_of_a_moment_refuses_statements_and_goes_with_its_client(leader, db):
    db.each("UNWIND range(1, 200000) AS i CREATE (:Item {i: i})", "CREATE ()")
    roots, copy = db.roots(), db.at(f"of{db.database}")
    with Graph(leader, "system") as lost:
        lost.send(RUN, f"CREATE DATABASE {copy.database} AS COPY OF {db.database} AT 1", {}, lost.extra)
        lost.send(PULL, {"n": -1})
        status = wait_for(lambda: copy.admin("SHOW DATABASE DB YIELD currentStatus"), "it begins", interval=0)
        assert status == [["store copying"]]
        with copy.refused("DatabaseUnavailable"):
            copy.nodes()
    wait_for(lambda: copy.admin("SHOW DATABASE DB") == [], "it is dropped")
    assert copy.dropped() == [] and db.roots() == roots


def test_the_rights_of_a_copy_and_of_a_snapshot(leader, db):
    db.each("CREATE (:Open), (:Secret)", CREATE)
    texts = [f"CREATE DATABASE of{db.database} AS COPY OF {db.database}", "CALL db.snapshot.create('two')", DROP]
    for privileges in ([READ_ALL], [MAY_CREATE], [MAY_CREATE, READ_ALL, "DENY TRAVERSE ON GRAPH DB NODES Secret"]):
        with user_with(leader, db, *privileges) as user:
            for text in [*texts, f"{texts[0]} AT 'one'"]:
                with user.refused("Forbidden"):
                    user.plain(text)
    with user_with(leader, db, MAY_CREATE, READ_ALL) as user:
        with user.refused("Forbidden"):
            user.admin("CREATE OR REPLACE DATABASE DB AS COPY OF DB")
        user.each(*texts)
        assert db.snapshots("createdBy") == [user.user]


def test_copies_beside_a_writer_are_consistent(leader, db):
    db.plain("UNWIND range(0, 999) AS i CREATE (:Account {i: i, money: 0})")
    move = (
        "MATCH (a:Account {i: $a}), (b:Account {i: $b}) SET a.money = a.money - 1, b.money = b.money + 1 CREATE (:Move)"
    )
    books = "MATCH (a:Account) RETURN sum(a.money), sum(abs(a.money)) / 2 - COUNT { (:Move) }"

    def transfer():
        with Graph(leader, db.database) as writer:
            for _ in range(300):
                writer.plain(move, a=random.randrange(500), b=random.randrange(500, 1000))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing, kept = pool.submit(transfer), []
        for number in range(15):
            db.plain(f"CALL db.snapshot.create('s{number}')")
            kept += [snapshot(db, f"s{number}"), copy_of(db)]
        writing.result()
    assert [graph.plain(books) for graph in kept] == [[[0, 0]]] * 30
    moves = [graph.nodes() for graph in kept]
    assert moves == sorted(moves) and db.nodes() == 1300


def test_dropping_relatives_in_any_order_harms_none_and_leaves_nothing(db):
    roots, shuffled = db.roots(), random.Random(1)
    db.plain(BULK, n=500)
    family = [db]
    for number in range(12):
        family.append(copy_of(shuffled.choice(family)))
        shuffled.choice(family).plain("MATCH (b:Bulk) WHERE b.i % 97 = $k SET b.noise = 'z' + $k, b.i = 0", k=number)
    expected = {graph.database: graph.plain(BULK_SUM) for graph in family}
    shuffled.shuffle(family)
    while family:
        family.pop().admin("DROP DATABASE DB DESTROY DATA")
        assert all(graph.plain(BULK_SUM) == expected[graph.database] for graph in family)
    assert db.roots() == roots


# ---- snapshots


@both_ways
def test_a_snapshot_keeps_its_state_and_is_read_only(db, explicit):
    content, elements, moment = db.furnish(), db.element_ids(), db.last_commit()
    [[name, tx, _, expires]] = db.write(CREATE, explicit)
    assert (name, tx, expires) == ("one", moment, None)
    db.each(*UPHEAVAL, "DROP INDEX words", "CALL db.history.purge()")
    assert snapshot(db).content() == content and snapshot(db).element_ids() == elements
    db.plain("CALL db.dropDB()")
    assert snapshot(db).content() == content
    for use in ("'one'", "$name"):
        assert db.write(f"USE {db.database} AT {use} {IDS}", explicit, name="one") == [[1], [2], [3], [4]]
    for text in ("CREATE ()", "CREATE INDEX FOR (t:Thing) ON (t.x)", "CALL db.dropDB()", RESTORE, DROP):
        with db.refused("WriteOnReadOnlyAccessDatabase"):
            snapshot(db).write(text, explicit)
    db.write(DROP, explicit)
    with db.refused("ArgumentError", "db.snapshot.list()"):
        snapshot(db).nodes()


def test_a_name_that_is_used_again_and_in_another_database(db):
    other = new_database(db)
    other.plain(CREATE)
    for nodes in (1, 2):
        db.each("CREATE ()", CREATE)
        assert (snapshot(db).nodes(), snapshot(other).nodes()) == (nodes, 0)
        db.plain(DROP)


def test_the_list_shows_the_bytes_that_only_each_holds(db):
    db.plain(BULK, n=500)
    db.each("CALL db.snapshot.create('zebra')", CREATE)
    assert db.snapshots() == ["zebra", "one"] and db.snapshots("nodes") == [500, 500]
    assert db.snapshots("relationships") == [0, 0] and db.snapshots("createdBy") == ["admin"] * 2
    db.plain("MATCH (b:Bulk) SET b.noise = ''")
    assert max(db.snapshots("bytes")) < 100_000
    db.plain(DROP)
    assert db.snapshots("bytes")[0] > 500_000


def test_names_and_options_that_are_refused(db):
    db.each("CREATE ()", CREATE)
    for name in ("", "1st", "-x", "a b", "a@b", "a/b", "ü", "x" * 64, "P1D", "PT10M"):
        with db.refused("ArgumentError", "name of a snapshot"):
            db.plain("CALL db.snapshot.create($name)", name=name)
    for options in (
        {"keep": 0},
        {"keep": "soon"},
        {"keep": "-PT1H"},
        {"keep": "40000d"},
        {"keep": True},
        {"kep": "1h"},
    ):
        with db.refused("ArgumentError", "keep"):
            db.plain("CALL db.snapshot.create('two', $options)", options=options)
    with db.refused(TAKEN, "already"):
        db.plain(CREATE)
    for verb in ("drop", "restore"):
        with db.refused("ArgumentError", "db.snapshot.list()"):
            db.plain(f"CALL db.snapshot.{verb}('two')")
    with db.refused(""):
        db.admin("CALL db.snapshot.create('two')")
    names = ["x" * 63, "Production", "before-migration_1.0", "One"]
    for name in names:
        db.plain("CALL db.snapshot.create($name)", name=name)
        assert snapshot(db, name).nodes() == 1
    assert db.snapshots() == ["one", *names]


def test_the_number_is_limited(db):
    db.each("CREATE ()", "UNWIND range(1, 100) AS i CALL db.snapshot.create('s' + i) YIELD name RETURN count(*)")
    with db.refused(FULL, "maxSnapshots"):
        db.plain(CREATE)
    db.admin("ALTER DATABASE DB SET OPTION maxSnapshots 101")
    db.plain(CREATE)
    assert db.option("maxSnapshots") == len(db.snapshots()) == 101 and snapshot(db, "s100").nodes() == 1
    for wrong in ("-1", "1001", "'many'", "1.5"):
        with db.refused("ArgumentError", "maxSnapshots"):
            db.admin(f"ALTER DATABASE DB SET OPTION maxSnapshots {wrong}")
    with db.refused(FULL, "may have 0"):
        new_database(db, "OPTIONS {maxSnapshots: 0}").plain(CREATE)


def test_keep(db):
    db.each("CREATE ()", CREATE, "CALL db.snapshot.create('week', {keep: '7d'})")
    roots = db.roots()
    due_ms = db.value("CALL db.snapshot.create('brief', {keep: '300ms'}) YIELD expiresAt RETURN expiresAt.epochMillis")
    wait_for(lambda: db.snapshots() == ["one", "week"], "it expires")
    assert db.value("RETURN timestamp()") >= due_ms and db.roots() == roots
    kept = "CALL db.snapshot.list() YIELD createdAt, expiresAt RETURN expiresAt.epochMillis - createdAt.epochMillis"
    assert db.column(kept) == [None, 7 * 86_400_000]


def test_a_transaction_lists_the_snapshot_that_it_has_created(db):
    db.plain("CREATE ()")
    with db.begun() as run:
        run(CREATE)
        assert run("CALL db.snapshot.list() YIELD name, nodes") == [["one", 1]]


def test_in_transactions(db):
    db.plain("CREATE ()")
    roots = db.roots()
    with db.rolled_back() as run:
        run(CREATE)
    with db.refused("ProcedureCallFailed", "before any change"), db.begun() as run:
        run("CREATE ()")
        run(CREATE)
    assert db.snapshots() == [] and db.roots() == roots
    with db.begun() as run:
        run(CREATE)
        run("CREATE ()")
    assert (snapshot(db).nodes(), db.nodes()) == (1, 2)
    roots = db.roots()
    for text in (DROP, RESTORE):
        with db.rolled_back() as run:
            run(text)
            run("CREATE (:Never)")
    with db.refused("ProcedureCallFailed", "before any change"):
        db.plain(f"CREATE () WITH 1 AS one {RESTORE} YIELD name RETURN name")
    assert db.roots() == roots and db.snapshots() == ["one"] and db.dropped() == []
    with db.begun() as run:
        run(RESTORE)
        assert run("MATCH (n) RETURN count(n)") == [[1]]
        run("UNWIND [1, 2] AS i CREATE (:After)")
        run(DROP)
    assert db.nodes() == 3 and db.snapshots() == [] and db.dropped() == [2]


def test_a_reader_of_a_snapshot_that_is_dropped_gets_its_state_or_an_error(leader, db):
    db.plain(BULK, n=200)
    expected = db.plain(BULK_SUM)
    db.each(CREATE, "MATCH (n) DELETE n")
    with reader(leader, f"{db.database}@one") as late:
        late.ask(BEGIN, late.extra)
        assert late.run(BULK_SUM)[0] == expected
        db.each(DROP, CREATE)
        try:
            assert late.run(BULK_SUM)[0] == expected
        except Failure as failure:
            assert "dropped" in failure.metadata["message"]


def test_todays_privileges_apply_to_the_labels_of_then_and_of_now(leader, db):
    db.furnish()
    db.each("MATCH (p:Person {id: 1}) SET p:Former", CREATE, "MATCH (p:Former) REMOVE p:Former")
    search = "CALL db.index.fulltext.queryNodes('words', 'person') YIELD node WHERE node.id <= 4 RETURN node.id ORDER BY node.id"
    with user_with(leader, db, READ_ALL) as user:
        past = snapshot(user)
        assert past.column(IDS) == [1, 2, 3, 4]
        db.admin(f"DENY TRAVERSE ON GRAPH DB NODES Former, Sealed TO {user.user}")
        db.admin(f"DENY READ {{name}} ON GRAPH DB NODES Nameless TO {user.user}")
        assert past.column(IDS) == [2, 3, 4] and user.column(IDS) == [1, 2, 3, 4]
        db.each("MATCH (p:Person {id: 2}) SET p:Sealed", "MATCH (p:Person {id: 3}) SET p:Nameless")
        assert past.column(IDS) == [3, 4] and past.nodes() == 38 and past.column(search) == [4]
        assert past.value("MATCH ()-[r]->() RETURN count(r)") == 18
        assert past.value("MATCH (p:Person {id: 3}) RETURN p.name") is None
        assert user.plain("CALL db.snapshot.list() YIELD name, createdBy, nodes, bytes") == [["one", None, None, None]]
        db.plain("MATCH (p:Sealed) REMOVE p:Sealed")
        assert past.column(IDS) == [2, 3, 4]
        db.admin(f"DENY ACCESS ON DATABASE DB TO {user.user}")
        with user.refused("Forbidden"):
            past.nodes()
    assert snapshot(db).column(IDS) == [1, 2, 3, 4]


def test_through_followers_and_with_routing(shared, db):
    db.plain("CREATE ()")
    for number, driver in enumerate((*(follower.driver() for follower in shared.followers()), shared.driver())):
        with driver:
            for text in (f"CALL db.snapshot.create('s{number}')", "CREATE ()"):
                driver.execute_query(text, database_=db.database)
            count = "MATCH (n) RETURN count(n)"
            assert driver.execute_query(count, database_=f"{db.database}@s{number}", routing_="r").records[0][0] == 1
            with driver.session(database=db.database) as session:
                session.run(f"CREATE DATABASE of{number}{db.database} AS COPY OF {db.database}").consume()
                session.run(f"CALL db.snapshot.restore('s{number}')").consume()
                assert session.execute_read(lambda tx: tx.run("MATCH (n) RETURN count(n)").value()) == [1]
        assert db.at(f"of{number}{db.database}").nodes() == 2


# ---- restores


@both_ways
def test_a_restore_can_be_repeated_and_taken_back(shared, db, explicit):
    content, elements = db.furnish(), db.element_ids()
    db.each(CREATE, *UPHEAVAL)
    changed = db.content()
    db.write(RESTORE, explicit)
    assert db.content() == content and db.element_ids() == elements
    db.enforces_constraints()
    db.admin("UNDROP DATABASE DB AS oldDB")
    assert db.at(f"old{db.database}").content() == changed
    db.each("DROP INDEX near", "DROP CONSTRAINT one", "CREATE INDEX FOR (t:Thing) ON (t.x)", *UPHEAVAL)
    db.write(RESTORE, explicit)
    db.plain("CALL db.dropDB()")
    db.write(RESTORE, explicit)
    db.plain(DROP)
    shared.wait_applied()
    for member in shared.alive():
        with reader(member, db.database) as there:
            assert there.content() == content


def test_no_id_is_given_twice_and_names_keep_their_meaning(db):
    made = "UNWIND range(1, 3000) AS i CREATE (n:{0} {{{0}: i}})-[r:{0}]->(n) RETURN id(n), id(r)"
    given = db.plain(made.format("A"))
    db.plain(CREATE)
    given += db.plain(made.format("B"))
    db.each("CALL db.snapshot.create('two')", RESTORE)
    given += db.plain(made.format("C")) + db.plain(made.format("B"))
    assert [len(set(ids)) for ids in zip(*given)] == [12000, 12000]
    names = "MATCH (n)-[r]->() RETURN labels(n)[0] + keys(n)[0] + type(r) AS name, count(*) ORDER BY name"
    assert db.plain(names) == [["AAA", 3000], ["BBB", 3000], ["CCC", 3000]]
    db.plain("CALL db.snapshot.restore('two')")
    given += db.plain(made.format("D"))
    assert db.plain(names) == [["AAA", 3000], ["BBB", 3000], ["DDD", 3000]]
    assert [len(set(ids)) for ids in zip(*given)] == [15000, 15000]


def test_a_restore_keeps_grants_aliases_and_options_and_needs_the_rights_of_drop_db(leader, db):
    db.each("CREATE (:Open)", CREATE, "CREATE (:Secret)")
    db.admin("ALTER DATABASE DB SET OPTION description 'since'")
    db.admin("CREATE ALIAS toDB FOR DATABASE DB")
    owner = ["GRANT ALL ON DATABASE DB", "GRANT ALL ON GRAPH DB"]
    for privileges in (
        [READ_ALL, MAY_CREATE],
        [READ_ALL, "GRANT WRITE ON GRAPH DB"],
        [*owner, "DENY DELETE ON GRAPH DB NODES Secret"],
        [*owner, "DENY TRAVERSE ON GRAPH DB NODES Secret"],
    ):
        with user_with(leader, db, *privileges) as user:
            for text in ("CALL db.dropDB()", RESTORE):
                with user.refused("Forbidden"):
                    user.plain(text)
    with user_with(leader, db, *owner) as user:
        user.plain(RESTORE)
        assert user.at(f"to{db.database}").nodes() == 1 and db.dropped("droppedBy") == [user.user]
    assert db.option("description") == "since"
    db.admin("ALTER DATABASE DB SET ACCESS READ ONLY")
    with db.refused("WriteOnReadOnlyAccessDatabase"):
        db.plain(RESTORE)


def test_a_restore_ends_the_window_and_cursors_but_keeps_keys(db):
    db.admin("ALTER DATABASE DB SET OPTION txLogEnrichment 'FULL'")
    first = db.once("k")
    db.each(CREATE, "CREATE ()")
    cursor, last = db.value("CALL db.cdc.current()"), db.last_commit()
    db.plain(RESTORE)
    assert db.last_commit() > last
    for text, words in ((f"CALL db.undo({last})", "window"), ("CALL db.cdc.query($cursor)", "outdated")):
        with db.refused("", words):
            db.plain(text, cursor=cursor)
    cursor = db.value("CALL db.cdc.current()")
    assert db.once("k") == first
    assert db.once("other")[0] != first[0] and db.orders() == 2
    assert db.column("CALL db.cdc.query($cursor) YIELD event RETURN event.operation", cursor=cursor) == ["c"]
    db.plain(f"CALL db.undo({db.last_commit()})")
    assert db.orders() == 1


def test_an_open_writer_conflicts_with_a_restore_and_a_reader_keeps_its_version(leader, db):
    db.each("CREATE (:Item {n: 1})", CREATE, "MATCH (i:Item) SET i.n = 2")
    with Graph(leader, db.database) as writer, reader(leader, db.database) as other, other.begun() as read:
        assert read("MATCH (i:Item) RETURN i.n") == [[2]]
        writer.ask(BEGIN, writer.extra)
        assert writer.run("MATCH (i:Item) CREATE (:Item {n: i.n + 1}) RETURN i.n")[0] == [[2]]
        db.plain(RESTORE)
        with writer.refused("DeadlockDetected"):
            writer.ask(COMMIT)
        assert read("MATCH (i:Item) RETURN i.n") == [[2]]
    assert db.column("MATCH (i:Item) RETURN i.n") == [1]


def test_copies_and_restores_pause_expiry(db):
    db.admin("ALTER DATABASE DB SET OPTION expiry 'PAUSED'")
    db.each(
        "CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 0}",
        "CREATE (:Session {seen: 10^12 + 1})",
        CREATE,
    )
    db.admin("ALTER DATABASE DB SET OPTION expiry 'ON'")
    wait_for(lambda: db.nodes() == 0, "it expires")
    copy = copy_of(db, "AT 'one'")
    db.plain(RESTORE)
    for graph in (db, copy):
        assert graph.option("expiry") == "PAUSED" and graph.nodes() == 1
        graph.admin("ALTER DATABASE DB SET OPTION expiry 'ON'")
        wait_for(lambda graph=graph: graph.nodes() == 0, "it expires again")
    assert snapshot(db).nodes() == 1


def test_a_restore_without_history_keeps_nothing(db):
    roots = db.roots()
    db.admin("ALTER DATABASE DB SET OPTION history 0")
    db.each("CREATE ()", CREATE, "CREATE ()", RESTORE)
    assert db.nodes() == 1 and db.dropped() == []
    db.admin("DROP DATABASE DB")
    assert db.roots() == roots


# ---- restarts, new members and backups


def found_family(db, copies):
    """Relatives of `default` that differ a little. Returns their names."""
    names = ["default"]
    for number in range(copies):
        db.admin(f"CREATE DATABASE copy{number} AS COPY OF {names[number // 2 * 2]}")
        db.at(f"copy{number}").plain("MATCH (b:Bulk {i: $i}) SET b.i = 0", i=number + 1)
        db.each(f"CALL db.snapshot.create('s{number}')", f"CREATE (:Bulk {{i: {number}, noise: ''}})")
        names += [f"default@s{number}", f"copy{number}"]
    return names


def family_content(server, names):
    with reader(server) as db:
        return [db.at(name).plain(BULK_SUM) for name in names], db.at(names[-1]).content()


@pytest.mark.slow
def test_failover_and_restart(cluster):
    with Graph(cluster.leader()) as db:
        db.furnish()
        db.plain(BULK, n=300)
        names = found_family(db, 3)
        db.plain("CALL db.snapshot.restore('s1')")
    for number, end in enumerate((None, Server.kill, Server.stop, Server.kill)):
        expected = family_content(old := cluster.leader(), names)
        if end:
            restart(cluster, end)
        else:
            old.kill()
        cluster.leader().write("RETURN 1")
        cluster.wait_applied()
        assert all(family_content(member, names) == expected for member in cluster.alive())
        with Graph(cluster.leader()) as db:  # pages that were shared before the restart are given up after it
            db.at(names[-1]).plain("MATCH (b:Bulk) SET b.noise = b.noise + 0.5 CREATE (:New)")
            db.each(f"MATCH (b:Bulk) WHERE b.i % 4 = {number} DELETE b", "CREATE (:New)")
        assert family_content(cluster.leader(), names)[0][1:-1] == expected[0][1:-1]
    assert_equal_members(cluster)


@pytest.fixture(scope="module")
def family(tmp_path_factory):
    """A cluster of one with 5 MB of data, ten copies and ten snapshots; their names; a backup from before those."""
    directory = tmp_path_factory.mktemp("family")
    with Cluster(directory, size=1) as cluster, Graph(cluster.leader()) as db:
        db.furnish()
        db.plain(BULK, n=5000)
        create(cluster.leader(), directory / "alone")
        create(cluster.leader(), directory / "archive", "--archive")
        names = found_family(db, 10)
        db.plain("CALL db.snapshot.restore('s5')")
        yield cluster, names, directory


def restored_family(names):
    return lambda server: (family_content(server, names), store_bytes(server))


@pytest.fixture(scope="module")
def alone(family, tmp_path_factory):
    """The bytes of a store with the same data, but no relatives."""
    directory = tmp_path_factory.mktemp("alone") / "data"
    tool("restore", family[2] / "alone", "--to", directory)
    return bytes_in(directory / "store")


@pytest.mark.heavy
def test_backups_keep_the_sharing(family, alone, tmp_path):
    cluster, names, directory = family
    source = cluster.leader()
    expected = family_content(source, names)
    create(source, tmp_path / "all")
    tool("verify", tmp_path / "all")
    with (tmp_path / "pipe").open("wb") as out:
        create(source, "-", stdout=out)
    assert max(bytes_in(tmp_path / "all"), (tmp_path / "pipe").stat().st_size) < 2 * bytes_in(directory / "alone")
    with (tmp_path / "pipe").open("rb") as stream:
        for content, size in (
            restored(tmp_path / "all", read=restored_family(names)),
            restored("-", stdin=stream, read=restored_family(names)),
        ):
            assert content == expected and size < 2 * alone


@pytest.mark.slow
def test_a_moment_whose_copies_are_only_in_the_archived_log(family, alone):
    cluster, names, directory = family
    with Graph(source := cluster.leader()) as db:
        db.once("a write with a bookmark", "CREATE (:Bulk {i: 1, noise: ''})")
        expected = family_content(source, names)
        db.plain("CREATE (:Bulk {i: 1, noise: 'later'})")
    create(source, directory / "archive", "--archive")
    content, size = restored(directory / "archive", "--at", db.bookmark, read=restored_family(names))
    assert content == expected and size < 2 * alone


def test_one_copy_is_backed_up_and_restored_by_itself(family, tmp_path):
    cluster, _, _ = family
    source = cluster.leader()
    expected = family_content(source, ["copy9"])
    create(source, tmp_path / "only", "--only", "copy9")
    assert restored(tmp_path / "only", read=lambda server: family_content(server, ["default"])) == expected
    create(source, tmp_path / "all")
    tool("restore", tmp_path / "all", "--database", "copy9", "--as", "again", "--uri", source.bolt_uri)
    assert family_content(source, ["again"]) == expected
    source.write("DROP DATABASE again DESTROY DATA")


def test_a_new_member_keeps_the_sharing(family, alone):
    cluster, names, _ = family
    expected = family_content(cluster.leader(), names)
    new = join(cluster, 2)
    assert "snapshot" in new.console() and family_content(new, names) == expected
    assert store_bytes(new) < 2 * alone
    with Graph(cluster.leader()) as db:
        db.plain("MATCH (b:Bulk) DELETE b")
        for name in names[2::4]:
            db.admin(f"DROP DATABASE {name} DESTROY DATA")
    cluster.wait_applied()
    assert new.stop() == 0
    assert family_content(new.start().wait_serving(), names[1::2])[0] == expected[0][1::2]
    assert_equal_members(cluster)
