"""The HTTP port, and other protocols on the Bolt port: the page, discovery, health, metrics, WebSocket."""

import base64
import contextlib
import gzip
import http.client
import json
import re
import socket
import ssl

import pytest
import websocket
from bolt import Bolt
from harness import AUTH, Server, wait_for

PATIENCE = 30


def get(server, path, method="GET", port="port", **headers):
    """Status, headers and body."""
    connection = http.client.HTTPConnection(server.host, server.config[port], timeout=PATIENCE)
    connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
    answer = connection.getresponse()
    body = answer.read()
    connection.close()
    if body and answer.headers["Content-Encoding"] == "gzip":
        body = gzip.decompress(body)
    return answer.status, answer.headers, body


class Socket(websocket.WebSocket):
    """A WebSocket as a socket, for our Bolt client."""

    rest = b""

    def sendall(self, data):
        self.send_binary(data)

    def recv(self, size=1 << 16):
        if not self.rest:
            self.rest = super().recv()
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken


def bolt_by_websocket(url, **options):
    opened = Socket(**options)
    opened.connect(url, timeout=PATIENCE)
    return Bolt(opened, (5, 8), AUTH)


def test_discovery(standalone):
    status, headers, body = get(standalone, "/", Accept="application/json")
    address = f"127.0.0.1:{standalone.config['bolt_port']}"
    assert (status, headers["Content-Type"]) == (200, "application/json")
    assert json.loads(body) == {
        "bolt_direct": f"bolt://{address}",
        "bolt_routing": f"neo4j://{address}",
        "bolt_members": [address],
        "query": f"http://127.0.0.1:{standalone.config['port']}/db/{{databaseName}}/query/v2",
        "transaction": f"http://127.0.0.1:{standalone.config['port']}/db/{{databaseName}}/tx",
        "neo4j_version": "5.26.0",
        "neo4j_edition": "enterprise",
    }


def test_discovery_follows_the_proxy_or_else_the_connection(tmp_path, certificate):
    with Server.standalone(tmp_path, **certificate) as server:
        proxied = get(server.wait_serving(), "/", X_Forwarded_Host="db.example, inner", X_Forwarded_Proto="https")
        assert json.loads(proxied[2])["transaction"] == "https://db.example/db/{databaseName}/tx"
        assert json.loads(get(server, "/")[2])["query"].startswith("http://")
        secure = http.client.HTTPSConnection(
            server.host, server.config["port"], context=ssl._create_unverified_context()
        )
        with contextlib.closing(secure):
            secure.request("GET", "/")
            assert json.load(secure.getresponse())["query"].startswith("https://")


def test_the_page_and_its_files(standalone):
    status, headers, page = get(standalone, "/", Accept="text/html,application/json")
    assert status == 200 and b"<title>Graft</title>" in page
    policy = headers["Content-Security-Policy"]
    assert "connect-src 'self' ws: wss:;" in policy and "frame-ancestors 'none'" in policy
    assert headers["X-Content-Type-Options"] == "nosniff" and headers["Cache-Control"] == "no-cache"
    assert get(standalone, "/", Accept="text/html", If_None_Match=headers["ETag"])[0] == 304
    names = re.findall(r'(?:src|href)="\./(assets/[^"]+)"', page.decode())
    assert names
    for name in names:
        status, headers, body = get(standalone, f"/{name}")
        assert status == 200 and body and "immutable" in headers["Cache-Control"]


@pytest.mark.parametrize(
    "path",
    [
        "/nothing",
        "/../lgraph.json",
        "/assets/../../lgraph.json",
        "/%2e%2e/lgraph.json",
        "//etc/passwd",
        "*",
        "/assets/",
    ],
)
def test_nothing_else_is_there(standalone, path):
    assert get(standalone, path)[0] == 404


def test_methods(standalone):
    status, headers, _ = get(standalone, "/", "POST")
    assert (status, headers["Allow"]) == (405, "GET, HEAD")
    status, headers, body = get(standalone, "/health/live", "HEAD")
    assert status == 200 and int(headers["Content-Length"]) > 0 and body == b""


def test_one_connection_for_many_requests(standalone):
    with socket.create_connection((standalone.host, standalone.config["port"]), timeout=PATIENCE) as client:
        client.sendall(b"GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n" * 5000)
        client.sendall(b"GET /health/live HTTP/1.1\r\nConnection: close\r\n\r\n")
        received = b"".join(iter(lambda: client.recv(1 << 16), b""))
    assert received.count(b"HTTP/1.1 200 OK") == 5001


@pytest.mark.parametrize("port", ["port", "bolt_port"])
@pytest.mark.parametrize(
    "request_bytes, status",
    [
        (b"GARBAGE\r\n\r\n", b"400"),
        (b"GET / HTTP/1.1\r\nX: " + b"x" * 100_000, b"4"),
        (b"GET / HTTP/1.1\r\nContent-Length: 99999999999999999999999\r\n\r\n", b"400"),
    ],
)
def test_garbage_is_refused(standalone, port, request_bytes, status):
    with socket.create_connection((standalone.host, standalone.config[port]), timeout=PATIENCE) as client:
        client.sendall(request_bytes)
        assert client.recv(1 << 16).startswith(b"HTTP/1.1 " + status)
    assert get(standalone, "/health/live")[0] == 200


def test_one_user_cannot_take_all_connections(tmp_path):
    def is_admitted(login):
        """Starts a request and withholds its body."""
        client = clients.enter_context(socket.create_connection((server.host, server.config["port"]), PATIENCE))
        client.sendall(
            b"POST /db/default/query/v2 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n"
            b"Authorization: Basic %s\r\n\r\n" % base64.b64encode(":".join(login).encode())
        )
        return client.recv(4096).startswith(b"HTTP/1.1 100")

    with Server.standalone(tmp_path) as server, contextlib.ExitStack() as clients:
        server.wait_serving().write("CREATE USER other SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
        assert all(is_admitted(AUTH) for _ in range(900))
        assert not is_admitted(AUTH)
        assert is_admitted(("other", "long enough"))
        assert get(server, "/health/live")[0] == 200
        clients.close()
        wait_for(lambda: is_admitted(AUTH), "the places are free again")


def test_health_and_metrics(cluster):
    leader = cluster.leader()
    address = f"{leader.host}:{leader.config['bolt_port']}"
    for server in cluster.alive():
        wait_for(lambda s=server: get(s, "/health/ready")[0] == 200, "ready")
        wait_for(lambda s=server: json.loads(get(s, "/health/leader")[2]).get("leader") == address, "leader known")
        assert get(server, "/health/leader")[0] == (200 if server is leader else 503)
        text = get(server, "/metrics")[2].decode()
        samples = dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
        assert int(samples["graft_raft_is_leader"]) == (server is leader)
        assert int(samples["graft_members"]) == 3
        assert int(samples["graft_raft_term"]) > 0 and int(samples["graft_raft_commit_index"]) > 0


def test_bolt_by_websocket(standalone):
    bolt = bolt_by_websocket(f"ws://127.0.0.1:{standalone.config['bolt_port']}")
    assert bolt.run("RETURN 1")[0] == [[1]]
    text = "x" * 3_000_000  # many frames, in both directions
    assert bolt.run("RETURN $text", {"text": text})[0] == [[text]]
    assert bolt.run("UNWIND range(1, 10000) AS i RETURN i")[0][-1] == [10000]
    bolt.socket.ping("are you there")
    assert bolt.run("RETURN 2")[0] == [[2]]
    bolt.socket.close()


def test_a_browser_on_the_bolt_port_is_told_where_the_page_is(standalone):
    status, _, body = get(standalone, "/", port="bolt_port")
    assert status == 200 and f"http://127.0.0.1:{standalone.config['port']}/" in body.decode()


def test_tls(tmp_path, certificate):
    with Server.standalone(tmp_path, **certificate) as server:
        server.wait_serving()
        context = ssl._create_unverified_context()
        connection = http.client.HTTPSConnection(server.host, server.config["port"], timeout=PATIENCE, context=context)
        connection.request("GET", "/health/live")
        assert connection.getresponse().status == 200
        assert get(server, "/health/live")[0] == 200
        bolt = bolt_by_websocket(f"wss://127.0.0.1:{server.config['bolt_port']}", sslopt={"cert_reqs": ssl.CERT_NONE})
        assert bolt.run("RETURN 1")[0] == [[1]]


def test_a_folder_of_ones_own(tmp_path):
    folder = tmp_path / "web"
    (folder / "assets").mkdir(parents=True)
    (folder / "index.html").write_text("<title>Graft</title> mine")
    (folder / "assets" / "a.js").write_text("1")
    with Server.standalone(tmp_path / "a", web=str(folder)) as server:
        server.wait_serving()
        assert b"mine" in get(server, "/", Accept="text/html")[2] and get(server, "/assets/a.js")[2] == b"1"
    with Server.standalone(tmp_path / "b", web=str(tmp_path / "missing")) as server:
        server.wait_serving()
        assert b"<title>Graft</title>" in get(server, "/", Accept="text/html")[2]
        wait_for(lambda: "'web' is" in server.console(), "the warning")


def test_without_authentication_pages_of_other_sites_are_refused(standalone, tmp_path):
    upgrade = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec_WebSocket_Version": "13",
        "Sec_WebSocket_Key": "dGhlIHNhbXBsZSBub25jZQ==",
    }

    def refused(server, **headers):
        return [
            get(server, "/", port="bolt_port", **upgrade, **headers)[0] != 101,
            get(server, "/db/default/query/v2", "POST", **headers)[0] == 403,
        ]

    assert not any(refused(standalone, Origin="https://other.example"))
    with Server.standalone(tmp_path, disable_auth=True) as server:
        assert not any(refused(server.wait_serving()))
        assert not any(refused(server, Origin="http://localhost:5173"))
        assert not any(refused(server, Origin="http://192.0.2.1:7070", Host="192.0.2.1:7687"))
        for origin in ("https://other.example", "null", "http://127.0.0.1.example", "http://192.0.2.1"):
            assert all(refused(server, Origin=origin)), origin
        assert all(refused(server, Origin="http://rebound.example:7070", Host="rebound.example:7070"))
