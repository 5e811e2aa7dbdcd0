#!/usr/bin/env python3
"""Measures nested properties, on a server that this program starts.

  bench/nested.py build/bin/lgraph_server [--nodes 1000000]

Each node has a map of ten keys. Prints the server's processor time for a filter on one inner key, beside that for a
filter on a plain text property and that for parsing the same map from JSON text. Also prints the size of the maps.
"""

import argparse

import neo4j
from databases import own_server, processor_seconds, run

DOCUMENT = """{id: i, name: 'customer ' + i, town: 'town ' + i % 1000, zip: toString(10000 + i * 7 % 90000),
               street: 'street ' + i * 31 % 5000, floor: i % 12, score: i % 997 / 10.0, active: i % 3 = 0,
               tags: ['tag ' + i % 20, 'tag ' + i % 7], at: {x: i % 360, y: i % 180}}"""
# For each database, the stored value and the expression that reads the town from it.
FORMS = {
    "plain": ("document.town", "n.value"),
    "nested": ("document", "n.value.town"),
    "json": ("apoc.convert.toJson(document)", "apoc.convert.fromJsonMap(n.value).town"),
}
ROUNDS = 5


def number(driver: neo4j.Driver, database: str, text: str) -> int:
    return int(driver.execute_query(text, database_=database).records[0][0])


def measure(driver: neo4j.Driver, pid: int, nodes: int) -> None:
    for name, (value, _) in FORMS.items():
        run(driver, "system", f"CREATE DATABASE {name} OPTIONS {{nestedProperties: 'ON', history: 0}}")
        fill = f"WITH {DOCUMENT} AS document CREATE (:Item {{value: {value}}})"
        run(driver, name, f"UNWIND range(1, $key) AS i CALL (i) {{ {fill} }} IN TRANSACTIONS OF 20000 ROWS", nodes)
    seconds: dict[str, list[float]] = {name: [] for name in FORMS}
    for _ in range(ROUNDS):
        for name, (_, town) in FORMS.items():
            before = processor_seconds(pid)
            found = number(driver, name, f"MATCH (n:Item) WHERE {town} = 'town 0' RETURN count(*)")
            seconds[name].append(processor_seconds(pid) - before)
            assert found == nodes // 1000
    plain, nested, parsed = (min(seconds[name]) for name in FORMS)
    print(f"a filter on an inner key: {nested * 1000:.1f} ms")
    print(f"  {nested / plain:.2f} times a filter on a plain text (target 3)")
    print(f"  {nested / parsed:.3f} times parsing JSON (target 0.2)")
    stored = number(driver, "system", "SHOW DATABASE nested YIELD sizeOnDisk")
    text = number(driver, "json", "MATCH (n:Item) RETURN sum(size(n.value))")
    print(f"the database has {stored / nodes:.0f} bytes for each node, {stored / text:.2f} times the JSON (target 1.1)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--nodes", type=int, default=1_000_000)
    arguments = parser.parse_args()
    with own_server(arguments.program) as (driver, pid):
        measure(driver, pid, arguments.nodes)


if __name__ == "__main__":
    main()
