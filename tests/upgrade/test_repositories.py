"""The last release and this build use the same backup repository."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from backups import content, create, fill, restored, tool
from damaged_transfers import check_refused, write_marked_pages
from harness import PROGRAM, Server, wait_for
from test_backup_s3 import REPOSITORY, s3  # noqa: F401 (this fixture points all tests at a mock of S3)

NEWER = "install the version of Graft that wrote it"


@pytest.fixture
def source(tmp_path: Path, old: Path) -> Iterator[Server]:
    server = Server.standalone(tmp_path / "source")
    server.program = old / "lgraph_server"
    with server:
        if server.wait_serving().raft_status()["newestFormat"] != 6:
            pytest.skip("the names of packs changed after format 6: name that release in GRAFT_OLD_BIN")
        fill(server)
        server.write("CALL db.bolt.holdFormat()")
        yield server


def restart(server: Server, program: Path) -> None:
    server.stop()
    server.program = program
    server.start()
    server.wait_serving()


def release_format(server: Server) -> None:
    server.write("CALL db.bolt.releaseFormat()")
    wait_for(lambda: server.raft_status()["format"] > 6, "the new format")


@pytest.mark.parametrize("kind", ["plain", "encrypted", "s3"])
def test_a_repository_is_continued(source: Server, old: Path, tmp_path: Path, kind: str) -> None:
    repository = REPOSITORY if kind == "s3" else tmp_path / "repository"
    old_tool = partial(tool, programs=old)
    key = ["--key-file", tmp_path / "key"] if kind == "encrypted" else []
    if key:
        (tmp_path / "key").write_text("a long passphrase")
        old_tool("key", "add", repository, "--new-key-file", tmp_path / "key")

    def back_up(programs: Path) -> None:
        source.write("CREATE (:person {id: 1})")
        create(source, repository, "--archive", "--keep", 2, *key, programs=programs)
        tool("verify", repository, *key)

    back_up(old)
    assert restored(repository, *key) == content(source)
    back_up(PROGRAM.parent)
    restart(source, PROGRAM)
    back_up(old)
    back_up(PROGRAM.parent)
    old_tool("verify", repository, *key)

    release_format(source)
    back_up(PROGRAM.parent)
    assert restored(repository, *key) == content(source)
    old_tool("list", repository, *key)
    assert NEWER in old_tool("verify", repository, *key, fails=True).stderr
    assert NEWER in old_tool("restore", repository, "--to", tmp_path / "data", *key, fails=True).stderr
    back_up(old)


def test_leaders_of_both_versions_take_scheduled_backups(source: Server, old: Path, tmp_path: Path) -> None:
    repository = tmp_path / "repository"
    source.config.update(backup_to=str(repository), backup_interval_s=1, backup_keep=2, backup_archive=True)
    source.write_config()
    for program in old / "lgraph_server", PROGRAM, old / "lgraph_server":
        restart(source, program)
        source.write("CREATE (:person {id: 1})")
        before = source.console().count("backed up")
        wait_for(lambda before=before: source.console().count("backed up") >= before + 2, "two backups")
    expected = content(source)
    source.stop()
    tool("verify", repository, programs=old)
    assert restored(repository) == expected


@pytest.mark.parametrize("writer", ["old", "new"])
def test_a_downgraded_cluster_builds_on_no_newer_pack(source: Server, old: Path, tmp_path: Path, writer: str) -> None:
    repository = tmp_path / "repository"
    downgraded = Server.standalone(tmp_path / "downgraded")
    downgraded.program = old / "lgraph_server"
    create(source, repository)
    tool("restore", repository, "--to", tmp_path / "downgraded/data", programs=old)
    restart(source, PROGRAM)
    release_format(source)
    create(source, repository, "--full")
    with downgraded:
        create(downgraded.wait_serving(), repository, "--keep", 1, programs=old if writer == "old" else PROGRAM.parent)
        tool("verify", repository, "--cluster", downgraded.raft_status()["clusterId"], programs=old)
    tool("verify", repository)


def test_pipes(source: Server, old: Path, tmp_path: Path) -> None:
    with (tmp_path / "old").open("w+b", buffering=0) as pipe:
        create(source, "-", stdout=pipe, programs=old)
        pipe.seek(0)
        assert restored("-", stdin=pipe) == content(source)
    restart(source, PROGRAM)
    release_format(source)
    with (tmp_path / "new").open("w+b", buffering=0) as pipe:
        create(source, "-", stdout=pipe)
        pipe.seek(0)
        assert NEWER in tool("verify", "-", stdin=pipe, programs=old, fails=True).stderr


def test_a_damaged_transfer_from_an_old_member(source: Server, tmp_path: Path) -> None:
    write_marked_pages(source)
    assert "damaged on its way" in check_refused(source, tmp_path / "first", "answer")
    assert "other pages than it had listed" in check_refused(source, tmp_path / "second", "request")
