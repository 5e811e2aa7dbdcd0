#!/usr/bin/env python3
"""Measures db.diff and db.undo.commits by the server's CPU time, on servers that this program starts.

  bench/differences.py build/bin/lgraph_server [--entities 10000000] [--earlier PROGRAM] [--only PART]

difference  1,000 scattered changes in a large graph and in one of 100,000 entities, between two moments and between two
            snapshots; and a statement that finds the same changes by grouping both whole states
undo        10,000 tagged commits among 10,000 others: undoing them, against making them
write       a small write, against the server of an earlier release; only with --earlier
"""

import argparse
import contextlib
import random
import statistics
from typing import Any

import neo4j
from databases import FILL, TURN, WRITE, own_server, processor_seconds, run

CHANGES = 1000
SMALL_GRAPH = 100_000
COMMITS = 10_000
PRODUCTS = (
    "UNWIND range(0, $count - 1) AS i CALL (i) { CREATE (:Product {sku: i, price: i % 1000, name: 'product ' + i}) } "
    "IN TRANSACTIONS OF 50000 ROWS"
)
DIFFERENCE = "CALL db.diff($first, $second)"
GROUPING = """CALL () {
  USE large AT 'first' MATCH (p:Product) RETURN p.sku AS sku, properties(p) AS before, null AS now
  UNION ALL
  USE large MATCH (p:Product) RETURN p.sku AS sku, null AS before, properties(p) AS now
}
WITH sku, max(before) AS before, max(now) AS now
WHERE before IS NULL OR now IS NULL OR before <> now
RETURN sku, before, now ORDER BY sku"""


def timed(session: neo4j.Session, pid: int, text: str, **parameters: Any) -> tuple[float, list[neo4j.Record]]:
    begun = processor_seconds(pid)
    rows = list(session.run(text, parameters))
    return processor_seconds(pid) - begun, rows


def change_products(session: neo4j.Session, count: int) -> dict[str, dict[str, Any]]:
    """Returns the arguments of db.diff for the states before and after the changes, as moments and as snapshots."""
    session.run(PRODUCTS, count=count).consume()
    chosen = "MATCH (p:Product) WHERE p.sku IN $skus RETURN elementId(p)"
    products = session.run(chosen, skus=random.Random(1).sample(range(count), CHANGES)).value()
    (first,) = session.run("CALL db.snapshot.create('first') YIELD txId").value()
    for product in products:
        session.run("MATCH (p) WHERE elementId(p) = $id SET p.price = p.price + 1", id=product).consume()
    (second,) = session.run("CALL db.snapshot.create('second') YIELD txId").value()
    return {"moments": {"first": first, "second": second}, "snapshots": {"first": "first", "second": "second"}}


def measure_differences(program: str, entities: int) -> None:
    with own_server(program) as (driver, pid), contextlib.ExitStack() as stack:
        sessions, arguments = {}, {}
        for name, count in ("small", SMALL_GRAPH), ("large", entities):
            run(driver, "system", f"CREATE DATABASE {name} WAIT")
            sessions[name] = stack.enter_context(driver.session(database=name, fetch_size=-1))
            arguments[name] = change_products(sessions[name], count)
        grouping, rows = timed(sessions["large"], pid, GROUPING)
        assert len(rows) == CHANGES
        print(f"grouping both states of {entities:,} entities: {grouping:.2f} s")
        for kind in "moments", "snapshots":
            seconds: dict[str, list[float]] = {name: [] for name in sessions}
            for _ in range(15):
                for name, session in sessions.items():
                    took, rows = timed(session, pid, DIFFERENCE, **arguments[name][kind])
                    assert len(rows) == CHANGES
                    seconds[name].append(took)
            small, large = (statistics.median(each) for each in seconds.values())
            print(
                f"between {kind}: {large * 1e3:.1f} ms, {large / small:.2f} times the {small * 1e3:.1f} ms in the small "
                f"graph, and {large / grouping:.5f} of the grouping"
            )


def measure_undo(program: str) -> None:
    with own_server(program) as (driver, pid), driver.session(database="db0") as session:
        session.run("CREATE INDEX FOR (p:Product) ON (p.sku)").consume()
        session.run(PRODUCTS, count=COMMITS).consume()
        (start,) = session.run("CALL db.history.window() YIELD lastTxId").value()
        job = neo4j.Query("MATCH (p:Product {sku: $sku}) SET p.price = -1", metadata={"deployment": "v2"})
        other = neo4j.Query("MATCH (p:Product {sku: $sku}) SET p.seen = true", metadata={"deployment": "v1"})
        begun = processor_seconds(pid)
        for sku in range(COMMITS):
            session.run(job, sku=sku).consume()
            session.run(other, sku=sku * 7 % COMMITS).consume()
        making = (processor_seconds(pid) - begun) / 2  # both kinds of commit do the same work
        call = "CALL db.undo.commits({after: $start, metadata: {deployment: 'v2'}})"
        undoing, (report,) = timed(session, pid, call, start=start)
        assert report["commitsUndone"] == COMMITS
        print(
            f"undoing {COMMITS:,} commits: {undoing:.2f} s, {undoing / making:.2f} times the {making:.2f} s to make them"
        )


def measure_write(program: str, earlier: str) -> None:
    with own_server(program) as new, own_server(earlier) as old:
        for driver, _ in new, old:
            run(driver, "db0", "CREATE INDEX FOR (n:Item) ON (n.key)")
            run(driver, "db0", FILL)
        turns: dict[int, list[float]] = {pid: [] for _, pid in (new, old)}
        for turn in range(60):
            for driver, pid in (new, old) if turn % 2 else (old, new):
                with driver.session(database="db0") as session:
                    begun = processor_seconds(pid)
                    for i in range(TURN):
                        session.run(WRITE, key=i % 100).consume()
                    turns[pid].append((processor_seconds(pid) - begun) / TURN)
        low, median, high = statistics.quantiles(ours / theirs for ours, theirs in zip(*turns.values()))
        print(
            f"a small write: {statistics.median(turns[new[1]]) * 1e6:.0f} us, {median:.3f} times that of the earlier "
            f"server (quartiles of the turns: {low:.3f} and {high:.3f})"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--entities", type=int, default=10_000_000, help="of the large graph")
    parser.add_argument("--earlier", metavar="PROGRAM", help="the lgraph_server of an earlier release")
    parser.add_argument("--only", choices=["difference", "undo", "write"])
    arguments = parser.parse_args()
    if arguments.only in (None, "difference"):
        measure_differences(arguments.program, arguments.entities)
    if arguments.only in (None, "undo"):
        measure_undo(arguments.program)
    if arguments.only in (None, "write") and arguments.earlier:
        measure_write(arguments.program, arguments.earlier)


if __name__ == "__main__":
    main()
