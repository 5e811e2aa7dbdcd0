"""Measures how fast three members delete expired nodes, and how long another writer waits meanwhile."""

import argparse
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import neo4j
from service import start_graft

# isort: split
from harness import BUILD  # service has put its folder on the path

FILL = """
UNWIND range(1, $n) AS i
CALL (i) { CREATE (:Session {token: randomUUID(), seen: timestamp() - i}) } IN TRANSACTIONS OF 20000 ROWS
"""
PAUSE_S = 0.01  # between the other writer's commits


def measure(session: neo4j.Session, nodes: int) -> None:
    session.run("ALTER DATABASE neo4j SET OPTION expiry 'PAUSED'").consume()
    session.run("CREATE CONSTRAINT FOR (s:Session) REQUIRE s.token IS UNIQUE").consume()
    session.run("CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 0}").consume()
    session.run(FILL, n=nodes).consume()
    session.run("ALTER DATABASE neo4j SET OPTION expiry 'ON'").consume()
    begun, slowest = time.monotonic(), 0.0
    while session.run("MATCH (s:Session) RETURN count(s)").value() != [0]:
        sent = time.monotonic()
        session.run("CREATE (:Visit)").consume()
        slowest = max(slowest, time.monotonic() - sent)
        time.sleep(PAUSE_S)
    print(f"{nodes / (time.monotonic() - begun):,.0f} nodes a second (target 20,000)")
    print(f"the slowest write beside them: {slowest * 1000:.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=500_000, help="each with a unique random key")
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="graft-bench-", dir=BUILD))
        driver = stack.enter_context(start_graft(stack, "graft", Path(folder), 3).driver())
        measure(stack.enter_context(driver.session()), options.nodes)


if __name__ == "__main__":
    main()
