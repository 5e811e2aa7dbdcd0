#!/usr/bin/env python3
"""Measures everyday questions about paths, on a server that this program starts.

  bench/paths.py build/bin/lgraph_server [--neo4j bolt://127.0.0.1:7687,PID] [--scale 10] [--only REGEX]

Loads three graphs with about 100,000 relationships each. For each question it prints the processor time of a plain
Python loop and of each server, and checks their answers. Neo4j must run on this machine, without a login and with an
empty database, and has to accept CYPHER 25, which 5.26 does not. The exit status is 1 if an answer is wrong.
"""

import argparse
import gc
import itertools
import math
import random
import re
import statistics
import sys
import time
from contextlib import ExitStack
from typing import NamedTuple

import neo4j
from databases import own_server, processor_seconds
from path_graphs import Graph, components, roads, transfers
from path_questions import QUESTIONS, Question, Rows


class Server(NamedTuple):
    name: str
    driver: neo4j.Driver
    pid: int


def load(driver: neo4j.Driver, graph: Graph) -> None:
    label, (first, second) = graph.label, graph.keys
    driver.execute_query(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")
    for ids in itertools.batched(range(graph.size), 50_000, strict=False):
        driver.execute_query(f"UNWIND $ids AS id CREATE (:{label} {{id: id}})", ids=list(ids))
    for other, members in graph.labelled.items():
        driver.execute_query(f"MATCH (n:{label}) WHERE n.id IN $ids SET n:{other}", ids=sorted(members))
    for links in itertools.batched(graph.links, 25_000, strict=False):
        driver.execute_query(
            f"UNWIND $links AS l MATCH (a:{label} {{id: l[0]}}) MATCH (b:{label} {{id: l[1]}}) "
            f"CREATE (a)-[:{graph.kind} {{{first}: l[2], {second}: l[3]}}]->(b)",
            links=[list(link) for link in links],
        )


def agree(given: Rows, expected: Rows) -> bool:
    if len(given) != len(expected):
        return False
    cells = zip(itertools.chain(*sorted(given)), itertools.chain(*sorted(expected)), strict=True)
    return all(a == b or (isinstance(b, float) and math.isclose(a, b, rel_tol=1e-9)) for a, b in cells)


def ask(server: Server, question: Question, graph: Graph, expected: Rows, timeout: float) -> float | str:
    """The seconds of the second run, or the reason why there is no answer."""
    statement = neo4j.Query("CYPHER 25 " + question.statement, timeout=timeout)
    with server.driver.session(notifications_min_severity="OFF") as session:
        for _ in range(2):
            before = processor_seconds(server.pid)
            try:
                given = [tuple(record) for record in session.run(statement, graph.parameters)]
            except neo4j.exceptions.Neo4jError as error:
                if "TimedOut" in str(error.code):
                    return "timeout"
                print(f"{server.name}, {question.name}: {error.message}", file=sys.stderr)
                return "error"
            seconds = processor_seconds(server.pid) - before
    return seconds if agree(given, expected) else "WRONG"


def measure(servers: list[Server], questions: list[Question], graphs: dict[str, Graph], timeout: float) -> bool:
    ratios: dict[str, list[float]] = {server.name: [] for server in servers}
    outcomes = []
    print(f"{'processor time in ms':24}{'loop':>9}" + "".join(f"{server.name:>9}" for server in servers))
    for question in questions:
        before = time.process_time()
        expected = question.loop(graphs[question.label])
        loop = time.process_time() - before
        line = f"{question.name:24}{loop * 1000:9.1f}"
        for server in servers:
            outcome = ask(server, question, graphs[question.label], expected, timeout)
            line += f"{outcome:>9}" if isinstance(outcome, str) else f"{outcome * 1000:9.1f}"
            ratios[server.name].append((timeout if isinstance(outcome, str) else outcome) / loop)
            outcomes.append(outcome)
        print(line, flush=True)
    means = "".join(f"{statistics.geometric_mean(each):9.2f}" for each in ratios.values())
    print(f"{'geometric mean over the loop':33}{means}   (no answer counts as {timeout:g} s)")
    return "WRONG" not in outcomes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--neo4j", metavar="URI,PID")
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", default="", metavar="REGEX")
    parser.add_argument("--timeout", type=float, default=3, help="in seconds, for each statement")
    arguments = parser.parse_args()
    questions = [question for question in QUESTIONS if re.search(arguments.only, question.name)]
    makers = {"Part": components, "Account": transfers, "Town": roads}
    labels = sorted({question.label for question in questions})
    graphs = {label: makers[label](random.Random(arguments.seed), arguments.scale) for label in labels}
    gc.disable()  # the loops would otherwise pay for scanning the graphs
    with ExitStack() as stack:
        servers = [Server("Graft", *stack.enter_context(own_server(arguments.program)))]
        if arguments.neo4j:
            uri, pid = arguments.neo4j.split(",")
            servers.append(Server("Neo4j", stack.enter_context(neo4j.GraphDatabase.driver(uri)), int(pid)))
        for server, graph in itertools.product(servers, graphs.values()):
            load(server.driver, graph)
        return 0 if measure(servers, questions, graphs, arguments.timeout) else 1


if __name__ == "__main__":
    sys.exit(main())
