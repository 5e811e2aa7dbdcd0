"""An application's ordinary load does not multiply a crash, and the quarantine spares unrelated statements."""

import contextlib
import itertools
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import neo4j
import pytest
from harness import Cluster, Server, wait_for
from test_containment import FAULTY, clear_quarantine, crashes, in_background, wait_ready

READ = "MATCH (p:P {k: $k}) RETURN graft.test.fault($kind, '', p.k)"
CRASH = {"k": 1, "kind": "null"}
FAULT = "MATCH (p:P) RETURN graft.test.fault('null', '', p.k) AS v"
ITERATE = 'CALL apoc.periodic.iterate("%s", "%s", {batchSize: 100})'
CLIENTS = 20


def wait_members_stored(cluster: Cluster) -> None:
    for server in cluster.servers.values():
        wait_for((server.directory / "data/members").exists, "the member has stored the list of members")


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path_factory.mktemp("loaded"))
    with in_background(*cluster.servers.values()):
        with cluster.driver() as driver:
            driver.execute_query("MERGE (:P {k: 1})")
        wait_members_stored(cluster)
        for server in cluster.servers.values():
            wait_for(lambda s=server: s.query("MATCH (p:P) RETURN p.k"), "the member has the node")
        yield cluster


@pytest.fixture
def members(shared: Cluster) -> Iterator[Cluster]:
    yield shared
    wait_ready(*shared.servers.values())
    clear_quarantine(*shared.servers.values())


@pytest.fixture
def alone(tmp_path: Path) -> Iterator[Server]:
    server = Server.standalone(tmp_path)
    with in_background(server):
        server.write("CREATE (:P {k: 1})")
        yield server


@contextlib.contextmanager
def working_pool(cluster: Cluster, name: str) -> Iterator[None]:
    """Clients that read, write and pause. Each commits before and after the block, and no acknowledged write is lost."""
    stop = threading.Event()
    commits: list[list[float]] = [[] for _ in range(CLIENTS)]

    def transact(tx: neo4j.ManagedTransaction, client: int) -> None:
        tx.run("MATCH (p:P) RETURN p.k").consume()
        stop.wait(client % 4 * 0.03)
        tx.run("CREATE (:Ack {name: $name, id: $id})", name=name, id=[client, len(commits[client])]).consume()

    def work(client: int) -> None:
        while not stop.wait(0.2):
            # The outcome of a commit at the moment of a crash is unknown.
            with (
                contextlib.suppress(neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError, OSError),
                driver.session(database="default") as session,
            ):
                session.execute_write(transact, client)
                commits[client].append(time.monotonic())

    def await_commits() -> None:
        since = time.monotonic()
        wait_for(lambda: all(times and times[-1] > since for times in commits), "every client commits", 90)

    with cluster.driver(initial_retry_delay=0.05) as driver:
        with ThreadPoolExecutor(CLIENTS) as pool:
            results = pool.map(work, range(CLIENTS))
            try:
                await_commits()
                yield
                await_commits()
            finally:
                stop.set()
            list(results)
        stored = driver.execute_query("MATCH (a:Ack {name: $name}) RETURN a.id", name=name).records
    assert {tuple(row[0]) for row in stored} >= {(c, i) for c in range(CLIENTS) for i in range(len(commits[c]))}
    gap = max(b - a for a, b in itertools.pairwise(sorted(itertools.chain(*commits))))
    print(f"{name}: the longest time without writes was {gap:.2f} s")


def wait_refused(send: Callable[[], object]) -> str:
    def refusal() -> str:
        with pytest.raises(neo4j.exceptions.DatabaseError, match="quarantined") as raised:
            send()
        return raised.value.message

    return wait_for(refusal, "the statement is refused", 90)


def test_twenty_clients_send_a_crashing_read(members: Cluster) -> None:
    servers = members.servers.values()
    before = [crashes(server) for server in servers]
    together = threading.Barrier(CLIENTS, timeout=90)

    def read(_: int) -> str:
        driver.execute_query(READ, k=1, kind="none", database_="default", routing_="r")
        together.wait()
        return wait_refused(lambda: driver.execute_query(READ, CRASH, database_="default", routing_="r"))

    with working_pool(members, "readers"), members.driver() as driver, ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(read, range(CLIENTS)))
    wait_ready(*servers)
    added = [crashes(server) - count for server, count in zip(servers, before, strict=True)]
    print(f"crashes of each member: {added}")
    assert max(added) == 1


@pytest.mark.parametrize("around", ["%s", 'CALL apoc.cypher.run("%s", {ms: $ms, k: $k, kind: $kind})'])
def test_a_warning_ends_running_statements(members: Cluster, around: str) -> None:
    first, *others = servers = list(members.servers.values())
    before = crashes(*servers)
    text = around % f"CALL apoc.util.sleep($ms) {READ}"
    running = "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery = $text"
    with ThreadPoolExecutor() as pool:
        sleepers = [pool.submit(server.query, text, {**CRASH, "ms": 90_000}) for server in others]
        for server in others:
            wait_for(lambda s=server: s.query(running, {"text": text}), "the statement runs")
        with pytest.raises(neo4j.exceptions.DriverError):
            first.query(text, {**CRASH, "ms": 0})
        for sleeper in sleepers:
            with pytest.raises(neo4j.exceptions.DatabaseError, match="quarantined"):
                sleeper.result(60)
    assert crashes(*servers) == before + 1


def test_crashes_in_two_databases_cover_all_databases(members: Cluster) -> None:
    servers = members.servers.values()
    before = crashes(*servers)
    tenants = [f"tenant{i}" for i in range(10)]
    with members.driver(initial_retry_delay=0.05) as driver:
        for name in tenants:
            driver.execute_query(f"CREATE DATABASE {name} IF NOT EXISTS WAIT", database_="system")
            driver.execute_query("MERGE (:P {k: 1})", database_=name)
        with working_pool(members, "tenants"):
            for name in tenants:
                message = wait_refused(lambda n=name: driver.execute_query(READ, CRASH, database_=n, routing_="r"))
                wait_ready(*servers)
        assert crashes(*servers) == before + 2 and "in all databases" in message
        listing = "CALL dbms.quarantine.list() YIELD database"
        wait_for(lambda: all(s.query(listing) == [{"database": None}] for s in servers), "one entry on each member")
        clear_quarantine(*servers)
        for name in tenants:
            assert driver.execute_query(READ, k=1, kind="none", database_=name).records[0][0] == 1


def test_one_server_with_more_databases_than_entries(alone: Server) -> None:
    tenants = [f"tenant{i}" for i in range(65)]
    with alone.driver() as driver:
        for name in tenants:
            driver.execute_query(f"CREATE DATABASE {name}", database_="system")
    for name in tenants:
        wait_refused(lambda n=name: alone.query("RETURN graft.test.fault('null', '', 0)", database=n))
    assert crashes(alone) == 2


@pytest.mark.slow  # the crashed member stays frozen for only 2 s, which a busy machine could miss
def test_a_frozen_member_refuses_the_calls_of_other_members(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    frozen, silent, _ = cluster.servers.values()
    frozen.program = FAULTY

    def accepts(port: str) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((frozen.host, frozen.config[port])) == 0

    with cluster, ThreadPoolExecutor() as pool:
        wait_members_stored(cluster)
        silent.signal(signal.SIGSTOP)
        pool.submit(frozen.query, "RETURN graft.test.fault('null', '', 0)")
        wait_for(lambda: not accepts("bolt_raft_port"), "the port for members is closed")
        assert accepts("bolt_port")
        silent.signal(signal.SIGCONT)


def job_states(server: Server) -> dict[str, str]:
    return {row["name"]: row["state"] for row in server.query("CALL apoc.periodic.list()")}


def repeat(server: Server, name: str, text: str) -> None:
    server.write("CALL apoc.periodic.repeat($name, $text, 1)", {"name": name, "text": text})


def test_a_nested_crash_spares_other_nested_statements(alone: Server) -> None:
    sweep = ITERATE % ("MATCH (s:Session) RETURN s", "DELETE s")
    bomb = ITERATE % (FAULT, "CREATE (:X)")
    with contextlib.suppress(neo4j.exceptions.DriverError):  # the crash may overtake the answer
        repeat(alone, "bomb", bomb)
    wait_for(lambda: job_states(alone) == {"bomb": "crashed"}, "the job is stopped", 60)
    wait_refused(lambda: alone.write(bomb))
    assert alone.write(sweep)[0]["failedBatches"] == 0
    alone.write("CREATE (:Session)")
    repeat(alone, "sweep", sweep)
    wait_for(lambda: not alone.query("MATCH (s:Session) RETURN s"), "the other job runs")
    assert job_states(alone) == {"bomb": "crashed", "sweep": "active"} and crashes(alone) == 1


@pytest.mark.parametrize("text", [FAULT.replace("RETURN", "CREATE (:X) RETURN"), ITERATE % (FAULT, "CREATE (:X)")])
def test_a_job_goes_on_after_the_quarantine_of_another_client(alone: Server, text: str) -> None:
    wait_refused(lambda: alone.write(text))
    repeat(alone, "alike", text.replace("null", "none"))
    wait_for(lambda: job_states(alone) == {"alike": "failing"}, "the job is refused")
    clear_quarantine(alone)
    wait_for(lambda: alone.query("MATCH (x:X) RETURN 1"), "the job runs", 60)
    assert crashes(alone) == 1
