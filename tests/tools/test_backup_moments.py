"""Finding the moment before an accident, and restores that have to be refused because they could be wrong."""

import datetime
import io
import json
import shlex
import shutil
import struct

import neo4j
import pyarrow
import pytest
import xxhash
from backups import commit, content, create, fill, index_of, listed, restored, tool
from harness import Server


@pytest.fixture
def source(tmp_path):
    with Server.standalone(tmp_path / "source") as server:
        fill(server.wait_serving(), 100)
        yield server


@pytest.fixture
def repository(tmp_path):
    return tmp_path / "the repository"


def now():
    return datetime.datetime.now(datetime.UTC).isoformat()


def commits(repository, *options):
    return [json.loads(line) for line in tool("commits", repository, "--json", *options).stdout.splitlines()]


def counts(row):
    return {name: value for name, value in row.items() if isinstance(value, int) and value}


def refusal(repository, *options):
    return tool("restore", repository, "--to", repository.parent / "refused", *options, fails=True).stderr


def edit_manifest(file, **values):
    """docs/internals/file-formats.md. None removes a line. Returns the file, which `name` renames."""
    values = {key.replace("_", "-"): value for key, value in values.items()}
    lines = [line.split(" ", 1) for line in file.read_text().splitlines()[:-1]]
    text = "".join(f"{key} {values.get(key, value)}\n" for key, value in lines if values.get(key, value) is not None)
    file.write_text(f"{text}checksum {xxhash.xxh3_64_hexdigest(text.encode())}\n")
    return file.rename(file.with_name(values.get("name", file.name)))


def manifests(repository):
    return sorted((repository / "backups").iterdir())


def read_number(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + 128 * read_number(stream)


def read_bytes(stream):
    return stream.read(read_number(stream))


def number(value):
    return bytes([value]) if value < 128 else bytes([value % 128 + 128]) + number(value // 128)


def sized(data):
    return number(len(data)) + data


def envelope_in_format_1(data):
    stream = io.BytesIO(data[2:])
    start = b"\1" + data[1:2] + b"".join(number(read_number(stream)) for _ in range(3))
    read_number(stream)  # the time
    if data[1] == 2:
        return start + stream.read()
    sets = [(read_bytes(stream), read_number(stream), read_bytes(stream))[2] for _ in range(read_number(stream))]
    return start + number(len(sets)) + b"".join(map(sized, sets))


def rewrite_in_format_1(files):
    """The backups of a partly upgraded cluster record neither the times nor the users of commits."""
    for file in files:
        if file.parent.name == "backups":
            edit_manifest(file, format=1, last_entry=None, last_entry_time=None)
            continue
        old = pyarrow.input_stream(pyarrow.py_buffer(file.read_bytes()[16:]), compression="zstd").read()
        stream, new = io.BytesIO(old), b""
        while stream.tell() < len(old):
            new += number(read_number(stream)) + number(read_number(stream)) + stream.read(1)
            for data in read_bytes(stream), read_bytes(stream):
                new += sized(data and envelope_in_format_1(data))
        frame = pyarrow.compress(new, "zstd", asbytes=True)
        file.write_bytes(b"GRAFTBK1" + struct.pack("<Q", xxhash.xxh3_64_intdigest(frame)) + frame)


def test_the_accident_is_found_and_undone(source, repository, tmp_path):
    source.write("CREATE USER joe SET PASSWORD 'a long secret' CHANGE NOT REQUIRED")
    source.write("GRANT ROLE admin TO joe")
    create(source, repository, "--archive")
    assert "create --archive" in tool("commits", repository).stdout
    source.write("CREATE (:person {id: 0})")
    before, state = now(), content(source)
    with neo4j.GraphDatabase.driver(source.bolt_uri, auth=("joe", "a long secret")) as driver:
        driver.execute_query("MATCH (p:person) WHERE p.id > 40 DETACH DELETE p")
    after = now()
    source.write("CREATE ()")
    assert "lgraph_backup create --archive --to" in refusal(repository, "--at", before)
    create(source, repository, "--archive")

    (accident,) = commits(repository, "--largest", 1)
    assert accident["user"] == "joe" and counts(accident) == {"nodesDeleted": 60, "relationshipsDeleted": 60}
    assert before[:23] <= accident["time"][:23] <= after[:23]
    assert [row["user"] for row in commits(repository)] == ["admin", "joe", "admin"]
    assert commits(repository, "--user", "joe") == [accident]
    assert commits(repository, "--since", before, "--until", after) == [accident]
    assert "with its zone" in tool("commits", repository, "--since", "today", fails=True).stderr
    program, command, place, _, _, *at = shlex.split(tool("commits", repository).stdout.splitlines()[-1])
    assert (program, command, at) == ("lgraph_backup", "restore", ["--at", accident["before"]])
    assert restored(place, *at) == state


def test_every_kind_of_change_is_counted(source, repository):
    create(source, repository, "--archive")
    statements = {
        "CREATE (:a:b {x: 1})-[:R {y: [1, 2]}]->()": {"nodesCreated": 2, "relationshipsCreated": 1},
        "MATCH (n:a)-[r]->() SET n.x = null, r.y = 'z', n:c REMOVE n:b": {
            "propertiesSet": 2,
            "labelsAdded": 1,
            "labelsRemoved": 1,
        },
        "CREATE INDEX i FOR (n:a) ON (n.x)": {"schemaChanges": 1},
        "DROP INDEX i": {"schemaChanges": 1},
        "CREATE CONSTRAINT c FOR (n:d) REQUIRE n.x IS NOT NULL": {"schemaChanges": 1},
        "DROP CONSTRAINT c": {"schemaChanges": 1},
        "CREATE ROLE auditors": {"accessChanges": 1},
        # Is committed in parts.
        "UNWIND range(1, 3000) AS i CREATE (:long {text: $text + i})".replace("$text", repr("x" * 1000)): {
            "nodesCreated": 3000
        },
        "CALL db.dropDB()": {"graphDrops": 1},
    }
    bookmarks = [commit(source, statement) for statement in statements]
    create(source, repository, "--archive")
    rows = commits(repository)
    assert [(row["bookmark"], counts(row)) for row in rows] == list(zip(bookmarks, statements.values()))
    assert index_of(bookmarks[-2]) > index_of(bookmarks[-3]) + 5
    assert commits(repository, "--largest", 2) == [rows[-1], rows[-2]]


def test_times_are_taken_as_people_write_them(source, repository):
    create(source, repository)
    for at in "2001-02-03T04:05Z", "2001-02-03 04:05+01:00", "2001-02-03 04:05:06 +0100", "2001-02-03 04:05 UTC":
        assert "no backup from before" in refusal(repository, "--at", at)
    for at in "2001-02-03T04:05", "2001-02-03", "2001-02-30T04:05Z", "infinite-future":
        assert "with its zone" in refusal(repository, "--at", at)
    _, cluster, epoch, index = listed(repository)[0]["bookmark"].split(":")
    assert "no backup from before" in refusal(repository, "--at", f"graft:{cluster}:{int(epoch) + 1}:{index}")


def test_commits_without_times_are_restored_by_bookmark_only(source, repository, tmp_path):
    create(source, repository, "--archive")
    idle, idle_state = now(), content(source)
    create(source, repository, "--archive")
    source.write("CREATE (:person {id: 0})")
    before, state = now(), content(source)
    source.write("MATCH (n) DETACH DELETE n")
    create(source, repository, "--archive")
    old_files, between = [*manifests(repository), *repository.glob("archive/*")], now()
    source.write("CREATE (:person {id: 1})")
    later, later_state = now(), content(source)
    source.write("CREATE ()")
    create(source, repository, "--archive")
    rewrite_in_format_1(old_files)
    assert "have no times" in refusal(repository, "--at", before)
    assert restored(repository, "--at", idle) == idle_state  # the second backup shows that nothing had changed
    assert "Any moment" not in tool("list", repository).stdout
    (accident,) = commits(repository, "--largest", 1, "--since", before)
    assert accident["time"] is None and accident["nodesDeleted"] == 201
    assert restored(repository, "--at", accident["before"]) == state
    assert "unknown time" in tool("restore", repository, "--to", tmp_path / "new", "--at", accident["before"]).stdout

    # Once the format has risen, times work from the first commit that has one.
    manifests(repository)[2].unlink()
    assert "have no times" in refusal(repository, "--at", between)
    assert restored(repository, "--at", later) == later_state


def test_a_drill_is_never_taken_for_production(source, repository, tmp_path):
    create(source, repository, "--archive")
    tool("restore", repository, "--to", tmp_path / "drill" / "data")
    source.write("CREATE (:person {id: 0})")
    with Server.standalone(tmp_path / "drill") as drill:
        drill.wait_serving().write("MATCH (n) DETACH DELETE n")
        create(drill, repository, "--archive")
        moment, state = now(), content(source)
        source.write("CREATE ()")
        create(source, repository, "--archive")
        drill.write("CREATE ()")
        create(drill, repository, "--archive", "--keep", 1)
        other = drill.raft_status()["clusterId"]
    own = source.raft_status()["clusterId"]
    unlisted = tool("commits", repository, fails=True).stderr
    for message in refusal(repository), refusal(repository, "--at", moment), unlisted:
        assert f"--cluster {own}  2 backups" in message and f"--cluster {other}  1 backup" in message
    assert restored(repository, "--cluster", own[:12], "--at", moment) == state
    assert [counts(row) for row in commits(repository, "--cluster", own)] == [{"nodesCreated": 1}] * 2
    assert [backup["cluster"] for backup in listed(repository)] == [own, own, other]
    first, second = tool("list", repository).stdout.split("\n\n")
    assert first.startswith(f"Cluster {own}") and other not in first and own not in second
    assert other not in tool("list", repository, "--cluster", own).stdout
    assert "another cluster" in refusal(repository, "--cluster", other, "--at", listed(repository)[0]["bookmark"])
    assert "names none" in refusal(repository, "--cluster", "x")
    manifests(repository)[-1].write_text("damaged")
    assert f"cluster {other}: " in tool("verify", repository, fails=True).stderr
    assert "No problems in 2 backups" in tool("verify", repository, "--cluster", own).stdout


def test_the_history_of_a_copied_directory_is_kept_apart(source, repository, tmp_path):
    create(source, repository, "--archive")
    apart = shutil.copytree(repository, tmp_path / "apart")
    source.stop()
    shutil.copytree(source.config["directory"], tmp_path / "copy" / "data")
    source.start().wait_serving()
    for _ in range(3):
        source.write("CREATE (:person {id: 0})")
    create(source, repository, "--archive")
    state = content(source)
    with Server.standalone(tmp_path / "copy") as copy:
        assert "another history" in create(copy.wait_serving(), repository, "--archive", fails=True).stderr  # behind
        for _ in range(9):
            last = commit(copy, "CREATE (:copy)")
        assert "another history" in create(copy, repository, "--archive", fails=True).stderr  # ahead
        create(copy, apart, "--archive")
    assert restored(repository) == state
    # Two servers that write at once, or an older program, can still mix them.
    shutil.copytree(apart / "archive", repository / "archive", dirs_exist_ok=True)
    assert "two histories" in refusal(repository) and "two histories" in refusal(repository, "--at", last)
    assert "two histories" in tool("verify", repository, fails=True).stderr
    assert restored(repository, "--at", listed(repository)[-1]["time"]) == state


def test_a_backup_of_a_member_without_a_leader_proves_nothing_about_earlier_moments(source, repository, tmp_path):
    create(source, repository)
    moment = now()
    create(source, repository)
    tool("restore", repository, "--to", tmp_path / "confirmed", "--at", moment)
    edit_manifest(manifests(repository)[-1], unconfirmed=1)
    assert "has not been archived" in refusal(repository, "--at", moment)
    assert "had no leader" in tool("restore", repository, "--to", tmp_path / "latest").stderr


@pytest.mark.parametrize("older_program", [False, True])
def test_a_backup_that_a_slow_clock_dated_before_the_accident_is_not_used(source, repository, older_program):
    create(source, repository, "--archive")
    slow = datetime.datetime.now(datetime.UTC)
    source.write("CREATE ()")
    before = now()
    source.write("MATCH (n) DETACH DELETE n")
    create(source, repository, "--archive")
    file = manifests(repository)[-1]
    name = f"{slow:%Y%m%dT%H%M%S.%f}"[:-3] + file.name[file.name.index("Z") :]
    edit_manifest(file, name=name, **({"last_entry_time": None} if older_program else {}))
    assert "clocks disagree" in refusal(repository, "--at", before)
