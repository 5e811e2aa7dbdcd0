#!/usr/bin/env python3
"""Measures what the rules on a graph's shape cost, on servers that this program starts.

  bench/rules.py build/bin/lgraph_server OLD/bin/lgraph_server [--rounds 40] [--chain 1000000] [--entities 10000000]

OLD is a release without such rules. All figures but the writer's wait are the server's processor time.
"""

import argparse
import concurrent.futures
import statistics
import threading
import time
from collections.abc import Callable

import neo4j
from databases import own_server, processor_seconds, run

Server = tuple[neo4j.Driver, int]

FILL = ["CREATE INDEX FOR (a:Account) ON (a.key)", "UNWIND range(0, 99) AS i CREATE (:Account {key: i, balance: 1e9})"]
ORDER = "SET a.balance = a.balance - 1 CREATE (a)-[:PLACED]->(:Order {total: 1})"
# Statements, and how many of them make one turn.
WRITES = {
    "single rows": (f"MATCH (a:Account {{key: $key % 100}}) {ORDER}", 100),
    "batches of 200 rows": (f"UNWIND range(1, 200) AS i MATCH (a:Account {{key: i % 100}}) {ORDER}", 10),
}
RULES = (
    "ALTER CURRENT GRAPH TYPE SET {()-[:PLACED =>]->(:Order), CONSTRAINT FOR (a:Account) REQUIRE a.balance >= 0, "
    "CONSTRAINT FOR (o:Order) REQUIRE COUNT { (o)<-[:PLACED]-() } <= 1}"
)
CHECKS = [
    "UNWIND $createdRelationships AS r WITH r WHERE r:PLACED AND NOT endNode(r):Order",
    "UNWIND coalesce($assignedNodeProperties.balance, []) AS p WITH p WHERE p.node:Account AND p.new < 0",
    (
        "UNWIND $createdRelationships AS r WITH endNode(r) AS o WHERE r:PLACED AND o:Order "
        "AND COUNT { (o)<-[:PLACED]-() } > 1"
    ),
]
TRIGGERS = [
    f"CALL apoc.trigger.add('t{i}', \"{check} CALL apoc.util.validate(true, 'no', []) RETURN 1\", {{phase: 'before'}})"
    for i, check in enumerate(CHECKS)
]
ACYCLIC = "CREATE CONSTRAINT FOR p = ()-[:NEXT]->+() REQUIRE acyclic(p)"
CHAIN_STEP = 100_000


def prepare(server: Server, database: str, *statements: str) -> None:
    run(server[0], "system", f"CREATE DATABASE {database}")
    for statement in statements:
        run(server[0], database, statement)


def seconds_of(server: Server, database: str, statement: str, keys: range) -> float:
    with server[0].session(database=database) as session:
        before = processor_seconds(server[1])
        for key in keys:
            session.run(statement, key=key).consume()
        return processor_seconds(server[1]) - before


def compare_writes(new: Server, old: Server, rounds: int) -> None:
    sides = {"former": old, "plain": new, "rules": new, "triggers": new}
    for database, server in sides.items():
        prepare(server, database, *FILL, *{"rules": [RULES], "triggers": TRIGGERS}.get(database, []))
    for title, (statement, count) in WRITES.items():
        # The sides take short turns, because the machine's speed drifts.
        turns = [
            {database: seconds_of(server, database, statement, range(count)) for database, server in sides.items()}
            for _ in range(rounds)
        ]
        print(f"{title}: {statistics.median(turn['former'] for turn in turns) / count * 1e6:.0f} us in the old release")
        for side, base, target in ("plain", "former", 1.01), ("rules", "former", 1.15), ("rules", "triggers", 0.8):
            ratio = statistics.median(turn[side] / turn[base] for turn in turns)
            print(f"  {side} over {base}: {ratio:.3f} (target: at most {target})")


def grow_chain(server: Server, first: int, end: int) -> None:
    """Only the last node has the label End."""
    for _ in range(first, end, CHAIN_STEP):
        run(
            server[0],
            "chain",
            f"MATCH (e:End) REMOVE e:End WITH e UNWIND range(1, {CHAIN_STEP}) AS size "
            "CREATE (n:Link {size: size}) WITH e, collect(n) AS made WITH [e] + made AS nodes "
            "WITH nodes, nodes[-1] AS last SET last:End "
            "WITH nodes UNWIND range(1, size(nodes) - 1) AS i WITH nodes[i - 1] AS a, nodes[i] AS b "
            "CREATE (a)-[:NEXT]->(b)",
        )


def longest_wait_beside(server: Server, work: Callable[[], object]) -> float:
    done = threading.Event()

    def write() -> float:
        longest = 0.0
        with server[0].session(database="chain") as session:
            while not done.wait(0.01):
                begun = time.monotonic()
                session.run("CREATE (:Link {size: 1})").consume()
                longest = max(longest, time.monotonic() - begun)
        return longest

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            work()
        finally:
            done.set()
        return writer.result()


def prove(server: Server, title: str, rule: str) -> None:
    before = processor_seconds(server[1])
    longest = longest_wait_beside(server, lambda: run(server[0], "chain", rule))
    used = processor_seconds(server[1]) - before
    print(f"  {title}: {used:.2f} s (target: under 10 s); slowest write {longest * 1000:.0f} ms (target: under 50 ms)")


def measure_chain(server: Server, chain: int, entities: int) -> None:
    prepare(server, "chain", "CREATE (:Link:End {size: 1})", ACYCLIC.replace("CONSTRAINT", "CONSTRAINT early"))
    grow_chain(server, 0, chain)
    extend = "MATCH (e:End) REMOVE e:End CREATE (e)-[:NEXT]->(:Link:End {size: 1})"

    def median_ms() -> float:
        return statistics.median(seconds_of(server, "chain", extend, range(25)) / 25 for _ in range(20)) * 1000

    print(f"extending a chain of {chain:,} nodes: {median_ms():.2f} ms (target: under 1 ms)")
    run(server[0], "chain", "DROP CONSTRAINT early")
    print(f"  without the rule: {median_ms():.2f} ms")
    grow_chain(server, chain, entities)
    idle = longest_wait_beside(server, lambda: time.sleep(3))
    print(f"proving a rule over {entities:,} entities; without a proof the slowest write takes {idle * 1000:.0f} ms")
    prove(server, "a condition", "CREATE CONSTRAINT FOR (n:Link) REQUIRE n.size > 0")
    prove(server, "a count", "CREATE CONSTRAINT FOR (n:Link) REQUIRE COUNT { (n)<-[:NEXT]-() } <= 1")
    prove(server, "no cycles", ACYCLIC)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("old_program")
    parser.add_argument("--rounds", type=int, default=40)
    parser.add_argument("--chain", type=int, default=1_000_000)
    parser.add_argument("--entities", type=int, default=10_000_000)
    options = parser.parse_args()
    with own_server(options.program) as new:
        with own_server(options.old_program) as old:
            compare_writes(new, old, options.rounds)
        measure_chain(new, options.chain, options.entities)


if __name__ == "__main__":
    main()
