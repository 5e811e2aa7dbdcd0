"""One tenant floods each resource in turn; another and the administrator go on working (docs/develop/databases.md)."""

import contextlib
import os
import re
import select
import socket
import urllib.request

import pytest
from bolt import BEGIN, COMMIT, PULL, ROLLBACK, RUN, Bolt, Failure
from harness import AUTH, CLEAN_EXIT, Cluster, Server, wait_for

PASSWORD = "secret password"
SLEEP = "CALL apoc.util.sleep(600000)"
HOLD = "UNWIND range(1, $n) AS i WITH collect(i) AS held CALL apoc.util.sleep(600000) RETURN size(held)"
PROJECT = "CALL gds.graph.generate($name, $nodes, 5) YIELD nodes"
counts_heap = pytest.mark.skipif(CLEAN_EXIT, reason="the sanitizers' allocators do not count the heap")


class Member:
    """A server with the databases `loud` and `calm`, and a user of the same name for each."""

    def __init__(self, server, stack):
        self.server, self.stack = server, stack
        self.admin = self.connect()
        for name in ("loud", "calm"):
            for text in (
                "CREATE DATABASE {0}",
                "CREATE ROLE {0}",
                "GRANT ALL ON DATABASE {0} TO {0}",
                "GRANT ALL ON GRAPH {0} TO {0}",
                "CREATE USER {0} SET PASSWORD '{1}' CHANGE NOT REQUIRED SET HOME DATABASE {0}",
                "GRANT ROLE {0} TO {0}",
            ):
                self.command(text.format(name, PASSWORD), "system")
        self.calm = self.connect("calm")

    def connect(self, user=None):
        return self.stack.enter_context(Bolt(self.server.address, (5, 8), (user, PASSWORD) if user else AUTH))

    def command(self, text, database="loud"):
        """The administrator's, by default from within the flooded database."""
        return self.admin.run(text, extra={"db": database})[0]

    def usage(self, column):
        return self.command(f"SHOW DATABASE loud YIELD {column}")[0][0]

    def held_by(self, client):
        rows = self.command("SHOW TRANSACTIONS YIELD connectionId, estimatedUsedHeapMemory")
        return dict(rows).get(client.hello["connection_id"], 0)

    def start(self, text, /, **parameters):
        client = self.connect("loud")
        client.send(RUN, text, parameters, {})
        client.send(PULL, {"n": -1})
        return client

    def others_work(self):
        assert self.calm.run(f"UNWIND range(1, 10000) AS i RETURN size(collect(i)) // {os.urandom(8).hex()}")[0]
        self.calm.ask(BEGIN, {})
        self.calm.run("CREATE (:Calm {text: $text})", {"text": "x" * 200_000})
        self.calm.ask(COMMIT)
        self.command(f"ALTER DATABASE loud SET OPTION description '{os.urandom(8).hex()}'")
        assert self.command("SHOW TRANSACTIONS")

    def terminate_all(self):
        names = self.command("SHOW TRANSACTIONS YIELD transactionId, username WHERE username = 'loud'")
        self.admin.run("TERMINATE TRANSACTIONS $names", {"names": [name for name, _ in names]}, {"db": "loud"})
        wait_for(lambda: self.usage("currentTransactions") == 0, "all have ended")


@pytest.fixture
def member(tmp_path):
    keys = {"total_query_memory_mb": 32, "query_memory_mb": 8}
    with Server.standalone(tmp_path, **keys) as server, contextlib.ExitStack() as stack:
        yield Member(server.wait_serving(), stack)


@contextlib.contextmanager
def fails(code, message):
    with pytest.raises(Failure, match=code) as failure:
        yield
    assert re.search(message, failure.value.metadata["message"])


def refusal(client, text, /, **parameters):
    with pytest.raises(Failure) as failure:
        client.run(text, parameters)
    return failure.value.metadata["neo4j_code"], failure.value.metadata["message"]


def has_answer(client):
    """Whether more than keep-alives has arrived."""
    return bool(select.select([client.socket], [], [], 0.05)[0]) and any(client.socket.recv(4096, socket.MSG_PEEK))


@pytest.mark.parametrize("text", [SLEEP, f"{SLEEP} CREATE ()"], ids=["reads", "writes"])
def test_workers(member, text):
    count = 8 + 12 * max(16, 4 * len(os.sched_getaffinity(0)))  # more than the server may have
    if count > 400:
        pytest.skip("takes more connections than a process may have by default")
    for _ in range(count):
        member.start(text)
    listed = "SHOW TRANSACTIONS YIELD username WHERE username = 'loud'"
    wait_for(lambda: len(member.command(listed)) == count, "all have arrived")
    member.others_work()
    member.terminate_all()


@counts_heap
def test_memory_without_a_limit_of_its_own(member):
    member.calm.ask(BEGIN, {})
    member.calm.run("CREATE (:Idle)")
    idle, member.calm = member.calm, member.connect("calm")
    for n in (100_000, 20_000, 1000):  # ever smaller ones, until nothing is left
        while True:
            client = member.start(HOLD, n=n)
            wait_for(lambda c=client, n=n: has_answer(c) or member.held_by(c) > 8 * n, "it holds")
            if has_answer(client):
                break
    with fails("MemoryPoolOutOfMemoryError", "total_query_memory_mb"):
        client.answer()
    member.others_work()
    member.terminate_all()
    idle.ask(COMMIT)
    wait_for(lambda: member.usage("usedMemory") == 0, "the memory is given back")


@counts_heap
def test_total_query_memory(member):
    loud = member.connect("loud")
    member.command("ALTER DATABASE loud SET OPTION totalQueryMemory '4MB'")
    code, message = refusal(loud, "UNWIND range(1, 1000000) AS i RETURN size(collect(i))")
    assert "Transient" not in code and "totalQueryMemory" in message
    code, message = refusal(loud, "RETURN size($p)", p="x" * (5 << 20))
    assert "Transient" in code and "totalQueryMemory" in message
    member.others_work()
    member.command("ALTER DATABASE loud REMOVE OPTION totalQueryMemory")
    assert loud.run("RETURN size($p)", {"p": "x" * (5 << 20)})[0] == [[5 << 20]]


def test_max_concurrent_transactions(member):
    member.command("ALTER DATABASE loud SET OPTION maxConcurrentTransactions 2")
    member.start(SLEEP)
    second, third = member.connect("loud"), member.connect("loud")
    second.ask(BEGIN, {})
    second.run("CREATE ()")
    wait_for(lambda: member.usage("currentTransactions") == 2, "both count")
    code, message = refusal(third, "RETURN 1")
    assert "Transient" in code and "maxConcurrentTransactions" in message
    assert third.run("SHOW TRANSACTIONS")[0]
    member.others_work()
    second.ask(COMMIT)
    for _ in range(20):
        third.run("CREATE ()")


def test_transaction_timeout(member):
    idle = member.connect("loud")
    idle.ask(BEGIN, {})
    idle.run("CREATE ()")
    member.command("ALTER DATABASE loud SET OPTION transactionTimeout '300ms' SET OPTION queryThreads 1")
    for text in (SLEEP, f"{SLEEP} CREATE ()"):
        code, message = refusal(member.connect("loud"), text)
        assert code.endswith("TransactionTimedOut") and "transactionTimeout" in message
    wait_for(lambda: member.usage("currentTransactions") == 0, "the open one has ended too")
    with fails("TransactionTimedOut", "transactionTimeout"):
        idle.ask(COMMIT)
    member.calm.run("CALL apoc.util.sleep(900)")


def test_projections(member):
    loud = member.connect("loud")
    with fails("TransactionOutOfMemoryError", "those of this database.*total_query_memory_mb"):
        for i in range(1000):
            loud.run(PROJECT, {"name": f"g{i}", "nodes": 30_000})
    assert member.usage("usedMemory") > 12 << 20
    assert member.calm.run(PROJECT, {"name": "g0", "nodes": 30_000})[0]
    member.others_work()
    assert member.command("CALL gds.graph.list() YIELD configuration RETURN configuration.username") == [["loud"]] * i
    member.command("CALL gds.graph.drop('g0', false)")
    assert loud.run("RETURN gds.graph.exists('g0')")[0] == [[True]]
    member.command("CALL gds.graph.list() YIELD graphName AS g CALL gds.graph.drop(g) YIELD graphName RETURN count(*)")
    wait_for(lambda: member.usage("usedMemory") == 0, "the memory is given back")
    assert member.calm.run("CALL gds.graph.list() YIELD graphName")[0] == [["g0"]]


def test_past_states_and_sizes(member):
    loud = member.connect("loud")
    loud.run("UNWIND range(1, 30) AS i CREATE (:Big {text: $text + i})", {"text": os.urandom(25_000).hex()})
    for i in range(5):
        loud.run("MATCH (n:Big) SET n.text = n.text + $i", {"i": i})
    size = member.usage("currentSize")
    assert 1_500_000 < size < member.usage("sizeOnDisk")
    member.command("ALTER DATABASE loud SET OPTION totalQueryMemory '7MB'")
    last = member.usage("lastCommittedTxn")
    for back in range(1, 6):  # together they exceed the limit
        assert loud.run("MATCH (n:Big) RETURN count(n)", extra={"db": f"loud@{last - back}"})[0] == [[30]]
    wait_for(lambda: member.usage("usedMemory") <= 7 << 19, "kept states leave half of the memory", seconds=10)
    member.command(f"ALTER DATABASE loud SET OPTION maxSize {size}")
    assert "is full" in refusal(loud, "CREATE (:Big {text: $text})", text="x" * 50_000)[1]


def test_the_budget_is_divided_and_shown(tmp_path):
    with Server.standalone(tmp_path, memory_limit_mb=256) as server:
        rows = server.wait_serving().query("CALL dbms.listPools()")
        limits = {row["pool"]: int(row["totalPoolMemoryBytes"]) for row in rows if not row["databaseName"]}
        assert limits.pop("process") == limits.pop("other") == 256 << 20
        assert len(limits) == 7 and sum(limits.values()) < 256 << 20
        metrics = urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics").read().decode()
        assert 'graft_memory_limit_bytes{pool="process"} 268435456' in metrics
        assert "'memory_limit_mb' is 10" in server.command("--memory_limit_mb", "10").stderr


@counts_heap
def test_the_budget_holds_whatever_statements_are_allowed(tmp_path):
    with (
        Server.standalone(tmp_path, memory_limit_mb=96, query_memory_mb=4000) as server,
        Bolt(server.wait_serving().address, (5, 8), AUTH) as client,
    ):
        with fails("MemoryPoolOutOfMemoryError", "memory_limit_mb"):
            client.run("UNWIND range(1, 20000) AS i RETURN size(collect($text + i))", {"text": "x" * 20_000})
        assert client.run("RETURN 1")[0] == [[1]]


GROW = "UNWIND range(1, 1000000) AS i WITH collect([i]) AS held"
CHANGE = "UNWIND range(1, 15000) AS i CREATE ({i: i})"


@counts_heap
@pytest.mark.parametrize(
    ("before", "failing"),
    [
        (None, f"{GROW} RETURN size(held)"),
        (None, f"UNWIND range(1, 1000) AS row CALL (row) {{ WITH row WHERE row = 1000 {GROW} FINISH }} RETURN row"),
        (None, f"{GROW} CREATE ()"),
        (None, f"{GROW} CALL () {{ CREATE () }} IN TRANSACTIONS"),
        ("RETURN 1", f"{GROW} RETURN size(held)"),
        (CHANGE, f"{GROW} CREATE ()"),
        (CHANGE, "RETURN 1 / 0"),
        (CHANGE, None),
    ],
    ids=["read", "later rows", "write", "batches", "explicit read", "explicit write", "other error", "rollback"],
)
def test_memory_is_free_when_the_client_hears_of_the_end(member, before, failing):
    loud = member.connect("loud")
    for _ in range(20):
        if before:
            loud.ask(BEGIN, {})
            loud.run(before)
        if failing:
            refusal(loud, failing)
        else:
            loud.ask(ROLLBACK)
        assert member.usage("usedMemory") < 200_000


@counts_heap
def test_the_largest_running_statement_ends_when_small_ones_exceed_the_budget(tmp_path):
    hold = "UNWIND range(1, $n) AS i WITH collect($text + i) AS held CALL apoc.util.sleep(600000) RETURN size(held)"
    keys = {"memory_limit_mb": 160, "query_memory_mb": 4000}
    with Server.standalone(tmp_path, **keys) as server, contextlib.ExitStack() as stack:
        member = Member(server.wait_serving(), stack)
        largest = member.start(hold, n=4500, text="x" * 20_000)
        wait_for(lambda: member.held_by(largest) > 85_000_000, "it holds")
        small = []
        for i in range(10):
            member.command(f"CREATE DATABASE small{i}", "system")
            small.append(member.connect())
            small[-1].send(RUN, hold, {"n": 300, "text": "x" * 20_000}, {"db": f"small{i}"})
            small[-1].send(PULL, {"n": -1})
        with fails("OutOfMemory", "no other transaction held more"):
            largest.answer()
            largest.answer()
        wait_for(lambda: all(member.held_by(client) > 5_000_000 for client in small), "the small ones go on")


def retried_for_memory(work):
    """As drivers do: a process that is over its budget refuses work until a checkpoint has freed pages."""

    def admitted():
        try:
            work()
        except Failure as failure:
            if "MemoryPoolOutOfMemoryError" not in str(failure):
                raise
            return False
        return True

    wait_for(admitted, "memory has become free")


@pytest.mark.heavy
@counts_heap
def test_forgotten_readers_and_a_returning_follower_within_a_small_budget(tmp_path):
    text = os.urandom(25_000).hex()
    with Cluster(tmp_path, memory_limit_mb=192) as cluster, contextlib.ExitStack() as stack:
        leader, away = cluster.leader(), cluster.followers()[0]
        away.stop()
        writer = stack.enter_context(Bolt(leader.address, (5, 8), AUTH))
        readers = []

        def write():
            writer.run("UNWIND range(1, 20) AS i CREATE ({text: $text + i})", {"text": text})

        def begin_to_read():  # keeps the pages that are in memory now
            readers[-1].ask(BEGIN, {"mode": "r"})
            readers[-1].run("MATCH (n) RETURN count(n)")

        for i in range(60):
            retried_for_memory(write)
            if i % 4 == 0:
                readers.append(stack.enter_context(Bolt(leader.address, (5, 8), AUTH)))
                retried_for_memory(begin_to_read)

        def old_versions_fit():
            retried_for_memory(lambda: writer.run("CREATE ()"))  # the store looks at its pins when it changes
            (pool,) = (row for row in leader.query("CALL dbms.listPools()") if row["pool"] == "old_versions")
            return 0 < int(pool["heapMemoryUsedBytes"]) <= int(pool["totalPoolMemoryBytes"])

        wait_for(old_versions_fit, "readers that keep too much have been ended")
        with fails("Transient", "memory_limit_mb"):
            for reader in readers:
                reader.run("RETURN 1")
        away.start().wait_serving(60)
        cluster.wait_applied(60)
        assert len({server.raft_status()["stateSums"] for server in cluster.alive()}) == 1
