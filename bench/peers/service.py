"""A service's life in managed transactions: parallel loading, traffic, and upkeep beside traffic. See bench/README.md."""

import argparse
import logging
import multiprocessing
import os
import statistics
import tempfile
import time
from concurrent.futures import Future, ProcessPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import neo4j
from loaded_servers import Target, cpu_seconds
from service_steps import SCHEMA, SMALL_WRITES, Data, Step, Work, each_once, steps
from short import address

# isort: split
from harness import BUILD, Cluster, Server  # loaded_servers has put its folder on the path

PAUSE_S = 0.01  # between the small writes beside a step
IDLE_FACTOR = 1.5  # a small write may take this many times as long as the step on an idle graph
TICK_S = 0.01  # the least processor time that the system reports
FORK = multiprocessing.get_context("fork")
# The clients' processes inherit these.
traffic_runs, step_is_over = FORK.Event(), FORK.Event()
current_work: list[Work] = []


@dataclass
class Tally:
    """The clients' observations."""

    seconds: float = 0
    retries: int = 0
    slowest_s: float = 0
    error: str = ""


class ManagedClient:
    def __init__(self, session: neo4j.Session, number: int, clients: int, limit_s: float) -> None:
        self.session, self.number, self.clients, self.limit_s = session, number, clients, limit_s
        self.deadline = time.monotonic() + limit_s
        self.tally = Tally()

    def run(self, statement: str, **parameters: Any) -> list[list[Any]]:
        attempts, begun = 0, time.monotonic()
        if begun > self.deadline:
            raise TimeoutError

        @neo4j.unit_of_work(timeout=self.limit_s)
        def attempt(transaction: neo4j.ManagedTransaction) -> list[list[Any]]:
            nonlocal attempts
            self.tally.retries += attempts > 0
            attempts += 1
            return transaction.run(statement, parameters).values()

        try:
            return self.session.execute_write(attempt)
        finally:
            self.tally.slowest_s = max(self.tally.slowest_s, time.monotonic() - begun)


def small_writes(client: ManagedClient, users: int) -> None:
    data = Data(users, None)
    while not step_is_over.wait(PAUSE_S):
        client.run(data.random.choice(SMALL_WRITES), **data.pair())
        traffic_runs.set()


def run_client(target: Target, number: int | None, clients: int, options: argparse.Namespace) -> Tally:
    """number: None for the client that makes the small writes."""
    with target.driver("neo4j") as driver, driver.session(database="neo4j") as session:
        client = ManagedClient(session, number or 0, clients, options.limit * (2 if number is None else 1))
        begun = time.monotonic()
        try:
            session.execute_write(lambda transaction: transaction.run("RETURN 1").consume())  # the login does not count
            begun = time.monotonic()
            small_writes(client, options.users) if number is None else current_work[0](client)
        except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError, TimeoutError) as error:
            client.tally.error = (getattr(error, "code", None) or type(error).__name__).rpartition(".")[2]
        client.tally.seconds = time.monotonic() - begun
    return client.tally


@dataclass
class Measure:
    cpu_s: float
    tally: Tally  # the time, retries and errors of all clients, and the slowest small write

    def __str__(self) -> str:
        tally = self.tally
        return f"{tally.seconds:9.2f}{self.cpu_s:8.2f}{tally.retries:8}{tally.slowest_s:8.2f} {tally.error:16.16}"


@dataclass
class Side:
    target: Target
    has_traffic: bool = True
    measures: dict[str, Measure] = field(default_factory=dict)

    def take(self, step: Step, options: argparse.Namespace) -> Measure:
        current_work[:] = [step.work]
        traffic_runs.clear()
        step_is_over.clear()
        with ProcessPoolExecutor(step.clients + 1, FORK) as pool:
            traffic: Future[Tally] | None = None
            if step.busy and self.has_traffic:
                traffic = pool.submit(run_client, self.target, None, 1, options)
                while not traffic_runs.wait(PAUSE_S) and not traffic.done():
                    pass
            cpu_s = cpu_seconds(self.target.pids)
            try:
                clients = [pool.submit(run_client, self.target, i, step.clients, options) for i in range(step.clients)]
                tallies = [client.result() for client in clients]
                seconds, cpu_s = max(t.seconds for t in tallies), cpu_seconds(self.target.pids) - cpu_s
            finally:
                step_is_over.set()
            tallies.append(traffic.result() if traffic else Tally())
        total = Tally(seconds, sum(t.retries for t in tallies), tallies[-1].slowest_s, max(t.error for t in tallies))
        return Measure(cpu_s, total)


def start_graft(stack: ExitStack, name: str, folder: Path, members: int, program: Path | None = None) -> Target:
    cluster = Cluster(folder / name, members) if members > 1 else None
    servers = list(cluster.servers.values()) if cluster else [Server.standalone(folder / name)]
    for server in servers:
        server.program = program or server.program
    leader = stack.enter_context(cluster).leader() if cluster else stack.enter_context(servers[0]).wait_serving()
    return Target(name, leader.address, [server.process.pid for server in servers])


def start_sides(stack: ExitStack, folder: Path, options: argparse.Namespace) -> dict[str, Side]:
    sides = [Side(start_graft(stack, "graft", folder, options.members))]
    if not options.no_idle:
        sides.append(Side(start_graft(stack, "idle", folder, options.members), has_traffic=False))
    if options.earlier:
        sides.append(Side(start_graft(stack, "earlier", folder, options.members, options.earlier)))
    if options.neo4j:
        auth = os.environ.get("NEO4J_USERNAME", "neo4j"), os.environ.get("NEO4J_PASSWORD", "")
        sides.append(Side(Target("neo4j", options.neo4j, [options.neo4j_pid] if options.neo4j_pid else [], auth)))
        with sides[-1].target.driver() as driver:
            if driver.execute_query("MATCH (n) RETURN n LIMIT 1").records:
                raise SystemExit("Neo4j is not empty, and the steps would change its data: use a new server.")
    else:
        print("Neo4j is left out: start an empty one, and give --neo4j.")
    return {side.target.name: side for side in sides}


def summary(sides: dict[str, Side]) -> None:
    busy = [side for side in sides.values() if side.has_traffic]

    def row(title: str, values: list[object]) -> None:
        print(f"{title:64}" + "".join(f"{value:>10}" for value in values))

    def bound(step: str) -> float:
        idle = IDLE_FACTOR * sides["idle"].measures[step].tally.seconds if "idle" in sides else 0
        return max(idle, sides["neo4j"].measures[step].tally.slowest_s if "neo4j" in sides else 0)

    print()
    row("", [side.target.name for side in busy])
    row("steps that fail", [sum(bool(m.tally.error) for m in side.measures.values()) for side in busy])
    row("retries that drivers see", [sum(m.tally.retries for m in side.measures.values()) for side in busy])
    own = sides["graft"].measures
    shares = {step: measure.tally.slowest_s / bound(step) for step, measure in own.items() if bound(step)}
    if shares:
        worst = max(shares, key=lambda step: shares[step])
        title = f"slowest small write, over Neo4j's or {IDLE_FACTOR} times the idle step"
        print(f"{title:64}{shares[worst]:10.2f} ({worst}; the target is 1 at most)")
    if "neo4j" in sides:
        theirs = sides["neo4j"].measures
        ratios = {step: max(own[step].cpu_s, TICK_S) / theirs[step].cpu_s for step in own if theirs[step].cpu_s}
        if ratios:
            row("CPU over Neo4j's, geometric mean", [f"{statistics.geometric_mean(ratios.values()):.2f}"])
            worst = max(ratios, key=lambda step: ratios[step])
            row(f"at worst ({worst})", [f"{ratios[worst]:.2f}"])
    if "small writes" in own and "earlier" in sides and (earlier := sides["earlier"].measures["small writes"].cpu_s):
        row("CPU of small writes, over the earlier program's", [f"{own['small writes'].cpu_s / earlier:.2f}"])


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=200_000)
    parser.add_argument("--only", nargs="+", default=[""], metavar="TEXT", help="steps with one of these in their name")
    parser.add_argument("--members", type=int, choices=[1, 3], default=1)
    parser.add_argument("--limit", type=float, default=600, metavar="SECONDS", help="of one step")
    parser.add_argument("--folder", type=Path, default=BUILD, help="on the disk to measure")
    parser.add_argument("--no-idle", action="store_true", help="leaves out the second Graft, which has no traffic")
    parser.add_argument("--earlier", type=Path, metavar="PROGRAM", help="the lgraph_server of another version")
    parser.add_argument("--neo4j", type=address, metavar="HOST:PORT", help="logs in with NEO4J_PASSWORD")
    parser.add_argument("--neo4j-pid", type=int, metavar="PID", help="for its processor time")
    options = parser.parse_args()
    if min(options.users, options.limit) <= 0:
        parser.error("--users and --limit must be above 0")
    return options


def main() -> None:
    options = parse_options()
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="graft-bench-", dir=options.folder))
        sides = start_sides(stack, Path(folder), options)
        for name, side in sides.items():
            if error := side.take(Step("schema", each_once(*SCHEMA)), options).tally.error:
                raise SystemExit(f"The schema cannot be created on {name}: {error}")
        print(" " * 20 + "".join(f"{name + ' s':>9}{'CPU':>8}{'retries':>8}{'beside':>8}{'':17}" for name in sides))
        for step in steps(options.users):
            if step.loads or any(text in step.name for text in options.only):
                for side in sides.values():
                    side.measures[step.name] = side.take(step, options)
                print(f"{step.name:20}" + "".join(str(side.measures[step.name]) for side in sides.values()), flush=True)
        summary(sides)


if __name__ == "__main__":
    main()
