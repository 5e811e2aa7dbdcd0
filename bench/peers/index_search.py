#!/usr/bin/env python3
"""Measures a server's CPU time for index searches whose results stay the same while the data grows tenfold.

    index_search.py URI PID [USER PASSWORD]

The server, Graft or Neo4j, must run on this machine and have an empty database.
"""

import math
import pathlib
import sys
import time

import neo4j

SIZES = (30_000, 300_000)
INDEXES = [
    "TEXT INDEX FOR (n:Item) ON (n.mail)",
    "POINT INDEX FOR (n:Item) ON (n.at)",
    "FULLTEXT INDEX words FOR (n:Item) ON EACH [n.text]",
    "INDEX FOR (n:Item) ON (n.room, n.id)",
]
FILL = """UNWIND range($first, $first + 4999) AS i
CREATE (:Item {id: i, room: i % 100, mail: 'user' + (1000000 + i) + '@example.org', text: 'news of the day' + i,
               at: point({x: i % 100, y: i / 100})})"""
MATCH = "MATCH (n:Item) WHERE "
SEARCHES = {
    "CONTAINS": MATCH + "n.mail CONTAINS digits RETURN n",
    "ENDS WITH": MATCH + "n.mail ENDS WITH digits + '@example.org' RETURN n",
    "box": MATCH + "point.withinBBox(n.at, p, point({x: p.x + 2, y: p.y + 2})) RETURN n",
    "distance": MATCH + "point.distance(n.at, p) < 1.5 RETURN n",
    "phrase": """CALL db.index.fulltext.queryNodes('words', '"of the day' + i + '"') YIELD node AS n RETURN n""",
    "IN, by the same key": MATCH + "n.room IN [i % 50, 70] AND n.id >= 0 RETURN n ORDER BY n.room LIMIT 3",
    "IN, by the next key": MATCH + "n.room IN [i % 50, 70] AND n.id >= 0 RETURN n ORDER BY n.id DESC LIMIT 3",
}
PER_STATEMENT = 200
LOOP = """UNWIND range(1, $count) AS j WITH (j * 7919 + $round) % 29000 AS i
WITH i, toString(1000000 + i) AS digits, point({x: i % 100, y: i / 100}) AS p CALL (*) { SEARCH } RETURN count(n)"""


def cpu_seconds(pid: str) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / 100


def measure(session: neo4j.Session, pid: str, search: str) -> tuple[float, int]:
    """Returns the microseconds for one search in the best of several runs, and the rows of the first statement."""
    best, rows = math.inf, []
    for _ in range(4):
        start, rounds = cpu_seconds(pid), 0
        while cpu_seconds(pid) - start < 0.5:
            rows += session.run(LOOP.replace("SEARCH", search), count=PER_STATEMENT, round=rounds).value()
            rounds += 1
        best = min(best, (cpu_seconds(pid) - start) / rounds / PER_STATEMENT)
    return best * 1e6, rows[0]


def main(uri: str, pid: str, user: str = "", password: str = "") -> None:
    with neo4j.GraphDatabase.driver(uri, auth=(user, password) if user else None) as driver, driver.session() as s:
        for index in INDEXES:
            s.run("CREATE " + index).consume()
        s.run("CALL db.awaitIndexes()").consume()
        for loaded, size in zip((0, *SIZES), SIZES):
            start = cpu_seconds(pid)
            for first in range(loaded, size, 5000):
                s.run(FILL, first=first).consume()
            time.sleep(3)  # background work belongs to the load
            print(f"{size} nodes; loading took {cpu_seconds(pid) - start:.1f} s of CPU")
            for name, search in SEARCHES.items():
                microseconds, rows = measure(s, pid, search)
                print(f"  {name:22}{microseconds:9.1f} µs{rows:7} rows", flush=True)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 5):
        sys.exit(__doc__)
    main(*sys.argv[1:])
