"""Retrieval and memory for language models, on Graft, FalkorDB, Neo4j and NumPy. See bench/README.md."""

import argparse
import os
import statistics
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

os.environ["OPENBLAS_NUM_THREADS"] = "1"  # NumPy reads this when it is imported
import numpy as np
from retrieval_workload import KINDS, SEARCHES, TENANTS, Documents, parameters_for, schema_for
from systems import FalkorDB, Graft, Neo4j, Server
from workload import Query, Workload

SERVERS: dict[str, type[Server]] = {"graft": Graft, "neo4j": Neo4j, "falkordb": FalkorDB}
LOG_FOLDERS = {"log", "transactions", "appendonlydir"}
ROUNDS = 3


@dataclass
class Outcome:
    cpu_ms: float  # of one call
    rows: set[tuple[int, Any]]  # with the number of their call


@dataclass
class Column:
    outcomes: dict[str, Outcome] = field(default_factory=dict)
    figures: dict[str, float] = field(default_factory=dict)


def essence(value: Any) -> Any:
    """The part of a row that is compared. Of a float, that is only the sign."""
    if isinstance(value, dict):
        return essence(sorted(value.items()))
    if isinstance(value, list | tuple):
        return tuple(map(essence, value))
    return value > 0 if isinstance(value, float) else value


def settled_cpu_seconds(server: Server) -> float:
    """Waits for the work that writes leave behind, such as the building of an index."""
    before, deadline = -1.0, time.monotonic() + 60
    while (now := server.cpu_seconds()) - before > 0.01 and time.monotonic() < deadline:
        before = now
        time.sleep(0.3)
    return now


def measure(server: Server, query: Query) -> Outcome:
    text, calls = server.text_of(query), [parameters_for(server.name, call) for call in query.parameters]
    warming, timed = calls[: len(calls) // 2], calls[len(calls) // 2 :]
    warm_until = time.monotonic() + (4 if server.warm_up_calls else 0.5)
    while True:
        for parameters in warming:
            server.ask(text, parameters)
        if query.writes or time.monotonic() > warm_until:
            break

    def clock() -> float:
        return settled_cpu_seconds(server) if query.writes else server.cpu_seconds()

    rounds = []
    for _ in range(1 if query.writes else ROUNDS):
        begun = clock()
        answers = [server.ask(text, parameters) for parameters in timed]
        rounds.append((clock() - begun) * 1000 / len(timed))
    is_search = query.name in SEARCHES
    rows = {(i, row[0] if is_search else essence(row)) for i, answer in enumerate(answers) for row in answer}
    return Outcome(min(rounds), rows)


def load(server: Server, data: Documents) -> float:
    """Returns the CPU seconds."""
    for statement in schema_for(server.name):
        server.ask(statement, {})
    begun = settled_cpu_seconds(server)
    for first in range(0, data.count, TENANTS):
        for kind in KINDS:
            server.ask(server.text_of(data.queries[f"save-{kind}s"]), data.batch(kind, first, TENANTS))
    return settled_cpu_seconds(server) - begun


def run(server: Server, data: Documents) -> Column:
    column = Column()
    server.home.mkdir()
    try:
        server.start()
        if isinstance(server, FalkorDB):  # a child process would rewrite the log, at a cost that is not counted
            server.client.connection.config_set("auto-aof-rewrite-percentage", 0)
        column.figures["load, CPU s"] = load(server, data)
        column.outcomes = {name: measure(server, q) for name, q in data.queries.items() if server.text_of(q)}
        peak_kib = Path(f"/proc/{server.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]
        column.figures["peak memory, MB"] = int(peak_kib) * 1024 / 1e6
        if isinstance(server, FalkorDB):
            server.client.connection.save()
    finally:
        server.stop()
    files = [path for path in server.home.rglob("*") if LOG_FOLDERS.isdisjoint(path.relative_to(server.home).parts)]
    column.figures["disk without log, MB"] = sum(path.stat().st_blocks for path in files) * 512 / 1e6
    return column


def search_with_numpy(data: Documents, name: str) -> Outcome:
    """The right answer, and the limit of speed: each tenant's vectors are normalised, and lie side by side."""
    search, calls = SEARCHES[name], data.queries[name].parameters
    per_document, keys = KINDS[search.kind].per_document, data.keys[search.kind]
    ids = np.arange(per_document * data.count)
    scopes = [ids[ids // per_document % TENANTS == t] for t in range(TENANTS)] if search.in_one_tenant else [ids]
    groups = [(own, data.vectors[search.kind][own]) for own in scopes]
    questions = [
        (*groups[i % len(groups)], np.array(call.get("vectors") or [call["vector"]], np.float32))
        for i, call in enumerate(calls[len(calls) // 2 :])
    ]
    rounds = []
    for _ in range(ROUNDS):
        begun, hits = time.process_time(), set()
        for i, (own, vectors, probes) in enumerate(questions):
            for cosines in probes @ vectors.T:
                passing = np.flatnonzero(cosines > 2 * search.least_score - 1)
                hits |= {(i, keys[hit]) for hit in own[passing[np.argsort(-cosines[passing])[: search.limit]]]}
        rounds.append((time.process_time() - begun) * 1000 / len(questions))
    return Outcome(min(rounds), hits)


def agreement(outcome: Outcome, right: Outcome) -> float:
    return (
        1 if outcome.rows == right.rows else len(outcome.rows & right.rows) / max(map(len, (outcome.rows, right.rows)))
    )


def report(columns: dict[str, Column], exact: dict[str, Outcome]) -> bool:
    """Returns whether Graft's answers were right."""
    graft, is_right = columns["graft"], True
    print(f"{'CPU ms a call (agreement)':26}" + "".join(f"{name:>10}{'':7}" for name in columns))
    for name, ours in graft.outcomes.items():
        right = exact.get(name) or columns.get("neo4j", graft).outcomes[name]
        is_right &= agreement(ours, right) >= (0.9 if name.startswith(("index", "words")) else 1)
        outcomes = [column.outcomes.get(name) for column in columns.values()]
        cells = [f"{each.cpu_ms:10.3f} ({agreement(each, right):.2f})" if each else " " * 17 for each in outcomes]
        print(f"{name:26}" + "".join(cells))
    for figure in graft.figures:
        print(f"{figure:26}" + "".join(f"{c.figures[figure]:10.1f}{'':7}" for c in columns.values() if c.figures))
    for peer, column in list(columns.items())[1:]:
        ratios = {name: graft.outcomes[name].cpu_ms / theirs.cpu_ms for name, theirs in column.outcomes.items()}
        mean, worst = statistics.geometric_mean(ratios.values()), max(ratios, key=ratios.__getitem__)
        print(f"graft / {peer}: geometric mean {mean:.2f}, worst {ratios[worst]:.2f} ({worst})")
    return is_right


def parse_options() -> argparse.Namespace:
    def absolute(text: str) -> Path:
        return Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--against", default="neo4j,falkordb", help="the peers; those that are not installed are left out")
    add("--scale", type=float, default=1, help="1: 2,500 documents with 100,000 embeddings")
    add("--seed", type=int, default=1)
    add("--neo4j-home", type=absolute, help="an unpacked Neo4j 5")
    falkordb = Path(__file__).resolve().parents[2] / "build/falkordb"
    add("--falkordb", type=absolute, default=falkordb, help="the folder given to install-falkordb")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    data, columns = Documents(options.seed, options.scale), {}
    for name, system in SERVERS.items():
        if name != "graft" and name not in options.against.split(","):
            continue
        with tempfile.TemporaryDirectory(prefix="graft-retrieval-") as folder:
            server = system(Workload(Path(folder)), options)
            if advice := server.missing():
                print(f"{name} is left out: {advice}")
            else:
                columns[name] = run(server, data)
    exact = {name: search_with_numpy(data, name) for name in SEARCHES}
    columns["numpy"] = Column({name: outcome for name, outcome in exact.items() if name.startswith("scan")})
    return 0 if report(columns, exact) else 1


if __name__ == "__main__":
    sys.exit(main())
