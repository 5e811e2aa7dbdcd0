"""Short statements: Graft's replicated writes beside etcd's, and its reads and batches beside Neo4j's. See
bench/README.md."""

import argparse
import math
import os
import shutil
import statistics
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from loaded_servers import GENERATOR, Target, Turn, counted_system_calls, etcd_cluster

# isort: split
from harness import BUILD, Cluster, Server  # loaded_servers has put its folder on the path

PARTS = ("writes", "routing", "calls", "single")
Figure = tuple[str, Callable[[Turn], float]]
RATE: Figure = "a second", lambda turn: turn.operations / turn.seconds
CPU: Figure = "CPU for one, us", lambda turn: 1e6 * turn.cpu_seconds / turn.operations or math.nan
SWITCHES: Figure = "thread switches for one", lambda turn: turn.switches / turn.operations
GENERATOR_LOAD: Figure = "generator, % of a core", lambda turn: 100 * turn.generator_cpu_seconds / turn.seconds


def heading(title: str, names: list[str]) -> None:
    print(f"\n{title:48}" + "".join(f"{name:>10}" for name in names + ["ratio"] * (len(names) - 1)))


def row(title: str, values: list[float]) -> None:
    ratio = f"{values[0] / values[1]:10.3f}" if len(values) == 2 and values[1] else ""
    print(f"  {title:46}" + "".join(f"{value:10.1f}" for value in values) + ratio, flush=True)


def compare(title: str, sides: list[tuple[Target, str]], figures: list[Figure], options: argparse.Namespace) -> None:
    """sides: each with its workload. They take turns, since a disk's speed changes from one minute to the next."""
    heading(title, [target.name for target, _ in sides])
    for clients in options.clients:
        rounds = [
            [target.turn(work, clients, options.seconds) for target, work in sides] for _ in range(options.rounds)
        ]
        for name, figure in [*figures, GENERATOR_LOAD]:
            medians = [statistics.median(map(figure, turns)) for turns in zip(*rounds, strict=True)]
            row(f"{clients:3} at once: {name}", medians)


def routing(graft: Target, options: argparse.Namespace) -> None:
    """Both drivers end up at the leader, so the difference is the routing table."""
    times: dict[str, list[float]] = {"neo4j": [], "bolt": []}
    with graft.driver("neo4j") as routed, graft.driver("bolt") as direct:
        deadline, number = time.monotonic() + 2 * options.seconds * options.rounds, 0
        while time.monotonic() < deadline:
            number = (number + 1) % graft.nodes
            for scheme, driver in ("neo4j", routed), ("bolt", direct):
                begun = time.perf_counter()
                read = "MATCH (n:ShortBench {id: $id}) RETURN n.age"
                records = driver.execute_query(read, id=number, database_="default").records
                times[scheme].append(time.perf_counter() - begun)
                assert records[0][0] == number % 90
    heading("execute_query of a point read, three members", ["neo4j://", "bolt://"])
    row("mean, us", [1e6 * statistics.mean(each[1:] or each) for each in times.values()])  # without the login
    row("median, us", [1e6 * statistics.median(each) for each in times.values()])


def system_calls(sides: list[tuple[Target, str]], folder: Path, seconds: float) -> None:
    """Counts system calls, minus the calls that idle members make in the same time."""
    counts = []
    for target, workload in sides:
        try:
            with counted_system_calls(target.pids, folder / "calls.txt") as idle:
                time.sleep(seconds)
            with counted_system_calls(target.pids, folder / "calls.txt") as busy:
                begun = time.monotonic()
                writes = target.turn(workload, 1, seconds).operations
                took = time.monotonic() - begun
        except OSError as error:
            print(f"\nSystem calls are left out, since they need perf and the right to use tracepoints: {error}")
            return
        counts.append({name: max(0, rate - idle[name]) * took / writes for name, rate in busy.items()})
    heading("system calls of all members for one write", [target.name for target, _ in sides])
    for name in counts[0]:
        row(name, [each[name] for each in counts])


def three_members(folder: Path, options: argparse.Namespace) -> None:
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(folder / "cluster"))
        graft = Target("graft", cluster.leader().address, [server.process.pid for server in cluster.alive()])
        sides = [(stack.enter_context(graft.filled(options.nodes)), "create")]
        if "routing" in options.only:
            routing(graft, options)
        if not options.etcd:
            print("\netcd is left out: install it (Debian: etcd-server), or give --etcd.")
        elif {"writes", "calls"} & set(options.only):
            sides.append((stack.enter_context(etcd_cluster(options.etcd, folder)), "put"))
        if "writes" in options.only:
            for target, workload in sides:
                target.turn(workload, 8, min(1, options.seconds))
            compare("writes of 256 bytes, three members", sides, [RATE, CPU, SWITCHES], options)
        if "calls" in options.only:
            system_calls(sides, folder, options.seconds)


def single_server(folder: Path, options: argparse.Namespace) -> None:
    with ExitStack() as stack:
        server = stack.enter_context(Server.standalone(folder / "single")).wait_serving()
        targets = [stack.enter_context(Target("graft", server.address, [server.process.pid]).filled(options.nodes))]
        if options.neo4j:
            auth = os.environ.get("NEO4J_USERNAME", "neo4j"), os.environ.get("NEO4J_PASSWORD", "")
            peer = Target("neo4j", options.neo4j, [options.neo4j_pid] if options.neo4j_pid else [], auth)
            targets.append(stack.enter_context(peer.filled(options.nodes, clean_up=True)))
        else:
            print("\nNeo4j is left out: start one, and give --neo4j.")
        for workload, title in ("read", "point reads"), ("unwind", "UNWIND of 1,000 creates"):
            for target in targets:  # warm up, because a JVM compiles only code that runs often
                target.turn(workload, 8, options.warm_up if target.name == "neo4j" else min(1, options.seconds))
            compare(f"{title}, one server", [(target, workload) for target in targets], [RATE, CPU], options)


def address(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    if not host or not port.isdigit():
        raise argparse.ArgumentTypeError(f"{text} is not HOST:PORT")
    return host, int(port)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--clients", nargs="+", type=int, default=[1, 8, 64])
    parser.add_argument("--seconds", type=float, default=2, help="of one turn")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--nodes", type=int, default=100_000)
    parser.add_argument("--folder", type=Path, default=BUILD, help="on the disk to measure")
    parser.add_argument("--etcd", default=shutil.which("etcd"), metavar="PROGRAM")
    parser.add_argument("--neo4j", type=address, metavar="HOST:PORT", help="logs in with NEO4J_PASSWORD")
    parser.add_argument("--neo4j-pid", type=int, metavar="PID", help="for its processor time")
    parser.add_argument("--warm-up", type=float, default=20, metavar="SECONDS", help="of Neo4j, for each workload")
    options = parser.parse_args()
    if min(*options.clients, options.seconds, options.rounds, options.nodes) <= 0:
        parser.error("--clients, --seconds, --rounds and --nodes must be above 0")
    if options.etcd and not shutil.which(options.etcd):
        parser.error(f"{options.etcd} is not a program")
    return options


def main() -> None:
    options = parse_options()
    if not GENERATOR.exists():
        raise SystemExit(f"{GENERATOR} is missing: run cmake --build build --target bench_load")
    with tempfile.TemporaryDirectory(prefix="graft-bench-", dir=options.folder) as folder:
        if set(options.only) - {"single"}:
            three_members(Path(folder), options)
        if "single" in options.only:
            single_server(Path(folder), options)


if __name__ == "__main__":
    main()
