"""Neo4j's transactional HTTP API. The shapes of the responses are those of Neo4j 5.26."""

import contextlib
import email.utils
import http.client
import json
import re

import pytest
from harness import AUTH
from test_query_api import PATIENCE, ask, code, login


def send(server, path, *statements, method="POST", body=None, headers=None, **fields):
    """Status, headers and JSON. The fields go into each statement."""
    body = body or json.dumps({"statements": [{"statement": text, **fields} for text in statements]})
    with contextlib.closing(http.client.HTTPConnection(server.host, server.config["port"], timeout=PATIENCE)) as link:
        link.request(
            method,
            path if path.startswith("/") else f"/db/neo4j/{path}",
            body if method == "POST" else None,
            {"Authorization": login(*AUTH), **(headers or {})},
        )
        answer = link.getresponse()
        return answer.status, answer.headers, json.loads(answer.read() or "{}")


def data(server, statement, **fields):
    status, _, answer = send(server, "tx/commit", statement, **fields)
    assert (status, answer["errors"]) == (200, [])
    return answer["results"][0]["data"]


def begin(server, *statements):
    status, headers, answer = send(server, "tx", *statements)
    assert (status, answer["commit"]) == (201, headers["Location"] + "/commit")
    assert email.utils.parsedate(answer["transaction"]["expires"])
    return re.fullmatch(rf"http://{server.host}:{server.config['port']}/db/neo4j/(tx/\d+)", headers["Location"])[1]


def test_statements_commit_together_or_not_at_all(standalone):
    status, _, answer = send(standalone, "tx/commit", "CREATE (:TxAll)", "RETURN 1 / 0", "CREATE (:TxAll)")
    assert (status, code(answer)) == (200, "ClientError.Statement.ArithmeticError")
    count = "MATCH (n:TxAll {k: $k}) RETURN count(n) AS n"
    answer = send(standalone, "tx/commit", "CREATE (:TxAll {k: $k})", count, parameters={"k": 1}, includeStats=True)[2]
    made, counted = answer["results"]
    assert (made["stats"]["nodes_created"], made["stats"]["relationship_deleted"]) == (1, 0)
    assert (counted["columns"], counted["data"]) == (["n"], [{"row": [1], "meta": [None]}])
    assert len(data(standalone, "MATCH (n:TxAll) CALL (n) { DELETE n } IN TRANSACTIONS RETURN 1")) == 1


def test_open_transactions(standalone):
    kept, dropped, failed = (begin(standalone, f"CREATE (:TxOpen {{k: {k}}})") for k in range(3))
    assert send(standalone, kept, headers={"Authorization": login("other", "password")})[0] == 404
    assert ask(standalone, path=f"/{kept}")[0] == 404
    assert "transaction" in send(standalone, kept)[2]
    assert send(standalone, dropped, method="DELETE")[2] == {"results": [], "errors": []}
    assert "transaction" not in send(standalone, failed, "wrong")[2]
    assert send(standalone, f"{kept}/commit")[2]["lastBookmarks"]
    assert [send(standalone, path)[0] for path in (kept, dropped, failed)] == [404] * 3
    assert [one["row"] for one in data(standalone, "MATCH (n:TxOpen) RETURN n.k")] == [[0]]


def test_formats(standalone):
    text = "CREATE p = (a:TxA {x: 1})<-[r:TX {y: 2}]-(:TxB) RETURN p, {k: [a, 1]}, localtime('10:00:00.5'), point({x: 1, y: 2})"
    [one] = data(standalone, text, resultDataContents=["row", "graph", "REST"])
    assert one["row"][:3] == [[{"x": 1}, {"y": 2}, {}], {"k": [{"x": 1}, 1]}, "10:00:00.500"]
    assert one["row"][3]["coordinates"] == [1, 2]
    (a, _, b), *others = one["meta"]
    assert others == [a, None, {"type": "localtime"}, {"type": "point"}]
    assert [node["labels"] for node in one["graph"]["nodes"]] == [["TxA"], ["TxB"]]
    [link] = one["graph"]["relationships"]
    assert (link["startNode"], link["endNodeElementId"]) == (str(b["id"]), a["elementId"])
    assert (one["rest"][0]["directions"], one["rest"][1]["k"][0]["data"]) == (["<-"], {"x": 1})
    [gone] = data(standalone, "MATCH (a:TxA)<-[r]-(b) DETACH DELETE a RETURN a, r, b")
    assert [meta["deleted"] for meta in gone["meta"]] == [True, True, False]
    assert send(standalone, "tx/commit", "EXPLAIN RETURN 1")[2]["results"][0]["plan"]["root"]["children"]


def test_a_late_error_follows_the_streamed_rows(standalone):
    answer = send(standalone, "tx/commit", "RETURN 1", "UNWIND range(-20000, 0) AS i RETURN 1 / i")[2]
    assert len(answer["results"][1]["data"]) > 10000 and code(answer) == "ClientError.Statement.ArithmeticError"


@pytest.mark.parametrize("body", ["{", "[]", '{"statement": "RETURN 1"}', '{"statements": [1, {}]}'])
def test_a_wrong_body(standalone, body):
    status, _, answer = send(standalone, "tx/commit", body=body)
    assert (status, code(answer)) == (200, "ClientError.Request.InvalidFormat")


def test_headers_and_paths(standalone):
    assert send(standalone, "/", method="GET")[2]["transaction"].endswith("/db/{databaseName}/tx")
    assert send(standalone, "/db/data/", method="GET")[::2] == (404, {})  # py2neo asks for this first
    assert send(standalone, "/db/nowhere/tx/commit", "RETURN 1")[0] == 404
    assert send(standalone, "/db/system/tx/commit", "SHOW USERS")[2]["results"][0]["data"]
    assert send(standalone, "tx", headers={"Authorization": ""})[0] == 401
    assert send(standalone, "tx", headers={"Accept": "application/vnd.neo4j.jolt"})[0] == 406
    assert code(send(standalone, "tx/commit", "CREATE ()", headers={"Access-Mode": "READ"})[2]).endswith("AccessMode")
    proxied = send(standalone, "tx", "wrong", headers={"X-Forwarded-Host": "db.example", "X-Forwarded-Proto": "https"})
    assert proxied[1]["Location"].startswith("https://db.example/db/neo4j/tx/")
    for forwarded, host in ("db.example:8443, inner", "db.example"), ("[::1]", "[::1]"), ("a;b", standalone.host):
        addresses = send(standalone, "/", method="GET", headers={"X-Forwarded-Host": forwarded})[2]
        assert addresses["bolt_direct"] == f"bolt://{host}:{standalone.config['bolt_port']}"


def test_a_follower_forwards_a_write_once(cluster):
    leader = cluster.leader()
    follower = next(server for server in cluster.alive() if server is not leader)
    texts = ("CREATE (:TxFrom)-[r:TX]->(:TxTo) RETURN r", "RETURN 1")
    for _ in range(2):
        answer = send(follower, "tx/commit", *texts, resultDataContents=["graph"], headers={"Idempotency-Key": "tx"})[2]
        assert [node["labels"] for node in answer["results"][0]["data"][0]["graph"]["nodes"]] == [["TxFrom"], ["TxTo"]]
    headers = {"Access-Mode": "READ", "Bookmarks": json.dumps(answer["lastBookmarks"])}
    assert len(data(follower, "MATCH (n:TxFrom) RETURN n", headers=headers)) == 1


def test_a_header_limits_the_time(standalone):
    def outcome(limit):
        headers = {"max-execution-time": limit}
        return code(send(standalone, "tx/commit", "CALL apoc.util.sleep(600000)", headers=headers)[2])

    assert "TransactionTimedOut" in outcome("50")
    assert "Request.Invalid" in outcome("soon")
