"""Malformed, oversized and greedy requests get an error that names the limit, and the server goes on."""

import json
import socket
import time

import pytest
import websocket
from bolt import BEGIN, MAGIC, PULL, ROUTE, RUN, Bolt, Failure, Structure
from harness import AUTH, Server, wait_for
from test_http import PATIENCE, get
from test_query_api import TYPED, Client, ask, code, login, rows

CHUNKED = f"POST /db/neo4j/query/v2 HTTP/1.1\r\nAuthorization: {login(*AUTH)}\r\nTransfer-Encoding: chunked\r\n\r\n"


def bolt(server, version=(5, 4)):
    return Bolt((server.host, server.config["bolt_port"]), version, AUTH)


def message(answer):
    return answer["errors"][0]["message"]


@pytest.mark.parametrize("host", ["a:\xff", "\xff", "[::1]\xff", "a:1/x", "a:1@b"])
def test_an_invalid_host_is_ignored(standalone, host):
    found = json.loads(get(standalone, "/", Host=host, Accept="application/json")[2])
    assert found["query"].startswith(f"http://{standalone.host}:{standalone.config['port']}/")


@pytest.mark.parametrize(
    "start, end", [("1;", ""), ("1;", "\r\n"), ("0\r\nX: ", ""), ("0\r\nX: ", "\r\n\r\n"), ("1\r\n \r\n0;", "")]
)
def test_chunk_headers_and_trailers_are_bounded(standalone, start, end):
    with Client(standalone).socket as client:
        client.sendall((CHUNKED + start + "a" * 70_000 + end).encode())
        assert client.recv(100).startswith(b"HTTP/1.1 431")


@pytest.mark.parametrize("size", [1, 7, 16_379, 100_000])
def test_chunks_of_any_size_are_read(standalone, size):
    body = json.dumps({"statement": "RETURN size($s)", "parameters": {"s": "x" * 200_000}})
    chunks = "".join(f"{len(c):x};a=b\r\n{c}\r\n" for c in (body[i : i + size] for i in range(0, len(body), size)))
    with Client(standalone).socket as client:
        client.sendall((CHUNKED + chunks + "0\r\nX: y\r\n\r\n").encode())
        assert b"[[200000]]" in client.recv(1000)


@pytest.mark.parametrize("port, status", [("port", b"431"), ("bolt_port", b"400")])
def test_a_head_that_arrives_line_by_line_is_bounded(standalone, port, status):
    with socket.create_connection((standalone.host, standalone.config[port]), PATIENCE) as client:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for piece in [b"GET / HTTP/1.1\r\nA: b\r\nX"] + [b": " + b"a" * 4000 + b"\r\nX"] * 13:
            client.sendall(piece)
            get(standalone, "/health/live")  # the same thread reads both connections
        assert client.recv(100).startswith(b"HTTP/1.1 " + status)


def test_pongs_do_not_pile_up(standalone):
    client = websocket.create_connection(f"ws://{standalone.host}:{standalone.config['bolt_port']}", PATIENCE)
    with client.sock, pytest.raises(ConnectionError):
        for _ in range(500):  # pings, then an empty message that keeps the server reading
            client.sock.sendall((b"\x89\xfd" + bytes(4 + 125)) * 1000 + b"\x82\x80" + bytes(4))


def test_deep_plans(standalone):
    def explain(depth):
        return ask(
            standalone, {"statement": f"EXPLAIN {' '.join(f'UNWIND [1] AS a{i}' for i in range(depth))} RETURN 1"}
        )

    assert "queryPlan" in explain(70)[2]
    assert "nested too deeply" in message(explain(600)[2])


@pytest.mark.parametrize("statement", ["RETURN 'password' “ ", "RETURN date($s)", "RETURN date('x' + $s)"])
def test_error_messages_are_short_and_valid(standalone, statement):
    parameters = {"s": "€" * 100_000}
    assert len(message(ask(standalone, {"statement": statement, "parameters": parameters})[2]).encode()) < 17_000
    with bolt(standalone, (5, 8)) as client, pytest.raises(Failure) as failure:
        client.run(statement, parameters)
    assert len(failure.value.metadata["message"].encode()) < 17_000


@pytest.mark.parametrize("moment", ["+999999999-12-31T23:59:59", "-999999999-01-01T00:00:01"])
@pytest.mark.parametrize("zone", ["-18:00", "+18:00", "Z", "[America/Los_Angeles]", "[Asia/Tokyo]"])
def test_the_ends_of_time(standalone, moment, zone):
    made = f"datetime('{moment}{zone}')"
    assert rows(standalone, f"RETURN {made}")[0][0].startswith(moment)
    with bolt(standalone) as client:
        value = client.run(f"RETURN {made}")[0][0][0]
        assert client.run(f"RETURN $v = {made}", {"v": value})[0] == [[True]]
        value.fields[0] += 2 if moment.startswith("+") else -2
        with pytest.raises(Failure, match="Request.Invalid"):
            client.run("RETURN $v", {"v": value})


def loops(hops):
    return "CREATE (n {s: $s}) CREATE p = (n)" + "-[:R]->(n)" * hops + " RETURN p"


@pytest.mark.parametrize("form", ["application/json", TYPED])
@pytest.mark.parametrize("statement", [loops(200), "RETURN [x IN range(1, 12) | $s]"], ids=["path", "escapes"])
def test_a_row_is_bounded(standalone, statement, form):
    status, _, answer = ask(standalone, {"statement": statement, "parameters": {"s": "\x01" * 1_000_000}}, Accept=form)
    assert status == 400 and "more than 64 MB" in message(answer) and "committed" in message(answer)


def test_short_rows_that_expand_arrive_whole(standalone):
    text = "\x01\x1f" * 1000
    paths = rows(standalone, "UNWIND [1, 2, 3] AS i " + loops(50), parameters={"s": text})
    assert [node["properties"]["s"] for (path,) in paths for node in path[::2]] == [text] * 153


def test_json_counts_as_query_memory(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=32, total_query_memory_mb=32) as server:
        answer = ask(server.wait_serving(), {"statement": loops(50), "parameters": {"s": "x" * 1_000_000}})[2]
        assert "total_query_memory_mb" in message(answer) and not code(answer).startswith("Transient")
        wait_for(lambda: b"\ngraft_query_memory_bytes 0" in get(server, "/metrics")[2], "the memory is given back")


def test_the_values_of_a_body_are_counted_while_parsing(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=32, total_query_memory_mb=32) as server:
        answer = ask(server.wait_serving(), "[" + "1," * 4_200_000 + "never read")[2]
        assert "more than 4194304 values" in message(answer)


def test_a_body_has_more_values_where_memory_allows(standalone):
    request = {"statement": "RETURN size($rows)", "parameters": {"rows": [[0] * 1536] * 2800}}
    assert ask(standalone, request)[2]["data"]["values"] == [[2800]]


@pytest.mark.parametrize("tag, fields", [(RUN, 3), (BEGIN, 1), (ROUTE, 3)])
def test_only_logins_are_decoded_before_login(standalone, tag, fields):
    with Bolt.__new__(Bolt) as client:
        client.socket = socket.create_connection((standalone.host, standalone.config["bolt_port"]), PATIENCE)
        client.socket.sendall(MAGIC + bytes([0, 0, 4, 5]) + bytes(12))
        client.exactly(4)
        with pytest.raises(Failure) as failure:
            client.ask(tag, *[Structure(0, [])] * fields)  # decoding these would give another error
    assert "before login" in failure.value.metadata["message"]


def test_one_user_cannot_take_all_transactions(tmp_path):
    with Server.standalone(tmp_path) as server:
        rows(server.wait_serving(), "CREATE USER other SET PASSWORD 'password1' CHANGE NOT REQUIRED")
        begun = [ask(server, None, "/tx")[2]["transaction"]["id"] for _ in range(900)]
        for auth in (login(*AUTH), login(*AUTH).replace("Basic", "bAsIc")):
            assert "reserved for other users" in message(ask(server, None, "/tx", auth=auth)[2])
        assert ask(server, None, "/tx", auth=login("other", "password1"))[0] == 202
        for transaction in begun[:2]:
            ask(server, None, f"/tx/{transaction}", "DELETE")
        wait_for(lambda: ask(server, None, "/tx")[0] == 202, "there is room again")


def test_a_slow_reader_does_not_lose_the_leader(cluster):
    with bolt(cluster.followers()[0]) as client:
        client.ask(RUN, "CREATE () WITH 1 AS x UNWIND range(1, 3000) AS i RETURN $s", {"s": "x" * 10_000}, {})
        client.send(PULL, {"n": -1})
        client.receive()
        time.sleep(4.5)  # the stall under test: longer than a leader may be silent
        assert len(client.answer()[0]) == 2999
