"""Features that span the clients of all io threads. A test server has three io threads, which share clients evenly."""

import concurrent.futures
import contextlib
import os
import pathlib
import socket

import pytest
from bolt import BEGIN, COMMIT, Bolt, Failure
from harness import AUTH, CLEAN_EXIT, PROGRAM, Server, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

CLIENTS = 6


@contextlib.contextmanager
def clients_of(server, auth=AUTH, count=CLIENTS):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Bolt(server.address, (5, 8), auth)) for _ in range(count)]


def is_closed(sock):
    with contextlib.suppress(BlockingIOError):
        sock.setblocking(False)
        return sock.recv(4096) == b""
    return False


@pytest.mark.parametrize("configured", [0, 1, 5])
def test_the_number_of_threads(tmp_path, configured):
    with Server.standalone(tmp_path, io_threads=configured) as server:
        server.wait_serving()
        tasks = pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()
        threads = sum((task / "comm").read_text().startswith("bolt-io") for task in tasks)
    most = min(max(len(os.sched_getaffinity(0)) // 2, 1), 16)  # a control group may allow fewer processors
    assert threads == configured if configured else 1 <= threads <= most


def test_transactions_are_listed_and_terminated(standalone):
    with clients_of(standalone) as (admin, *victims):
        for victim in victims:
            victim.ask(BEGIN, {})
            victim.run("CREATE (:Doomed)")
        connections, _ = admin.run("CALL dbms.listConnections() YIELD connectionId")
        assert {victim.hello["connection_id"] for victim in victims} <= {row[0] for row in connections}
        listed, _ = admin.run("SHOW TRANSACTIONS YIELD connectionId, transactionId")
        for victim in victims:
            name = dict(listed)[victim.hello["connection_id"]]
            ended, _ = admin.run("TERMINATE TRANSACTIONS $name YIELD message", {"name": name})
            assert ended == [["Transaction terminated."]]
            with pytest.raises(Failure, match="Terminated"):
                victim.ask(COMMIT)
    assert standalone.query("MATCH (n:Doomed) RETURN n") == []


@pytest.mark.parametrize("change", ["ALTER USER joe SET PASSWORD 'another one' CHANGE NOT REQUIRED", "DROP USER joe"])
def test_logins_end_with_their_password(standalone, change):
    standalone.write("CREATE USER joe SET PASSWORD 'the first one' CHANGE NOT REQUIRED")
    with clients_of(standalone, ("joe", "the first one")) as clients:
        standalone.write(change)
        wait_for(lambda: standalone.console().count("the login ends") == CLIENTS, "all threads have noticed")
        for client in clients:
            with pytest.raises(Failure, match="AuthorizationExpired"):
                client.ask(BEGIN, {})
        wait_for(lambda: all(is_closed(client.socket) for client in clients), "all are closed")


def test_wrong_passwords_are_limited_for_the_whole_server(standalone):
    """Eight passwords of a user and host may wait. If each thread counted by itself, there would be room for all."""

    def log_in(number):
        with pytest.raises(Failure) as refused:
            Bolt(standalone.address, (5, 8), (AUTH[0], f"typo {number}"))
        return str(refused.value)

    with concurrent.futures.ThreadPoolExecutor(18) as pool:
        answers = concurrent.futures.as_completed([pool.submit(log_in, number) for number in range(18)])
        limited = any("AuthenticationRateLimit" in answer.result() for answer in answers)
        standalone.kill()  # the others would wait for their delays
    assert limited


def test_the_oldest_connections_without_a_login_make_room(tmp_path):
    room = 64  # a quarter of the open files
    program = tmp_path / "few_files"
    program.write_text(f'#!/bin/sh\nulimit -n {4 * room}\nexec {PROGRAM} "$@"\n')
    program.chmod(0o755)
    server = Server.standalone(tmp_path / "server")
    server.program = program
    with server, clients_of(server.wait_serving()) as clients, contextlib.ExitStack() as stack:

        def connect(count):
            sockets = [stack.enter_context(socket.create_connection(server.address, timeout=30)) for _ in range(count)]
            for sock in sockets:
                sock.sendall(bytes.fromhex("6060B01700000805") + bytes(12))
                assert len(sock.recv(4)) == 4
            return sockets

        oldest, others = connect(CLIENTS), connect(room - CLIENTS)
        assert not any(map(is_closed, oldest))
        others += connect(CLIENTS)
        wait_for(lambda: all(map(is_closed, oldest)), "the oldest are closed")
        assert not any(map(is_closed, others))
        assert all(client.run("RETURN 1")[0] == [[1]] for client in clients)


@pytest.mark.skipif(CLEAN_EXIT, reason="the sanitizers' allocators do not count the heap")
def test_only_the_largest_idle_transaction_gives_back_its_memory(tmp_path):
    with (
        Server.standalone(tmp_path, query_memory_mb=1000, total_query_memory_mb=64) as server,
        clients_of(server.wait_serving()) as (large, *small),
    ):
        large.ask(BEGIN, {})
        large.run("UNWIND range(1, 2000) AS i CREATE (:Large {text: $text + i})", {"text": "x" * 2000})
        for client in small:
            client.ask(BEGIN, {})
            client.run("UNWIND range(1, 100) AS i CREATE (:Small {text: $text + i})", {"text": "x" * 2000})
        listed = "SHOW TRANSACTIONS YIELD connectionId, estimatedUsedHeapMemory WHERE connectionId = $id RETURN *"

        def is_freed():
            (row,) = server.query(listed, {"id": large.hello["connection_id"]})
            return row["estimatedUsedHeapMemory"] == 0

        all_idle = (
            "SHOW TRANSACTIONS YIELD currentQueryElapsedTime AS since WHERE since.milliseconds > 2500 "
            "RETURN count(*) AS idle"
        )
        wait_for(lambda: server.query(all_idle) == [{"idle": len(small) + 1}], "all have been idle for long enough")
        with Bolt(server.address, (5, 8), AUTH) as greedy, pytest.raises(Failure, match="MemoryPool"):
            greedy.run("UNWIND range(1, 100000000) AS x RETURN size(collect(toString(x)))")
        wait_for(is_freed, "the memory is given back")
        with pytest.raises(Failure, match="Memory"):
            large.ask(COMMIT)
        for client in small:
            client.ask(COMMIT)
        assert server.query("MATCH (n) RETURN count(n) AS n") == [{"n": 100 * len(small)}]


def test_each_thread_reaches_the_other_members(cluster):
    with clients_of(cluster.followers()[0]) as clients:
        for number, client in enumerate(clients):
            assert client.run("CREATE (n:Forwarded {n: $n}) RETURN n.n", {"n": number})[0] == [[number]]
            rows, _ = client.run("CALL db.bolt.listTransactions() YIELD error")
            assert all(row == [None] for row in rows)
    assert cluster.leader().query("MATCH (n:Forwarded) RETURN count(n) AS n") == [{"n": CLIENTS}]


def test_a_clean_stop_waits_for_the_transactions_of_all_threads(standalone):
    with clients_of(standalone) as idle, clients_of(standalone) as busy:
        for client in busy:
            client.ask(BEGIN, {"mode": "r"})
        standalone.process.terminate()
        wait_for(lambda: all(is_closed(client.socket) for client in idle), "idle connections are closed")
        for client in busy:
            assert "bookmark" in client.ask(COMMIT)
        assert standalone.process.wait(60) == 0, standalone.console()[-4000:]
