"""Dropped databases (docs/develop/copies.md)."""

import os
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from backups import create, metric, restored, tool
from bolt import BEGIN, COMMIT, Failure
from harness import Server, wait_for
from kept import (
    BULK,
    NOT_FOUND,
    PEOPLE,
    TAKEN,
    Graph,
    assert_equal_members,
    join,
    new_database,
    reader,
    restart,
    steady,
    store_bytes,
    user_with,
)
from test_disks import fill_all_but_reserve, refused, small_disk  # noqa: F401 (a fixture)
from test_idempotency import both_ways

pytestmark = pytest.mark.sanitized

WHOLE = ["DROP DATABASE DB", "CREATE OR REPLACE DATABASE DB", "CALL dbms.graph.deleteGraph('DB')"]
EMPTYING = ["CALL db.dropDB()", "CALL db.dropAllVertex()"]


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with steady(tmp_path_factory.mktemp("undrop")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def leader(shared):
    return shared.leader()


@pytest.fixture
def db(leader):
    with Graph(leader) as connection:
        yield new_database(connection)


def remove(db, how, explicit=False):
    if how in EMPTYING:
        db.write(how, explicit)
    else:
        db.at("system").write(how.replace("DB", db.database), explicit)


def undropped(db, which=""):
    db.admin(f"UNDROP DATABASE DB {which} AS `DB-back`")
    return db.at(f"{db.database}-back")


@both_ways
@pytest.mark.parametrize("how", WHOLE + EMPTYING)
def test_what_was_removed_comes_back_with_its_indexes_and_constraints(db, how, explicit):
    content = db.furnish()
    remove(db, how, explicit)
    assert db.dropped() == [40]
    back = undropped(db)
    assert back.content() == content and db.dropped() == []
    back.enforces_constraints()
    back.plain(PEOPLE, first=21, last=30)
    back.plain("CREATE (:New {fresh: 1})")
    assert back.value("MATCH (n) RETURN count(DISTINCT id(n))") == 61
    assert back.plain("MATCH (n:New) RETURN labels(n), keys(n)") == [[["New"], ["fresh"]]]


def test_the_list(db):
    db.furnish()
    db.admin("DROP DATABASE DB")
    [[name, user, relationships, size, kept_ms, age_ms]] = db.admin(
        "SHOW DROPPED DATABASES DB YIELD * RETURN name, droppedBy, relationships, bytes,"
        " expiresAt.epochMillis - droppedAt.epochMillis, timestamp() - droppedAt.epochMillis"
    )
    assert (name, user, relationships, kept_ms) == (db.database, "admin", 20, 3_600_000)
    assert size > 0 and 0 <= age_ms < kept_ms
    assert db.admin("SHOW DROPPED DATABASES YIELD name")[0] == [name]
    assert db.admin("SHOW DROPPED DATABASES $name YIELD name", name=name.upper()) == [[name]]
    assert db.admin("SHOW DROPPED DATABASES nothing") == db.admin("SHOW DATABASE DB") == []
    with db.refused(NOT_FOUND):
        db.nodes()


@pytest.mark.parametrize("how", ["DROP DATABASE DB", "CREATE OR REPLACE DATABASE DB"])
def test_a_whole_database_keeps_options_history_snapshots_and_element_ids(db, how):
    db.admin("ALTER DATABASE DB SET OPTION description 'ours'")
    content, elements = db.furnish(), db.element_ids()
    db.each("CALL db.snapshot.create('full')", "MATCH (n) DETACH DELETE n")
    mistake = db.last_commit()
    db.admin(how)
    with db.refused(""):
        db.at(f"{db.database}@full").nodes()
    db.admin("DROP DATABASE DB IF EXISTS DESTROY DATA")
    db.admin("UNDROP DATABASE DB")
    assert db.option("description") == "ours" and db.nodes() == 0
    assert db.at(f"{db.database}@full").content() == db.at(f"{db.database}@{mistake - 1}").content() == content
    db.plain(f"CALL db.undo({mistake})")
    assert db.content() == content and db.element_ids() == elements


def test_a_read_only_database_comes_back_so(db):
    db.plain("CREATE ()")
    for text in ("ALTER DATABASE DB SET ACCESS READ ONLY", "DROP DATABASE DB", "UNDROP DATABASE DB"):
        db.admin(text)
    assert db.nodes() == 1
    with db.refused("WriteOnReadOnlyAccessDatabase"):
        db.plain("CREATE ()")


def test_grants_and_aliases_do_not_come_back(leader, db):
    db.plain("CREATE ()")
    db.admin("CREATE ALIAS toDB FOR DATABASE DB")
    with user_with(leader, db, "GRANT MATCH {*} ON GRAPH DB") as user:
        assert user.nodes() == 1
        db.admin("DROP DATABASE DB CASCADE ALIASES")
        db.admin("UNDROP DATABASE DB")
        with user.refused("Forbidden"):
            user.nodes()
    with db.refused(NOT_FOUND):
        db.at(f"to{db.database}").nodes()
    assert db.nodes() == 1


def test_the_recipe_that_undoes_drop_db_under_the_old_name(leader, db):
    content = db.furnish()
    with user_with(leader, db, "GRANT MATCH {*} ON GRAPH DB") as user:
        db.each("CALL db.dropDB()", "CREATE (:Since)")
        db.admin("UNDROP DATABASE DB AS rescuedDB")
        db.admin("CREATE OR REPLACE DATABASE DB AS COPY OF rescuedDB")
        db.admin("DROP DATABASE rescuedDB DESTROY DATA")
        assert db.content() == content and user.nodes() == 40 and db.dropped() == [1]


def test_all_are_kept_for_a_name_and_an_id_chooses_one(db):
    roots = db.roots()
    for nodes, how in enumerate(EMPTYING + ["CREATE OR REPLACE DATABASE DB"] + EMPTYING, 1):
        db.plain("UNWIND range(1, $n) AS i CREATE ()", n=nodes)
        remove(db, how)
    assert db.dropped() == [5, 4, 3, 2, 1]
    for old in db.dropped("id")[3:]:
        db.admin("PURGE DATABASE DB ID $id", id=old)
    _, middle, oldest = db.dropped("id")
    assert undropped(db, f"ID {middle}").nodes() == 4
    db.admin("DROP DATABASE `DB-back` DESTROY DATA")
    db.admin("PURGE DATABASE DB ID $id", id=oldest)
    assert db.dropped() == [5]
    db.plain("CREATE ()")
    db.admin("DROP DATABASE DB")
    db.admin("PURGE DATABASE DB")
    assert db.dropped() == [5]
    db.admin("PURGE DATABASE DB")
    assert db.dropped() == [] and db.roots() == roots


def test_names_that_are_taken_or_unknown(db):
    db.each("CREATE ()", "CALL db.dropDB()")
    db.admin("CREATE ALIAS toDB FOR DATABASE DB")
    other = new_database(db)
    other.each("CREATE ()", "CALL db.dropDB()")
    [foreign] = other.dropped("id")
    for text, status, words in (
        ("UNDROP DATABASE DB", TAKEN, "AS name"),
        ("UNDROP DATABASE DB AS toDB", TAKEN, "already exists"),
        (f"UNDROP DATABASE DB AS {other.database.upper()}", TAKEN, "already exists"),
        ("UNDROP DATABASE DB AS system", "ArgumentError", ""),
        ("UNDROP DATABASE DB AS `a@b`", "ArgumentError", ""),
        ("UNDROP DATABASE nothing", NOT_FOUND, "SHOW DROPPED DATABASES"),
        (f"UNDROP DATABASE {'x' * 5000}", NOT_FOUND, "SHOW DROPPED DATABASES"),
        (f"UNDROP DATABASE DB ID {foreign} AS free", NOT_FOUND, f"id {foreign}"),
        ("UNDROP DATABASE DB ID -1", "SyntaxError", ""),
        ("UNDROP DATABASE DB IF EXISTS", "SyntaxError", ""),
        ("PURGE DATABASE nothing", NOT_FOUND, "SHOW DROPPED DATABASES"),
        (f"PURGE DATABASE DB ID {foreign}", NOT_FOUND, f"id {foreign}"),
    ):
        with db.refused(status, words):
            db.admin(text)
    db.admin("PURGE DATABASE nothing IF EXISTS")
    db.admin(f"PURGE DATABASE DB IF EXISTS ID {foreign}")
    assert db.dropped() == other.dropped() == [1]


@pytest.mark.parametrize("how", WHOLE + EMPTYING)
def test_nothing_is_kept_without_history(db, how):
    roots = db.roots()
    db.admin("ALTER DATABASE DB SET OPTION history 0")
    db.plain("CREATE ()")
    remove(db, how)
    assert db.dropped() == []
    db.admin("DROP DATABASE DB IF EXISTS DESTROY DATA")
    assert db.roots() == roots


def test_emptying_an_empty_graph_keeps_nothing_but_a_drop_always_does(db):
    db.each("CALL db.snapshot.create('empty')", "CREATE ()", *EMPTYING * 3, "CALL db.snapshot.restore('empty')")
    assert db.dropped() == [1]
    db.admin("CREATE OR REPLACE DATABASE DB")
    db.admin("DROP DATABASE DB")
    assert db.dropped() == [0, 0, 1]
    db.admin("UNDROP DATABASE DB")
    assert db.nodes() == 0 and db.snapshots() == []


def test_destroy_data_keeps_nothing_not_even_snapshots(db):
    roots = db.roots()
    db.each("CREATE ()", "CALL db.snapshot.create('one')")
    assert db.roots() != roots
    db.admin("DROP DATABASE DB DESTROY DATA")
    assert db.dropped() == [] and db.roots() == roots


def test_it_goes_after_the_time_of_its_history_with_its_snapshots(db):
    roots = db.roots()
    db.admin("ALTER DATABASE DB SET OPTION history '1s'")
    db.each("CREATE ()", "CALL db.snapshot.create('one')", "CALL db.dropDB()", "CREATE ()")
    before_ms = db.value("RETURN timestamp()")
    db.admin("DROP DATABASE DB")
    wait_for(lambda: db.dropped() == [], "both are purged")
    assert db.at("default").value("RETURN timestamp()") >= before_ms + 1000, "it went early"
    assert db.roots() == roots


def test_it_does_not_count_towards_the_size(db):
    db.admin("ALTER DATABASE DB SET OPTION maxSize '500KB'")
    for _ in range(3):
        db.plain(BULK, n=300)
        with db.refused("DatabaseLimitReached"):
            db.plain(BULK, n=300)
        db.plain("CALL db.dropDB()")
    assert db.dropped() == [300] * 3


def test_a_rollback_takes_each_command_back(db):
    content, system = db.furnish(), db.at("system")
    roots = db.roots()
    for how in EMPTYING:
        with db.rolled_back() as run:
            run(how)
        with db.refused("ArithmeticError"):
            db.plain(f"{how} RETURN 1 / $zero", zero=0)
    with system.rolled_back() as run:
        run(f"DROP DATABASE {db.database}")
    assert db.dropped() == [] and db.roots() == roots
    db.admin("DROP DATABASE DB")
    for verb in ("UNDROP", "PURGE"):
        with system.rolled_back() as run:
            run(f"{verb} DATABASE {db.database}")
            assert run(f"SHOW DROPPED DATABASES {db.database}") == []
        assert db.dropped() == [40]
    with system.begun() as run:
        for verb in ("UNDROP", "DROP", "UNDROP"):
            run(f"{verb} DATABASE {db.database}")
    assert db.content() == content and db.dropped() == []


def test_drop_db_keeps_what_its_own_transaction_wrote_before(db):
    db.plain("CREATE (:Step {n: 1})")
    with db.begun() as run:
        for text in ("CREATE (:Step {n: 2})", "CALL db.dropDB()", "CREATE (:Step {n: 3})") * 2:
            run(text)
    steps = "MATCH (s:Step) RETURN s.n ORDER BY s.n"
    assert db.column(steps) == [3] and db.dropped() == [2, 2]
    assert undropped(db).column(steps) == [2, 3]
    db.admin("UNDROP DATABASE DB AS firstDB")
    assert db.at(f"first{db.database}").column(steps) == [1, 2]


@pytest.mark.parametrize("then", [None, "CREATE (:Late)"], ids=["commit", "statement"])
def test_a_transaction_from_before_the_drop_does_not_commit_after_the_undrop(leader, db, then):
    db.plain("CREATE (:Late)")
    with Graph(leader, db.database) as late:
        late.ask(BEGIN, late.extra)
        late.run("CREATE (:Late)")
        with db.at("system").begun() as run:  # so that the database is never seen to be missing
            run(f"DROP DATABASE {db.database}")
            run(f"UNDROP DATABASE {db.database}")
        with pytest.raises(Failure, match="DatabaseUnavailable|Terminated|DatabaseNotFound|DeadlockDetected"):
            if then:
                late.run(then)
            late.ask(COMMIT)
    db.plain("CREATE (:Late)")
    assert db.nodes() == 2


def test_a_waiting_write_does_not_follow_its_database_to_another_name(leader, db):
    db.plain("CREATE (:Counter {n: 0})")
    increment = "MATCH (c:Counter) SET c.n = c.n + 1 RETURN c.n"

    def is_blocked():
        holder.run("RETURN 1")  # a silent client would lose its reservation
        return any(status.startswith("Blocked") for (status,) in db.admin("SHOW TRANSACTIONS YIELD status"))

    with Graph(leader, db.database) as holder, Graph(leader, db.database) as late, ThreadPoolExecutor() as pool:
        with holder.rolled_back() as run:
            run(increment)
            waiting = pool.submit(late.plain, increment)
            wait_for(is_blocked, "the second write waits")
            with db.at("system").begun() as command:  # so that the database is never seen to be missing
                command(f"DROP DATABASE {db.database}")
                command(f"UNDROP DATABASE {db.database} AS `{db.database}-back`")
        with pytest.raises(Failure, match=NOT_FOUND):
            waiting.result()
    assert db.at(f"{db.database}-back").value("MATCH (c:Counter) RETURN c.n") == 0


def test_rights(leader, db):
    db.each("CREATE ()", "CALL db.dropDB()")
    with user_with(leader, db, "GRANT ALL ON GRAPH DB", "GRANT CREATE DATABASE ON DBMS") as user:
        for text in ("SHOW DROPPED DATABASES", "UNDROP DATABASE DB AS mine", "PURGE DATABASE DB"):
            with user.refused("Forbidden"):
                user.admin(text)
        db.admin(f"GRANT DROP DATABASE ON DBMS TO {user.user}")
        user.admin("PURGE DATABASE DB")
        db.plain("CREATE ()")
        user.admin("DROP DATABASE DB")
        assert db.dropped("droppedBy") == [user.user]
        db.admin(f"GRANT ROLE admin TO {user.user}")
        db.admin(f"DENY TRAVERSE ON GRAPH * NODES Secret TO {user.user}")
        with user.refused("Forbidden", "denied no reading"):
            user.admin("UNDROP DATABASE DB")
    assert db.dropped() == [1]


def test_through_followers_and_with_routing(shared, db):
    content = db.furnish()
    for driver in (*(follower.driver() for follower in shared.followers()), shared.driver()):
        with driver, driver.session(database="system") as session:
            session.run(f"DROP DATABASE {db.database}").consume()
            assert session.execute_read(lambda tx: tx.run(f"SHOW DROPPED DATABASES {db.database}").value("nodes")) == [
                40
            ]
            assert session.run(f"UNDROP DATABASE {db.database} WAIT").value("success") == [True] * 3
    for follower in shared.followers():
        with reader(follower, db.database) as there:
            assert there.content() == content


@pytest.mark.parametrize("name", ["default", "former"])
def test_the_first_database_which_shares_its_root_with_the_users(standalone, name):
    with Graph(standalone) as db:
        content = db.furnish()
        db.admin("CREATE ROLE earlier")
        db.admin("DROP DATABASE default CASCADE ALIASES")
        db.admin("CREATE ROLE later")
        if name != "default":
            db.admin("CREATE DATABASE default")
            db.plain("CREATE (:Successor)")
        db.admin(f"UNDROP DATABASE default AS {name}")
        assert db.at(name).content() == content
        assert name == "default" or db.nodes() == 1
    standalone.kill()
    with Graph(standalone.start().wait_serving(), name) as db:
        assert db.content() == content
        db.plain("CALL db.dropDB()")
        assert undropped(db).content() == content
        db.plain("CREATE ()")
        db.admin("DROP DATABASE DB")
        db.admin("PURGE DATABASE DB")
        assert db.at(f"{name}-back").content() == content
        assert db.admin("SHOW ROLES YIELD role WHERE role ENDS WITH 'ier' OR role = 'later'") == [
            ["earlier"],
            ["later"],
        ]


@pytest.mark.slow
def test_failover_restart_and_a_new_member(cluster):
    with Graph(cluster.leader()) as db:
        content, other = db.furnish(), new_database(db)
        other.furnish()
        db.plain("CALL db.dropDB()")
        other.admin("DROP DATABASE DB")
        shown = db.admin("SHOW DROPPED DATABASES YIELD name, id, nodes")
    old = cluster.leader()
    old.kill()
    with Graph(cluster.leader()) as db:
        assert db.admin("SHOW DROPPED DATABASES YIELD name, id, nodes") == shown
    for end in (Server.kill, Server.stop):  # from the log, and from a checkpoint
        restart(cluster, end)
    with Graph(join(cluster, 4)) as db:
        assert db.admin("SHOW DROPPED DATABASES YIELD name, id, nodes") == shown
        for name in ("default", other.database):
            db.admin(f"UNDROP DATABASE {name} AS `{name}-back` WAIT")
            with reader(cluster.servers[4], f"{name}-back") as back:
                assert back.content() == content
    assert_equal_members(cluster)


def test_backups_have_it_and_a_restore_keeps_what_it_replaces(standalone, tmp_path):
    def rescued(server):
        with Graph(server) as db:
            return undropped(db).content()

    repository = tmp_path / "backups"
    with Graph(standalone) as db:
        content = db.furnish()
        create(standalone, repository, "--archive")
        db.plain("CALL db.dropDB()")
        db.once("a write with a bookmark", "CREATE ()")
        create(standalone, tmp_path / "pages")
        db.admin("PURGE DATABASE default")
        create(standalone, repository, "--archive")
        assert restored(tmp_path / "pages", read=rescued) == content
        assert restored(repository, "--at", db.bookmark, read=rescued) == content
        db.plain("CREATE ()")
        tool("restore", repository, "--database", "default", "--replace", "--uri", standalone.bolt_uri)
        assert db.nodes() == 1 and undropped(db).nodes() == 2


@pytest.mark.slow
@pytest.mark.timeout(300)
def test_a_purge_gives_the_space_back(standalone):
    with Graph(standalone) as connection:
        db = new_database(connection)
        db.plain(BULK, n=30_000)
        db.admin("DROP DATABASE DB")
        [size] = db.dropped("bytes")
    assert standalone.stop() == 0
    full = store_bytes(standalone)
    assert 30_000_000 < size <= full
    with Graph(standalone.start().wait_serving(), db.database) as db:
        db.admin("PURGE DATABASE DB")
    wait_for(lambda: store_bytes(standalone) < full - 0.8 * size, "the page file shrinks", 200, 0.5)


def test_a_dropped_database_is_purged_early_to_rescue_a_full_disk(tmp_path, small_disk):  # noqa: F811
    with Server.standalone(small_disk(tmp_path / "small")) as server:
        with Graph(server.wait_serving()) as db:
            db.each("CREATE ()", "CALL db.snapshot.create('stays')")
            other = new_database(db)
            for _ in range(8):
                other.plain("UNWIND range(1, 100) AS i CREATE ({noise: $noise})", noise=os.urandom(10_000))
            other.admin("DROP DATABASE DB")
        assert server.stop() == 0  # writes a checkpoint, so that the free space stays as it is
        with Graph(server.start().wait_serving()) as db:
            left = int(wait_for(lambda: metric(server, "graft_disk_needed_bytes"), "the disk is measured")) * 3 // 4
            (server.directory / "filler").write_bytes(bytes(shutil.disk_usage(server.directory).free - left))
            wait_for(lambda: db.admin("SHOW DROPPED DATABASES") == [], "the dropped database is purged")
            wait_for(lambda: not refused(server), "writes go on")
            assert db.snapshots() == ["stays"]


def test_a_full_disk_loses_no_snapshot(tmp_path, small_disk):  # noqa: F811
    with Server.standalone(small_disk(tmp_path / "small")) as server, Graph(server.wait_serving()) as db:
        content = db.furnish()
        db.plain("CALL db.snapshot.create('one')")
        filler = fill_all_but_reserve(server)
        wait_for(lambda: refused(server), "writes are refused")
        # Snapshots need no pages. They need the audit log, which resumes once the server has released its reserve.
        server.write_when_auditable("CALL db.snapshot.create('two')")
        server.write_when_auditable("CALL db.snapshot.drop('two')")
        filler.unlink()
        wait_for(lambda: server.write("CREATE DATABASE trial AS COPY OF default AT 'one'") == [], "writes go on")
        assert db.at("trial").content() == content and db.snapshots() == ["one"]
