"""Measures whether the cost of a write grows with the size of the schema or the graph. See bench/README.md."""

import argparse
import random
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from loaded_servers import cpu_seconds
from service import start_graft

# isort: split
from harness import BUILD  # loaded_servers has put its folder on the path

ROUNDS = 10
MERGE = (
    "UNWIND range($first, $first + 2999) AS i MERGE (h:Host {id: i}) "
    "SET h.name = toString(i), h.port = i % 1000, h.up = true, h.load = 0.5, h.updated = i, h:Asset"
)
RELATE = "UNWIND $pairs AS pair MATCH (a:N {id: pair[0]}), (b:N {id: pair[1]}) CREATE (a)-[:R]->(b)"
RELATIONSHIPS, BATCH_ROWS, LOAD_ROWS = 200_000, 2000, 50_000


class Graph:
    """A server of its own."""

    def __init__(self, stack: ExitStack, name: str, folder: Path) -> None:
        self.target = start_graft(stack, name, folder, members=1)
        self.session = stack.enter_context(stack.enter_context(self.target.driver()).session())
        self.cpu_s = 0.0

    def run(self, statement: str, **parameters: Any) -> None:
        self.session.run(statement, parameters).consume()

    def measure(self, statement: str, calls: list[dict[str, Any]]) -> None:
        before = cpu_seconds(self.target.pids)
        for parameters in calls:
            self.session.execute_write(
                lambda transaction, given: transaction.run(statement, given).consume(), parameters
            )
        self.cpu_s += cpu_seconds(self.target.pids) - before


def report(title: str, base: Graph, other: Graph) -> None:
    print(f"{title:72}{other.cpu_s:7.2f} s over {base.cpu_s:.2f} s: {other.cpu_s / base.cpu_s:.2f}", flush=True)


def beside_indexes(folder: Path, indexes: int) -> None:
    with ExitStack() as stack:
        plain, crowded = Graph(stack, "plain", folder), Graph(stack, "crowded", folder)
        for i in range(indexes):  # as in an inventory, where all labels have the same keys
            crowded.run(f"CREATE INDEX FOR (n:Other{i // 3}) ON (n.{('id', 'name', 'updated')[i % 3]})")
        for graph in (plain, crowded):
            graph.run("CREATE INDEX FOR (h:Host) ON (h.id)")
        for turn in range(ROUNDS):
            for graph in (plain, crowded):
                graph.measure(MERGE, [{"first": (turn * 10 + i) * 3000} for i in range(10)])
        report(f"MERGE beside {indexes:,} other indexes, over that beside none", plain, crowded)


def among_nodes(folder: Path, nodes: int) -> None:
    with ExitStack() as stack:
        graphs = {size: Graph(stack, f"nodes{size}", folder) for size in (nodes // 10, nodes)}
        for size, graph in graphs.items():
            graph.run("CREATE INDEX FOR (n:N) ON (n.id)")
            for first in range(0, size, LOAD_ROWS):
                graph.run("UNWIND range($a, $b - 1) AS i CREATE (:N {id: i})", a=first, b=min(size, first + LOAD_ROWS))
        draw = random.Random(1).randrange
        for _ in range(ROUNDS):
            for size, graph in graphs.items():
                batches = range(RELATIONSHIPS // ROUNDS // BATCH_ROWS)
                graph.measure(
                    RELATE, [{"pairs": [[draw(size), draw(size)] for _ in range(BATCH_ROWS)]} for _ in batches]
                )
        report(f"{RELATIONSHIPS:,} relationships among {nodes:,} nodes, over a tenth of these", *graphs.values())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--indexes", type=int, default=3000, help="0 leaves this part out")
    parser.add_argument("--nodes", type=int, default=10_000_000, help="0 leaves this part out")
    parser.add_argument("--folder", type=Path, default=BUILD, help="on the disk to measure")
    options = parser.parse_args()
    if options.indexes < 0 or (options.nodes != 0 and options.nodes < 10):
        parser.error("--indexes must not be negative, and --nodes must be 0 or at least 10")
    with tempfile.TemporaryDirectory(prefix="graft-bench-", dir=options.folder) as folder:
        if options.indexes:
            beside_indexes(Path(folder), options.indexes)
        if options.nodes:
            among_nodes(Path(folder), options.nodes)


if __name__ == "__main__":
    main()
