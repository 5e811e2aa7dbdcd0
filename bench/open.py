#!/usr/bin/env python3
"""The time from `graft.open` to the first answer, beside opening the same graph in LadybugDB, and the idle memory.

  bench/open.py build/bin [--relationships 1000000] [--rounds 9]

Needs the packages neo4j and ladybug. Both are imported before any clock starts, and both sides' files are cached.
"""

import argparse
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import ladybug
import neo4j

sys.path.append(str(Path(__file__).resolve().parents[1] / "python"))
import graft

QUESTION = "MATCH (:Item {id: 7})-[:NEXT]->(b) RETURN count(b)"


def load(folder: Path, relationships: int) -> None:
    nodes, chance = relationships // 10, random.Random(1)
    items, links = folder / "items.csv", folder / "links.csv"
    items.write_text("id,name\n" + "".join(f"{i},item {i}\n" for i in range(nodes)))
    links.write_text("from,to\n" + "".join(f"{i % nodes},{chance.randrange(nodes)}\n" for i in range(relationships)))
    files = ["--nodes", f"Item={items}", "--relationships", f"NEXT:Item.id:Item.id={links}"]
    subprocess.run([graft.program("lgraph_import"), "--to", folder / "graft", *files], check=True, capture_output=True)
    with ladybug.Database(str(folder / "ladybug")) as database, ladybug.Connection(database) as connection:
        connection.execute("CREATE NODE TABLE Item(id INT64 PRIMARY KEY, name STRING)")
        connection.execute("CREATE REL TABLE NEXT(FROM Item TO Item)")
        connection.execute(f"COPY Item FROM '{items}' (header = true)")
        connection.execute(f"COPY NEXT FROM '{links}' (header = true)")


def ask_graft(directory: Path) -> float:
    begun = time.perf_counter()
    with graft.open(directory) as opened, neo4j.GraphDatabase.driver(opened.uri) as driver, driver.session() as session:
        assert session.run(QUESTION).value() == [10]
        return time.perf_counter() - begun


def ask_ladybug(file: Path) -> float:
    begun = time.perf_counter()
    with ladybug.Database(str(file)) as database, ladybug.Connection(database) as connection:
        assert list(connection.execute(QUESTION)) == [[10]]
        return time.perf_counter() - begun


def stop_server(directory: Path) -> None:
    subprocess.run([graft.program("lgraph_server"), "--directory", directory, "-d", "stop"], check=True)


def print_idle_memory(directory: Path) -> None:
    with graft.open(directory) as opened, opened.driver() as driver:
        driver.execute_query("UNWIND range(1, 1000) AS i CREATE (:Item {id: i})-[:NEXT]->(:Item)")
        time.sleep(12)  # the allocator returns free pages after ten seconds
        pid = (directory / "lgraph_server.pid").read_text().strip()
        sizes = dict(line.split()[:2] for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines())
    stop_server(directory)
    print(
        f"idle server: {int(sizes['Rss:']) / 1024:.1f} MB resident, {int(sizes['Anonymous:']) / 1024:.1f} MB anonymous"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path)
    parser.add_argument("--relationships", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=9)
    arguments = parser.parse_args()
    os.environ["GRAFT_BIN"] = str(arguments.programs.resolve())
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        load(folder, arguments.relationships)
        ask_graft(folder / "graft")  # the first start founds the cluster
        cases: dict[str, Callable[[], float]] = {
            "LadybugDB": lambda: ask_ladybug(folder / "ladybug"),
            "Graft, starting": lambda: ask_graft(folder / "graft"),
            "Graft, running": lambda: ask_graft(folder / "graft"),
        }
        times: dict[str, list[float]] = {case: [] for case in cases}
        for _ in range(arguments.rounds):
            stop_server(folder / "graft")
            for case, measure in cases.items():
                times[case].append(1000 * measure())
        stop_server(folder / "graft")
        for case, each in times.items():
            print(f"{case}: median {statistics.median(each):.1f} ms, least {min(each):.1f} ms")
        print_idle_memory(folder / "small")


if __name__ == "__main__":
    main()
