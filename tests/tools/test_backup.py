"""lgraph_backup against one server: repositories, moments, pipes, damage and interruptions."""

import datetime
import itertools
import json
import random
import shutil

import neo4j
import pytest
import xxhash

from backups import commit, content, create, fill, index_of, killed_at, listed, restored, tool
from harness import Server, wait_for


@pytest.fixture
def source(tmp_path):
    with Server.standalone(tmp_path / "source") as server:
        fill(server.wait_serving())
        yield server


@pytest.fixture
def repository(tmp_path):
    return tmp_path / "repository"


def now():
    return datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=2))).isoformat()


def flipped(data):
    middle = len(data) // 2
    return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :]


@pytest.mark.heavy
def test_later_backups_store_what_changed_and_outlive_the_first(source, repository):
    states = []
    for statement in [
        "RETURN 1",
        "UNWIND range(1, 300000) AS i CREATE (:person {id: -i, name: randomUUID()})",  # slices split
        "RETURN 1",
        "MATCH (p:person {id: 7}) SET p.name = 'z'",
        "CALL db.dropDB()",
        "CREATE (:person {id: 1})",
    ]:
        source.write(statement)
        states.append(content(source))
        create(source, repository)
    backups = listed(repository)
    assert backups[2]["addedBytes"] == 0 < backups[3]["addedBytes"] < backups[1]["addedBytes"] / 20
    assert "removed: 3" in create(source, repository, "--keep", 4).stdout
    for backup, state in zip(backups[3:], states[3:]):
        assert restored(repository, "--at", backup["time"]) == state
    source.write("PURGE DATABASE default")  # what db.dropDB has kept
    create(source, repository, "--keep", 1)
    assert sum(blob.stat().st_size for blob in (repository / "blobs").iterdir()) < 100_000
    tool("verify", repository)


@pytest.mark.smoke
def test_any_moment_is_restored_from_the_archive(source, repository, tmp_path):
    too_early = now()
    create(source, repository, "--archive")
    moments = []
    for statement in [
        "UNWIND range(1, 60000) AS i CREATE (:person {name: randomUUID()})",  # is committed in parts
        "MATCH (p:person) WHERE p.id % 2 = 0 DETACH DELETE p",
        "CALL db.dropDB()",
    ]:
        moments.append((commit(source, statement), now(), content(source)))
    create(source, repository, "--archive")
    assert "Any moment from" in tool("list", repository).stdout
    for bookmark, time, state in moments:
        assert restored(repository, "--at", bookmark) == restored(repository, "--at", time) == state
    for at, reason in [
        (too_early, "no backup from before"),
        (now(), "has not been archived up to"),
        ("graft:0123:1:5", "no backup of that cluster"),
        ("2026-01-31T12:00:00", "with its zone"),
    ]:
        assert reason in tool("restore", repository, "--to", tmp_path / "new", "--at", at, fails=True).stderr
        assert not any((tmp_path / "new").iterdir())


def test_a_missing_segment_is_named(source, repository, tmp_path):
    bookmarks = []
    for _ in range(4):
        bookmarks.append(commit(source, "CREATE ()"))
        source.write("CREATE ()")
        create(source, repository, "--archive")
    segment = sorted((repository / "archive").iterdir())[1]
    gap = "entries {} to {}".format(*map(int, segment.name.split("_")[1:]))
    segment.unlink()
    assert gap in tool("verify", repository, fails=True).stderr
    assert gap in tool("list", repository).stderr
    assert gap in tool("restore", repository, "--to", tmp_path / "new", "--at", bookmarks[2], fails=True).stderr
    tool("restore", repository, "--to", tmp_path / "new", "--at", bookmarks[3])


@pytest.mark.parametrize("kept_mb, has_gap", [(0, True), (256, False)])
@pytest.mark.slow
def test_the_server_keeps_log_for_the_archive(tmp_path, repository, kept_mb, has_gap):
    with Server.standalone(tmp_path, backup_log_keep_mb=kept_mb, verbose=2) as server:
        create(server.wait_serving(), repository, "--archive")
        with server.driver() as driver:

            def two_checkpoints():
                driver.execute_query("MERGE (n:big) SET n.bytes = $bytes", bytes=random.randbytes(8) * 125_000)
                return server.console().count("[checkpoint] at log index") >= 2

            wait_for(two_checkpoints, "a checkpoint after the first segment", 200, interval=0.01)
        wait_for(lambda: (server.raft_status()["raftlog"]["first"] > 2) == has_gap, "the log is compacted")
        assert ("has a gap" in create(server, repository, "--archive").stderr) == has_gap
    first, second = listed(repository)
    assert (index_of(first["logUntil"]) < index_of(second["bookmark"])) == has_gap


def test_damage_in_any_file_is_found(source, repository, tmp_path):
    create(source, repository, "--archive")
    source.write("CREATE (:person)")
    create(source, repository, "--archive")
    files = list(repository.glob("*/*"))
    assert {file.parent.name for file in files} == {"backups", "blobs", "archive"}
    for file in files:
        good = file.read_bytes()
        for bad in flipped(good), good[:-1], b"":
            file.write_bytes(bad)
            assert file.name in tool("verify", repository, fails=True).stderr
        file.write_bytes(good)
    largest = max(files, key=lambda file: file.stat().st_size)
    largest.write_bytes(flipped(largest.read_bytes()))
    assert largest.name in tool("restore", repository, "--to", tmp_path / "new", fails=True).stderr
    create(source, repository, "--full")
    assert restored(repository) == content(source)
    shutil.rmtree(repository / "blobs")
    create(source, repository, "--keep", 1)
    tool("verify", repository)


def test_a_newer_format_asks_for_a_newer_program(source, repository):
    create(source, repository)
    blob = next(repository.glob("blobs/*"))
    blob.write_bytes(b"GRAFTBK9" + blob.read_bytes()[8:])
    assert "install the version of Graft that wrote it" in tool("verify", repository, fails=True).stderr


@pytest.mark.parametrize("call", ["rename", "unlink"])
def test_a_killed_backup_leaves_the_repository_valid(source, repository, tmp_path, call):
    create(source, repository)
    source.write("MATCH (p:person) SET p.name = 'x'")
    for number in itertools.count(1):
        copy = shutil.copytree(repository, tmp_path / f"copy{number}")
        done = create(source, copy, "--archive", "--keep", 1, **killed_at(call, number))
        tool("verify", copy)
        if done.returncode == 0:
            break
        assert done.returncode < 0, done.stderr
    assert number > 4


def test_nothing_is_pruned_while_a_backup_may_be_running(source, repository):
    create(source, repository)
    create(source, repository, "--full", **killed_at("rename", 2))
    assert "another process is writing" in create(source, repository, "--keep", 1).stderr
    assert len(listed(repository)) == 2
    (lease,) = (repository / "leases").iterdir()
    expired = "graft lease 1\nexpires 1\n"
    lease.write_text(f"{expired}checksum {xxhash.xxh3_64_hexdigest(expired.encode())}\n")
    assert "removed: 2" in create(source, repository, "--keep", 1).stdout
    assert not lease.exists() and not list(repository.glob("*/*.tmp"))


def test_an_empty_server_does_not_push_out_the_backups_of_another(source, repository, tmp_path):
    create(source, repository)
    with Server.standalone(tmp_path / "other") as other:
        create(other.wait_serving(), repository, "--keep", 1)
    assert restored(repository, "--at", listed(repository)[0]["bookmark"]) == content(source)


def test_a_pipe(source, tmp_path):
    source.write("UNWIND range(1, 150000) AS i CREATE (:person {name: randomUUID()})")
    file = tmp_path / "graft.backup"
    with file.open("wb") as out:
        create(source, "-", stdout=out)
    with file.open("rb") as stream:
        assert restored("-", stdin=stream) == content(source)
    good = file.read_bytes()
    without_a_slice = b"GRAFTBP1" + good.split(b"GRAFTBP1", 3)[3]
    for data in good, good[:-1], flipped(good), without_a_slice, good + good, b"":
        file.write_bytes(data)
        with file.open("rb") as stream:
            tool("verify", "-", stdin=stream, fails=data != good)
    with open("/dev/full", "wb") as full:
        assert "No space" in create(source, "-", stdout=full, fails=True).stderr


@pytest.mark.smoke
def test_a_restore_keeps_the_users_and_overwrites_nothing(source, repository, tmp_path):
    source.write("CALL dbms.security.changePassword('73@TuGraph', 'another password')")
    create(source, repository, environment={"GRAFT_PASSWORD": "another password"})
    assert "not empty" in tool("restore", repository, "--to", source.config["directory"], fails=True).stderr
    tool("restore", repository, "--to", tmp_path / "new" / "data")
    with Server.standalone(tmp_path / "new") as server:
        with neo4j.GraphDatabase.driver(server.bolt_uri, auth=("admin", "another password")) as driver:
            wait_for(lambda: driver.session().run("CREATE ()").consume(), "the restored server takes a write")


def test_backups_are_for_administrators_and_audited(source, repository):
    for statement in [
        "CREATE USER joe SET PASSWORD 'a long secret' CHANGE NOT REQUIRED",
        "CREATE ROLE operators",
        "GRANT EXECUTE ADMIN PROCEDURES ON DBMS TO operators",
        "GRANT ROLE operators, reader TO joe",
    ]:
        source.write(statement)
    refused = create(source, repository, "--user", "joe", environment={"GRAFT_PASSWORD": "a long secret"}, fails=True)
    assert "role admin" in refused.stderr
    create(source, repository)
    assert source.stop() == 0
    entries = map(json.loads, (source.directory / "data/audit/audit.log").read_text().splitlines())
    assert [(entry["user"], entry["result"]) for entry in entries if entry["event"] == "backup"] == [
        ("joe", "Neo.ClientError.Security.Forbidden"),
        ("admin", "ok"),
    ]


def test_any_request_is_answered_or_refused(source):
    rng = random.Random(1)
    with source.driver() as driver, driver.session() as session:
        ids = [session.run("CALL dbms.backup.begin()").single()[0] for _ in range(17)]
        with pytest.raises(neo4j.exceptions.ClientError, match="session has ended"):
            session.run("CALL dbms.backup.read($id, $request)", id=ids[0], request=b"\1\1").consume()
        requests = [
            bytes([1, rng.randrange(6), *rng.choices([0, 1, 2, 127, 255, 255], k=rng.randrange(24))])
            for _ in range(500)
        ]
        for request in ["text", None, b"", b"\1\3" + b"\0" * 1_000_000, *requests]:
            try:
                session.run("CALL dbms.backup.read($id, $request)", id=ids[-1], request=request).consume()
            except neo4j.exceptions.ClientError:
                pass
    assert source.stop() == 0  # with versions still pinned
