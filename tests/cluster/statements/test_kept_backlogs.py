"""A graph that is separated from its history keeps the commits that its triggers have not processed."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from backups import create
from harness import wait_for
from kept import BULK, Graph, new_database, steady
from test_backup_databases import restore
from test_stored_crossings import PAUSE, RESUME, STUCK, warnings
from test_stored_statements import COUNT, install, wait_column, wait_count, wait_state

BACKLOG = "CALL apoc.trigger.list() YIELD backlog"
SKIP = "CALL apoc.trigger.skip('t')"
SNAPSHOT, RESTORE = "CALL db.snapshot.create('s')", "CALL db.snapshot.restore('s')"
LOG = "UNWIND $createdNodes AS n MERGE (l:Log) SET l.all = coalesce(l.all, []) + n.v"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with steady(tmp_path_factory.mktemp("backlogs")) as cluster:
        yield cluster


@pytest.fixture
def db(shared):
    with Graph(shared.leader()) as connection:
        yield new_database(connection)


def mend(db, text):
    return warnings(db, "CALL apoc.trigger.add('t', $code, {phase: 'after'})", code=text)


def copy_of(db, rest=""):
    return new_database(db, f"AS COPY OF {db.database} {rest}")


@pytest.mark.parametrize("way", ["snapshot", "copy", "past", "replaced", "backup", "backup of one"])
def test_a_backlog_goes_with_its_graph(shared, db, tmp_path, way):
    db.plain("CALL db.snapshot.create('empty')")
    install(db, STUCK, "after")
    db.each("CREATE ({v: 1})", PAUSE, "CREATE ({v: -1})", RESUME, "CREATE ({v: 2})", "MATCH (n {v: 1}) DELETE n")
    other = db.at(f"{db.database}other")
    if way == "snapshot":
        db.each(SNAPSHOT, "CREATE ({v: -2})", RESTORE)
        other = db
    elif way == "copy":
        other = copy_of(copy_of(db))
    elif way == "past":
        moment = db.last_commit()
        mend(db, LOG)
        wait_column(db, BACKLOG, [0])
        other = copy_of(db, f"AT {moment}")
    elif way == "replaced":
        db.plain("CALL db.snapshot.restore('empty')")
        db.admin("UNDROP DATABASE DB AS DBother")
    else:
        create(shared.leader(), tmp_path, *(["--only", db.database] if way == "backup of one" else []))
        restore(shared.leader(), tmp_path, "--database", db.database, "--as", other.database)
    assert other.value(BACKLOG) == 3
    other.each("CREATE ({v: 3})", "MATCH (n {v: 2}) DELETE n")
    mend(other, LOG)
    wait_column(other, BACKLOG, [0])
    assert other.value("MATCH (l:Log) RETURN l.all") == [1, 2, 3]


def test_snapshots_beside_writers(shared, db):
    def write():
        with Graph(shared.leader(), db.database) as writer:
            while not stop.wait(0.002):
                writer.plain("CREATE (:Item)")

    install(db, COUNT, "after")
    stop = threading.Event()
    with ThreadPoolExecutor(4) as pool:
        writers = [pool.submit(write) for _ in range(4)]
        try:
            for i in range(1, 7):
                wait_for(lambda i=i: db.nodes() > 30 * i, "further items")
                db.plain(f"CALL db.snapshot.create('s{i}')")
        finally:
            stop.set()
    for writer in writers:
        writer.result()
    for i in range(1, 7):
        db.plain(f"CALL db.snapshot.restore('s{i}')")
        db.plain(RESUME)
        wait_column(db, BACKLOG, [0])
        wait_count(db, db.value("MATCH (n:Item) RETURN count(n)"))


def test_a_kept_commit_can_be_skipped_or_erased(db):
    install(db, STUCK, "after")
    db.each(*["CREATE (:Item)"] * 3, SNAPSHOT, RESTORE, RESUME)
    wait_state(db, "trigger", "failing")
    assert db.plain(SKIP) == [["t", 1]]
    db.each(PAUSE, "CALL db.erasure.run()")
    with db.refused("", "has not processed 2 commits"):
        db.plain(RESUME)
    assert db.plain(SKIP) == [["t", None]]
    assert db.value(BACKLOG) == 0


def test_a_trigger_with_a_cut_backlog_resumes_only_on_request(shared, db, tmp_path):
    install(db, STUCK, "after")
    db.plain("UNWIND range(1, 5000) AS i CREATE (:Item {i: i})")
    db.plain(BULK, n=4200)
    moment = db.last_commit()
    system, name, leader = db.at("system"), db.database, shared.leader()
    told = {
        "snapshot": warnings(db, SNAPSHOT),
        "copy": warnings(system, f"CREATE DATABASE {name}a AS COPY OF {name}"),
        "copy of the snapshot": warnings(system, f"CREATE DATABASE {name}b AS COPY OF `{name}@s`"),
        "copy of the past": warnings(system, f"CREATE DATABASE {name}c AS COPY OF {name} AT {moment}"),
        "backup of one": create(leader, tmp_path, "--only", name).stderr,
        "its restore": restore(leader, tmp_path, "--database", name, "--as", f"{name}d").stderr,
        "replaced graph": warnings(db, RESTORE),
    }
    assert {
        way for way, text in told.items() if "lacks 1 commit of the backlog of the trigger 't'" not in text
    } == set()
    for cut in (db, *(db.at(name + letter) for letter in "abcd")):
        cut.each(PAUSE)
        assert cut.value("CALL apoc.trigger.list() YIELD lostCommits") == 1
        for start in (RESUME, "CALL apoc.trigger.add('t', 'RETURN 1', {phase: 'after'})"):
            with cut.refused("", "CALL apoc.trigger.skip('t')"):
                cut.plain(start)
    db.plain(SKIP)
    mend(db, COUNT)
    wait_count(db, 5000)
