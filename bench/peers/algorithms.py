"""Graph algorithms on Graft, beside plain loops and NetworKit. See bench/README.md."""

import argparse
import importlib
import math
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

import numpy
from dataset import Table
from sides import BUILD, Graft

SAMPLE = 8 * len(os.sched_getaffinity(0))  # sources for betweenness
GROUP_NODES = 500
# Each algorithm with its baseline, the target for the ratio of their times, and the tolerance for their results.
TARGETS = {
    "pagerank": ("loop", 2.0, 1e-9),
    "wcc": ("loop", 2.0, 0.0),
    "louvain": ("NetworKit", 1.0, 0.01),
    "leiden": ("NetworKit", 1.0, 0.01),
    "triangles": ("NetworKit", 1.0, 0.0),
    "betweenness": ("NetworKit", 1.0, math.inf),  # the samples differ
    "project": ("PageRank", 1.0, math.inf),
}
STATEMENTS = {
    "pagerank": "CALL gds.pageRank.stats('d', {tolerance: 0}) YIELD centralityDistribution AS x RETURN x.max",
    "wcc": "CALL gds.wcc.stats('d') YIELD componentCount",
    "louvain": "CALL gds.louvain.stats('u') YIELD modularity",
    "leiden": "CALL gds.leiden.stats('u') YIELD modularity",
    "triangles": "CALL gds.triangleCount.stats('u') YIELD globalTriangleCount",
    "betweenness": f"CALL gds.betweenness.stats('u', {{samplingSize: {SAMPLE}}}) YIELD computeMillis RETURN 0",
}


@dataclass
class Figure:
    seconds: float
    cpu_seconds: float
    result: float


def planted_groups(nodes: int) -> numpy.ndarray:
    """About ten relationships for each node, 70 % of them within its group. No loops, and each pair once."""
    random = numpy.random.default_rng(1)
    sources = random.integers(nodes, size=10 * nodes)
    near = numpy.minimum(
        sources // GROUP_NODES * GROUP_NODES + random.integers(GROUP_NODES, size=len(sources)), nodes - 1
    )
    targets = numpy.where(random.random(len(sources)) < 0.7, near, random.integers(nodes, size=len(sources)))
    _, first = numpy.unique(
        numpy.minimum(sources, targets) * nodes + numpy.maximum(sources, targets), return_index=True
    )
    pairs = numpy.column_stack((sources[first], targets[first]))
    return random.permutation(nodes)[pairs[pairs[:, 0] != pairs[:, 1]]].astype(numpy.uint32)


def on_arrays(pairs: numpy.ndarray, nodes: int, folder: Path, names: list[str]) -> dict[str, Figure]:
    pairs.tofile(folder / "pairs")
    command = [str(BUILD / "bin/bench_algorithms"), str(folder / "pairs"), str(nodes), str(SAMPLE), *names]
    lines = [line.split() for line in subprocess.check_output(command, text=True).splitlines()]
    return {name: Figure(float(seconds), float(seconds), float(result)) for name, seconds, result in lines}


def fastest(run: Callable[[], Figure], rounds: int) -> Figure:
    return min((run() for _ in range(rounds)), key=lambda figure: figure.seconds)


def on_networkit(pairs: numpy.ndarray, nodes: int, threads: int, rounds: int) -> dict[str, Figure]:
    kit = importlib.import_module("networkit")
    kit.setNumberOfThreads(threads)
    graph = kit.Graph(nodes)
    graph.addEdges((pairs[:, 0].astype(numpy.uint64), pairs[:, 1].astype(numpy.uint64)))

    def modularity(done: object) -> float:
        return float(kit.community.Modularity().getQuality(done.getPartition(), graph))  # type: ignore[attr-defined]

    def triangles(done: object) -> float:
        shares = enumerate(done.scores())  # type: ignore[attr-defined]
        return round(sum(share * graph.degree(v) * (graph.degree(v) - 1) for v, share in shares) / 6)

    def measured(make: Callable[[], object], result_of: Callable[[object], float]) -> Figure:
        def run() -> Figure:
            used, begun = time.process_time(), time.perf_counter()
            done = make().run()  # type: ignore[attr-defined]
            return Figure(time.perf_counter() - begun, time.process_time() - used, result_of(done))

        return fastest(run, rounds)

    return {
        "louvain": measured(lambda: kit.community.PLM(graph), modularity),
        "leiden": measured(lambda: kit.community.ParallelLeiden(graph), modularity),
        "triangles": measured(lambda: kit.centrality.LocalClusteringCoefficient(graph, turbo=True), triangles),
        "betweenness": measured(
            lambda: kit.centrality.EstimateBetweenness(graph, SAMPLE, False, threads > 1), lambda _: 0
        ),
    }


def on_server(pairs: numpy.ndarray, nodes: int, folder: Path, threads: int, rounds: int) -> dict[str, Figure]:
    tables = [Table("N", None, {"id": "long"}, folder / "nodes.csv"), Table("R", ("N", "N"), {}, folder / "links.csv")]
    numpy.savetxt(tables[0].path, numpy.arange(nodes), "%d", header="id:ID(N)", comments="")
    numpy.savetxt(tables[1].path, pairs, "%d", ",", header=":START_ID(N),:END_ID(N)", comments="")
    with closing(Graft("graft", tables, folder / "server", 3600, threads)) as graft:

        def measured(text: str) -> Figure:
            run = graft.run(text)
            return Figure(run.seconds, run.cpu_seconds, run.rows[0][0])

        def project() -> Figure:
            graft.run("CALL gds.graph.drop('d', false)")
            return measured("CALL gds.graph.project('d', 'N', 'R') YIELD relationshipCount")

        figures = {"project": fastest(project, rounds)}
        graft.run("CALL gds.graph.project('u', 'N', {R: {orientation: 'UNDIRECTED'}})")
        for name, text in STATEMENTS.items():
            figures[name] = min((measured(text) for _ in range(rounds)), key=lambda figure: figure.seconds)
        return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1_000_000, help="there are ten times as many relationships")
    parser.add_argument("--threads", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--kernels", action="store_true", help="without a server, on one thread, by processor time")
    options = parser.parse_args()
    nodes, threads = options.nodes, 1 if options.kernels else options.threads
    pairs = planted_groups(nodes)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        arrays = on_arrays(
            pairs, nodes, folder, ["pagerank-loop", "wcc-loop", *(STATEMENTS if options.kernels else ())]
        )
        ours = arrays if options.kernels else on_server(pairs, nodes, folder, threads, options.rounds)
    theirs = on_networkit(pairs, nodes, threads, options.rounds)
    theirs |= {"pagerank": arrays["pagerank-loop"], "wcc": arrays["wcc-loop"], "project": ours["pagerank"]}
    print(f"{nodes:,} nodes, {len(pairs):,} relationships, {threads} threads (the loops have one); times in ms")
    print(
        f"{'':12}{'Graft':>8}{'its CPU':>9}  {'beside':10}{'time':>8}{'its CPU':>9}{'ratio':>7}{'target':>7}  results"
    )
    wrong = False
    for name, (beside, target, tolerance) in TARGETS.items():
        if name not in ours:
            continue
        a, b = ours[name], theirs[name]
        ratio = a.cpu_seconds / b.cpu_seconds if options.kernels else a.seconds / b.seconds
        better = name in ("louvain", "leiden") and a.result > b.result
        differs = not better and not math.isclose(a.result, b.result, rel_tol=tolerance)
        wrong |= differs
        results = "" if tolerance == math.inf else f"{a.result:.6g}, {b.result:.6g}{' DIFFER' if differs else ''}"
        print(
            f"{name:12}{a.seconds * 1e3:8.1f}{a.cpu_seconds * 1e3:9.1f}  {beside:10}{b.seconds * 1e3:8.1f}"
            f"{b.cpu_seconds * 1e3:9.1f}{ratio:7.2f}{target:7.1f}  {results}"
        )
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
