#!/usr/bin/env python3
"""Measures applications' transactions on three members of Graft, and on a PostgreSQL primary with two standbys."""

import argparse
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "tests/cluster"), str(HERE.parents[1] / "tests/tools")]
from harness import AUTH, BUILD, Cluster, free_ports
from postgres import PROGRAMS

CLIENTS = BUILD / "bin/bench_transactions"
WORKLOADS = ["insert", "load-and-save", "transfer", "transfer-popular", "booking", "bank", "order", "counter"]
# A sequential scan of a small table would make every serializable transaction on that table conflict.
POSTGRES_SETTINGS = """
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
synchronous_standby_names = 'ANY 1 (*)'
shared_buffers = 256MB
enable_seqscan = off
jit = off
log_min_messages = fatal
"""


@dataclass
class System:
    uri: str
    pids: list[int]  # the leader or primary comes first


@dataclass
class Run:
    per_second: float
    retry_share: float
    bystander_ms: float
    cpu_us: list[dict[str, float]]  # for one transaction, by server and thread name

    def __str__(self) -> str:
        cpu_us = sum(sum(threads.values()) for threads in self.cpu_us)
        return f"{self.per_second:8.0f} {self.retry_share:8.1%} {cpu_us:8.0f} {self.bystander_ms:12.1f}"


@contextmanager
def graft() -> Iterator[System]:
    """A new cluster, which has learned nothing from an earlier workload."""
    with tempfile.TemporaryDirectory() as folder, Cluster(Path(folder)) as cluster:
        leader = cluster.leader()
        yield System(leader.bolt_uri.replace("bolt", "neo4j"), [s.process.pid for s in (leader, *cluster.followers())])


@contextmanager
def postgres(clients: int) -> Iterator[System]:
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:

        def run(program: str, *arguments: str) -> None:
            command = [f"{PROGRAMS}/{program}", *arguments]
            subprocess.run(command, cwd=folder, user=user, check=True, stdout=subprocess.DEVNULL)

        if user:
            shutil.chown(folder, user)
        ports = free_ports("127.0.0.1", 3)
        uri = f"postgresql://postgres@127.0.0.1:{ports[0]}/postgres"
        for port in ports:
            if port == ports[0]:
                run("initdb", f"-D{port}", "-Upostgres", "-Atrust")
                settings = f"{POSTGRES_SETTINGS}max_connections = {clients + 20}\n"
                Path(folder, f"{port}/postgresql.auto.conf").write_text(settings)
            else:
                run("pg_basebackup", f"-D{port}", f"-d{uri}", "--write-recovery-conf", "--checkpoint=fast")
            run("pg_ctl", "start", f"-D{port}", f"-l{port}.log", f"-o-p{port}")
            stack.callback(run, "pg_ctl", "stop", f"-D{port}", "-mimmediate")
        yield System(uri, [int(Path(folder, f"{port}/postmaster.pid").read_text().split()[0]) for port in ports])


def cpu_ns_by_thread_name(pid: int) -> Counter[str]:
    """Includes the child processes that are alive."""
    used: Counter[str] = Counter()
    with suppress(FileNotFoundError, ProcessLookupError):
        for thread in Path(f"/proc/{pid}/task").iterdir():
            name = re.sub(r"-\d+$", "", (thread / "comm").read_text().strip())
            used[name] += int((thread / "schedstat").read_text().split()[0])
            for child in (thread / "children").read_text().split():
                used += cpu_ns_by_thread_name(int(child))
    return used


def measure(system: System, workload: str, options: argparse.Namespace) -> Run:
    command = [str(CLIENTS), f"-clients={options.clients}", f"-pause={options.pause_ms}ms"]
    command += [f"-duration={options.seconds}s", system.uri, workload]
    login = {**os.environ, "BOLT_USER": AUTH[0], "BOLT_PASSWORD": AUTH[1]}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=login) as clients:
        assert clients.stdin and clients.stdout
        if line := clients.stdout.readline():
            time.sleep(1)  # the followers still apply the filling, which is not the workload's CPU time
            before = {pid: cpu_ns_by_thread_name(pid) for pid in system.pids}
            print("go", file=clients.stdin, flush=True)
            line = clients.stdout.readline()
            used = [cpu_ns_by_thread_name(pid) - before[pid] for pid in system.pids]
    if clients.returncode != 0:
        raise SystemExit(f"The workload {workload} has failed on {system.uri}.")
    figures = json.loads(line)
    return Run(
        figures["InTime"] / options.seconds,
        figures["Attempts"] / figures["Commits"] - 1,
        statistics.median(figures["BystanderMs"]),
        [{name: ns / 1000 / figures["Commits"] for name, ns in threads.most_common()} for threads in used],
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=WORKLOADS)
    parser.add_argument("--clients", type=int, default=32)
    parser.add_argument("--pause-ms", type=float, default=2, help="after each statement")
    parser.add_argument("--seconds", type=float, default=8, help="for each workload and system")
    parser.add_argument("--roles", action="store_true", help="also print the CPU time of each of Graft's roles")
    options = parser.parse_args()
    if PROGRAMS is None or shutil.which("go") is None:
        raise SystemExit("This benchmark needs Debian's package postgresql, and Go 1.27 or later.")
    subprocess.run(["go", "build", "-o", CLIENTS], cwd=HERE, check=True)

    ratios = {}
    print(f"{'':28} a second  retries   CPU µs bystander ms")
    with postgres(options.clients) as peer:
        for workload in options.only:
            with graft() as cluster:
                own = measure(cluster, workload, options)
            other = measure(peer, workload, options)
            ratios[workload] = own.per_second / max(other.per_second, 1 / options.seconds)
            print(f"{workload:17} Graft      {own}   ratio {ratios[workload]:.2f}")
            print(f"{'':17} PostgreSQL {other}", flush=True)
            for member, roles in zip(("leader", "follower"), own.cpu_us if options.roles else [], strict=False):
                print(f"{'':17} {member}, µs:", ", ".join(f"{role} {us:.0f}" for role, us in roles.items() if us >= 1))
    ratios.pop("counter", None)  # PostgreSQL spends that workload on retries
    if ratios:
        mean, worst = statistics.geometric_mean(ratios.values()), min(ratios.values())
        print(f"Graft over PostgreSQL, without counter: geometric mean {mean:.2f}, worst {worst:.2f}")


if __name__ == "__main__":
    main()
