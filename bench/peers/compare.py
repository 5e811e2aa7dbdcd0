"""Whole-graph queries on Graft and on embedded graph databases, in turn. See bench/README.md."""

import argparse
import math
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

import dataset
from sides import Graft, NoAnswer, Peer, Run, Side

GRAFT, ONE_THREAD = "graft", "graft-1"
PEERS = ("ladybug", "neug")
LONG_QUERY_S = 0.05  # shorter ones are not expected to gain from threads


@dataclass
class Query:
    name: str
    text: str
    peers_text: str


def read_queries(path: Path) -> Iterator[Query]:
    """`// name` begins a query. `// name, for the peers` begins another spelling of the one before."""
    pieces = re.split(r"^// *([\w-]+)(, for the peers)? *$", path.read_text(), flags=re.MULTILINE)[1:]
    texts: dict[str, list[str]] = {}
    for name, body in zip(pieces[::3], pieces[2::3], strict=True):
        lines = [line.strip() for line in body.splitlines() if not line.startswith("//")]
        texts.setdefault(name, []).append(" ".join(lines).strip())
    return (Query(name, spellings[0], spellings[-1]) for name, spellings in texts.items())


def agree(ours: object, theirs: object) -> bool:
    """Rows count in their order. Floats may differ by the order in which they were added."""
    if isinstance(ours, list) and isinstance(theirs, list):
        return len(ours) == len(theirs) and all(agree(a, b) for a, b in zip(ours, theirs, strict=True))
    if isinstance(ours, float) and isinstance(theirs, float | int | Decimal):
        return math.isclose(ours, theirs, rel_tol=1e-7)
    return ours == theirs


def fastest_runs(query: Query, sides: list[Side], rounds: int) -> dict[str, Run]:
    """A round asks every side once, so that a disturbance of the machine meets all of them."""
    best: dict[str, Run] = {}
    failed: set[str] = set()
    for _ in range(rounds):
        for side in (side for side in sides if side.name not in failed):
            try:
                run = side.run(query.peers_text if side.name in PEERS else query.text)
            except NoAnswer as error:
                print(f"{query.name}: no answer from {side.name}: {str(error)[:200]}", file=sys.stderr)
                failed.add(side.name)
                best.pop(side.name, None)
            else:
                best[side.name] = min(run, best.get(side.name, run), key=lambda r: r.seconds)
    return best


class Report:
    def __init__(self, names: list[str]) -> None:
        self.names = names
        self.ratios: dict[str, float] = {}  # Graft's time over that of the fastest peer with the same answer
        self.gains: dict[str, float] = {}  # the time with one thread over that with all
        self.wrong: list[str] = []
        print(f"\n{'ms / CPU ms; ! differs':26}" + "".join(f"{name:>21}" for name in names) + f"{'ratio':>9}")

    def add(self, name: str, runs: dict[str, Run]) -> None:
        ours = runs.get(GRAFT)
        same = {side for side, run in runs.items() if ours and agree(ours.rows, run.rows)}
        peers = [runs[side].seconds for side in same if side in PEERS]
        if ours and peers:
            self.ratios[name] = ours.seconds / min(peers)
        if ours and ONE_THREAD in same and runs[ONE_THREAD].seconds > LONG_QUERY_S:
            self.gains[name] = runs[ONE_THREAD].seconds / ours.seconds
        outvoted = not peers and any(side in PEERS for side in runs)
        if not ours or outvoted or (ONE_THREAD in self.names and ONE_THREAD not in same):
            self.wrong.append(name)
        cells = {
            side: f"{'' if side in same else '! '}{run.seconds * 1e3:.1f} / {run.cpu_seconds * 1e3:.1f}"
            for side, run in runs.items()
        }
        ratio = f"{self.ratios[name]:.2f}" if name in self.ratios else "-"
        print(f"{name:26}" + "".join(f"{cells.get(side, '-'):>21}" for side in self.names) + f"{ratio:>9}", flush=True)

    def sum_up(self) -> None:
        print()
        for title, figures, worst_of in (
            ("Graft's time over the fastest peer's", self.ratios, max),
            (f"One thread's time over all threads', above {LONG_QUERY_S * 1e3:.0f} ms", self.gains, min),
        ):
            if figures:
                worst = worst_of(figures, key=figures.__getitem__)
                mean = statistics.geometric_mean(figures.values())
                print(
                    f"{title}, {len(figures)} queries: geometric mean {mean:.2f}, worst {figures[worst]:.2f} ({worst})"
                )
        if self.wrong:
            print(f"No answer from Graft, or one that the others contradict: {', '.join(self.wrong)}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--persons", type=int, default=1_000_000, help="the size of the generated graph")
    add("--data", type=Path, help="a folder of CSV files to load instead; needs --queries")
    add("--queries", type=Path, help="a file of queries; default: films.cypher, for the generated graph")
    add("--only", default="", help="a regular expression for the names of the queries to run")
    add("--peers", nargs="*", choices=PEERS, default=PEERS, help="without a name: none")
    add("--threads", action="store_true", help="also run Graft with one thread for each query")
    add("--rounds", type=int, default=3, help="the fastest counts")
    add("--limit", type=float, default=60, help="seconds for one query")
    options = parser.parse_args()
    if options.data and not options.queries:
        parser.error("--data needs --queries")
    if options.persons < 100 or options.rounds < 1:
        parser.error("--persons must be at least 100, and --rounds at least 1")
    options.queries = options.queries or Path(__file__).with_name("films.cypher")
    if not options.queries.is_file():
        parser.error(f"{options.queries} is no file")
    return options


def main() -> int:
    options = parse_options()
    queries = [query for query in read_queries(options.queries) if re.search(options.only, query.name)]
    if not queries:
        raise SystemExit(f"{options.queries} has no such query. Each begins with a line `// name`.")
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="graft-bench-")))
        tables = dataset.convert(options.data, folder) if options.data else dataset.generate(folder, options.persons)
        threads: dict[str, int | None] = {GRAFT: 0, ONE_THREAD: 1} if options.threads else {GRAFT: None}
        sides: list[Side] = []
        for name in (*threads, *options.peers):
            begun, place = time.perf_counter(), (name, tables, folder / name, options.limit)
            try:
                side: Side = Graft(*place, threads[name]) if name in threads else Peer(*place)
            except NoAnswer as error:
                print(f"{name} is left out, since it could not load the graph: {error}", file=sys.stderr)
                continue
            sides.append(stack.enter_context(closing(side)))
            print(f"{name} has loaded the graph in {time.perf_counter() - begun:.1f} s", flush=True)
        report = Report([side.name for side in sides])
        for query in queries:
            report.add(query.name, fastest_runs(query, sides, options.rounds))
        report.sum_up()
    return 1 if report.wrong else 0


if __name__ == "__main__":
    sys.exit(main())
