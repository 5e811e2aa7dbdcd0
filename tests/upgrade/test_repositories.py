"""The last release and this build use the same backup repository."""

from functools import partial
from pathlib import Path

import pytest
from backups import content, create, fill, restored, tool
from harness import PROGRAM, Server, wait_for
from test_backup_s3 import REPOSITORY, s3  # noqa: F401 (this fixture points all tests at a mock of S3)


@pytest.fixture
def source(tmp_path, old):
    server = Server.standalone(tmp_path / "source")
    server.program = old / "lgraph_server"
    with server:
        fill(server.wait_serving())
        server.write("CALL db.bolt.holdFormat()")
        yield server


def restart(server: Server, program: Path) -> None:
    server.stop()
    server.program = program
    server.start()
    server.wait_serving()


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

    source.write("CALL db.bolt.releaseFormat()")
    wait_for(lambda: (status := source.raft_status())["format"] == status["newestFormat"], "the new format")
    back_up(PROGRAM.parent)
    assert restored(repository, *key) == content(source)
    refused = old_tool("restore", repository, "--to", tmp_path / "data", *key, fails=True)
    assert "install the version of Graft that wrote it" in refused.stderr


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
