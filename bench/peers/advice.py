"""Measures the cost of statement statistics, and a service's speed with the advised indexes. See bench/README.md."""

import argparse
import statistics
import tempfile
from contextlib import ExitStack
from pathlib import Path

from loaded_servers import Target
from service import Side, start_graft
from service_steps import SCHEMA, Step, each_once, steps

# isort: split
from harness import BUILD, Server  # loaded_servers has put its folder on the path

TRAFFIC = ("small writes", "feed", "suggest", "like a star", "take a job")


def point_reads(folder: Path, rounds: int) -> None:
    """Several servers of each kind, since two equal ones differ by more than statistics cost."""
    with ExitStack() as stack:
        targets: list[tuple[bool, Target]] = []
        for number, counts in enumerate((True, False, False, True, True, False)):
            server = stack.enter_context(Server.standalone(folder / str(number), statement_statistics=counts))
            target = Target(str(number), server.wait_serving().address, [server.process.pid])
            targets.append((counts, stack.enter_context(target.filled(100_000))))
        ratios = []
        for _ in range(rounds):
            costs = {True: 0.0, False: 0.0}
            for counts, target in targets:
                turn = target.turn("read", 8, 0.5)
                costs[counts] += turn.cpu_seconds / turn.operations
            ratios.append(costs[True] / costs[False])
            targets.reverse()
        low, median, high = statistics.quantiles(ratios)
        print(f"a point read with statistics, over one without: {median:.3f} (quartiles {low:.3f} and {high:.3f})")


def drop_indexes(target: Target) -> None:
    with target.driver() as driver:
        for kind, show in (("CONSTRAINT", "SHOW CONSTRAINTS"), ("INDEX", "SHOW RANGE INDEXES")):
            for record in driver.execute_query(show).records:
                driver.execute_query(f"DROP {kind} `{record['name']}`")


def follow_advice(target: Target) -> None:
    with target.driver() as driver:
        for record in driver.execute_query("CALL db.stats.indexAdvice()").records:
            print(record["createStatement"])
            driver.execute_query(record["createStatement"])
        driver.execute_query("CALL db.awaitIndexes(60)")


def advised_service(folder: Path, options: argparse.Namespace) -> None:
    """The first server keeps the service's indexes. The second loses them, and later gets the advised ones."""
    with ExitStack() as stack:
        kept, advised = (Side(start_graft(stack, name, folder, 1)) for name in ("kept", "advised"))
        all_steps = list(steps(options.users))
        traffic = [step for step in all_steps if step.name in TRAFFIC]

        def cost(side: Side, work: list[Step]) -> float:
            measures = [side.take(step, options) for step in work]
            if error := max(measure.tally.error for measure in measures):
                raise SystemExit(f"A step has failed on {side.target.name}: {error}")
            return sum(measure.cpu_s for measure in measures)

        for side in kept, advised:
            cost(side, [Step("schema", each_once(*SCHEMA)), *(step for step in all_steps if step.loads)])
        drop_indexes(advised.target)
        print(f"traffic without indexes, over that with them: {cost(advised, traffic) / cost(kept, traffic):.2f}")
        follow_advice(advised.target)
        print(f"with the advised indexes: {cost(advised, traffic) / cost(kept, traffic):.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=["reads", "advice"])
    parser.add_argument("--rounds", type=int, default=20, help="of point reads")
    parser.add_argument("--users", type=int, default=20_000)
    parser.add_argument("--limit", type=float, default=600, metavar="SECONDS", help="of one step")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-bench-", dir=BUILD) as folder:
        if options.only != "advice":
            point_reads(Path(folder), options.rounds)
        if options.only != "reads":
            advised_service(Path(folder), options)


if __name__ == "__main__":
    main()
