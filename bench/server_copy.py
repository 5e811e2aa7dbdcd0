"""lgraph_import --from URI beside the time that the source takes to stream the same rows to a client that drops them.

An empty source is filled first, and stays so. Its password is read from GRAFT_FROM_PASSWORD.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster"), str(ROOT / "tests" / "drivers")]
from bolt import PULL, RUN, Bolt  # type: ignore[attr-defined]  # that of the tests, not bench/bolt.py
from harness import AUTH, BUILD, Server

STREAMS = [
    "MATCH (e) RETURN id(e), labels(e), properties(e)",
    "MATCH (a)-[e]->(b) RETURN id(a), id(b), type(e), properties(e)",
]
NODES = "CREATE (:Person {id: i, name: 'person ' + toString(i), age: i % 90})"
RELATIONSHIPS = """WITH i, i % $nodes AS x, toInteger(rand() * $nodes) AS y
    MATCH (a:Person {id: x}) MATCH (b:Person {id: y}) CREATE (a)-[:KNOWS {since: 1990 + i % 36}]->(b)"""
BATCH = 20_000


def fill(source: Bolt, nodes: int, relationships: int) -> None:
    source.run("CREATE CONSTRAINT IF NOT EXISTS FOR (n:Person) REQUIRE n.id IS UNIQUE")
    for count, create in (nodes, NODES), (relationships, RELATIONSHIPS):
        for first in range(0, count, BATCH):
            parameters = {"first": first, "last": min(first + BATCH, count) - 1, "nodes": nodes}
            source.run("UNWIND range($first, $last) AS i " + create, parameters)


def stream(source: Bolt) -> float:
    """Seconds. Nothing is decoded: a last statement marks the end."""
    mark, tail = os.urandom(8).hex(), b""
    begun = time.monotonic()
    for statement in *STREAMS, "RETURN $mark AS mark":
        source.send(RUN, statement, {"mark": mark}, {"mode": "r"})
        source.send(PULL, {"n": -1})
    while mark.encode() not in tail:
        received = source.socket.recv(1 << 16)
        assert received, "the source has closed the connection"
        tail = (tail + received[-1024:])[-1024:]
    return time.monotonic() - begun


def copy(arguments: list[str]) -> tuple[float, float, float]:
    """Wall and CPU seconds, and peak memory in MB."""
    begun = time.monotonic()
    environment = {**os.environ, "GRAFT_PASSWORD": AUTH[1]}
    process = subprocess.Popen([BUILD / "bin/lgraph_import", *arguments], stdout=subprocess.DEVNULL, env=environment)
    _, status, use = os.wait4(process.pid, 0)
    assert status == 0
    return time.monotonic() - begun, use.ru_utime + use.ru_stime, use.ru_maxrss * 1024 / 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("port", type=int, help="of a Neo4j or Graft on 127.0.0.1")
    parser.add_argument("--user", default="neo4j")
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--relationships", type=int, default=5_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--online", action="store_true", help="into a running server")
    options = parser.parse_args()
    login = ("127.0.0.1", options.port), (4, 4), (options.user, os.environ.setdefault("GRAFT_FROM_PASSWORD", ""))
    arguments = ["--from", f"bolt://127.0.0.1:{options.port}", "--from-user", options.user]
    with Bolt(*login) as source:
        if not source.run("MATCH (n) RETURN 1 LIMIT 1")[0]:
            fill(source, options.nodes, options.relationships)
        counts = [source.run(f"MATCH {pattern} RETURN count(*)")[0][0][0] for pattern in ("()", "()-->()")]
        print(f"{source.hello['server']}: {counts[0]:,} nodes, {counts[1]:,} relationships")
        stream(source)  # warms its caches and its compiler
    rounds = []
    for _ in range(options.rounds):
        with Bolt(*login) as source:
            streamed = stream(source)
        if options.online:
            with Server.standalone() as server:
                copied = copy([*arguments, "--online", "--uri", server.wait_serving().bolt_uri])
        else:
            with tempfile.TemporaryDirectory(prefix="graft-copy-") as directory:
                copied = copy([*arguments, "--to", directory])
        rounds.append((streamed, *copied, copied[0] / streamed))
    print("".join(f"{title:>14}" for title in ("stream s", "copy s", "its CPU s", "memory MB", "copy / stream")))
    print("".join(f"{statistics.median(column):14.2f}" for column in zip(*rounds, strict=True)))


if __name__ == "__main__":
    main()
