"""Measures a system's CPU time for one call of each query. A round calls a query once with each set of parameters."""

import datetime
import decimal
import hashlib
import threading
from dataclasses import dataclass
from typing import Any

import neo4j
from systems import Rows, System
from workload import Parameters, Query

STOPPED = "stopped"
SHORT_QUERY_SETS = 50  # a read with this many sets of parameters is short, and takes part in the warm-up
ENOUGH_SECONDS = 0.6  # a read gets no further round once its repetitions have used this much CPU time
WRITE_ROUNDS = 10


@dataclass
class Result:
    ms: float  # CPU time for one call, in the cheapest round
    rows: int  # in the first round
    answer: str  # a digest of those rows
    failure: str | None  # STOPPED, or an error message


def canonical(value: Any) -> str:
    """Returns equal text for equal values. Floats count to five digits, and the order of lists is ignored."""
    if value is None or isinstance(value, int | str):
        return repr(value)
    if isinstance(value, float | decimal.Decimal):
        return str(int(value)) if float(value).is_integer() else f"{float(value):.5g}"
    if isinstance(value, neo4j.time.DateTime):
        value = value.to_native()
    if isinstance(value, datetime.datetime):
        return f"{value:%F %T.%f}"
    if isinstance(value, neo4j.graph.Path):
        return "-".join(map(canonical, value.nodes + value.relationships))
    if isinstance(value, list):
        return f"[{', '.join(sorted(map(canonical, value)))}]"
    return canonical([f"{key}: {canonical(item)}" for key, item in getattr(value, "properties", value).items()])


def digest(answers: list[Rows]) -> str:
    texts = [sorted("|".join(map(canonical, row)) for row in rows) for rows in answers]
    return hashlib.sha1(repr(texts).encode()).hexdigest()


def run_round(
    system: System, query: Query, sets: list[Parameters], limit_s: float
) -> tuple[float, list[Rows], str | None]:
    """Returns the CPU seconds, the answers, and the failure that ended the round early, if any."""
    done, answers, failure, text = threading.Event(), [], None, system.text_of(query)
    started = system.cpu_seconds()

    def watch() -> None:
        while not done.wait(0.5):
            if system.cpu_seconds() - started > limit_s:
                system.interrupt()

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        if query.before:
            system.ask(query.before, {})
            started = system.cpu_seconds()
        for parameters in sets:
            answers.append(system.ask(text, parameters))
    except Exception as error:  # noqa: BLE001 - each client library has exceptions of its own
        failure = STOPPED if system.cpu_seconds() - started > limit_s else " ".join(str(error).split())[:300]
    used = system.cpu_seconds() - started
    done.set()
    watcher.join()
    return used, answers, failure


def measure(system: System, queries: list[Query], limit_s: float) -> dict[str, Result]:
    """Runs the reads for their answers, warms the system up, repeats the reads, and then runs the writes."""
    results: dict[str, Result] = {}

    def run(query: Query, sets: list[Parameters]) -> float:
        # The limit is higher for a projection, which later queries need, and for a query that has run before.
        patient = query.before or query.name in results
        used, answers, failure = run_round(system, query, sets, limit_s * (4 if patient else 1))
        ms = used * 1000 / len(sets)
        if result := results.get(query.name):
            result.ms, result.failure = min(result.ms, ms), result.failure or failure
        else:
            results[query.name] = Result(ms, sum(map(len, answers)), digest(answers), failure)
        return used

    queries = [query for query in queries if system.text_of(query)]
    reads = [query for query in queries if not query.writes]
    for query in reads:
        run(query, query.parameters)
    reads = [query for query in reads if not results[query.name].failure]
    if short := [query for query in reads if len(query.parameters) >= SHORT_QUERY_SETS]:
        for _ in range(system.warm_up_calls // sum(len(query.parameters) for query in short)):
            for query in short:
                run(query, query.parameters)
    for query in reads:
        used = 0.0
        for _ in range(4 if query in short or not system.warm_up_calls else 20):
            if used < ENOUGH_SECONDS:
                used += run(query, query.parameters)
    for part in range(WRITE_ROUNDS):
        for query in queries:
            if query.writes:
                run(query, query.parameters[part::WRITE_ROUNDS])
    return results
