"""Encrypted backups (docs/secure/encryption.md)."""

import json
import os
import shutil
import signal
import threading

import pyarrow
import pytest
from backups import commit, content, create, fill, metric, restored, tool
from harness import Cluster, Server, wait_for
from mock_s3 import ACCESS_KEY, BUCKET, SECRET_KEY, MockS3

PASSPHRASE = "correct horse bättery"
PLANTED = "planted"  # in a value, a label, and the names of a user and a database
FOLDERS = ["encrypted-backups", "encrypted-blobs", "encrypted-archive"]


@pytest.fixture(scope="module")
def source():
    with Server.standalone() as server:
        fill(server.wait_serving(), 100)
        server.write(f"CREATE (:{PLANTED}_label {{text: '{PLANTED} value'}})")
        server.write(f"CREATE USER {PLANTED}_user SET PASSWORD 'a long secret'")
        server.write(f"CREATE DATABASE {PLANTED} WAIT")
        yield server


def key_file(path, text):
    path.write_text(text)
    return path


@pytest.fixture(scope="module")
def key(tmp_path_factory):
    return key_file(tmp_path_factory.mktemp("key") / "the key", PASSPHRASE + "\n")


@pytest.fixture
def other_key(tmp_path):
    return key_file(tmp_path / "other key", "quite another passphrase")


@pytest.fixture
def empty(tmp_path, key):
    tool("key", "add", tmp_path / "repository", "--new-key-file", key)
    return tmp_path / "repository"


def back_up_twice(source, repository, *options):
    """With an archived log between the backups."""
    for _ in range(2):
        source.write(f"CREATE (:person {{id: 0, name: '{PLANTED} in the log'}})")
        create(source, repository, "--archive", *options)


@pytest.fixture(scope="module")
def original(source, key, tmp_path_factory):
    path = tmp_path_factory.mktemp("original") / "repository"
    tool("key", "add", path, "--new-key-file", key)
    back_up_twice(source, path, "--key-file", key)
    return path


@pytest.fixture
def repository(original, tmp_path):
    return shutil.copytree(original, tmp_path / "copy")


def files(repository):
    return {str(path.relative_to(repository)): path.read_bytes() for path in repository.rglob("*") if path.is_file()}


def listed(repository, key):
    done = tool("list", repository, "--json", "--key-file", key, fails=None)
    assert done.returncode == 0 or "there are no backups" in done.stderr, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def refusal(*arguments, **keys):
    done = tool(*arguments, fails=None, **keys)
    assert done.returncode > 0, done.stdout
    return done.stdout + done.stderr


def assert_hidden(stored):
    """Compression alone would hide a text, so no compressed file or manifest may show either."""
    assert stored
    for name, data in stored.items():
        for text in (PLANTED, PASSPHRASE, "GRAFTBK", "graft backup 1"):
            assert text not in name and text.encode() not in data, name


def test_the_files_show_nothing_of_what_plain_ones_do(source, empty, key, tmp_path):
    plain = tmp_path / "plain"
    back_up_twice(source, empty, "--key-file", key)
    create(source, plain, "--archive")
    blobs = [pyarrow.py_buffer(path.read_bytes()[16:]) for path in (plain / "blobs").iterdir()]
    assert any(PLANTED.encode() in pyarrow.input_stream(blob, compression="zstd").read() for blob in blobs)
    assert_hidden(files(empty))
    assert {name.split("/")[0] for name in files(empty)} == {"keys", "leases", *FOLDERS}
    assert (empty / "leases/prune-encrypted").exists()
    # A hash of the content as a name would confirm a guess.
    assert not set(os.listdir(plain / "blobs")) & set(os.listdir(empty / "encrypted-blobs"))
    assert restored(plain) == restored(empty, "--key-file", key) == content(source)


def test_later_backups_are_small_and_old_ones_go(empty, key, tmp_path):
    with Server.standalone(tmp_path / "large") as server:
        fill(server.wait_serving(), 30000)
        sizes = []
        for _ in range(2):
            server.write("CREATE (:person {id: 0})")
            create(server, empty, "--key-file", key)
            sizes.append(sum(map(len, files(empty).values())))
        assert sizes[1] - sizes[0] < sizes[0] / 10
        server.write("CALL db.dropDB()")
        server.write("PURGE DATABASE default")
        fill(server, 10)
        create(server, empty, "--keep", 1, environment={"GRAFT_BACKUP_KEY_FILE": str(key)})
        assert [backup["nodes"] for backup in listed(empty, key)] == [20]
        assert sum(map(len, files(empty).values())) < sizes[0] / 10
        assert (empty / "leases/prune-encrypted").exists()
        assert "No problems" in tool("verify", empty, "--key-file", key).stdout
        assert restored(empty, "--key-file", key) == content(server)


def test_any_moment_of_the_archive(source, empty, key):
    create(source, empty, "--archive", "--key-file", key)
    bookmark, then = commit(source, "CREATE (:person {id: 7})"), content(source)
    deletion = commit(source, "MATCH (p:person {id: 7}) DETACH DELETE p")
    create(source, empty, "--archive", "--key-file", key)
    assert (
        json.loads(tool("commits", empty, "--largest", 1, "--json", "--key-file", key).stdout)["bookmark"] == deletion
    )
    assert restored(empty, "--at", bookmark, "--key-file", key) == then != content(source)


def test_one_database(source, empty, key):
    source.query("CREATE (:tenant)", access="WRITE", database=PLANTED)
    create(source, empty, "--only", PLANTED, "--key-file", key)
    assert_hidden(files(empty))
    tool("restore", empty, "--database", PLANTED, "--as", "again", "--uri", source.bolt_uri, "--key-file", key)
    assert source.query("MATCH (t:tenant) RETURN count(t) AS n", database="again") == [{"n": 1}]


def test_s3(source, key, other_key, monkeypatch, tmp_path):
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    with MockS3() as s3:
        for name, value in {
            "AWS_ENDPOINT_URL": f"http://127.0.0.1:{s3.server_port}",
            "AWS_ACCESS_KEY_ID": ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
            "AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "credentials"),
            "AWS_CONFIG_FILE": str(tmp_path / "config"),
            "no_proxy": "*",
        }.items():
            monkeypatch.setenv(name, value)
        bucket = f"s3://{BUCKET}/graft"
        tool("key", "add", bucket, "--new-key-file", key)
        back_up_twice(source, bucket, "--keep", 1, "--key-file", key)
        assert len(listed(bucket, key)) == 1
        assert_hidden(s3.objects)
        assert str(other_key) in refusal("list", bucket, "--key-file", other_key)
        assert restored(bucket, "--key-file", key) == content(source)
        for name, data in s3.objects.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(data)
    tool("verify", tmp_path / "graft", "--key-file", key)  # a repository can move


def piped(source, path, *options):
    with open(path, "wb") as stream:
        create(source, "-", *options, stdout=stream)
    return path.read_bytes()


def test_a_pipe(source, key, other_key, tmp_path):
    path, target = tmp_path / "pipe", tmp_path / "restored"
    plain, whole = piped(source, path), piped(source, path, "--key-file", key)
    assert_hidden({"pipe": whole})
    with open(path, "rb") as stream:
        assert restored("-", "--key-file", key, stdin=stream) == content(source)
    with open(path, "rb") as stream:
        tool("verify", "-", "--key-file", key, stdin=stream)
    for data, options, reason in [
        (whole, [], "--key-file"),
        (whole, ["--key-file", other_key], str(other_key)),
        (plain, ["--key-file", key], "not encrypted"),
        (changed(whole, len(whole) - 30), ["--key-file", key], "backups/"),
        (whole[:-30], ["--key-file", key], ""),
    ]:
        path.write_bytes(data)
        with open(path, "rb") as stream:
            assert reason in refusal("restore", "-", "--to", target, *options, stdin=stream)
        assert not files(target)


def test_the_schedule_goes_on_with_the_next_leader(empty, key, tmp_path):
    keys = {
        "backup_to": str(empty),
        "backup_key_file": str(key),
        "backup_archive": True,
        "backup_interval_s": 1,
        "backup_keep": 2,
    }
    with Cluster(tmp_path, **keys) as cluster:

        def back_up(nodes):
            cluster.leader().write(f"CREATE (:person {{id: 0, name: '{PLANTED}'}})")
            wait_for(lambda: nodes in [backup["nodes"] for backup in listed(empty, key)], "a backup", interval=0.3)

        cluster.wait_serving()
        back_up(1)
        cluster.leader().kill()
        back_up(2)
        assert not any(PASSPHRASE in server.console() for server in cluster.alive())
    assert_hidden(files(empty))
    assert restored(empty, "--key-file", key)[1][0]["sum(size(p.name))"] == 2 * len(PLANTED)


@pytest.mark.parametrize("case", ["no key", "a wrong key", "no key add"])
def test_a_schedule_that_cannot_encrypt_writes_nothing(empty, key, other_key, tmp_path, case):
    target, keys, reason = {
        "no key": (empty, {}, "backup_key_file"),
        "a wrong key": (empty, {"backup_key_file": str(other_key)}, str(other_key)),
        "no key add": (tmp_path / "new", {"backup_key_file": str(key)}, "key add"),
    }[case]
    before = files(target)
    with Server.standalone(tmp_path / "server", backup_to=str(target), **keys) as server:
        wait_for(lambda: metric(server, "graft_backup_failures_total") > 0, "a failure")
        assert reason in server.command("-d", "status").stdout
    assert files(target) == before


def replace_repository(server, repository, key):
    """Puts a new repository in the place of the old one, while the server is paused."""
    fresh = repository.with_name("fresh")
    tool("key", "add", fresh, "--new-key-file", key)
    server.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)
    repository.rename(repository.with_name("former"))
    fresh.rename(repository)
    server.process.send_signal(signal.SIGCONT)


def wait_for_failure(server, reason):
    wait_for(lambda: reason in server.command("-d", "status").stdout, f"the status says '{reason}'", interval=0.2)
    assert metric(server, "graft_backup_failures_total") > 0


@pytest.mark.parametrize("new_passphrase", [False, True])
def test_the_schedule_follows_a_replaced_repository(empty, key, other_key, tmp_path, new_passphrase):
    own = shutil.copy(key, tmp_path / "own key")
    keys = {"backup_to": str(empty), "backup_key_file": str(own), "backup_interval_s": 1, "backup_archive": True}
    with Server.standalone(tmp_path / "server", **keys) as server:
        wait_for(lambda: "backed up" in server.console(), "the first backup")
        replace_repository(server, empty, other_key if new_passphrase else key)
        if new_passphrase:
            wait_for_failure(server, "wrong key")
            shutil.copy(other_key, own)
        server.write("CREATE (:person {id: 7})")
        wait_for(lambda: 1 in [backup["nodes"] for backup in listed(empty, own)], "a new backup", interval=0.3)
        expected = content(server)
    tool("verify", empty, "--key-file", own)
    assert restored(empty, "--key-file", own) == expected


@pytest.mark.parametrize("case", ["has no keys", "is damaged", "wrong key"])
def test_the_schedule_fails_once_its_key_would_not_restore(empty, key, other_key, tmp_path, case):
    own = shutil.copy(key, tmp_path / "own key")
    (wrapped,) = (empty / "keys").iterdir()
    keys = {"backup_to": str(empty), "backup_key_file": str(own), "backup_interval_s": 1}
    with Server.standalone(tmp_path / "server", **keys) as server:
        wait_for(lambda: "backed up" in server.console(), "the first backup")
        {
            "has no keys": wrapped.unlink,
            "is damaged": lambda: wrapped.write_text("damage"),
            "wrong key": lambda: shutil.copy(other_key, own),
        }[case]()
        wait_for_failure(server, case)


def test_a_plain_schedule_stops_at_a_repository_that_has_become_encrypted(key, tmp_path):
    target = tmp_path / "repository"
    with Server.standalone(tmp_path / "server", backup_to=str(target), backup_interval_s=1) as server:
        wait_for(lambda: "backed up" in server.console(), "the first backup")
        replace_repository(server, target, key)
        wait_for_failure(server, "is encrypted")


def test_a_server_does_not_start_without_its_key_file(empty, tmp_path):
    with Server.standalone(tmp_path, backup_to=str(empty), backup_key_file=str(tmp_path / "missing")) as server:
        assert server.process.wait(30) > 0
        assert "backup_key_file" in server.console()


def test_a_key_comes_from_a_pipe(source, key, tmp_path):
    repository = tmp_path / "repository"
    tool("key", "add", repository, "--new-key-file", "/dev/stdin", input=PASSPHRASE)
    create(source, repository, "--key-file", "/dev/stdin", input=PASSPHRASE)
    tool("verify", repository, "--key-file", key)
    assert restored(repository, "--key-file", "/dev/stdin", input=PASSPHRASE + "\n") == content(source)
    assert "is empty" in tool("list", repository, "--key-file", "/dev/stdin", input="", fails=True).stderr
    assert "cannot carry both" in tool("verify", "-", "--key-file", "/dev/stdin", input="", fails=True).stderr
    assert "at most 16 MiB" in refusal("list", repository, "--key-file", "/dev/zero")


def test_the_schedule_reads_a_named_pipe_once(empty, key, tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    threading.Thread(target=pipe.write_text, args=(PASSPHRASE,), daemon=True).start()
    with Server.standalone(tmp_path / "server", backup_to=str(empty), backup_key_file=str(pipe), backup_interval_s=1):
        wait_for(lambda: len(listed(empty, key)) > 1, "two backups", interval=0.3)


@pytest.mark.heavy
def test_keys_are_added_and_removed(repository, key, other_key):
    (first,) = os.listdir(repository / "keys")
    assert "--key-file" in refusal("key", "add", repository, "--new-key-file", other_key)
    refusal("key", "add", repository, "--new-key-file", other_key, "--key-file", other_key)
    tool("key", "add", repository, "--new-key-file", other_key, "--key-file", key)
    (second,) = set(os.listdir(repository / "keys")) - {first}
    shown = tool("key", "list", repository).stdout
    assert first in shown and second in shown
    assert listed(repository, key) == listed(repository, other_key)

    before = files(repository)
    refusal("key", "remove", repository, first)
    assert first in refusal("key", "remove", repository, first, "--key-file", key)
    for wrong in ("nothing", "../leases/prune-encrypted"):
        assert wrong in refusal("key", "remove", repository, wrong, "--key-file", key)
    assert files(repository) == before

    tool("key", "remove", repository, first, "--key-file", other_key)
    assert first not in tool("key", "list", repository).stdout
    assert str(key) in refusal("list", repository, "--key-file", key)
    tool("verify", repository, "--key-file", other_key)


def test_key_files_as_people_save_them(repository, tmp_path):
    path, new = tmp_path / "saved", tmp_path / "new"
    for text in (PASSPHRASE, f"\ufeff{PASSPHRASE}\r\n", f"{PASSPHRASE} \t\n\n"):
        assert len(listed(repository, key_file(path, text))) == 2
    for text in ("", "\n" * 20, "eleven byte\n"):
        assert str(path) in refusal("key", "add", new, "--new-key-file", key_file(path, text))
    for unreadable in (tmp_path / "missing", tmp_path):
        assert str(unreadable) in refusal("key", "add", new, "--new-key-file", unreadable)
    assert not files(new)
    path.write_bytes(bytes(range(256)))
    tool("key", "add", new, "--new-key-file", path)
    path.write_bytes(bytes(range(255)))
    assert str(path) in refusal("list", new, "--key-file", path)


def test_a_wrong_or_missing_key_is_refused(source, repository, other_key, tmp_path):
    before = files(repository)
    for command in (
        ["list", repository],
        ["verify", repository],
        ["commits", repository],
        ["restore", repository, "--to", tmp_path / "restored"],
        ["create", "--uri", source.bolt_uri, "--to", repository, "--keep", 1],
    ):
        assert "--key-file" in refusal(*command)
        said = refusal(*command, "--key-file", other_key)
        assert str(other_key) in said and other_key.read_text() not in said
    assert files(repository) == before and not files(tmp_path / "restored")


def changed(data, position):
    return data[:position] + bytes([data[position] ^ 1]) + data[position + 1 :]


@pytest.mark.parametrize("folder", ["keys", *FOLDERS])
def test_a_changed_file_is_named(repository, key, folder):
    path = max((repository / folder).iterdir())
    whole = path.read_bytes()
    for data in (changed(whole, 0), changed(whole, len(whole) // 2), whole[:-9], b""):
        path.write_bytes(data)
        assert path.name in refusal("verify", repository, "--key-file", key)


@pytest.mark.parametrize("folder", FOLDERS[:2])
def test_swapped_files_are_named(repository, key, folder, tmp_path):
    paths = sorted((repository / folder).iterdir())
    contents = [path.read_bytes() for path in paths]
    for path, data in zip(paths, contents[1:] + contents[:1], strict=True):
        path.write_bytes(data)
    for command in (["verify", repository], ["restore", repository, "--to", tmp_path / "restored"]):
        said = refusal(*command, "--key-file", key)
        assert any(path.name in said for path in paths), said
    assert not files(tmp_path / "restored")


def test_a_file_of_another_repository_is_named(repository, empty, key):
    """Although both have one passphrase."""
    manifest = max((repository / "encrypted-backups").iterdir())
    (empty / "encrypted-backups").mkdir(exist_ok=True)
    shutil.copy(manifest, empty / "encrypted-backups")
    said = refusal("verify", empty, "--key-file", key)
    assert manifest.name in said and "blobs/" not in said


def test_plain_and_encrypted_do_not_mix(source, repository, key, tmp_path):
    plain, new = tmp_path / "plain", tmp_path / "new"
    create(source, plain)
    before = files(plain)
    refusal("key", "add", plain, "--new-key-file", key)
    assert "not encrypted" in refusal("list", plain, "--key-file", key)
    assert "not encrypted" in refusal("create", "--uri", source.bolt_uri, "--to", plain, "--key-file", key)
    assert files(plain) == before
    assert "key add" in refusal("create", "--uri", source.bolt_uri, "--to", new, "--key-file", key)
    assert not files(new)

    # Whoever can write to the repository must not be able to slip a backup in.
    backups = listed(repository, key)
    shutil.copytree(plain, repository, dirs_exist_ok=True)
    assert listed(repository, key) == backups


def test_a_repository_that_has_lost_its_keys_is_not_begun_again(source, repository, key):
    shutil.rmtree(repository / "keys")
    before = files(repository)
    refusal("key", "add", repository, "--new-key-file", key)
    refusal("create", "--uri", source.bolt_uri, "--to", repository, "--key-file", key)
    refusal("create", "--uri", source.bolt_uri, "--to", repository)
    assert files(repository) == before
