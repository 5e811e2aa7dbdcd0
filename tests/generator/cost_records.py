#!/usr/bin/env python3
"""Measures the cost of stored statements over Bolt, and keeps their records. README.md describes the law of cost."""

import argparse
import contextlib
import pathlib
import random
import re
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "cluster"), str(TESTS / "drivers")]

import bolt
import cost_workload
from harness import AUTH, PROGRAM, Server

RECORDS = TESTS / "generator" / "cost_records.txt"
SETS = ("selective", "unselective")
UNFINISHED = 10**12  # each measure of a run that has reached its time limit
MOST_HITS = 150_000  # a dearer statement is not stored, so that the law stays cheap
WRITES = re.compile(r"\b(SET|CREATE|MERGE|DELETE)\b")
# A transaction that writes holds all that such an operator has read, so insertions anywhere in that range wait.
SCANS = re.compile(r"Scan|SeekByRange")


class Cost(NamedTuple):
    hits: int
    rows: int  # of all operators, since joins and sorts have no hits
    scans: int  # of labels, types and ranges of an index

    def __str__(self) -> str:
        return ",".join(map(str, self))

    def lowest(self, other: Cost) -> Cost:
        return Cost(*map(min, self, other))

    def is_within(self, record: Cost) -> bool:
        return self.hits <= 2 * record.hits + 500 and self.rows <= 2 * record.rows + 2000 and self.scans <= record.scans


NO_END = Cost(UNFINISHED, UNFINISHED, UNFINISHED)


@dataclass
class Statement:
    kind: str
    text: str
    records: list[Cost]  # for each of SETS
    comments: list[str] = field(default_factory=list)


@dataclass
class Records:
    """The file has sections such as `[graph]`. A statement's line begins with its two records."""

    graph: list[str] = field(default_factory=list)
    parameters: dict[str, str] = field(default_factory=dict)
    statements: list[Statement] = field(default_factory=list)

    @classmethod
    def read(cls, path: pathlib.Path) -> Records:
        records, section = cls(), ""
        comments: list[str] = []
        for line in filter(None, path.read_text().splitlines()):
            if line.startswith("["):
                section, comments = line.strip("[]"), []
            elif line.startswith("#"):
                comments.append(line)
            elif section == "graph":
                records.graph.append(line)
            elif section == "parameters":
                name, values = line.split(" = ", 1)
                records.parameters[name] = values
            else:
                *counts, text = line.split(maxsplit=len(SETS))
                costs = [Cost(*map(int, count.split(","))) for count in counts]
                records.statements.append(Statement(section, text, costs, comments))
                comments = []
        return records

    def write(self, path: pathlib.Path) -> None:
        lines = ["# The records of the law of cost. README.md says how to lower or raise them.", "", "[graph]"]
        lines += [*self.graph, "", "[parameters]", *(f"{name} = {values}" for name, values in self.parameters.items())]
        kind = ""
        for statement in self.statements:
            if statement.kind != kind:
                kind = statement.kind
                lines += ["", f"[{kind}]"]
            lines += [*statement.comments, " ".join([*map(str, statement.records), statement.text])]
        path.write_text("\n".join(lines) + "\n")


def cost_of(plan: dict[str, Any]) -> Cost:
    hits, rows = plan["args"].get("DbHits", 0), plan["args"].get("Rows", 0)
    has_scanned = hits + rows > 0 and SCANS.search(plan["operatorType"]) is not None
    own = Cost(hits + plan["args"].get("AbandonedDbHits", 0), rows, int(has_scanned))
    children = [cost_of(child) for child in plan.get("children", [])]
    if plan["operatorType"].startswith("Fallback"):  # a transaction holds only the reads of the side that has won
        loser = 0 if plan["children"][1]["args"].get("Rows", 0) > 0 else 1
        children[loser] = children[loser]._replace(scans=0)
    return Cost(*map(sum, zip(own, *children, strict=True)))


class Meter:
    """Runs statements on the graph of the records, and leaves that graph unchanged."""

    def __init__(self, connection: bolt.Bolt, records: Records, timeout_ms: int) -> None:
        self.connection = connection
        self.timeout = {"tx_timeout": timeout_ms}
        self.measurements = 0
        # Samples depend on the ids. A write outside a transaction is tried for 2 ms first, which uses up some of them.
        for text in records.graph:
            if text.startswith(("CREATE", "CALL")):
                connection.run(text)
                continue
            connection.ask(bolt.BEGIN, {})
            connection.run(text)
            connection.ask(bolt.COMMIT)
        self.values = {name: connection.run(f"RETURN {text}")[0][0][0] for name, text in records.parameters.items()}

    def profile(self, text: str, parameters: dict[str, Any]) -> dict[str, Any]:
        plan: dict[str, Any]
        if WRITES.search(text):
            self.connection.ask(bolt.BEGIN, self.timeout)
            plan = self.connection.run(text, parameters)[1]["profile"]
            self.connection.ask(bolt.ROLLBACK)
        else:
            plan = self.connection.run(text, parameters, {**self.timeout, "mode": "r"})[1]["profile"]
        return plan

    def parameters_of(self, text: str, which: int) -> dict[str, Any]:
        return {name: self.values[name][which] for name in re.findall(r"\$(\w+)", text)}

    def cost(self, text: str, which: int) -> Cost:
        """The cost of the second run with one of SETS."""
        # Each measurement gets a plan of its own. A plan that has been fast before would run on an I/O thread, where
        # the clock decides whether the plan is corrected.
        self.measurements += 1
        text = f"PROFILE {text} // {self.measurements}"
        parameters = self.parameters_of(text, which)
        try:
            self.profile(text, parameters)
            return cost_of(self.profile(text, parameters))
        except bolt.Failure as failure:
            if re.search("TimedOut|Memory", str(failure)):
                return NO_END
            raise AssertionError(f"{text}: {failure.metadata['message']}") from failure

    def excesses(self, statement: Statement) -> list[str]:
        """A line for each set of parameters with which the statement breaks the law."""
        found = []
        for which, record in enumerate(statement.records):
            # The planner drops a sample that takes 50 ms, which a pause of the machine can bring about.
            if self.cost(statement.text, which).is_within(record):
                continue
            if not (cost := self.cost(statement.text, which)).is_within(record):
                took = "no end" if cost == NO_END else f"{cost} (hits, rows, scans)"
                found.append(f"{statement.kind}, {SETS[which]}: {took} instead of {record}: {statement.text}")
        return found


@contextlib.contextmanager
def meter(records: Records, program: pathlib.Path = PROGRAM, timeout_ms: int = 20_000) -> Iterator[Meter]:
    # With several threads, the work beyond a LIMIT would depend on the idle processors.
    with tempfile.TemporaryDirectory(prefix="graft-") as directory:
        server = Server.standalone(directory, query_threads=1)
        server.program = program
        with server:
            server.wait_serving()
            with bolt.Bolt((server.host, server.config["bolt_port"]), (5, 4), AUTH) as connection:
                yield Meter(connection, records, timeout_ms)


def draw(seed: int, count: int) -> Records:
    rng = random.Random(seed)
    shape = cost_workload.Shape.drawn(rng)
    drawn = cost_workload.statements(rng, count)
    statements = [Statement(kind, text, [NO_END] * len(SETS)) for kind, texts in drawn.items() for text in texts]
    return Records(cost_workload.graph(shape), cost_workload.parameters(shape), statements)


def lower(records: Records, program: pathlib.Path, timeout_ms: int) -> None:
    with meter(records, program, timeout_ms) as m:
        for statement in records.statements:
            statement.records = [record.lowest(m.cost(statement.text, i)) for i, record in enumerate(statement.records)]


def check(records: Records, program: pathlib.Path, timeout_ms: int) -> bool:
    with meter(records, program, timeout_ms) as m:
        excesses = [line for statement in records.statements for line in m.excesses(statement)]
    print(*excesses, f"{len(excesses)} of {len(SETS) * len(records.statements)} records are exceeded", sep="\n")
    return not excesses


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["check", "lower", "draw"])
    parser.add_argument("programs", nargs="*", type=pathlib.Path, default=[PROGRAM], help="builds of lgraph_server")
    parser.add_argument("--file", type=pathlib.Path, default=RECORDS)
    parser.add_argument("--timeout-ms", type=int, default=1000, help="the time limit of one run")
    parser.add_argument("--seed", type=int, default=1, help="for draw: chooses the graph and the statements")
    parser.add_argument("--count", type=int, default=2400, help="for draw: the number of statements to try")
    options = parser.parse_args()
    if options.command == "draw" and options.file.exists():
        parser.error(f"{options.file} exists, and new records would hide what has become dearer: name another --file")
    records = draw(options.seed, options.count) if options.command == "draw" else Records.read(options.file)
    if options.command == "check":
        return sum(not check(records, program.resolve(), options.timeout_ms) for program in options.programs)
    for program in options.programs:
        lower(records, program.resolve(), options.timeout_ms)
    if options.command == "draw":
        records.statements = [each for each in records.statements if max(each.records).hits <= MOST_HITS]
    records.write(options.file)
    return 0


if __name__ == "__main__":
    sys.exit(main())
