#!/usr/bin/env python3
"""Many tenants on three members that this program starts.

  .venv/bin/python bench/tenants.py [--tenants 2000] [--owner]

Prints each figure beside its target: the time to make the tenants from a template and to migrate them, the processor
time of the idle cluster over that with one tenant, the wait of a client's write while all nightly jobs run over its
usual wait, and the rate of linearizable reads on a follower over that of ordinary ones.
"""

import argparse
import os
import pathlib
import selectors
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from databases import processor_seconds

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster"), str(ROOT / "tests" / "drivers")]
from bolt import PULL, RUN, Bolt, framed  # type: ignore[attr-defined]  # that of the tests, not bench/bolt.py
from harness import AUTH, BUILD, Cluster, Server, wait_for

TEMPLATE = [
    "CREATE CONSTRAINT FOR (o:Order) REQUIRE o.id IS UNIQUE",
    "CREATE INDEX FOR (o:Order) ON (o.state)",
    "CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: duration('P1D')}",
    "UNWIND range(1, 100) AS i CREATE (:Order {id: i, state: 'open'}), (:Session {seen: datetime()})",
    "CALL apoc.trigger.add('stamp', 'UNWIND $createdNodes AS n SET n.created = timestamp()', {phase: 'before'})",
]
NIGHTLY = "CALL apoc.periodic.schedule('nightly', 'MATCH (o:Order) SET o.age = coalesce(o.age, 0) + 1', '{}')"
READ = "MATCH (o:Order {id: 7}) RETURN o.state"
OWNER = ("owner", "the owner's word")
READERS = 64
IDLE_SECONDS = 10


def connect(server: Server, auth: tuple[str, str] = AUTH) -> Bolt:
    return Bolt(server.address, (5, 4), auth)


def run(connection: Bolt, database: str, text: str) -> list[list[object]]:
    rows: list[list[object]] = connection.run(text, {}, {"db": database})[0]
    return rows


def seconds_of(work: Callable[[], object]) -> float:
    begun = time.perf_counter()
    work()
    return time.perf_counter() - begun


def in_all_tenants(leader: Server, text: str) -> str:
    uri = leader.bolt_uri.replace("bolt:", "neo4j:")
    command = [BUILD / "bin" / "lgraph_cli", "--uri", uri, "--format", "csv", "--databases", "tenant-*", text]
    environment = os.environ | {"GRAFT_PASSWORD": AUTH[1]}
    return subprocess.run(command, env=environment, check=True, capture_output=True, text=True).stdout


def make_template(leader: Server, with_owner: bool) -> None:
    with connect(leader) as admin:
        run(admin, "system", "CREATE DATABASE base")
        run(admin, "system", f'CREATE USER owner SET PASSWORD "{OWNER[1]}" CHANGE NOT REQUIRED')
        for text in ("CREATE ROLE owners", "GRANT ROLE owners TO owner"):
            run(admin, "system", text)
        for scope in ("DATABASE", "GRAPH"):
            run(admin, "system", f"GRANT ALL ON {scope} base TO owners")
    with connect(leader, OWNER if with_owner else AUTH) as author:
        for text in [*TEMPLATE, NIGHTLY.format("0 2 1 1 *")]:
            run(author, "base", text)


def idle_cost(cluster: Cluster) -> float:
    """Milliseconds of processor time in a second, for all members."""

    def total() -> float:
        return sum(processor_seconds(server.process.pid) for server in cluster.alive())

    costs = []
    for _ in range(IDLE_SECONDS):  # the median leaves out the checkpoint that follows the last writes
        before = total()
        time.sleep(1)
        costs.append(1000 * (total() - before))
    return statistics.median(costs)


def waits_until(connection: Bolt, is_over: Callable[[], bool]) -> list[float]:
    waits = []
    while not is_over():
        waits.append(1000 * seconds_of(lambda: run(connection, "default", "CREATE (:Click)")))
        time.sleep(0.005)
    return waits


def measure_nightly_jobs(leader: Server, connection: Bolt, tenants: int) -> None:
    start = int(time.time()) + 6 + tenants // 300
    clock = time.gmtime(start)
    in_all_tenants(leader, NIGHTLY.format(f"{clock.tm_sec} {clock.tm_min} {clock.tm_hour} * * *"))
    usual = waits_until(connection, lambda: time.time() >= start)
    # The wave is over when a sample of the tenants has run its jobs.
    last = [f"tenant-{number}" for number in range(0, tenants, 1 + tenants // 100)]

    def have_run() -> bool:
        while last and run(connection, last[-1], "MATCH (o:Order {id: 1}) RETURN o.age") == [[1]]:
            last.pop()
        return not last

    beside = waits_until(connection, have_run)
    print(f"all nightly jobs: {time.time() - start:.1f} s")
    for name, pick in ("mean", statistics.mean), ("p99", lambda waits: sorted(waits)[len(waits) * 99 // 100]):
        print(
            f"{name} wait of a write beside them: {pick(beside):.1f} ms, {pick(beside) / pick(usual):.1f} times the usual (5)"
        )
    ages = "MATCH (o:Order) RETURN DISTINCT o.age"
    wait_for(lambda: in_all_tenants(leader, ages).count(",1\n") == tenants, "each job has run once", interval=1)


def read_rate(follower: Server, database: str, seconds: float = 2) -> float:
    """Each client sends its next read when the last is answered. The answers are short, and come in one piece."""
    request = framed(RUN, READ, {}, {"db": database, "mode": "r"}) + framed(PULL, {"n": -1})
    clients = [connect(follower) for _ in range(READERS)]
    with selectors.DefaultSelector() as selector:
        for client in clients:
            selector.register(client.socket, selectors.EVENT_READ, client.socket)
            client.socket.sendall(request)
        end, answers = time.monotonic() + seconds, 0
        while time.monotonic() < end:
            for key, _ in selector.select(seconds):
                if b"open" in key.data.recv(1 << 16):
                    answers += 1
                    key.data.sendall(request)
    for client in clients:
        client.socket.close()
    return answers / seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--tenants", type=int, default=2000)
    parser.add_argument("--owner", action="store_true", help="the job and the trigger belong to an ordinary user")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-") as folder, Cluster(folder) as cluster:
        leader = cluster.leader()
        make_template(leader, arguments.owner)
        with connect(leader) as admin:

            def create(numbers: range) -> None:
                for number in numbers:
                    admin.run(
                        "CREATE DATABASE $name FROM TEMPLATE base", {"name": f"tenant-{number}"}, {"db": "system"}
                    )

            create(range(1))
            with_one = idle_cost(cluster)
            print(f"creating the tenants: {seconds_of(lambda: create(range(1, arguments.tenants))):.1f} s (30)")
            migration = seconds_of(lambda: in_all_tenants(leader, "CREATE INDEX FOR (o:Order) ON (o.day)"))
            print(f"a migration that adds an index: {migration:.1f} s (30)")
            with_all = idle_cost(cluster)
            print(f"idle: {with_all:.1f} ms a second, {with_all / with_one:.2f} times that of one tenant (1.5)")
            measure_nightly_jobs(leader, admin, arguments.tenants)
            run(admin, "system", "ALTER DATABASE `tenant-0` SET OPTION reads 'LINEARIZABLE' WAIT")
        follower = cluster.followers()[0]
        rounds = [(read_rate(follower, "tenant-0"), read_rate(follower, "base")) for _ in range(3)]
        linearizable, ordinary = map(statistics.median, zip(*rounds, strict=True))
        print(f"linearizable reads: {linearizable:.0f} a second, {linearizable / ordinary:.2f} of ordinary ones (0.7)")


if __name__ == "__main__":
    main()
