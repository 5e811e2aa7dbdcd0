"""Vector search on Graft and in FAISS: loading, searching, and searching after a restart. See bench/README.md."""

import argparse
import statistics
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import faiss
import neo4j
import numpy as np
from numpy.typing import NDArray
from sides import Server, cpu_seconds, wait_for

type Vectors = NDArray[np.float32]

HITS = 10
WANTED_RECALL = 0.99
FAST_S = 0.01  # a search that compares all vectors takes longer
CREATE_INDEX = (
    "CREATE VECTOR INDEX chunks FOR (c:Chunk) ON c.v OPTIONS {indexConfig: {`vector.dimensions`: $dimensions}}"
)
LOAD = (
    "UNWIND range(0, size($vectors) - 1) AS i CREATE (c:Chunk {id: $first + i}) "
    "WITH c, i CALL db.create.setNodeVectorProperty(c, 'v', $vectors[i])"
)
SEARCH = f"CALL db.index.vector.queryNodes('chunks', {HITS}, $vector) YIELD node RETURN node.id"


@dataclass
class Figures:
    load_cpu_s: float
    search_cpu_s: float
    recall: float


class Data:
    """Unit vectors with 24 degrees of freedom and some noise, like embeddings of texts."""

    def __init__(self, count: int, dimensions: int, queries: int) -> None:
        random = np.random.default_rng(1)
        rows = random.normal(size=(count + queries, 24)) @ random.normal(size=(24, dimensions))
        rows += random.normal(size=rows.shape)
        unit: Vectors = (rows / np.linalg.norm(rows, axis=1, keepdims=True)).astype(np.float32)
        self.vectors, self.queries = unit[:count], unit[count:]
        self.nearest = [set(np.argpartition(self.vectors @ query, -HITS)[-HITS:].tolist()) for query in self.queries]

    def recall(self, answers: list[list[int]]) -> float:
        return statistics.fmean(len(right & set(ids)) / HITS for right, ids in zip(self.nearest, answers, strict=True))


def search(session: neo4j.Session, vector: Vectors) -> list[int]:
    return session.run(SEARCH, vector=vector.tolist()).value()


def wait_until_fast(session: neo4j.Session, data: Data) -> None:
    def five_are_fast() -> bool:
        for query in data.queries[:5]:
            begun = time.perf_counter()
            search(session, query)
            if time.perf_counter() - begun > FAST_S:
                return False
        return True

    wait_for(five_are_fast, "searches are fast", 3600, 0.1)


def measure_graft(server: Server, data: Data) -> Figures:
    server.start().wait_serving()
    pid = server.process.pid
    with server.driver() as driver, driver.session() as session:
        before = cpu_seconds(pid)
        session.run(CREATE_INDEX, dimensions=data.vectors.shape[1]).consume()
        for first in range(0, len(data.vectors), 1000):
            session.run(LOAD, first=first, vectors=data.vectors[first : first + 1000].tolist()).consume()
        percent = "SHOW VECTOR INDEXES YIELD populationPercent"
        wait_for(lambda: session.run(percent).value() == [100], "the index is built", 3600, 0.5)
        time.sleep(3)  # for the last vectors, which the percentage does not count
        loaded = cpu_seconds(pid)
        answers = [search(session, query) for query in data.queries]
        return Figures(loaded - before, (cpu_seconds(pid) - loaded) / len(answers), data.recall(answers))


def measure_restart(server: Server, data: Data) -> float:
    """Seconds from the start of the process until searches are fast."""
    server.stop()
    begun = time.perf_counter()
    server.start().wait_serving()
    with server.driver() as driver, driver.session() as session:
        wait_until_fast(session, data)
    return time.perf_counter() - begun


def measure_faiss(data: Data) -> Figures:
    faiss.omp_set_num_threads(1)
    index = faiss.IndexHNSWFlat(data.vectors.shape[1], 16, faiss.METRIC_INNER_PRODUCT)
    index.hnsw.efConstruction = 100
    begun = time.process_time()
    index.add(data.vectors)
    load_cpu_s = time.process_time() - begun
    for effort in (16, 32, 48, 64, 96, 128, 192, 256, 384, 512):
        index.hnsw.efSearch = effort
        begun = time.process_time()
        answers = [index.search(query[None], HITS)[1][0].tolist() for query in data.queries]
        figures = Figures(load_cpu_s, (time.process_time() - begun) / len(answers), data.recall(answers))
        if figures.recall >= WANTED_RECALL:
            break
    return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--vectors", type=int, default=100_000)
    parser.add_argument("--dimensions", type=int, default=384)
    parser.add_argument("--queries", type=int, default=500)
    options = parser.parse_args()
    data = Data(options.vectors, options.dimensions, options.queries)
    with tempfile.TemporaryDirectory(prefix="graft-vectors-") as folder:
        server = Server.standalone(Path(folder))
        try:
            ours, restart_s = measure_graft(server, data), measure_restart(server, data)
        finally:
            server.kill()
    theirs = measure_faiss(data)
    print(f"{options.vectors:,} vectors of {options.dimensions} dimensions")
    print(f"{'':32}{'graft':>10}{'faiss':>10}{'ratio':>10}")
    for name, graft, peer in (
        ("CPU to load and index, s", ours.load_cpu_s, theirs.load_cpu_s),
        ("CPU of a search, ms", ours.search_cpu_s * 1000, theirs.search_cpu_s * 1000),
    ):
        print(f"{name:32}{graft:10.2f}{peer:10.2f}{graft / peer:10.2f}")
    print(f"{f'recall at {HITS}':32}{ours.recall:10.3f}{theirs.recall:10.3f}")
    print(f"{'fast after a restart, s':32}{restart_s:10.2f}")
    return 0 if ours.recall >= WANTED_RECALL else 1


if __name__ == "__main__":
    sys.exit(main())
