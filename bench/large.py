"""Three members with a large graph, on volumes that read like a cloud's default volume. See README.md."""

import argparse
import random
import re
import shutil
import subprocess
import time
import urllib.request
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import duckdb
import neo4j
from limited_member import BYTES_PER_SECOND, LimitedMember, uncache
from memory import repeating

# isort: split
from harness import AUTH, BUILD, Cluster, Server, wait_for

MB = 1_000_000
STEP_SECONDS = 40  # no client begins a statement after this time
LONGEST_SECONDS = 1800
ERRORS = (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError)
FOLLOW = """UNWIND $pairs AS pair MATCH (a:User {id: pair[0]}), (b:User {id: pair[1]})
            MERGE (a)-[:FOLLOWS {since: 0}]->(b)"""
USERS = "UNWIND $ids AS id MATCH (u:User {id: id}) "


def import_graph(folder: Path, users: int) -> None:
    """Each user follows ten others on average, and users with low ids have most followers."""
    tables = {
        "users": f"""SELECT i AS id, md5(i::text) AS token, (hash(i, 1) % 80)::int AS age,
                     'c' || hash(i, 2) % 200 AS country, md5('a' || i) || md5('b' || i) || md5('c' || i) AS bio
                     FROM range({users}) t(i)""",
        "follows": f"""SELECT (hash(i, 3) % {users})::bigint AS "from",
                       floor(pow(hash(i, 4) % 1000000007 / 1000000007, 2) * {users})::bigint AS "to",
                       (hash(i, 5) % 100000)::int AS since FROM range({10 * users}) t(i)""",
    }
    folder.mkdir(parents=True, exist_ok=True)
    for name, query in tables.items():
        duckdb.sql(query).write_parquet(str(folder / f"{name}.parquet"))
    files = ["--nodes", "User=users.parquet", "--relationships", "FOLLOWS=follows.parquet"]
    subprocess.run([BUILD / "bin/lgraph_import", "--to", "importing", *files], cwd=folder, check=True)
    for name in tables:
        (folder / f"{name}.parquet").unlink()
    (folder / "importing").rename(folder / "graph")


class Laboratory:
    def __init__(self, cluster: Cluster, users: int, memory_bytes: int | None) -> None:
        self.cluster, self.users, self.memory_bytes = cluster, users, memory_bytes
        self.members = {number: LimitedMember(server, memory_bytes) for number, server in cluster.servers.items()}
        self.driver = cluster.driver(initial_retry_delay=0.1, notifications_min_severity="OFF")
        self.repository = cluster.directory / "backups"

    def start(self, graph: Path) -> None:
        for member in self.members.values():
            shutil.copytree(graph, member.data)
            subprocess.run(["sync"], check=True)
            for path in member.data.rglob("pages.graft") if self.memory_bytes else []:
                uncache(path)  # cached pages would count against this process instead of the member
        self.cluster.start().wait_serving(LONGEST_SECONDS)
        self.driver.execute_query("CREATE DATABASE other WAIT", database_="system")
        self.settle()

    def run(self, statement: str, **parameters: Any) -> Any:
        with self.driver.session(database="default") as session:
            return session.run(statement, parameters).values()

    def ids(self, count: int) -> list[int]:
        return [random.randrange(self.users) for _ in range(count)]

    def follow(self, count: int) -> int:
        self.run(FOLLOW, pairs=[self.ids(2) for _ in range(count)])
        return count

    def set_texts(self) -> int:
        self.run(USERS + "SET u.bio = $text", ids=self.ids(5000), text=uuid.uuid4().hex)
        return 5000

    def leader(self) -> LimitedMember:
        return self.members[self.cluster.leader(120).node_id]

    def settle(self) -> None:
        """Waits up to a minute until the disks are idle."""

        def traffic() -> int:
            return sum(c["read_bytes"] + c["device_bytes"] for c in (m.counters() for m in self.members.values()))

        for _ in range(30):
            before = traffic()
            time.sleep(2)
            if traffic() - before < 3 * MB:
                return

    def await_caught_up(self, server: Server) -> None:
        def is_ready() -> bool:
            with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/health/ready") as answer:
                return bool(answer.status == 200)

        wait_for(is_ready, "the member is healthy", LONGEST_SECONDS, 0.5)

    def kill_during_load(self) -> str:
        """Kills the leader after ten seconds of a load, which goes on while that member restarts."""

        def load() -> None:
            self.driver.execute_query(FOLLOW, pairs=[self.ids(2) for _ in range(5000)], database_="default")

        with repeating(load):
            time.sleep(10)
            victim = self.cluster.leader()
            victim.kill()
            for path in self.members[victim.node_id].data.rglob("pages.graft"):
                uncache(path)  # as after a reboot
            begun = time.monotonic()
            self.await_caught_up(victim.start())
            return f"the killed member caught up after {time.monotonic() - begun:.0f} s"

    def replace_member(self) -> str:
        old = self.members.pop(self.cluster.followers()[0].node_id)
        old.remove()
        shutil.rmtree(old.data)
        self.cluster.leader().write(f"CALL db.bolt.removeRaftNode({old.server.node_id})")
        new = self.cluster.add(4, [self.cluster.peer(number) for number in [*self.members, 4]])
        self.members[4] = LimitedMember(new, self.memory_bytes)
        new.start()
        address = self.cluster.peer(4)
        self.cluster.leader().write("CALL db.bolt.addRaftNode(4, $ip, $bolt_port, $bolt_raft_port)", address)
        begun = time.monotonic()
        self.await_caught_up(new)
        return f"the new member caught up after {time.monotonic() - begun:.0f} s"

    def back_up(self) -> None:
        options = ["create", "--uri", self.cluster.leader().bolt_uri, "--to", str(self.repository)]
        subprocess.run([BUILD / "bin/lgraph_backup", *options], env={"GRAFT_PASSWORD": AUTH[1]}, check=True)

    def restore(self) -> None:
        machine = LimitedMember(self.cluster.make(5, []), self.memory_bytes)
        try:
            for path in filter(Path.is_file, self.repository.rglob("*")):
                uncache(path)
            program = machine.limited(BUILD / "bin/lgraph_backup")
            subprocess.run([program, "restore", self.repository, "--to", machine.data], check=True)
        finally:
            machine.remove()
            shutil.rmtree(machine.server.directory)

    def measure(self, name: str, step: Callable[[], Any]) -> None:
        if name.startswith("cold"):
            for member in self.members.values():
                member.evict()
            time.sleep(10)  # so that the members detect the empty page cache before the step begins
        waits = {"other": 0.0, "default": 0.0}

        def write_in(database: str) -> None:
            begun = time.monotonic()
            try:
                self.driver.execute_query("MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1", database_=database)
            except ERRORS as error:
                print(f"  a small write to {database} failed: {error}")
            waits[database] = max(waits[database], time.monotonic() - begun)
            time.sleep(0.1)

        leader = self.leader()
        term, before, begun = leader.server.raft_status()["term"], leader.counters(), time.monotonic()
        with repeating(lambda: write_in("other"), lambda: write_in("default")):
            try:
                outcome = step()
            except ERRORS as error:
                outcome = f"FAILED: {error}"
            seconds = time.monotonic() - begun
        self.cluster.wait_applied(LONGEST_SECONDS)
        lag = time.monotonic() - begun - seconds
        self.settle()
        used = leader.counters() - before
        faults = sum(used[f'graft_page_faults_total{{thread="{role}"}}'] for role in ("lane", "apply", "raft"))
        print(
            f"{name}: seconds={seconds:.1f} cpu={used['process_cpu_seconds_total']} reads={used['reads']}",
            f"read_mb={used['read_bytes'] // MB} writes={used['device_writes'] // 3}",
            f"written_mb={used['device_bytes'] // 3 // MB} shared_faults={faults} lag={lag:.1f}",
            f"other_wait={waits['other']:.2f} same_wait={waits['default']:.2f}",
            f"elections={self.leader().server.raft_status()['term'] - term} | {str(outcome or '')[:200]}",
            flush=True,
        )


def in_parallel(clients: int, calls: int, write: Callable[[], int]) -> str:
    begun = time.monotonic()
    with ThreadPoolExecutor(clients) as pool:
        done = sum(pool.map(lambda _: write() if time.monotonic() < begun + STEP_SECONDS else 0, range(calls)))
    return f"{done} changes, {done / (time.monotonic() - begun):.0f} a second"


def steps_of(lab: Laboratory) -> dict[str, Callable[[], Any]]:
    statements: dict[str, Callable[[], Any]] = {
        "text scan": lambda: lab.run("MATCH (u:User) WHERE u.bio CONTAINS 'abcde' RETURN count(*)"),
        "relationship scan": lambda: lab.run("MATCH (:User)-[f:FOLLOWS]->(u) WHERE f.since < 100 RETURN avg(u.age)"),
        "lookups": lambda: lab.run(USERS + "RETURN sum(size(u.bio) + u.age)", ids=lab.ids(1000)),
        "three hops": lambda: lab.run(USERS + "MATCH (u)-[:FOLLOWS*3]->(v) RETURN avg(v.age)", ids=[lab.users // 2]),
        "small writes": lambda: in_parallel(16, 5000, lambda: lab.follow(1)),
        "batches": lambda: in_parallel(2, 40, lambda: lab.follow(5000)),
        "properties": lambda: in_parallel(2, 40, lab.set_texts),
        "deletion": lambda: lab.run(USERS + "DETACH DELETE u", ids=lab.ids(1000)),
    }
    caches = ["limited"] if lab.memory_bytes else ["warm", "cold"]
    return {f"{cache} {name}": step for cache in caches for name, step in statements.items()} | {
        "failover and restart": lab.kill_during_load,
        "replace a member": lab.replace_member,
        "backup": lab.back_up,
        "restore the backup": lab.restore,
        "index build": lambda: (
            lab.run("CREATE INDEX FOR (u:User) ON (u.token)") + lab.run(f"CALL db.awaitIndexes({LONGEST_SECONDS})")
        ),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--work", type=Path, required=True, help="keeps the graph; needs 3.5 kB for each user")
    parser.add_argument("--users", type=int, default=10_000_000)
    parser.add_argument("--memory-share", type=float, help="limits each member to this share of the data's size")
    parser.add_argument("--only", default="", help="a regular expression for the names of steps")
    options = parser.parse_args()
    random.seed(1)
    folder = options.work.resolve() / str(options.users)
    if not (folder / "graph").exists():
        import_graph(folder, options.users)
    size = sum(path.stat().st_size for path in (folder / "graph").rglob("*"))
    print(f"{size // MB} MB of data, which a volume reads in {size / BYTES_PER_SECOND:.0f} s", flush=True)
    memory_bytes = int(size * options.memory_share) if options.memory_share else None
    shutil.rmtree(folder / "cluster", ignore_errors=True)
    keys: dict[str, Any] = {} if memory_bytes else {"memory_limit_mb": 2048}
    lab = Laboratory(Cluster(folder / "cluster", **keys), options.users, memory_bytes)
    try:
        lab.start(folder / "graph")
        for name, step in steps_of(lab).items():
            if re.search(options.only, name):
                lab.measure(name, step)
    finally:
        lab.driver.close()
        for member in lab.members.values():
            member.remove()
            shutil.rmtree(member.data, ignore_errors=True)
        shutil.rmtree(lab.repository, ignore_errors=True)


if __name__ == "__main__":
    main()
