"""Prints query plans, and compares the planner's row estimates with the rows that PROFILE counts."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

import neo4j
from systems import BoltServer
from workload import Query

Plan = dict[str, Any]


def plan_of(server: BoltServer, query: Query, mode: str) -> Plan | None:
    """Uses the first set of parameters. Prints the error and returns None if the statement fails or times out."""
    statement = neo4j.Query(f"{mode} {query.text}", timeout=4 * server.options.limit)
    try:
        if query.before:
            server.ask(query.before, {})
        result = server.session.run(statement, query.parameters[0])
        list(result)  # consume() alone would discard the rows, and might end the statement early
        summary = result.consume()
    except neo4j.exceptions.Neo4jError as error:
        print(f"{query.name} failed: {error.message}")
        return None
    return summary.profile or summary.plan


def operator_of(plan: Plan) -> str:
    return plan["operatorType"].split("@")[0]


def print_plan(plan: Plan, depth: int = 0) -> None:
    arguments = plan["args"]
    figures = f"{plan.get('rows', ''):>10}{arguments.get('EstimatedRows', 0):>12.0f}{plan.get('time', 0) / 1e6:>9.1f}"
    print(f"{figures}  {'| ' * depth}{operator_of(plan)} {' '.join(arguments.get('Details', '').split())[:170]}")
    for i, child in reversed(list(enumerate(plan.get("children", [])))):
        print_plan(child, depth + i)


def print_plans(server: BoltServer, queries: list[Query], mode: str) -> None:
    for query in queries:
        print(f"{query.name} on {server.name} {query.parameters[0]}\n{'rows':>10}{'estimated':>12}{'ms':>9}")
        if plan := plan_of(server, query, mode):
            print_plan(plan)


def grade_estimates(plan: Plan, runs: int | None = 1) -> Iterator[str]:
    """Yields a grade for each operator. An estimate is for one run; `runs` is None if their number is unknown."""
    if runs is None:
        yield "unknown"
    elif runs == 0:
        yield "never ran"
    else:
        ratio = max(plan["args"]["EstimatedRows"], 1) / max(plan["rows"] / runs, 1)
        yield "close" if 0.1 <= ratio <= 10 else "far"
    operator, children = operator_of(plan), plan.get("children", [])
    for i, child in enumerate(children):
        if operator in ("Memoize", "SubqueryJoin") and runs != 0:
            yield from grade_estimates(child, None)
        elif i == 1 and operator.endswith(("Apply", "Foreach")):
            yield from grade_estimates(child, children[0]["rows"])
        else:
            yield from grade_estimates(child, runs)


def print_grades(name: str, grades: Counter[str]) -> None:
    close, graded = grades["close"], grades["close"] + grades["far"]
    print(
        f"{name:16}{close / max(graded, 1):7.1%} within a factor of ten ({close} of {graded} operators); left out: "
        f"{grades['never ran']} never ran, {grades['unknown']} with unknown runs"
        + (f", {grades['failed']} failed statements" if grades["failed"] else ""),
        flush=True,
    )


def check_estimates(server: BoltServer, queries: list[Query]) -> Counter[str]:
    total: Counter[str] = Counter()
    for query in queries:
        if not query.writes:
            plan = plan_of(server, query, "PROFILE")
            grades = Counter(grade_estimates(plan) if plan else ["failed"])
            print_grades(query.name, grades)
            total += grades
    return total
