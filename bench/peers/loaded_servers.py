"""Starts the servers of short.py, and measures the cost of one turn of load."""

import os
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import neo4j

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/cluster"))
from harness import AUTH, BUILD, free_ports, wait_for

GENERATOR = BUILD / "bin/bench_load"
SYSTEM_CALLS = ["futex", "epoll_pwait", "epoll_ctl", "read", "write", "recvfrom", "sendto", "sendmsg", "fdatasync"]
SYSTEM_CALLS += ["epoll_wait"] if os.uname().machine == "x86_64" else []
NODES_CREATED = {"read": 0, "put": 1, "create": 1, "unwind": 1000}  # by one operation


def cpu_seconds(pids: list[int]) -> float:
    stats = (Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def thread_switches(pids: list[int]) -> int:
    """Voluntary or not, of the threads that exist at this moment."""
    total = 0
    for status in (path for pid in pids for path in Path(f"/proc/{pid}/task").glob("*/status")):
        try:
            total += sum(int(line.split()[1]) for line in status.read_text().splitlines() if "ctxt_switches" in line)
        except OSError:
            continue  # the thread has ended
    return total


@dataclass
class Turn:
    operations: int
    seconds: float
    cpu_seconds: float  # of all the server's processes
    switches: int
    generator_cpu_seconds: float


@dataclass
class Target:
    """A server, or the leader of a cluster with the processes of all members."""

    name: str
    address: tuple[str, int]
    pids: list[int]
    auth: tuple[str, str] = AUTH
    nodes: int = 0  # to read; their ids begin at 0
    created: int = 0

    def turn(self, workload: str, clients: int, seconds: float) -> Turn:
        number = self.nodes if workload == "read" else 1 + self.nodes + self.created
        host, port = self.address
        command = [GENERATOR, workload, socket.gethostbyname(host), *map(str, (port, clients, seconds, number))]
        login = {**os.environ, "BOLT_USER": self.auth[0], "BOLT_PASSWORD": self.auth[1]}
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=login) as load:
            assert load.stdin and load.stdout
            result = []
            if load.stdout.readline():
                cpu, switches, own = cpu_seconds(self.pids), thread_switches(self.pids), cpu_seconds([load.pid])
                print("go", file=load.stdin, flush=True)
                result = load.stdout.readline().split()
            if not result:
                raise SystemExit(f"The workload {workload} has failed on {self.name}.")
            turn = Turn(
                int(result[0]),
                float(result[1]),
                cpu_seconds(self.pids) - cpu,
                thread_switches(self.pids) - switches,
                cpu_seconds([load.pid]) - own,
            )
        self.created += turn.operations * NODES_CREATED[workload]
        return turn

    def driver(self, scheme: str = "bolt") -> neo4j.Driver:
        uri = "{}://{}:{}".format(scheme, *self.address)
        return neo4j.GraphDatabase.driver(uri, auth=self.auth, notifications_min_severity="OFF")

    @contextmanager
    def filled(self, nodes: int, clean_up: bool = False) -> Iterator[Target]:
        """Gives a Bolt server nodes with a unique id. At the end it must have each node that it has acknowledged."""
        self.nodes = nodes
        count = "MATCH (n:ShortBench) RETURN count(n)"
        with self.driver() as driver, driver.session() as session:
            if session.run(count).value() != [0]:
                raise SystemExit(
                    f"{self.name} has nodes with the label ShortBench: delete them, or use another server."
                )
            try:
                unique = "CREATE CONSTRAINT short_bench IF NOT EXISTS FOR (n:ShortBench) REQUIRE n.id IS UNIQUE"
                session.run(unique).consume()
                fill = "UNWIND range(0, $n - 1) AS id CALL { WITH id CREATE (:ShortBench {id: id, age: id % 90}) }"
                session.run(f"{fill} IN TRANSACTIONS", n=nodes).consume()
                yield self
                if (found := session.run(count).value()) != [nodes + self.created]:
                    raise SystemExit(f"{self.name} has {found[0]} nodes, but acknowledged {nodes + self.created}.")
            finally:
                if clean_up:
                    session.run("DROP CONSTRAINT short_bench IF EXISTS").consume()
                    session.run("MATCH (n:ShortBench) CALL { WITH n DELETE n } IN TRANSACTIONS").consume()


def end(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


@contextmanager
def etcd_cluster(program: str, folder: Path) -> Iterator[Target]:
    """Three members on loopback, with their default settings."""
    clients, peers = free_ports("127.0.0.1", 3), [f"http://127.0.0.1:{port}" for port in free_ports("127.0.0.1", 3)]
    members = ",".join(f"m{i}={peer}" for i, peer in enumerate(peers))
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def leads(port: int) -> bool:
        with direct.open(f"http://127.0.0.1:{port}/metrics", timeout=5) as page:
            return b"\netcd_server_is_leader 1" in page.read()

    with ExitStack() as stack:
        log, pids = stack.enter_context((folder / "etcd.txt").open("wb")), []
        for i, (port, peer) in enumerate(zip(clients, peers, strict=True)):
            client = f"http://127.0.0.1:{port}"
            command = [program, f"--name=m{i}", f"--data-dir={folder}/etcd{i}", f"--initial-cluster={members}"]
            command += [f"--listen-client-urls={client}", f"--advertise-client-urls={client}"]
            command += [f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
            process = subprocess.Popen(command, stdout=log, stderr=log)
            stack.callback(end, process)
            pids.append(process.pid)
        try:
            leader = wait_for(lambda: [port for port in clients if leads(port)], "etcd has a leader", interval=0.2)[0]
        except AssertionError as error:
            raise SystemExit(f"{error}\n{(folder / 'etcd.txt').read_text()[-2000:]}") from None
        yield Target("etcd", ("127.0.0.1", leader), pids)


@contextmanager
def counted_system_calls(pids: list[int], report: Path) -> Iterator[dict[str, float]]:
    """Afterwards the dictionary has the calls of each kind that the processes made meanwhile, for each second."""
    events = {"all": "raw_syscalls:sys_enter"} | {name: f"syscalls:sys_enter_{name}" for name in SYSTEM_CALLS}
    command = ["perf", "stat", "-x,", "-o", str(report), "-e", ",".join(events.values())]
    command += ["-p", ",".join(map(str, pids)), "--", "sh", "-c", "echo counting; cat"]  # it counts until this ends
    rates: dict[str, float] = {}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as perf:
        assert perf.stdout and perf.stderr
        if not perf.stdout.readline():
            raise OSError(perf.stderr.read().decode())
        begun = time.monotonic()
        yield rates
        seconds = time.monotonic() - begun
        perf.communicate()
    rows = (line.split(",") for line in report.read_text().splitlines())
    counts = {row[2]: int(row[0]) for row in rows if row[0].isdigit()}
    rates.update({name: counts.get(event, 0) / seconds for name, event in events.items()})
