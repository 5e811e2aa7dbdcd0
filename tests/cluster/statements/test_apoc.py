"""Tests of APOC's and the system's procedures that need a server: batches, limits, downloads, virtual entities."""

import concurrent.futures
import contextlib
import gzip
import http.server
import ssl
import threading
import zlib

import neo4j
import neo4j.exceptions
import pytest
from harness import Server, wait_for

pytestmark = pytest.mark.sanitized

CSV = b"name,age\nAnn,3\nBob,4\n"


class Files(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        path, _, target = self.path.partition("?")
        if path == "/stalls":
            self.server.closing.wait(60)
            return
        status, headers, body = {
            "/people.csv": (200, {}, CSV),
            "/people.json": (200, {"Content-Encoding": "gzip"}, gzip.compress(b'[{"n": 1}, {"n": 2}]')),
            "/large.csv": (200, {"Content-Encoding": "gzip"}, gzip.compress(b"a\n" * (1 << 20))),
            "/cut.csv": (200, {"Content-Length": "1000"}, CSV),
            "/cut-gzip.csv": (200, {"Content-Encoding": "gzip"}, gzip.compress(CSV)[:-9]),
            "/cut-deflate.csv": (200, {"Content-Encoding": "deflate"}, zlib.compress(CSV)[:-6]),
            "/members.csv": (200, {"Content-Encoding": "GZIP"}, gzip.compress(CSV[:11]) + gzip.compress(CSV[11:])),
            "/twice.csv": (200, {"Content-Encoding": "deflate, gzip"}, gzip.compress(zlib.compress(CSV))),
            "/charset.csv": (200, {"Content-Encoding": "UTF-8"}, CSV),
            "/login": (302, {"Location": "/private.csv", "Set-Cookie": "ticket=1"}, b""),
            "/private.csv": (200 if self.headers["Cookie"] == "ticket=1" else 403, {}, CSV),
            "/to": (302, {"Location": target}, b""),
            "/loop": (302, {"Location": "/loop"}, b""),
        }.get(path, (404, {}, b"missing"))
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def web_server(keys=None):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Files) as web:
        if keys:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(keys["server_cert"], keys["server_key"])
            web.socket = context.wrap_socket(web.socket, server_side=True)
        web.asked, web.closing = [], threading.Event()
        web.url = f"{'https' if keys else 'http'}://127.0.0.1:{web.server_port}"
        threading.Thread(target=web.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield web
        finally:
            web.closing.set()
            web.shutdown()


@pytest.fixture(scope="module")
def web():
    with web_server() as listed:
        yield listed


@pytest.fixture(scope="module")
def secure_web(certificate):
    with web_server(certificate) as listed:
        yield listed


@pytest.fixture(scope="module")
def server(tmp_path_factory, web, secure_web):
    keys = {"import_hosts": f"{web.url}, {secure_web.url}", "import_download_mb": 1, "import_download_timeout_s": 3}
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("no_proxy", "*")
        with Server.standalone(tmp_path_factory.mktemp("apoc"), query_memory_mb=64, **keys) as s:
            yield s.wait_serving()


def failure(server, text, **parameters):
    with pytest.raises(neo4j.exceptions.Neo4jError) as error:
        server.write(text, parameters)
    return error.value


def load_failure(server, url):
    error = failure(server, "LOAD CSV FROM $url AS row RETURN row", url=url)
    assert error.code == "Neo.ClientError.Statement.ExternalResourceFailed"
    return error.message


def test_a_listed_host_is_read(server, web):
    text = "LOAD CSV WITH HEADERS FROM $url AS row RETURN collect(row.name) AS names"
    for path in ("/people.csv", "/to?/people.csv", "/members.csv", "/twice.csv", "/charset.csv", "/login"):
        assert server.query(text, {"url": web.url + path}) == [{"names": ["Ann", "Bob"]}]
    text = "CALL apoc.load.json($url) YIELD value CREATE (l:Loaded {n: value.n}) RETURN sum(l.n) AS s"
    assert server.write(text, {"url": web.url + "/people.json"}) == [{"s": 3}]


def test_a_compressed_download_that_breaks_off_fails(server, web):
    assert "cut off" in load_failure(server, web.url + "/cut-gzip.csv")
    assert "compressed answer" in load_failure(server, web.url + "/cut-deflate.csv")


def test_a_cookie_does_not_outlive_its_download(server, web):
    server.query("LOAD CSV FROM $url AS row RETURN row", {"url": web.url + "/login"})
    assert "403" in load_failure(server, web.url + "/private.csv")


def test_a_write_that_runs_again_does_not_download_again(server, web):
    server.write("CREATE (:Imports {n: 0})")
    text = "LOAD CSV WITH HEADERS FROM $url AS row MATCH (i:Imports) SET i.n = i.n + 1 RETURN max(i.n)"
    with server.driver() as driver, driver.session() as session, session.begin_transaction() as transaction:
        server.write("MATCH (i:Imports) SET i.n = 10")
        assert transaction.run(text, url=web.url + "/people.csv?once").value() == [12]
    assert web.asked.count("/people.csv?once") == 1


def test_other_hosts_are_not_contacted(server, web):
    with web_server() as other:
        listed, unlisted = web.url.removeprefix("http://"), other.url.removeprefix("http://")
        for url in (other.url, f"{web.url}/to?{other.url}", f"http://{listed}@{unlisted}"):
            assert "import_hosts" in load_failure(server, url + "/people.csv")
        assert other.asked == []


def test_no_host_is_listed_by_default(standalone):
    with web_server() as other:
        assert "import_hosts" in load_failure(standalone, other.url + "/people.csv")
        assert other.asked == []


@pytest.mark.parametrize(
    ("path", "cause"),
    [
        ("/none.csv", "status 404"),
        ("/large.csv", "import_download_mb"),
        ("/stalls", "import_download_timeout_s"),
        ("/cut.csv", "partial file"),
        ("/loop", "10 redirects"),
    ],
)
def test_a_failed_download_names_its_cause(server, web, path, cause):
    assert cause in load_failure(server, web.url + path)


def test_an_unknown_certificate_is_refused(server, secure_web):
    assert "certificate" in load_failure(server, secure_web.url + "/people.csv")
    assert secure_web.asked == []


@pytest.mark.parametrize(
    "text",
    [
        "LOAD CSV FROM $url AS row RETURN row",
        "CALL apoc.util.sleep(1000000)",
        "CALL apoc.cypher.doIt('UNWIND range(1, 1000000000000) AS i WITH i WHERE i < 0 RETURN i', {})",
        "CALL apoc.periodic.commit('RETURN 1 LIMIT 1')",
    ],
)
def test_the_time_limit_of_the_caller_applies(server, web, text):
    error = failure(server, neo4j.Query(text, timeout=0.2), url=web.url + "/stalls")
    assert error.code.endswith("TransactionTimedOutClientConfiguration")


def test_the_memory_limit_of_the_caller_applies(server):
    text = "CALL apoc.cypher.run('UNWIND range(1, 100000000) AS i RETURN collect([i, i, i, i, i, i, i, i])', {})"
    assert "query_memory_mb" in failure(server, text).message


def test_virtual_entities_reach_the_client(server):
    with server.driver() as driver:
        real, node, link = driver.execute_query(
            "CREATE (a:Real) WITH a, apoc.create.vNode(['V'], {k: [1]}) AS v "
            "RETURN a, v, apoc.create.vRelationship(a, 'W', {w: 2}, v)"
        ).records[0]
    assert (node.labels, dict(node)) == ({"V"}, {"k": [1]})
    assert (link.type, dict(link), link.start_node, link.end_node) == ("W", {"w": 2}, real, node)


def test_batches_run_through_any_member(cluster):
    cluster.wait_serving()
    follower = cluster.followers()[0]
    follower.write("CREATE (:Counter {n: 0})")
    text = (
        "CALL apoc.periodic.iterate('UNWIND range(1, 40) AS i RETURN i', 'MATCH (c:Counter) SET c.n = c.n + 1', "
        "{batchSize: 2}) YIELD committedOperations RETURN committedOperations AS n"
    )
    with concurrent.futures.ThreadPoolExecutor() as pool:  # their batches conflict, and the server repeats them
        assert list(pool.map(lambda member: member.write(text), cluster.alive())) == [[{"n": 40}]] * 3
    with follower.driver() as driver:
        assert driver.execute_query(text).records[0]["n"] == 40
    read = "CALL apoc.cypher.run('MATCH (c:Counter) RETURN c.n AS n', {})"
    assert follower.write(read) == [{"value": {"n": 160}}]


def test_metadata_of_a_transaction(server):
    with server.driver() as driver, driver.session() as session, session.begin_transaction(metadata={"a": 1}) as tx:
        assert tx.run("CALL tx.getMetaData()").value() == [{"a": 1}]
        tx.run("CALL tx.setMetaData({b: 2})").consume()
        assert tx.run("CALL tx.getMetaData()").value() == [{"b": 2}]
        assert {"metaData": {"b": 2}} in server.query("SHOW TRANSACTIONS YIELD metaData")
    assert "2048" in failure(server, "CALL tx.setMetaData({b: $b})", b="x" * 3000).message


def test_procedures_about_the_server(server):
    (setting,) = server.query("CALL dbms.listConfig('DOWNLOAD_mb')")
    assert (setting["name"], setting["value"], setting["explicitlySet"]) == ("import_download_mb", "1", True)
    assert server.query("CALL dbms.info()")[0]["id"] == server.raft_status()["clusterId"]
    assert server.query("CALL dbms.listCapabilities()") == []

    def listed():
        return server.query("CALL dbms.listConnections() YIELD userAgent, username WHERE userAgent = 'mine/1' RETURN *")

    with server.driver(user_agent="mine/1") as driver:
        driver.verify_connectivity()
        assert listed() == [{"userAgent": "mine/1", "username": "admin"}]
    wait_for(lambda: listed() == [], "the closed connection to leave the list")
