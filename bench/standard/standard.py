"""Standard workloads on Graft and its peers, in turn. These are not audited LDBC results. See bench/README.md."""

import argparse
import json
import pickle
import re
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

import plans
from measurement import Result, measure
from report import report
from suites import SUITES
from systems import SYSTEMS, BoltServer, Graft, System
from workload import Query, Workload


def absolute(text: str) -> Path:
    return Path(text).expanduser().resolve()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--suites", nargs="+", choices=SUITES, default=list(SUITES))
    add("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    add("--only", default=".*", help="a regular expression for the whole names of the queries to run")
    add("--scale", type=float, default=1, help="multiplies the size of the graphs")
    add("--limit", type=float, default=10, help="CPU seconds for the first round of a query")
    add("--work", type=absolute, help="a folder that keeps data, stores and results for later runs")
    add("--neo4j-home", type=absolute, help="an unpacked Neo4j, with lib/ and plugins/")
    falkordb = Path(__file__).resolve().parents[2] / "build/falkordb"
    add("--falkordb", type=absolute, default=falkordb, help="the folder given to install-falkordb")
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--plan", choices=["EXPLAIN", "PROFILE"], help="print plans instead of measuring")
    mode("--estimates", action="store_true", help="check Graft's row estimates instead of measuring")
    options = parser.parse_args()
    if options.scale < 0.05:
        parser.error("--scale must be at least 0.05: smaller graphs have too few candidates for the parameters")
    if not (Graft.programs / "lgraph_import").exists():
        parser.error(f"{Graft.programs} has no programs: run `make programs`, or set GRAFT_BUILD")
    return options


def workloads(options: argparse.Namespace) -> Iterator[tuple[str, Workload, list[Query]]]:
    """Yields the name, the workload and the chosen queries of each suite that can run."""
    for name in options.suites:
        suite = SUITES[name]
        if remedies := [repository.remedy() for repository in suite.repositories if not repository.clone()]:
            print(f"Skipped the suite {name}: {', and '.join(remedies)}.")
            continue
        cache = options.work / f"{name}-{options.scale:g}/workload.pickle"
        if not cache.exists():
            cache.parent.mkdir(parents=True, exist_ok=True)
            cache.write_bytes(pickle.dumps(suite.generate(cache.parent, options.scale)))
        workload = pickle.loads(cache.read_bytes())
        if queries := [query for query in workload.queries if re.fullmatch(options.only, query.name)]:
            print("{}: {nodes:,} nodes, {relationships:,} relationships".format(name, **workload.counts), flush=True)
            yield name, workload, queries
        else:
            print(f"Skipped the suite {name}: no query matches --only.")


def runnable_systems(suite: str, workload: Workload, options: argparse.Namespace) -> Iterator[System]:
    for name in ("graft", *SUITES[suite].peers):
        if name in options.systems:
            system = SYSTEMS[name](workload, options)
            if remedy := system.missing():
                print(f"Skipped {name}: {remedy}.")
            else:
                yield system


def compare(suite: str, workload: Workload, queries: list[Query], options: argparse.Namespace) -> bool:
    files = {name: workload.folder / f"{name}.json" for name in ("graft", *SUITES[suite].peers)}
    results: dict[str, dict[str, Result]] = {}
    for name, file in files.items():
        saved = json.loads(file.read_text()) if file.exists() else {}
        results[name] = {query: Result(**fields) for query, fields in saved.items()}
    earlier = {name for name in results if results[name]}
    for system in runnable_systems(suite, workload, options):
        with system:
            results[system.name] |= measure(system, queries, options.limit)
        files[system.name].write_text(json.dumps(results[system.name], default=asdict))
        earlier.discard(system.name)
    if earlier:
        print(f"The figures of {' and '.join(sorted(earlier))} come from an earlier run.")
    return report(suite, [query.name for query in queries], {name: found for name, found in results.items() if found})


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # unwinds, so that the servers are stopped
    print("These are not audited LDBC benchmark results.")
    passed = True
    all_grades: Counter[str] = Counter()
    with tempfile.TemporaryDirectory(prefix="graft-bench-") as scratch:
        options.work = options.work or Path(scratch)
        for suite, workload, queries in workloads(options):
            if options.estimates:
                with Graft(workload, options) as graft:
                    grades = plans.check_estimates(graft, queries)
                plans.print_grades(suite, grades)
                all_grades += grades
            elif options.plan:
                for system in runnable_systems(suite, workload, options):
                    if isinstance(system, BoltServer):
                        with system:
                            plans.print_plans(system, queries, options.plan)
            else:
                passed &= compare(suite, workload, queries, options)
    if all_grades:
        plans.print_grades("all suites", all_grades)
    return 0 if passed and not all_grades["failed"] else 1


if __name__ == "__main__":
    sys.exit(main())
