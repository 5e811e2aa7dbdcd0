"""Neo4j's Query API on the HTTP port."""

import base64
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess

import pytest
from harness import AUTH, Server, wait_for
from test_http import get

pytestmark = pytest.mark.sanitized

PATIENCE = 30
TYPED = "application/vnd.neo4j.query"
DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs/develop/http.md"


def login(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def ask(
    server, body=None, path="", method="POST", form="application/json", auth=login(*AUTH), database="neo4j", **headers
):
    """Status, headers and the JSON of the answer."""
    connection = http.client.HTTPConnection(server.host, server.config["port"], timeout=PATIENCE)
    headers = {
        "Content-Type": form,
        "Accept": form,
        **{name.replace("_", "-"): value for name, value in headers.items()},
    }
    if auth:
        headers["Authorization"] = auth
    text = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
    connection.request(method, f"/db/{database}/query/v2{path}", text, headers)
    answer = connection.getresponse()
    content = answer.read()
    connection.close()
    return answer.status, answer.headers, json.loads(content)


def rows(server, statement, **body):
    status, _, answer = ask(server, {"statement": statement, **body})
    assert status == 202 and "errors" not in answer, answer
    return answer["data"]["values"]


def code(answer):
    return answer["errors"][0]["code"].removeprefix("Neo.")


def test_a_query(standalone):
    status, headers, answer = ask(
        standalone,
        {
            "statement": "CREATE (n:Q {name: $name}) RETURN n.name AS name",
            "parameters": {"name": 'Ann "\n\u0001ü'},
            "includeCounters": True,
        },
    )
    assert (status, headers["Content-Type"]) == (202, "application/json")
    assert answer["data"] == {"fields": ["name"], "values": [['Ann "\n\u0001ü']]}
    assert answer["counters"]["nodesCreated"] == 1 and answer["counters"]["relationshipsDeleted"] == 0
    assert (
        answer["counters"]["containsUpdates"] is True and answer["queryType"] == "rw" and len(answer["bookmarks"]) == 1
    )
    assert rows(standalone, "MATCH (n:Q) RETURN count(n)", accessMode="Read", bookmarks=answer["bookmarks"]) == [[1]]
    assert "queryPlan" in ask(standalone, {"statement": "EXPLAIN MATCH (n) RETURN n"})[2]
    profile = ask(standalone, {"statement": "PROFILE MATCH (n:Q) RETURN n"})[2]["profiledQueryPlan"]
    assert profile["records"] == 1 and profile["children"] and "arguments" in profile
    warned = ask(standalone, {"statement": "MATCH (n:NeverSeen) RETURN n"})[2]["notifications"]
    assert warned[0]["severity"] == "WARNING" and warned[0]["position"]["line"] == 1


# Cypher, plain JSON, type and typed value.
VALUES = [
    ("null", None, "Null", None),
    ("true", True, "Boolean", True),
    ("-7", -7, "Integer", "-7"),
    ("1.5", 1.5, "Float", "1.5"),
    ("2.0", 2.0, "Float", "2.0"),
    ("0.0 / 0.0", "NaN", "Float", "NaN"),
    ("'ü'", "ü", "String", "ü"),
    ("date('2015-03-26')", "2015-03-26", "Date", "2015-03-26"),
    ("time('12:50:35.556+01:00')", "12:50:35.556+01:00", "Time", "12:50:35.556+01:00"),
    ("localtime('12:50:35')", "12:50:35", "LocalTime", "12:50:35"),
    ("datetime('2015-11-21T21:40:32Z')", "2015-11-21T21:40:32Z", "OffsetDateTime", "2015-11-21T21:40:32Z"),
    (
        "datetime('2015-07-04T19:32:24[Europe/Berlin]')",
        "2015-07-04T19:32:24+02:00[Europe/Berlin]",
        "ZonedDateTime",
        "2015-07-04T19:32:24+02:00[Europe/Berlin]",
    ),
    ("time('12:50Z')", "12:50:00Z", "Time", "12:50:00Z"),
    ("localtime('00:00')", "00:00:00", "LocalTime", "00:00:00"),
    ("datetime('2015-11-21T21:40Z')", "2015-11-21T21:40:00Z", "OffsetDateTime", "2015-11-21T21:40:00Z"),
    ("localdatetime('2015-07-04')", "2015-07-04T00:00:00", "LocalDateTime", "2015-07-04T00:00:00"),
    ("localdatetime('2015-07-04T19:32:24')", "2015-07-04T19:32:24", "LocalDateTime", "2015-07-04T19:32:24"),
    ("duration('P14DT16H12M')", "P14DT16H12M", "Duration", "P14DT16H12M"),
    ("point({x: 1.2, y: 3.4})", "SRID=7203;POINT (1.2 3.4)", "Point", "SRID=7203;POINT (1.2 3.4)"),
    ("point({x: 1, y: 2, z: 3})", "SRID=9157;POINT Z (1.0 2.0 3.0)", "Point", "SRID=9157;POINT Z (1.0 2.0 3.0)"),
]


@pytest.mark.parametrize("cypher, plain, kind, typed", VALUES)
def test_values(standalone, cypher, plain, kind, typed):
    value = {"$type": kind, "_value": typed}
    assert rows(standalone, f"RETURN {cypher}, [{cypher}], {{k: {cypher}}}") == [[plain, [plain], {"k": plain}]]
    body = {"statement": f"RETURN {cypher}, $v, $v = {cypher}", "parameters": {"v": value}}
    (row,) = ask(standalone, body, form=TYPED)[2]["data"]["values"]
    assert row[:2] == [value, value]
    assert row[2]["_value"] is (None if kind == "Null" else typed != "NaN")


def test_bytes_lists_and_maps_as_parameters(standalone):
    given = {"$type": "Map", "_value": {"a": {"$type": "List", "_value": [{"$type": "Base64", "_value": "A2+/"}]}}}
    answer = ask(standalone, {"statement": "RETURN $v", "parameters": {"v": given}}, form=TYPED)[2]
    assert answer["data"]["values"] == [[given]]
    assert rows(standalone, "RETURN $v", parameters={"v": [1, {"a": [None, 2.5]}]}) == [[[1, {"a": [None, 2.5]}]]]


def test_entities(standalone):
    rows(standalone, "CREATE (:From {n: 1})-[:LIKES {since: 2}]->(:To)")
    ((path, relationship),) = rows(standalone, "MATCH p = (:To)<-[r:LIKES]-(:From) RETURN p, r")
    to, middle, start = path
    assert (to["labels"], start["labels"], start["properties"]) == (["To"], ["From"], {"n": 1})
    assert (
        middle
        == relationship
        == {
            "elementId": middle["elementId"],
            "type": "LIKES",
            "properties": {"since": 2},
            "startNodeElementId": start["elementId"],
            "endNodeElementId": to["elementId"],
        }
    )
    typed = ask(standalone, {"statement": "MATCH p = (:From)-->(:To) RETURN p"}, form=TYPED)[2]["data"]["values"][0][0]
    assert [part["$type"] for part in typed["_value"]] == ["Node", "Relationship", "Node"]
    assert typed["_value"][0]["_value"]["_properties"] == {"n": {"$type": "Integer", "_value": "1"}}
    assert typed["_value"][1]["_value"]["_end_node_element_id"] == to["elementId"]


@pytest.mark.parametrize(
    "request_of, status, wanted",
    [
        ({"body": {"statement": "RETRUN 1"}}, 400, "ClientError.Statement.SyntaxError"),
        ({"body": {"statement": "RETURN $missing"}}, 400, "ClientError.Statement.ParameterMissing"),
        ({"body": {}}, 400, "ClientError.Request.Invalid"),
        ({"body": "{not json"}, 400, "ClientError.Request.Invalid"),
        ({"body": "[" * 100000}, 400, "ClientError.Request.Invalid"),
        ({"body": "[1]"}, 400, "ClientError.Request.Invalid"),
        ({"body": b'{"statement": "RETURN \'\xff\'"}'}, 400, "ClientError.Request.Invalid"),
        ({"body": {"statement": "RETURN 1", "parameters": []}}, 400, "ClientError.Request.Invalid"),
        ({"body": {"statement": "RETURN $n", "parameters": {"n": 1 << 70}}}, 400, "ClientError.Request.Invalid"),
        ({"body": {"statement": "RETURN 1", "bookmarks": ["x"]}}, 400, "ClientError.Transaction.InvalidBookmark"),
        ({"body": {"statement": "RETURN 1", "impersonatedUser": "else"}}, 400, "ClientError.Security.Forbidden"),
        ({"body": {"statement": "CREATE ()", "accessMode": "Read"}}, 400, "ClientError.Statement.AccessMode"),
        ({"body": {"statement": "RETURN 1", "accessMode": "Other"}}, 400, "ClientError.Request.Invalid"),
        ({"body": {"statement": "RETURN 1"}, "auth": None}, 401, "ClientError.Security.Unauthorized"),
        ({"body": {"statement": "RETURN 1"}, "auth": login("nobody", "x")}, 401, "ClientError.Security.Unauthorized"),
        ({"body": {"statement": "RETURN 1"}, "auth": "Basic ???"}, 401, "ClientError.Security.Unauthorized"),
        ({"body": {"statement": "RETURN 1"}, "database": "other"}, 404, "ClientError.Database.DatabaseNotFound"),
        ({"path": "/tx/0123"}, 404, "ClientError.Transaction.TransactionNotFound"),
        ({"method": "GET"}, 405, "ClientError.Request.Invalid"),
        ({"body": {"statement": "RETURN 1"}, "Accept": "text/csv"}, 406, "ClientError.Request.Invalid"),
        (
            {"body": "statement=RETURN", "Content_Type": "application/x-www-form-urlencoded"},
            415,
            "ClientError.Request.Invalid",
        ),
    ],
)
def test_refusals(standalone, request_of, status, wanted):
    answered, headers, answer = ask(standalone, **request_of)
    assert (answered, code(answer)) == (status, wanted), answer
    assert ("WWW-Authenticate" in headers) == (status == 401) and ("Allow" in headers) == (status == 405)


def test_the_name_in_the_path_is_decoded(standalone):
    standalone.write("CREATE ()")
    count = {"statement": "MATCH (n) RETURN count(n)"}
    now = rows(standalone, count["statement"])
    for name, nodes in (("default%400", [[0]]), ("default@0", [[0]]), ("%64efault", now)):
        assert ask(standalone, count, database=name)[2]["data"]["values"] == nodes, name
    assert "2100-01" in str(ask(standalone, count, database="neo4j%402100%2d01")[2]["errors"])
    begun = ask(standalone, path="/tx", database="%64efault")[2]["transaction"]["id"]
    assert ask(standalone, count, f"/tx/{begun}/commit", database="default")[2]["data"]["values"] == now
    for name in ("default%", "default%4", "default%zz", "default%2540", "a%2Fb", "a%00", "a%0D%0Ab"):
        assert code(ask(standalone, count, database=name)[2]) == "ClientError.Database.DatabaseNotFound", name


def test_typed_json_of_version_1_2(standalone):
    uuid = {"$type": "UUID", "_value": "01234567-89ab-4def-8123-456789abcdef"}
    body = {"statement": "RETURN $u = uuid(toString($u)), $u, vector([1], 1, INT8)", "parameters": {"u": uuid}}
    status, headers, answer = ask(standalone, body, form=TYPED + ".v1.2")
    assert (status, headers["Content-Type"]) == (202, TYPED + ".v1.2"), answer
    [[is_uuid, returned, vector]] = answer["data"]["values"]
    assert is_uuid["_value"] is True and returned["_value"] == uuid["_value"] and vector["$type"] == "Vector"
    uuid["_value"] = "0123"
    assert ask(standalone, body, form=TYPED + ".v1.2")[0] == 400


def test_transactions(standalone):
    status, headers, begun = ask(standalone, {"statement": "CREATE (:Tx) RETURN 1"}, "/tx")
    path = "/tx/" + begun["transaction"]["id"]
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", begun["transaction"]["expires"])
    assert status == 202 and begun["data"]["values"] == [[1]] and headers["neo4j-cluster-affinity"]
    assert ask(standalone, {"statement": "MATCH (n:Tx) RETURN count(n)"}, path)[2]["data"]["values"] == [[1]]
    assert "data" not in ask(standalone, None, path)[2]  # keeps it open
    assert rows(standalone, "MATCH (n:Tx) RETURN count(n)") == [[0]]
    assert ask(standalone, None, path, auth=login("admin", "guess"))[0] == 404
    status, _, ended = ask(standalone, {"statement": "MATCH (n:Tx) SET n.a = 1 RETURN n.a"}, path + "/commit")
    assert status == 202 and ended["data"]["values"] == [[1]] and "transaction" not in ended
    assert rows(standalone, "MATCH (n:Tx) RETURN n.a", bookmarks=ended["bookmarks"]) == [[1]]
    assert ask(standalone, None, path)[0] == 404


def test_a_transaction_is_rolled_back(standalone):
    path = "/tx/" + ask(standalone, {"statement": "CREATE (:Gone)"}, "/tx")[2]["transaction"]["id"]
    assert ask(standalone, None, path, "DELETE")[0] == 200
    path = "/tx/" + ask(standalone, {"statement": "CREATE (:Gone)"}, "/tx")[2]["transaction"]["id"]
    assert ask(standalone, {"statement": "RETURN 1 / 0"}, path)[0] == 400  # an error ends it
    wait_for(lambda: ask(standalone, None, path)[0] == 404, "the transaction has ended")
    assert rows(standalone, "MATCH (n:Gone) RETURN count(n)") == [[0]]


class Client:
    """One connection, spoken to byte by byte."""

    def __init__(self, server):
        self.socket = socket.create_connection((server.host, server.config["port"]), timeout=PATIENCE)

    def send(self, statement, accept="application/json", version="1.1", more=""):
        body = json.dumps({"statement": statement})
        self.socket.sendall(
            f"POST /db/neo4j/query/v2 HTTP/{version}\r\nAuthorization: {login(*AUTH)}\r\nAccept: {accept}\r\n"
            f"Content-Length: {len(body)}\r\n{more}\r\n{body}".encode()
        )


def test_large_results_are_streamed(standalone):
    values = rows(standalone, "UNWIND range(1, 300000) AS i RETURN i, toString(i)")
    assert len(values) == 300000 and values[-1] == [300000, "300000"]
    status, _, answer = ask(standalone, {"statement": "UNWIND range(1, 100000) AS i RETURN 1 / (99999 - i)"})
    assert (
        status == 202
        and len(answer["data"]["values"]) > 1000
        and code(answer) == "ClientError.Statement.ArithmeticError"
    )
    old = Client(standalone)
    old.send("UNWIND range(1, 100000) AS i RETURN i", version="1.0")
    head, body = b"".join(iter(lambda: old.socket.recv(1 << 16), b"")).split(b"\r\n\r\n", 1)
    assert b"chunked" not in head and len(json.loads(body)["data"]["values"]) == 100000


def test_events_come_while_the_query_runs(standalone):
    client = Client(standalone)
    client.send("UNWIND range(1, 1000000000) AS i RETURN i", "application/jsonl")
    received = b""
    while received.count(b"Record") < 1000:
        received += client.socket.recv(1 << 16)
    lines = [json.loads(line) for line in re.findall(rb'^\{"\$event.*\}$', received.replace(b"\r", b""), re.M)]
    assert lines[0] == {"$event": "Header", "_body": {"fields": ["i"]}} and lines[1] == {
        "$event": "Record",
        "_body": [1],
    }

    # It waits for its client, and ends with it.
    def running():
        return rows(
            standalone,
            "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery CONTAINS '1000000000) AS' AND "
            "NOT currentQuery CONTAINS 'SHOW' RETURN currentQuery",
        )

    assert running()
    client.socket.close()
    wait_for(lambda: not running(), "the query has ended")


def test_a_query_ends_with_its_client(standalone):
    statement = "UNWIND range(1, 100000000000) AS i WITH i WHERE i < 0 RETURN count(i)"
    client = Client(standalone)
    client.send(statement)

    def running():
        return rows(standalone, f"SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery = '{statement}' RETURN 1")

    wait_for(running, "the query runs")
    client.socket.close()
    wait_for(lambda: not running(), "the query has ended")


def test_many_requests_on_one_connection(standalone):
    client = Client(standalone)
    for i in range(200):
        client.send(f"RETURN {i}")
    client.send("RETURN 'last'", more="Expect: 100-continue\r\nConnection: close\r\n")
    received = b"".join(iter(lambda: client.socket.recv(1 << 16), b""))
    assert re.findall(rb'"values":\[\[(\d+)\]\]', received) == [str(i).encode() for i in range(200)]
    assert received.count(b"202 Accepted") == 201 and received.count(b"100 Continue") == 1


def test_long_bodies(standalone):
    assert rows(standalone, "RETURN size($t)", parameters={"t": "x" * 5_000_000}) == [[5_000_000]]
    client = Client(standalone)
    client.socket.sendall(b"POST /db/neo4j/query/v2 HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n")
    assert client.socket.recv(1 << 16).startswith(b"HTTP/1.1 413")


def test_in_a_cluster(cluster):
    leader = cluster.leader()
    follower = next(server for server in cluster.alive() if server is not leader)
    status, _, made = ask(leader, {"statement": "CREATE (:InCluster)"})
    assert status == 202
    read = {"statement": "MATCH (n:InCluster) RETURN count(n)", "accessMode": "Read", "bookmarks": made["bookmarks"]}
    assert ask(follower, read)[2]["data"]["values"] == [[1]]
    status, _, made = ask(follower, {"statement": "CREATE (n:InCluster) RETURN n.x"})
    assert (status, made["data"]["values"]) == (202, [[None]])
    assert ask(leader, {"statement": "MATCH (n:InCluster) RETURN count(n)"})[2]["data"]["values"] == [[2]]


def test_the_examples_of_the_docs(tmp_path, standalone):
    blocks = re.findall(r"```console\n(.*?)```", DOCS.read_text(), re.S)
    lines = "".join(blocks).replace("\\\n", "").splitlines()
    script = "\n".join(line[2:] + "; echo" if line.startswith("$ ") else "" for line in lines)
    script = script.replace("localhost:7070", f"{standalone.host}:{standalone.config['port']}")
    done = subprocess.run(
        ["bash", "-ec", script],
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        env={**os.environ, "PASSWORD": AUTH[1]},
    )
    said = [line for line in done.stdout.splitlines() if line]
    wanted = [line for line in lines if not line.startswith("$ ")]
    assert len(said) == len(wanted) >= 8, done
    for got, expected in zip(said, wanted):
        assert re.fullmatch(re.escape(expected).replace(re.escape("..."), ".*"), got), (got, expected)


def test_the_description_is_served(standalone):
    described = json.loads(get(standalone, "/openapi.json")[2])
    assert "post" in described["paths"]["/db/{database}/query/v2"]


def test_vectors_have_their_type_from_version_1_1(standalone):
    vector = {"$type": "Vector", "_value": {"coordinatesType": "FLOAT32", "coordinates": ["0.1", "-2.0"]}}
    small = {"$type": "Vector", "_value": {"coordinatesType": "INT8", "coordinates": ["1", "-5"]}}
    statement = "RETURN vector([1, -5], 2, INT8)"
    body = {"statement": statement + ", $v, valueType($v)", "parameters": {"v": vector}}
    [row] = ask(standalone, body, form=TYPED + ".v1.1")[2]["data"]["values"]
    assert row[:2] == [small, vector] and row[2]["_value"].startswith("VECTOR<FLOAT32")
    numbers = [{"$type": "Integer", "_value": text} for text in ("1", "-5")]
    older = ask(standalone, {"statement": statement}, form=TYPED)[2]
    assert older["data"]["values"] == [[{"$type": "List", "_value": numbers}]]
    assert rows(standalone, statement) == [[[1, -5]]]
    for wrong in ({"coordinatesType": "INT8", "coordinates": ["300"]}, {"coordinates": ["1"]}, {}):
        body = {"statement": "RETURN $v", "parameters": {"v": {"$type": "Vector", "_value": wrong}}}
        assert ask(standalone, body, form=TYPED + ".v1.1")[0] == 400


@pytest.mark.parametrize(
    "accept, chosen",
    [
        (f"application/json;q=0.5, {TYPED}", TYPED),
        (f"{TYPED}; Q=0.1, */*;q=0.2", "application/json"),
        (f"{TYPED}, application/json", TYPED),
        ("application/json;q=0, application/jsonl;q=0, application/*", TYPED),
        ("application/json;q=0", None),
    ],
)
def test_accept_has_weights(standalone, accept, chosen):
    status, headers, _ = ask(standalone, {"statement": "RETURN 1"}, Accept=accept)
    assert (status, headers["Content-Type"]) == ((202, chosen) if chosen else (406, "application/json"))


def test_pages_of_other_origins_may_ask(standalone, tmp_path):
    def preflight(server, origin):
        return get(server, "/db/neo4j/query/v2/tx/1", "OPTIONS", Origin=origin, Access_Control_Request_Method="DELETE")

    other = "https://other.example"
    status, headers, _ = preflight(standalone, other)
    assert status == 200 and headers["Access-Control-Allow-Origin"] == "*"
    assert "DELETE" in headers["Access-Control-Allow-Methods"]
    assert "Authorization" in headers["Access-Control-Allow-Headers"]
    for request in ({}, {"auth": None}, {"Accept": "text/csv"}):
        headers = ask(standalone, {"statement": "RETURN 1"}, Origin=other, **request)[1]
        assert headers["Access-Control-Allow-Origin"] == "*" and "Access-Control-Allow-Credentials" not in headers
    with Server.standalone(tmp_path, disable_auth=True) as server:
        assert preflight(server.wait_serving(), "http://localhost:5173")[0] == 200
        status, headers, _ = preflight(server, other)
        assert status == 403 and "Access-Control-Allow-Origin" not in headers


def test_typed_numbers_need_not_be_text(standalone):
    def echo(kind, value):
        body = {"statement": "RETURN $v", "parameters": {"v": {"$type": kind, "_value": value}}}
        status, _, answer = ask(standalone, body, form=TYPED)
        return status if status == 400 else answer["data"]["values"][0][0]["_value"]

    assert [echo("Integer", 2**63 - 1), echo("Float", 2), echo("Float", 0.5)] == [str(2**63 - 1), "2.0", "0.5"]
    assert [echo("Integer", 0.5), echo("Integer", 2**63), echo("String", 1)] == [400] * 3
