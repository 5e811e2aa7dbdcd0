"""Transactions that outgrow their memory, and commit through a shadow (docs/internals/adr/0028-shared-pages.md)."""

import concurrent.futures
import contextlib
import pathlib
import select
import signal
import threading

import pytest
from backups import create, metric, restored
from bolt import BEGIN, COMMIT, Failure
from harness import SLOWDOWN, STEADY_KEYS, Cluster, Server, wait_for
from kept import FULL, PEOPLE, Graph, assert_equal_members, new_database, reader, restart, steady
from test_idempotency import both_ways
from test_large import taken

pytestmark = pytest.mark.sanitized

MEMORY = {"query_memory_mb": 8}
N = 20_000
TEXT = "x" * 100
NO_MEMORY = "TransactionOutOfMemoryError"
# Each is the part that finds the rows, their variable, and the part that writes.
STEPS = {
    "create": (
        f"UNWIND range(1, {N}) AS i",
        "i",
        f"CREATE (:Item {{i: i, text: '{TEXT}' + i}})-[:OF {{w: i}}]->(:Part)",
    ),
    "set": ("MATCH (n:Item)", "n", "SET n.text = n.text + n.i, n.i = -n.i, n:Seen"),
    "delete": ("MATCH (n:Item) WHERE n.i % 10 <> 0", "n", "DETACH DELETE n"),
}
CREATE, SET, DELETE = (f"{rows} {change}" for rows, _, change in STEPS.values())
ITEMS = "MATCH (n:Item) RETURN count(n)"
INDEX = "CREATE CONSTRAINT FOR (n:Item) REQUIRE n.i IS UNIQUE"
DATA_SUMS = ("nodes", "properties", "relationships", "out", "in", "indexes")


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    # In commit_held_up, the leader has to prepare a commit without followers before the election timeout deposes it.
    ticks = STEADY_KEYS["bolt_raft_election_tick"] * SLOWDOWN
    with steady(tmp_path_factory.mktemp("huge"), bolt_raft_election_tick=ticks, **MEMORY) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def leader(shared):
    return shared.leader()


@pytest.fixture(scope="module")
def filled(leader):
    with Graph(leader) as connection:
        db = new_database(connection)
        db.each(INDEX, in_batches("create"))
        return db.database


def database(leader, rest=""):
    """Nothing may be left of the test's databases at the end: no shadow, and no temporary file."""
    with Graph(leader) as connection:
        roots, earlier = connection.roots(), connection.column("SHOW DATABASES YIELD name")
        db = new_database(connection, rest)
        yield db
        for (name,) in db.admin("SHOW DATABASES YIELD name"):
            if name not in earlier:
                db.admin(f"DROP DATABASE {name} DESTROY DATA")
        wait_for(lambda: connection.roots() == roots, "no shadow is left")
    assert_no_files(leader)


@pytest.fixture
def empty(leader, filled):
    yield from database(leader)


@pytest.fixture
def db(leader, filled):
    yield from database(leader, f"AS COPY OF {filled}")


def in_batches(step, rows=500):
    found, variable, change = STEPS[step]
    return f"{found} CALL ({variable}) {{ {change} }} IN TRANSACTIONS OF {rows} ROWS"


def digest(db):
    """Reads all data, through both directions and the index. It does not depend on ids."""
    return [
        db.plain(text)
        for text in (
            "MATCH (n:Item) RETURN count(n), sum(n.i), sum(n.i * size(n.text)), sum(size(labels(n))), max(n.text)",
            "MATCH (n:Item)-[o:OF]->() RETURN count(o), sum(n.i * o.w)",
            "MATCH (p:Part) RETURN count(p), sum(COUNT { (p)<--() })",
            f"MATCH (n:Item) WHERE n.i >= -{N} RETURN count(n)",
        )
    ]


def state(db):
    sums = db.sums()
    return digest(db), [sums[part] for part in DATA_SUMS]


@contextlib.contextmanager
def through_shadows(server, count=1):
    before = taken(server, "shadow")
    yield
    assert taken(server, "shadow") >= before + count, "the transaction was not huge"


def assert_no_files(server):
    wait_for(lambda: metric(server, "graft_temp_bytes") == 0, "the temporary files are closed")
    assert not list((pathlib.Path(server.config["directory"]) / "temp").glob("*"))


def begin(db, text=CREATE):
    db.ask(BEGIN, db.extra)
    db.run(text)


@pytest.mark.heavy
@both_ways
def test_the_result_is_that_of_batches_in_one_commit(shared, leader, empty, explicit):
    twin = new_database(empty)
    for graph in (empty, twin):
        graph.plain(INDEX)
    for step, text in zip(STEPS, (CREATE, SET, DELETE)):
        last = empty.last_commit()
        with through_shadows(leader):
            counters = empty.once(step, text, explicit)[1]
        assert counters == twin.run(in_batches(step), {}, twin.extra)[1]["stats"]
        assert digest(empty) == digest(twin) and empty.last_commit() == last + 1
    assert_equal_members(shared)
    with reader(shared.followers()[0], empty.database) as follower:
        assert digest(follower) == digest(twin)


def test_each_batch_may_be_huge(leader, empty):
    with through_shadows(leader, 2):
        empty.plain(in_batches("create", N // 2))
    assert empty.value(ITEMS) == N and empty.last_commit() == 2


def test_many_statements_see_their_own_writes_and_others_see_none(leader, empty):
    add = f"UNWIND range($at + 1, $at + 500) AS i {STEPS['create'][2]}"
    with through_shadows(leader), reader(leader, empty.database) as other, empty.begun() as run:
        for at in range(0, N, 500):
            run(add, at=at)
            assert run(ITEMS) == [[at + 500]]
        run(DELETE)
        assert metric(leader, "graft_temp_bytes") > 0 and other.nodes() == 0
        ids = run("MATCH (n:Item) RETURN id(n), n.i ORDER BY n.i")
    assert empty.plain("MATCH (n:Item) RETURN id(n), n.i ORDER BY n.i") == ids and len(ids) == N // 10
    empty.plain("CREATE (:Item)")
    assert empty.nodes() == N + N // 10 + 1


def test_readers_see_all_or_nothing(shared, leader, db):
    done = threading.Event()

    def watch(member):
        seen = set()
        with reader(member, db.database) as watcher:
            while not seen or not done.wait(0.005):
                seen.add(tuple(watcher.plain("RETURN COUNT { (:Item) }, COUNT { ()-[:OF]->() }")[0]))
        return seen

    assert_equal_members(shared)
    with concurrent.futures.ThreadPoolExecutor(3) as pool, reader(leader, db.database) as old, old.begun() as read:
        assert read(ITEMS) == [[N]]
        watchers = [pool.submit(watch, member) for member in shared.alive()]
        try:
            with through_shadows(leader):
                db.plain(DELETE)
            shared.wait_applied()
        finally:
            done.set()
        assert all(watcher.result() <= {(N, N), (N // 10, N // 10)} for watcher in watchers)
        assert read("MATCH (n:Item)-->() RETURN count(n.text)") == [[N]]


def test_a_rollback_an_error_and_a_lost_client_change_nothing(leader, db):
    before = state(db), db.roots()
    with db.rolled_back() as run:
        run(SET)
        assert metric(leader, "graft_temp_bytes") > 0
    with db.refused("ArithmeticError"):
        db.plain(f"{SET}, n.share = 1 / ({N} + n.i)")
    with Graph(leader, db.database) as lost:
        begin(lost, DELETE)
    assert_no_files(leader)
    assert (state(db), db.roots()) == before


@both_ways
def test_a_violation_at_the_end_changes_nothing(leader, db, explicit):
    before = state(db)
    with db.refused("ConstraintValidationFailed"):
        db.write(f"{SET} WITH count(*) AS all CREATE (:Item {{i: -1}})", explicit)
    assert state(db) == before
    with db.refused("ConstraintValidationFailed", "still has relationships"):  # this is checked by the commit
        db.write(f"{SET} WITH min(n.i) AS i MATCH (last:Item {{i: i}}) DELETE last", explicit)
    assert state(db) == before
    with through_shadows(leader):
        db.write(SET, explicit)
    with db.refused("ConstraintValidationFailed"):
        db.plain("CREATE (:Item {i: -1})")


@pytest.mark.parametrize("text", [f"UNWIND range({N + 1}, {2 * N}) AS i {STEPS['create'][2]}", SET, DELETE], ids=STEPS)
def test_undo(leader, db, text):
    before = state(db)
    with through_shadows(leader, 2):
        db.plain(text)
        huge = db.last_commit()
        db.plain(f"CALL db.undo({huge})")
    assert state(db) == before and db.last_commit() == huge + 1


@pytest.mark.heavy
def test_indexes_of_all_kinds_and_a_snapshot_from_before(leader, empty):
    content = empty.furnish()
    empty.plain("CALL db.snapshot.create('before')")
    with through_shadows(leader):
        empty.plain(PEOPLE, first=21, last=8000)
    assert empty.column("CALL db.index.fulltext.queryNodes('words', '7777') YIELD node RETURN node.id") == [7777]
    assert empty.value("MATCH (p:Person) WHERE p.name ENDS WITH 'n 7777' RETURN p.home.x") == 7777
    assert empty.at(f"{empty.database}@before").content() == content
    empty.plain("MATCH (p:Person)-->(t) WHERE p.id > 20 DETACH DELETE p, t")
    assert empty.content() == content


def test_the_history_and_a_change_stream_have_one_whole_commit(leader, db):
    db.admin("ALTER DATABASE DB SET OPTION txLogEnrichment 'FULL'")
    cursor, gone = db.value("CALL db.cdc.current()"), N - N // 10
    with through_shadows(leader):
        db.plain(f"{DELETE} WITH count(*) AS all CREATE (:Last)")
    huge = db.last_commit()
    db.plain("CREATE (:Next)")
    history = "CALL db.history() YIELD txId, user, nodesCreated, nodesDeleted, relationshipsDeleted"
    assert db.plain(history)[:2] == [[huge + 1, "admin", 1, 0, 0], [huge, "admin", 1, gone, gone]]
    events = db.plain(
        "CALL db.cdc.query($cursor) YIELD txId, seq, event AS e RETURN txId, e.eventType + e.operation AS kind,"
        " count(*), min(seq) AS first, sum(coalesce(e.state.before.properties.i, e.state.before.properties.w))"
        " ORDER BY txId, first",
        cursor=cursor,
    )
    total = sum(i for i in range(N) if i % 10)
    assert events == [
        [huge, "nc", 1, 0, 0],
        [huge, "rd", gone, 1, total],
        [huge, "nd", gone, 1 + gone, total],
        [huge + 1, "nc", 1, 0, 0],
    ]


def test_other_writers_of_this_database_and_of_another_all_commit(leader, db):
    other, done = new_database(db), threading.Event()
    counts = [0, 0, 0]

    def count(number, name):
        with Graph(leader, name) as writer:
            while not done.wait(0.002):
                writer.plain("MATCH (c:Counter) SET c.n = c.n + 1 CREATE (:Tick)")
                counts[number] += 1

    for graph in (db, other):
        graph.plain("CREATE (:Counter {n: 0})")
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        writers = [pool.submit(count, *job) for job in enumerate([db.database, db.database, other.database])]
        try:
            wait_for(lambda: min(counts) > 3, "they write")
            with through_shadows(leader):
                db.plain(SET)
            goal = max(counts[:2]) + 3
            wait_for(lambda: max(counts[:2]) > goal, "they go on")
        finally:
            done.set()
        for writer in writers:
            writer.result()
    for graph, total in ((db, counts[0] + counts[1]), (other, counts[2])):
        assert graph.plain("MATCH (c:Counter) RETURN c.n, COUNT { (:Tick) }") == [[total, total]]
    assert db.plain("MATCH (n:Seen) RETURN count(n), max(n.i)") == [[N, -1]]


def test_two_at_once_in_one_database(leader, db):
    def append(letter):
        with Graph(leader, db.database) as writer:
            writer.plain("MATCH (n:Item) SET n.text = n.text + $letter", letter=letter)

    with through_shadows(leader, 2), concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(append, "ab"))
    assert db.plain("MATCH (n:Item) RETURN right(n.text, 2), count(*)") in ([["ab", N]], [["ba", N]])


def test_a_repetition_with_the_same_key_gets_the_first_answer(leader, empty):
    text = f"{CREATE} WITH count(*) AS rows RETURN rows, randomUUID()"
    small = empty.once("small")
    with through_shadows(leader):
        first = empty.once("k", text)
    assert empty.once("k", text) == empty.once("k", text, explicit=True) == first
    assert empty.once("small") == small and empty.value(ITEMS) == N


def test_max_size(leader, db):
    before = state(db)
    db.admin("ALTER DATABASE DB SET OPTION maxSize '1MB'")
    with db.refused(FULL, "is full"):
        db.plain(SET)
    assert state(db) == before
    with through_shadows(leader):
        db.plain(DELETE)
    assert db.value(ITEMS) == N // 10


@pytest.mark.parametrize("texts", [("CALL db.snapshot.create('s')", SET), (SET, "CALL db.dropDB()")])
def test_not_together_with_changes_of_system_records(db, texts):
    before = state(db)
    with db.refused(NO_MEMORY), db.begun() as run:
        for text in texts:
            run(text)
        run(f"MATCH (n:Item) SET n.more = '{TEXT * 3}'")
    assert state(db) == before and db.snapshots() == db.dropped() == []


def test_through_a_follower(shared, leader, empty):
    with through_shadows(leader), shared.followers()[0].driver() as driver:
        assert driver.execute_query(CREATE, database_=empty.database).summary.counters.nodes_created == 2 * N
        assert driver.execute_query(ITEMS, database_=empty.database, routing_="r").records[0][0] == N


@contextlib.contextmanager
def commit_held_up(cluster, watcher, writer):
    """Without followers, the commit stops at its first entry."""
    followers, last = cluster.followers(), watcher.status()["raftlog"]["last"]
    try:
        for follower in followers:
            follower.signal(signal.SIGSTOP)
        writer.send(COMMIT)
        wait_for(lambda: watcher.status()["raftlog"]["last"] > last, "the commit begins", interval=0.002)
        yield
    finally:
        for follower in followers:
            follower.signal(signal.SIGCONT)


def test_terminate_during_the_commit(shared, leader, db):
    before = state(db)
    with reader(leader, "system") as watcher, Graph(leader, db.database) as writer:
        begin(writer, SET)
        victim = watcher.value(
            f"SHOW TRANSACTIONS YIELD transactionId, database WHERE database = '{db.database}' RETURN transactionId"
        )
        with commit_held_up(shared, watcher, writer):
            watcher.plain("TERMINATE TRANSACTIONS $id", id=victim)
        with writer.refused("Terminated"):
            writer.answer()
    assert state(db) == before
    db.plain("CREATE ()")


def test_the_database_is_dropped_during_the_commit(shared, leader, db):
    before = state(db)
    with reader(leader, "system") as watcher, Graph(leader, db.database) as writer, Graph(leader, "system") as admin:
        begin(writer, SET)
        begin(admin, f"DROP DATABASE {db.database}")
        with commit_held_up(shared, watcher, writer):
            admin.send(COMMIT)
        admin.answer()
        db.admin("UNDROP DATABASE DB")
        try:
            writer.answer()
        except Failure:
            assert state(db) == before
        else:
            assert db.value("MATCH (n:Seen) RETURN count(n)") == N


def test_a_history_that_is_switched_off_and_on_during_the_commit_stays_purged(shared, leader, db):
    option = f"ALTER DATABASE {db.database} SET OPTION history "
    db.admin(option + "'1h'")
    db.plain("CREATE (:Secret)")
    purged = db.last_commit()
    with reader(leader, "system") as watcher, Graph(leader, db.database) as writer, Graph(leader, "system") as admin:
        begin(writer, SET)
        begin(admin, option + "0")
        with commit_held_up(shared, watcher, writer):
            admin.send(COMMIT)
        admin.answer()
        admin.plain(option + "'1h'")
        with contextlib.suppress(Failure):
            writer.answer()
    assert [purged] not in db.plain("CALL db.history() YIELD txId")


@pytest.mark.parametrize("limit, words", [(2, "temp_limit_mb"), (0, "IN TRANSACTIONS")])
def test_the_limit_of_temporary_files(tmp_path, limit, words):
    with Server.standalone(tmp_path, temp_limit_mb=limit, **MEMORY) as server, Graph(server.wait_serving()) as db:
        for explicit in (False, True):
            with db.refused(NO_MEMORY, words):
                db.write(CREATE, explicit)
        assert db.nodes() == 0 and db.roots() is None and taken(server, "shadow") == 0
        assert_no_files(server)
        db.plain(in_batches("create"))
        assert db.value(ITEMS) == N


@pytest.mark.slow
def test_memory_does_not_grow_with_the_size(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=16) as server, Graph(server.wait_serving()) as db:
        db.plain(INDEX)
        with through_shadows(server, 4):
            db.each(CREATE.replace(str(N), str(15 * N)), SET, DELETE)
            db.plain(f"CALL db.undo({db.last_commit()})")
        assert db.value("MATCH (n:Seen)-->() RETURN count(n.text)") == 15 * N


@pytest.mark.slow
def test_more_than_64_mib_of_changes_in_ample_memory(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=1024) as server, Graph(server.wait_serving()) as db:
        with through_shadows(server):
            db.plain("UNWIND range(1, 7000) AS i CREATE (:Item {text: $filling + i})", filling="x" * 10_000)
        assert db.value("MATCH (n:Item) WHERE size(n.text) > 10000 RETURN count(n)") == 7000


def test_restarts_and_the_archived_log_in_the_first_database(tmp_path):
    def read(server):
        with Graph(server) as db:
            return state(db), db.roots(), db.admin("SHOW ROLES YIELD role WHERE role = 'ours'")

    with Cluster(tmp_path, size=1, **MEMORY) as cluster:
        with Graph(server := cluster.leader()) as db:
            db.admin("CREATE ROLE ours")
            create(server, tmp_path / "backups", "--archive")
            db.once("a write with a bookmark", CREATE)
            expected = read(server)
            with through_shadows(server):
                db.plain(DELETE)
        create(server, tmp_path / "backups", "--archive")
        assert restored(tmp_path / "backups", "--at", db.bookmark, read=read) == expected
        for end in (Server.kill, Server.stop):  # from the log, and from a checkpoint
            restart(cluster, end)
        with Graph(server) as db:
            db.plain(f"CALL db.undo({db.last_commit()})")
        assert read(server) == expected and expected[1:] == (None, [["ours"]])


def kill_after(server, db, entries):
    """Commits, and kills the leader when its log has so many more. Returns whether the client has got its answer."""
    if entries:
        with reader(server, "system") as watcher:
            goal = watcher.status()["raftlog"]["last"] + entries
            db.send(COMMIT)

            def reached():
                return watcher.status()["raftlog"]["last"] >= goal or select.select([db.socket], [], [], 0)[0]

            wait_for(reached, f"{entries} entries", interval=0)
    server.kill()
    with contextlib.suppress(Failure, OSError, AssertionError):  # the last for a closed connection
        return bool(db.answer())
    return False


@pytest.mark.slow
@pytest.mark.timeout(300)
def test_the_leader_is_killed_at_each_stage(tmp_path):
    with steady(tmp_path, bolt_raft_election_tick=50, **MEMORY) as cluster:
        with Graph(cluster.leader()) as db:
            db.each(INDEX, in_batches("create"))
            nothing, trial = digest(db), new_database(db, "AS COPY OF default")
            first = db.status()["commit"]
            trial.plain(SET)
            entries, everything = db.status()["commit"] - first, digest(trial)
            trial.admin("DROP DATABASE DB DESTROY DATA")
        assert entries > 10
        for written in (None, 1, entries // 2, entries - 1, entries):
            old = cluster.leader()
            with Graph(old) as connection:
                db = new_database(connection, "AS COPY OF default")
                begin(db, SET)
                acknowledged = kill_after(old, db, written)
            with Graph(cluster.leader(), db.database) as db:
                outcome = digest(db)
                assert outcome in ([everything] if acknowledged else [nothing, everything] if written else [nothing])
                assert db.last_commit() == (outcome == everything)
                old.start().wait_serving()
                assert_equal_members(cluster)
                assert_no_files(old)
                db.plain("CREATE ()")
                db.admin("DROP DATABASE DB DESTROY DATA")
                wait_for(lambda db=db: db.roots() is None, "no shadow is left")
