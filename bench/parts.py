#!/usr/bin/env python3
"""Measures statements over several databases, on a server that this program starts.

  bench/parts.py build/bin/lgraph_server [--databases 10000]

Prints ratios of the server's processor time: one statement that counts in a tenth of the databases against separate
statements, the same statement over all databases, and a heavy aggregation as a part against the aggregation alone.
"""

import argparse
from collections.abc import Callable

import neo4j
from databases import FILL, own_server, processor_seconds, run

COUNT = "MATCH (n:Item) RETURN count(n) AS items"
REPORT = f"UNWIND graph.names() AS name CALL () {{ USE graph.byName(name) {COUNT} }} RETURN sum(items)"
HEAVY = "MATCH (a:Item)-[:NEXT]->(b)-[:NEXT]->(c) RETURN (a.key + c.key) % 100 AS sum, count(*) AS paths"
ROUNDS = 7


def least_seconds(pid: int, works: list[Callable[[], object]]) -> list[float]:
    """The works take turns, because the machine's speed drifts."""
    seconds: list[list[float]] = [[] for _ in works]
    for _ in range(ROUNDS):
        for work, own in zip(works, seconds):
            before = processor_seconds(pid)
            work()
            own.append(processor_seconds(pid) - before)
    return [min(own) for own in seconds]


def measure(driver: neo4j.Driver, pid: int, databases: int) -> None:
    few = databases // 10
    for name in "few", "all":
        run(driver, "system", f"CREATE COMPOSITE DATABASE {name}")
    for number in range(databases):
        run(driver, "system", f"CREATE DATABASE db{number} IF NOT EXISTS")
        run(driver, f"db{number}", FILL)
        for composite in ["few", "all"] if number < few else ["all"]:
            run(driver, "system", f"CREATE ALIAS {composite}.db{number} FOR DATABASE db{number}")

    def count_separately() -> None:
        for number in range(few):
            run(driver, f"db{number}", COUNT)

    separate, together, of_all = least_seconds(
        pid, [count_separately, lambda: run(driver, "few", REPORT), lambda: run(driver, "all", REPORT)]
    )
    print(f"a count in each of {few} databases: {together * 1000:.1f} ms")
    print(f"  {together / separate:.2f} times separate statements (target 0.5)")
    print(f"  over {databases} databases: {of_all / together:.1f} times as much (target 12)")

    run(driver, "db0", f"UNWIND range(1, 3000) AS copy CALL () {{ {FILL} }} IN TRANSACTIONS OF 100 ROWS")
    as_part = f"CALL () {{ USE db0 {HEAVY} }} RETURN sum, paths"
    alone, part = least_seconds(pid, [lambda: run(driver, "db0", HEAVY), lambda: run(driver, "few", as_part)])
    print(f"a heavy aggregation as a part: {part * 1000:.0f} ms, {part / alone:.2f} times the time alone (target 1.1)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--databases", type=int, default=10_000)
    arguments = parser.parse_args()
    with own_server(arguments.program) as (driver, pid):
        measure(driver, pid, arguments.databases)


if __name__ == "__main__":
    main()
