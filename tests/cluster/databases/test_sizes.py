"""Sizes stand for real disk space, and a full disk has a way out (docs/operate/memory-and-disks.md, "Disks")."""

import pathlib
import shutil
from collections.abc import Callable

from backups import metric
from bolt import Failure
from harness import Server, wait_for
from kept import Graph, new_database
from test_disks import fill_all_but_reserve, refused, small_disk  # noqa: F401 (a fixture)

Mount = Callable[[pathlib.Path], pathlib.Path]
# Each of these values takes a page of its own, which fills only two thirds of its extent.
LISTS = "UNWIND range(1, $n) AS i CREATE (:Page {numbers: [k IN range(1, 65) | rand()]})"
URLS = "UNWIND range(1, $n) AS i CREATE (:A:B:C:D:E:F {url: 'https://www.example.com/' + randomUUID()})"
TEXTS = "UNWIND range(1, 10) AS i CREATE (:Text {text: $t + i})"


def allocated_bytes(server: Server) -> int:
    return sum(path.stat().st_blocks * 512 for path in server.directory.glob("data/store/*/pages.graft"))


def test_size_on_disk_counts_extents_and_max_size_counts_data(tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    small_disk(tmp_path / "data")
    with Server.standalone(tmp_path) as server:
        with Graph(server.wait_serving()) as db:
            for _ in range(10):
                db.plain(LISTS, n=1000)
        assert server.stop() == 0
        with Graph(server.start().wait_serving()) as db:
            [[data, disk]] = db.admin("SHOW DATABASE default YIELD currentSize, sizeOnDisk")
            assert 1.3 * data < disk and 0.85 < disk / allocated_bytes(server) <= 1
            db.admin(f"ALTER DATABASE default SET OPTION maxSize {data + 50_000}")
            db.plain(LISTS, n=10)
            with db.refused("DatabaseLimitReached", "is full"):
                db.plain(LISTS, n=1000)


def test_a_commit_whose_pages_do_not_fit_is_refused(tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    data = small_disk(tmp_path / "data")
    with Server.standalone(tmp_path) as server, Graph(server.wait_serving()) as db:
        db.each(*(f"CREATE INDEX FOR (n:{label}) ON (n.url)" for label in "ABCDEF"))
        wait_for(lambda: (data / "reserve").stat().st_size >= 3 << 20, "the reserve is taken")
        (data / "filler").write_bytes(bytes(shutil.disk_usage(data).free - (14 << 20)))
        wait_for(lambda: 0 < metric(server, "graft_disk_free_bytes") < 15 << 20, "the disk is measured")
        with db.refused("", "lack of disk space"):
            db.plain(URLS, n=27_000)  # 2 MB in the log, and 7 MB in the page file
        wait_for(lambda: not refused(server), "small writes go on")


def test_a_checkpoint_leaves_the_reserve_to_a_drop(tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    small_disk(tmp_path / "data")
    with Server.standalone(tmp_path) as server:
        with Graph(server.wait_serving()) as system:
            db = new_database(system)
            for _ in range(20):
                db.plain(TEXTS, t="x" * 100_000)
        assert server.stop() == 0
        with Graph(server.start().wait_serving(), db.database) as db:
            for _ in range(20):
                db.plain(TEXTS, t="y" * 100_000)
            fill_all_but_reserve(server)
            wait_for(lambda: "given up" in server.console(), "a checkpoint does not fit")
            db.admin("DROP DATABASE DB DESTROY DATA")
            wait_for(lambda: not refused(server), "writes go on", 60)


def test_space_can_be_freed_while_the_audit_log_has_none(tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    audit = small_disk(tmp_path / "audit")
    with Server.standalone(tmp_path, audit_log_dir=str(audit)) as server, Graph(server.wait_serving()) as system:
        db, other = new_database(system), new_database(system)
        other.plain("CREATE ()")
        db.each("CREATE INDEX i FOR (n:A) ON (n.a)", "CREATE (:A)", "CALL db.snapshot.create('s')")
        (audit / "filler").write_bytes(bytes(shutil.disk_usage(audit).free))

        def refuses_changes() -> bool:
            try:
                db.admin(f"CREATE ROLE r /* {'x' * 5000} */ IF NOT EXISTS")
            except Failure as failure:
                return "audit log" in failure.metadata["message"]
            return False

        wait_for(refuses_changes, "the audit log is full")
        with db.refused("", "audit log"):
            db.plain("CALL db.snapshot.drop('s') CALL db.snapshot.create('t') YIELD name RETURN name")
        db.each("CALL db.snapshot.drop('s')", "CALL db.history.purge()", "DROP INDEX i")
        db.admin("DROP DATABASE DB DESTROY DATA")
        system.plain("CALL dbms.graph.deleteGraph($name)", name=other.database)
        other.admin("PURGE DATABASE DB")
        (audit / "filler").unlink()
        wait_for(lambda: "DESTROY DATA" in (audit / "audit.log").read_text(), "the waiting lines are written")
