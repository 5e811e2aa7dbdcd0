"""Measures the cost of copies and snapshots, on servers that this program starts.

  .venv/bin/python bench/copies.py [--large-mb 1000] [--small-mb 10] [--family-mb 100] [--relatives 100]

Prints three groups of ratios, each beside its target: the time of a copy and of a snapshot of a large database over
those of a small one, with the bytes that each adds; the size of a new member and of a backup with many copies over
those with one; and the server's processor time for reads and writes beside many snapshots over that without any.
"""

import argparse
import contextlib
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from base64 import b85encode
from collections.abc import Iterator

import neo4j
from databases import processor_seconds

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster")]
from harness import AUTH, BUILD, Cluster, Server, wait_for

NODE_BYTES = 1000
REPETITIONS = 21
TURN = 50  # statements; both servers take short turns, so that they see the same machine
MAKING = {"copy": "CREATE DATABASE $name AS COPY OF default", "snapshot": "CALL db.snapshot.create($name)"}
READ = "MATCH (n:Item {id: $id}) RETURN n.rank"
WRITE = "MATCH (n:Item {id: $id}) SET n.rank = toInteger(rand() * 1000)"


def nodes_in(megabytes: int) -> int:
    return megabytes * 1_000_000 // NODE_BYTES


def import_items(folder: pathlib.Path, megabytes: int) -> pathlib.Path:
    """Creates folder/data. The texts are random, so that compression cannot hide duplicated data."""
    folder.mkdir(parents=True)
    with (rows := folder / "items.csv").open("w") as file:
        file.write("id,rank,text\n")
        file.writelines(
            f"{i},{i % 1000},t{b85encode(os.urandom(NODE_BYTES * 4 // 5)).decode()}\n"
            for i in range(nodes_in(megabytes))
        )
    command = [BUILD / "bin" / "lgraph_import", "--to", folder / "data", "--delimiter", ",", "--nodes", f"Item={rows}"]
    subprocess.run(command, check=True, capture_output=True)
    rows.unlink()
    return folder


def wait_ready(server: Server) -> Server:
    server.wait_serving(120)
    return server


@contextlib.contextmanager
def session_of(server: Server) -> Iterator[neo4j.Session]:
    with wait_ready(server).driver() as driver, driver.session(database="default") as session:
        session.run("RETURN 1").consume()
        yield session


def bytes_in(folder: pathlib.Path) -> int:
    return sum(path.stat().st_blocks * 512 for path in folder.rglob("*") if path.is_file())


def checkpointed_bytes(server: Server) -> int:
    """A server that stops writes a checkpoint."""
    server.stop()
    size = bytes_in(server.directory / "data" / "store")
    server.start()
    return size


def show(what: str, base: float, other: float, unit: str, target: float) -> None:
    print(f"{what:<44}{base:10.2f}{other:10.2f} {unit:<3}{other / base:8.2f}{target:8.2f}", flush=True)


def heading(base: str, other: str) -> None:
    print(f"\n{'':<44}{base:>10}{other:>10}{'ratio':>12}{'target':>8}")


def making(folder: pathlib.Path, small_mb: int, large_mb: int) -> None:
    with (
        Server.standalone(import_items(folder / "small", small_mb)) as small,
        Server.standalone(import_items(folder / "large", large_mb)) as large,
    ):
        heading(f"{small_mb} MB", f"{large_mb} MB")
        size = checkpointed_bytes(wait_ready(large))
        for what, text in MAKING.items():
            times: tuple[list[float], list[float]] = [], []
            with session_of(small) as first, session_of(large) as second:
                for number in range(REPETITIONS):
                    for session, took in zip((first, second), times):
                        begun = time.monotonic()
                        session.run(text, name=f"{what}{number}").consume()
                        took.append((time.monotonic() - begun) * 1000)
            show(
                f"a {what}, median of {REPETITIONS}",
                statistics.median(times[0]),
                statistics.median(times[1]),
                "ms",
                1.5,
            )
            print(f"{'  the first':<44}{times[0][0]:10.2f}{times[1][0]:10.2f} ms")
            before, size = size, checkpointed_bytes(large)
            print(f"{'  new bytes in the page file':<54}{(size - before) / REPETITIONS / 1000:10.2f} KB{'100 KB':>17}")


def member_and_backup(cluster: Cluster, node: int) -> tuple[float, float]:
    """Their megabytes."""
    leader, repository = cluster.leader(), cluster.directory / f"backup{node}"
    command = [BUILD / "bin" / "lgraph_backup", "create", "--uri", leader.bolt_uri, "--to", repository]
    subprocess.run(command, check=True, capture_output=True, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]})
    new = cluster.add(node).start()
    leader.write(f"CALL db.bolt.addRaftNode({node}, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(node))
    wait_for(lambda: leader.raft_status()["progress"].get(str(node), {}).get("voter"), "the new member votes", 900, 0.2)
    cluster.wait_applied()
    return bytes_in(new.directory / "data" / "store") / 1e6, bytes_in(repository) / 1e6


def sharing(folder: pathlib.Path, source: pathlib.Path, copies: int) -> None:
    shutil.copytree(source, folder / "node1")
    with Cluster(folder, size=1, bolt_raft_election_tick=100) as cluster, session_of(cluster.leader()) as session:
        session.run(MAKING["copy"], name="copy0").consume()
        with_one = member_and_backup(cluster, 2)
        for number in range(1, copies):
            session.run(MAKING["copy"], name=f"copy{number}").consume()
        with_all = member_and_backup(cluster, 3)
    heading("1 copy", f"{copies}")
    for what, one, many in zip(("a new member", "a backup"), with_one, with_all):
        show(what, one, many, "MB", 1.2)


def turn(server: Server, session: neo4j.Session, text: str, ids: list[int]) -> float:
    before = processor_seconds(server.process.pid)
    for key in ids:
        session.run(text, id=key).consume()
    return processor_seconds(server.process.pid) - before


def working(folder: pathlib.Path, source: pathlib.Path, nodes: int, snapshots: int, seconds: float) -> None:
    with (
        Server.standalone(shutil.copytree(source, folder / "plain")) as plain,
        Server.standalone(shutil.copytree(source, folder / "kept")) as kept,
        session_of(plain) as first,
        session_of(kept) as second,
    ):
        sides = [(plain, first), (kept, second)]
        for session in (first, second):  # an option has a small cost of its own, which both sides must pay
            session.run("ALTER DATABASE default SET OPTION maxSnapshots $n", n=snapshots).consume()
        for number in range(snapshots):  # each differs from the one before
            ids = random.choices(range(nodes), k=3)
            for server, session in sides:
                turn(server, session, WRITE, ids)
            second.run(MAKING["snapshot"], name=f"s{number}").consume()
        heading("none", f"{snapshots}")
        for what, text, target in (("read", READ, 1.0), ("write", WRITE, 1.05)):
            used, statements, end = [0.0, 0.0], 0, time.monotonic() + seconds / 2
            while statements == 0 or time.monotonic() < end:
                for order in ((0, 1), (1, 0)):
                    ids = random.choices(range(nodes), k=TURN)
                    for side in order:
                        used[side] += turn(*sides[side], text, ids)
                statements += 2 * TURN
            without, beside = (total / statements * 1e6 for total in used)
            show(f"a {what} beside snapshots, mean of {statements}", without, beside, "us", target)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--large-mb", type=int, default=1000)
    parser.add_argument("--small-mb", type=int, default=10)
    parser.add_argument("--family-mb", type=int, default=100, help="of the database with many copies or snapshots")
    parser.add_argument("--relatives", type=int, default=100, help="how many")
    parser.add_argument("--seconds", type=float, default=16, help="of reads and writes together")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-copies-") as name:
        folder = pathlib.Path(name)
        making(folder, arguments.small_mb, arguments.large_mb)
        source = import_items(folder / "source", arguments.family_mb)
        sharing(folder, source, arguments.relatives)
        working(folder, source, nodes_in(arguments.family_mb), arguments.relatives, arguments.seconds)


if __name__ == "__main__":
    main()
