"""The report of an erasure is true, and the erasure harms nothing else (docs/secure/erasure.md)."""

import pathlib
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from backups import create, metric, tool
from bolt import Failure
from erasing import delete_and_erase, follow_until_clean, listed, open_rows, store_marker
from harness import Server, wait_for
from kept import Graph, new_database, reader, steady
from test_disks import small_disk  # noqa: F401 (a fixture)
from test_erasure import MARKER, files_with_marker, holders

FREE_SPACE = ("free space", "of a removed snapshot or database")


@pytest.fixture
def server(tmp_path):
    with Server.standalone(tmp_path / "server", reservation_timeout_ms=600_000) as server:
        yield server.wait_serving()


@pytest.fixture
def db(server):
    with Graph(server) as connection:
        db = new_database(connection, "OPTIONS {txLogEnrichment: 'FULL'}")
        store_marker(db)
        yield db


def assert_becomes_clean(server, *databases):
    follow_until_clean(databases, {1: server})
    assert files_with_marker(server.directory) == []


def test_every_kind_of_copy_is_listed_and_no_stranger(server, db, tmp_path):
    moment, stranger = db.last_commit(), new_database(db)
    db.plain("CREATE ({other: 1})")
    stranger.each("CREATE ({other: 2})", "CALL db.snapshot.create('unrelated')")
    db.admin("CREATE DATABASE trial AS COPY OF DB")
    db.admin(f"CREATE DATABASE past AS COPY OF DB AT {moment}")
    db.admin("CREATE DATABASE grandchild AS COPY OF trial")
    for name, options in ("whole", []), ("single", ["--only", "trial"]):
        create(server, tmp_path / name, *options)
        tool("restore", tmp_path / name, "--uri", server.bolt_uri, "--database", "trial", "--as", name)
    db.admin("DROP DATABASE trial DESTROY DATA")
    db.at("grandchild").plain("CALL db.erasure.run(0)")  # it shares no page with its source any more
    delete_and_erase(db)
    db.admin("CREATE DATABASE later AS COPY OF past")
    db.admin("CREATE DATABASE clean AS COPY OF DB")
    copies = ["past", "grandchild", "whole", "single", "later"]
    assert listed(db) == [("copy", name) for name in copies]
    stranger.plain("CALL db.erasure.run(0)")
    assert listed(stranger) == [("snapshot", f"{stranger.database}@unrelated")]
    assert_becomes_clean(server, db, *map(db.at, copies))


def test_a_database_and_its_copy_do_not_list_each_other_for_ever(db):
    trial = new_database(db, f"AS COPY OF {db.database}")
    delete_and_erase(db)
    delete_and_erase(trial)
    assert listed(db) == listed(trial) == []
    trial.each("CREATE ({n: 1})", "MATCH (n) SET n.n = 2", "CALL db.erasure.run(0)")
    assert listed(trial) == [("copy", db.database)]
    db.each("CREATE (:New)", "CALL db.erasure.run(0, true)")
    assert listed(db) == listed(trial) == []


def test_a_nightly_erasure_in_a_copy_confirms_nothing(server: Server, db: Graph) -> None:
    db.plain("CREATE (:Other {n: 1})")
    trial = new_database(db, f"AS COPY OF {db.database}")
    for _ in range(3):
        delete_and_erase(db)
        trial.plain("CALL db.erasure.run(0)")
        assert listed(db) == [("copy", trial.database)]
    trial.plain("CALL db.snapshot.create('later')")
    delete_and_erase(trial)  # the two databases are equal again, which needs no confirmation
    assert listed(db) == [("snapshot", f"{trial.database}@later")]
    assert_becomes_clean(server, db, trial)


JOB = "CALL apoc.periodic.repeat('forget', 'RETURN $m', 3600, {params: {m: $m}})"


def test_parameters_are_listed_until_an_erasure_has_removed_them(server: Server, db: Graph) -> None:
    db.plain(JOB, m=MARKER)
    delete_and_erase(db)
    assert listed(db) == [("parameters", "job 'forget'")]
    db.plain("CALL apoc.periodic.cancel('forget')")
    assert listed(db) == [("parameters", "of a former job or trigger")]
    delete_and_erase(db)
    assert_becomes_clean(server, db)


def test_a_snapshot_with_a_removed_job_is_listed(server: Server, db: Graph) -> None:
    delete_and_erase(db)
    db.plain(JOB, m=MARKER)
    db.each("CALL db.snapshot.create('s')", "CALL apoc.periodic.cancel('forget')", "CALL db.erasure.run(0)")
    assert listed(db) == [("snapshot", f"{db.database}@s")]
    assert_becomes_clean(server, db)


def test_a_snapshot_that_is_restored_or_dropped_stays_in_the_report(server, db):
    db.each("CALL db.snapshot.create('first')", "CALL db.snapshot.create('second')")
    delete_and_erase(db)
    db.plain("CALL db.snapshot.drop('first')")
    assert listed(db) == [("snapshot", f"{db.database}@second"), FREE_SPACE]
    db.each("CALL db.snapshot.restore('second')", "CALL db.snapshot.drop('second')")
    assert listed(db) == [("database", db.database), FREE_SPACE]
    assert_becomes_clean(server, db)


def test_former_files_are_removed_or_listed(server, db):
    data = pathlib.Path(server.config["directory"])
    server.stop()
    tool("recover", data)
    with Graph(server.start().wait_serving(), db.database) as recovered:
        for name in "set-aside-1/pages", "store/gen-2/pages.graft", "vectors/1-99.hnsw":
            (data / name).parent.mkdir(exist_ok=True)
            (data / name).write_text(MARKER)
        delete_and_erase(recovered)
        assert wait_for(lambda: listed(recovered), "a folder is listed") == [("folder", "1: before-recovery-1")]
        assert_becomes_clean(server, recovered)


def test_a_cursor_that_has_missed_nothing_stays_valid(db):
    behind = db.value("CALL db.cdc.current()")
    db.plain("MATCH (s:Secret) DELETE s")
    cursor = db.value("CALL db.cdc.query($id) YIELD id", id=behind)
    for statement in "RETURN 1", "CREATE INDEX FOR (n:A) ON (n.a)", "CREATE INDEX FOR (n:B) ON (n.b)":
        db.each(statement, "CALL db.awaitIndexes()", "CALL db.erasure.run(0)")
        assert db.plain("CALL db.cdc.query($id)", id=cursor) == []
    db.plain("CREATE (:Next)")
    assert db.value("CALL db.cdc.query($id) YIELD event RETURN event.labels", id=cursor) == ["Next"]
    with db.refused("InvalidIdentifier", "Changes have been missed"):
        db.plain("CALL db.cdc.query($id)", id=behind)


def begin_blocked_erasure(pool, server, db):
    """Returns the call's future and its transaction's id, once the final switch waits for an open write."""

    def erase():
        with Graph(server, db.database) as other:
            return other.plain("CALL db.erasure.run(0)")

    call = pool.submit(erase)
    blocked = "SHOW TRANSACTIONS YIELD transactionId, status WHERE status STARTS WITH 'Blocked'"
    return call, wait_for(lambda: server.query(blocked), "the erasure waits")[0]["transactionId"]


def test_commits_during_the_rewrite_stay_in_the_history(server, db):
    db.plain("MATCH (s:Secret) DELETE s")
    cursor, moment = db.value("CALL db.cdc.current()"), db.last_commit()
    with ThreadPoolExecutor() as pool, db.begun() as run:
        run("OPTIONAL MATCH (n) WITH count(n) AS none UNWIND range(1, 2000) AS i CREATE (:During {i: i})")
        call, _ = begin_blocked_erasure(pool, server, db)
    call.result()
    events = "CALL db.cdc.query($id) YIELD event RETURN event.state.after.properties.i"
    assert db.column(events, id=cursor) == list(range(1, 2001))
    assert db.value(f"USE {db.database} AT {moment} MATCH (n) RETURN count(n)") == 0
    assert_becomes_clean(server, db)


def test_an_erasure_can_be_cancelled(server, db):
    roots = db.roots()
    with ThreadPoolExecutor() as pool, db.rolled_back() as run:
        run("MATCH (s:Secret) SET s.seen = true")
        call, transaction = begin_blocked_erasure(pool, server, db)
        server.query("TERMINATE TRANSACTION $id", {"id": transaction})
        with pytest.raises(Failure, match="Terminated"):
            call.result()
    assert db.plain("CALL db.erasure.status()") == []
    wait_for(lambda: db.roots() == roots, "the shadow is gone")


def test_an_erasure_that_does_not_fit_is_refused_at_once(tmp_path, small_disk):  # noqa: F811
    data = small_disk(tmp_path / "data")
    with Server.standalone(tmp_path) as server, Graph(server.wait_serving()) as db:
        for _ in range(10):
            db.plain("UNWIND range(1, 10) AS i CREATE ({text: $t + i})", t="x" * 100_000)
        server.stop()
        server.start().wait_serving()

        def spare():
            return metric(server, "graft_disk_free_bytes") - metric(server, "graft_disk_needed_bytes")

        wait_for(lambda: metric(server, "graft_disk_needed_bytes"), "the disk is measured")
        (data / "filler").write_bytes(bytes(int(spare()) - 3_000_000))
        wait_for(lambda: spare() < 6_000_000, "the disk is measured again")
        with Graph(server) as again:
            with again.refused("DatabaseLimitReached", "MB of disk space on each member, and node 1 can spare"):
                again.plain("CALL db.erasure.run()")
            again.plain("CREATE ()")


@pytest.mark.slow
def test_an_erasure_just_after_a_load_needs_little_memory(tmp_path):
    with Server.standalone(tmp_path, memory_limit_mb=128) as server, Graph(server.wait_serving()) as db:
        for batches in 100, 12:  # the pages of the last batches are still in memory
            for _ in range(batches):
                db.plain("UNWIND range(1, 100) AS i CREATE ({t: $t})", t=bytes(10_000))
            server.write("CALL db.erasure.run(0)")
        assert db.nodes() == 11_200


def test_a_working_archive_gets_no_gap(tmp_path):
    repository = tmp_path / "repository"
    with steady(tmp_path / "cluster", backup_to=str(repository), backup_archive=True) as cluster:
        leader = cluster.leader()
        wait_for(lambda: metric(leader, "graft_backup_last_success_timestamp_seconds"), "the first backup")
        with Graph(leader) as default:
            db = new_database(default)
            store_marker(db)
            default.once("before", "CREATE (:Order)")
            delete_and_erase(db)
            wait_for(lambda: len(open_rows(db)) < 3, "some member has cut its log", 60)
            tool("restore", repository, "--to", tmp_path / "restored", "--at", default.bookmark)
            follow_until_clean([db], cluster.servers)
        assert metric(leader, "graft_backup_failures_total") == 0
    tool("verify", repository)


def test_a_reader_of_a_replaced_store_delays_its_member(tmp_path):
    with steady(tmp_path) as cluster, Graph(cluster.leader()) as db:
        store_marker(db)
        cluster.wait_applied()
        follower = cluster.followers()[0]
        follower.stop()  # a checkpoint puts the marker into the page file
        waiting = [("member", str(follower.node_id))]
        with reader(follower.start().wait_serving()) as old, old.begun() as run:
            assert run("MATCH (s:Secret) RETURN s.text") == [[MARKER]]
            follower.signal(signal.SIGSTOP)
            wait_for(lambda: "away" in db.column("CALL db.bolt.listRaftHealth() YIELD health"), "it is away")
            delete_and_erase(db)
            wait_for(lambda: holders(open_rows(db)) == waiting, "the others have cut their logs", 60)
            follower.signal(signal.SIGCONT)
            cluster.wait_applied()
            assert waiting[0] in holders(db.plain("CALL db.erasure.run(3)"))
            assert run("MATCH (s:Secret) RETURN s.text") == [[MARKER]]
        follow_until_clean([db], cluster.servers)
        assert files_with_marker(tmp_path) == []
