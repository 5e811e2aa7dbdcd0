#!/usr/bin/env python3
"""Compares two versions of Graft on searches whose filters have no index, and on writes. See bench/README.md."""

import argparse
import shutil
import statistics
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from search_chunks import GROUPS, Chunks, Graft, cpu_ms, running_graft, timed_answers

WRITES = (
    "UNWIND range(1, 5000) AS i CREATE (:Note {key: i * 7919 % 5003, tags: ['a', 'b' + i % 9]})",
    "MATCH (n:Note) SET n.key = n.key + 1, n.tags = n.tags + 'c'",
    "MATCH (n:Note) DELETE n",
)


def ratio_in_turns(name: str, servers: list[Graft], measure: Callable[[Graft], float], turns: int) -> float:
    """Prints each server's least time, and returns the later version's over the earlier one's."""
    times = [[measure(server) for server in servers] for _ in range(turns)]
    earlier, later = (min(column) for column in zip(*times, strict=True))
    print(f"{name:20}{earlier:9.3f}{later:9.3f}{later / earlier:7.2f}", end="")
    return later / earlier


def compare_filters(servers: list[Graft], chunks: Chunks) -> None:
    ids = np.arange(chunks.count)
    cases: list[tuple[str, str, Any, Any]] = [
        (group.name, f"c.{group.place} = $value", group.name, chunks.members(group)) for group in GROUPS
    ]
    for share in (0.01, 0.5):  # a scan meets these chunks last
        first = round((1 - share) * chunks.count)
        cases.append((f"newest {share:.1%}", "c.id >= $value", first, ids >= first))
    ratios = []
    for name, predicate, value, passes in cases:
        recalls: dict[Graft, float] = {}

        def measure(server: Graft, case: Any = (predicate, value, passes, recalls)) -> float:
            ms, answers = timed_answers(server.pid, server.searcher(case[0], value=case[1]), 300)
            case[3][server] = chunks.recall(case[2], answers)
            return ms

        ratios.append(ratio_in_turns(name, servers, measure, 3))
        print("  recall", *(f"{recall:.2f}" for recall in recalls.values()), flush=True)
    print(f"with a filter: geometric mean {statistics.geometric_mean(ratios):.2f}, worst {max(ratios):.2f}")


def time_of_writes(server: Graft) -> float:
    before = cpu_ms(server.pid)
    for text in WRITES:
        server.run(text)
    return cpu_ms(server.pid) - before


def compare(servers: list[Graft], chunks: Chunks) -> None:
    for server in servers:
        server.wait_until_idle()
    print(f"{'CPU ms':20}{'earlier':>9}{'later':>9}{'ratio':>7}")
    compare_filters(servers, chunks)
    ratio_in_turns("no filter", servers, lambda s: timed_answers(s.pid, s.searcher(""))[0], 100)
    print()
    ratio_in_turns("writes", servers, time_of_writes, 40)
    print()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("earlier", help="the earlier lgraph_server")
    parser.add_argument("later", help="the later lgraph_server")
    parser.add_argument("--chunks", type=int, default=500_000)
    parser.add_argument("--dimensions", type=int, default=128)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    chunks = Chunks(options.chunks, options.dimensions, options.seed)
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        first, second = Path(folder, "earlier"), Path(folder, "later")
        # Both versions get the same pages and the same graph of neighbours.
        with running_graft(options.earlier, first, chunks) as loader:
            loader.load(chunks, lambda _: {})
            loader.run("CREATE INDEX FOR (n:Note) ON n.key")
            loader.wait_until_idle()
        shutil.copytree(first / "data", second / "data")
        with running_graft(options.earlier, first, chunks) as old, running_graft(options.later, second, chunks) as new:
            compare([old, new], chunks)


if __name__ == "__main__":
    main()
