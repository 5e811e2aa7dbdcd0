"""The data of the benchmarks of filtered search, and their way of timing a server."""

import ctypes
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import neo4j
import numpy as np
from neo4j.vector import Vector
from numpy.typing import NDArray

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/cluster"))
from harness import Server, wait_for

HITS = 10
QUESTIONS = 20
CHUNKS_OF_DOCUMENT = 10
SHARES = (0.001, 0.01, 0.1, 0.5)
PLACES = ("even", "far")  # a group's documents lie anywhere, or are the farthest from the questions


@dataclass(frozen=True)
class Group:
    """The documents that a filter passes."""

    place: str
    share: float

    @property
    def name(self) -> str:
        return f"{self.place} {self.share:.1%}"


GROUPS = [Group(place, share) for place in PLACES for share in SHARES]


class Chunks:
    """Unit vectors in a hierarchy of 10 fields, 200 topics and their documents. The questions concern one field."""

    def __init__(self, count: int, dimensions: int, seed: int) -> None:
        self.count, self.dimensions = count, dimensions
        random = np.random.default_rng(seed)
        documents = count // CHUNKS_OF_DOCUMENT
        rotation = np.linalg.qr(random.standard_normal((dimensions, 48)))[0].T.astype(np.float32)

        def scattered(points: NDArray[Any], distance: float) -> NDArray[Any]:
            return points + np.float32(distance) * random.standard_normal(points.shape, dtype=np.float32)

        def embedded(points: NDArray[Any]) -> NDArray[np.float32]:
            vectors = scattered(points @ rotation, 0.15)
            return np.asarray(vectors / np.linalg.norm(vectors, axis=1)[:, None], dtype=np.float32)

        topics = scattered(np.repeat(scattered(np.zeros((10, 48), np.float32), 1), 20, axis=0), 0.8)
        centres = scattered(random.choice(topics, documents), 0.7)
        self.vectors = embedded(scattered(np.repeat(centres, CHUNKS_OF_DOCUMENT, axis=0), 0.7))
        self.questions = embedded(scattered(random.choice(topics[:20], QUESTIONS), 1))
        self.scores = self.questions @ self.vectors.T
        closeness = self.scores.sum(axis=0).reshape(documents, -1).sum(axis=1)
        orders = {"even": random.permutation(documents), "far": closeness.argsort()}
        self.group_of: dict[str, NDArray[Any]] = {}  # for each place, the name of each document's group
        for place, order in orders.items():
            names = [Group(place, share).name for share in SHARES] + [f"{place} others"]
            ends = np.cumsum([round(share * documents) for share in SHARES])
            self.group_of[place] = np.array(names)[np.searchsorted(ends, order.argsort(), side="right")]

    def groups(self, chunk: int) -> dict[str, str]:
        return {place: str(names[chunk // CHUNKS_OF_DOCUMENT]) for place, names in self.group_of.items()}

    def members(self, group: Group) -> NDArray[np.bool_]:
        return np.repeat(self.group_of[group.place] == group.name, CHUNKS_OF_DOCUMENT)

    def recall(self, passes: NDArray[np.bool_], answers: list[list[int]]) -> float:
        """The share of the best passing chunks that the answers to the first questions have."""
        ids = np.flatnonzero(passes)
        best = [ids[np.argpartition(scores[ids], -HITS)[-HITS:]] for scores in self.scores[: len(answers)]]
        return float(np.mean([np.isin(wanted, answer).mean() for wanted, answer in zip(best, answers, strict=True)]))


def cpu_ms(pid: int) -> float:
    """The processor time of all threads of a process."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise SystemExit(f"the process {pid} has ended")
    return time.clock_gettime(clock.value) * 1000


def timed_answers(pid: int, ask: Callable[[int], list[int]], budget_ms: float = 500) -> tuple[float, list[list[int]]]:
    """Returns the server's time for a question, and the answers. Stops early once the budget is spent."""
    answers: list[list[int]] = []
    before = cpu_ms(pid)
    while len(answers) < QUESTIONS and (len(answers) < 2 or cpu_ms(pid) - before < budget_ms):
        answers.append(ask(len(answers)))
    return (cpu_ms(pid) - before) / len(answers), answers


class Graft:
    def __init__(self, server: Server, session: neo4j.Session, chunks: Chunks) -> None:
        self.pid: int = server.process.pid
        self.session = session
        self.questions = [Vector.from_numpy(question) for question in chunks.questions]

    def run(self, text: str, **parameters: Any) -> list[Any]:
        return self.session.run(text, parameters).value()

    def searcher(self, predicate: str, **parameters: Any) -> Callable[[int], list[int]]:
        where = predicate and f"WHERE {predicate} "
        text = f"MATCH (c:Chunk) SEARCH c IN (VECTOR INDEX chunks FOR $question {where}LIMIT {HITS}) RETURN c.id"
        return lambda number: self.run(text, question=self.questions[number], **parameters)

    def load(self, chunks: Chunks, more: Callable[[int], dict[str, Any]]) -> None:
        """Creates the chunks and their vector index. `more` gives a chunk's further properties."""
        self.run(
            "CREATE VECTOR INDEX chunks FOR (c:Chunk) ON c.vector WITH [c.id, c.even, c.far] "
            "OPTIONS {indexConfig: {`vector.dimensions`: $dimensions}}",
            dimensions=chunks.dimensions,
        )
        for first in range(0, chunks.count, 2500):
            rows = [
                {"id": i, "vector": Vector.from_numpy(chunks.vectors[i]), **chunks.groups(i), **more(i)}
                for i in range(first, min(first + 2500, chunks.count))
            ]
            self.run("UNWIND $rows AS row CREATE (c:Chunk) SET c = row", rows=rows)

    def wait_until_idle(self) -> None:
        def is_idle() -> bool:
            before = cpu_ms(self.pid)
            time.sleep(2)
            return cpu_ms(self.pid) - before < 200 and min(self.run("SHOW INDEXES YIELD populationPercent")) == 100

        wait_for(is_idle, "the indexes are built", 3600)


@contextmanager
def running_graft(program: str, folder: Path, chunks: Chunks) -> Iterator[Graft]:
    """A server that is stopped cleanly, and so saves its vector index."""
    server = Server.standalone(folder)
    server.program = program
    server.start()
    try:
        with server.wait_serving().driver() as driver, driver.session(database="default") as session:
            yield Graft(server, session, chunks)
    finally:
        server.stop(120)
