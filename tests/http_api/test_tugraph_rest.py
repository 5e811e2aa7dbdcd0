"""TuGraph's plugins and REST calls (docs/migrate/from-tugraph.md). All tests but the last share one cluster."""

import contextlib
import http.client
import itertools
import json
import pathlib
import socket
import time

import neo4j
import pytest
from harness import AUTH, Cluster, Server, wait_for

pytestmark = pytest.mark.sanitized

PATIENCE = 60
PASSWORD = "a long password"
NUMBERS = itertools.count()


def call(server, path, body=None, token=None, method="POST", **headers):
    """The status and the JSON of the answer."""
    with contextlib.closing(http.client.HTTPConnection(server.host, server.config["port"], timeout=PATIENCE)) as link:
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        link.request(method, path, text, headers | ({"Authorization": f"Bearer {token}"} if token else {}))
        answer = link.getresponse()
        assert not any(name.lower().startswith("access-control") for name in answer.headers)
        return answer.status, json.loads(answer.read())


def refusal(answer):
    status, body = answer
    assert status == 400, answer
    return body["error_message"]


def log_in(server, user=AUTH[0], password=AUTH[1]):
    status, body = call(server, "/login", {"user": user, "password": password})
    assert status == 200, body
    return body["jwt"]


class Client:
    def __init__(self, server, *auth, graph="default"):
        self.server, self.graph, self.token = server, graph, log_in(server, *auth)

    def call(self, path, body=None, method="POST"):
        return call(self.server, path, body, self.token, method)

    def cypher(self, script, **fields):
        return self.call("/cypher", {"graph": self.graph, "script": script, **fields})

    def rows(self, script, **fields):
        status, body = self.cypher(script, **fields)
        assert status == 200 and body["size"] == len(body["result"]), body
        return body["result"]

    def call_plugin(self, name, **parameters):
        return self.call(f"/db/{self.graph}/cpp_plugin/{name}", {"data": json.dumps(parameters)})

    def plugin(self, name, **parameters):
        status, body = self.call_plugin(name, **parameters)
        assert status == 200, body
        return json.loads(body["result"])

    def begin(self, script):
        """Sends the same request as cypher(), and returns its socket."""
        body = json.dumps({"graph": self.graph, "script": script})
        link = socket.create_connection((self.server.host, self.server.config["port"]), PATIENCE)
        head = f"POST /cypher HTTP/1.1\r\nAuthorization: Bearer {self.token}\r\nContent-Length: {len(body)}\r\n\r\n"
        link.sendall((head + body).encode())
        return link


def leave(link):
    """Hangs up, and tells whether the server had answered with a result before it noticed."""
    with link:
        link.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            return link.recv(100).startswith(b"HTTP/1.1 200")
    return False


@pytest.fixture(scope="module")
def members(tmp_path_factory):
    keys = {"dialect": "tugraph", "enable_audit_log": True, "query_memory_mb": 16}
    with Cluster(tmp_path_factory.mktemp("rest"), **keys) as cluster:
        yield cluster


@pytest.fixture(params=["leader", "follower"])
def client(members, request):
    """An administrator, with an empty graph."""
    made = Client(members.leader() if request.param == "leader" else members.followers()[0])
    made.rows("CALL db.dropDB()")
    return made


def new_user(admin, *commands):
    name = f"user{next(NUMBERS)}"
    admin.rows(f"CREATE USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED")
    for command in commands:
        admin.rows(command.replace("NAME", name))
    return name


def test_values_have_the_shapes_of_tugraph(client):
    client.rows("CALL db.createVertexLabel('P', 'id', 'id', 'INT64', false, 'at', 'DATETIME', true)")
    create = "CREATE (:P {id: 1, at: '2020-01-02 03:04:05'})<-[:K {w: 0.5}]-(:P {id: 2})"
    assert client.rows(create) == [["created 2 vertices, created 1 edges."]]
    body = client.cypher("MATCH p = (a:P {id: 1})<-[r]-(b) RETURN a, r, p, [a.at, {k: b}] AS l")[1]
    assert [(each["name"], each["type"]) for each in body["header"]] == [("a", 1), ("r", 2), ("p", 4), ("l", 0)]
    a, r, p, (at, nested) = map(json.loads, body["result"][0])
    assert (a["label"], a["properties"], at) == ("P", {"id": 1, "at": "2020-01-02 03:04:05"}, "2020-01-02 03:04:05")
    assert (r["label"], r["src"], r["dst"], r["forward"]) == ("K", nested["k"]["identity"], a["identity"], True)
    assert p == [a, r | {"forward": False}, nested["k"]]
    plain = client.rows("RETURN $a, null, date('1815-12-10'), vector([1, 2], 2, INT8)", parameters={"$a": "图"})
    assert plain == [["图", None, "1815-12-10", [1, 2]]]
    assert client.rows("UNWIND range(1, 50000) AS i RETURN i, [i]")[-1] == [50000, "[50000]"]
    assert client.rows("MATCH (n) DELETE n") == [["deleted 2 vertices, deleted 1 edges."]]


def test_graphs_and_information(client):
    client.rows("CALL dbms.graph.createGraph('知识', 'notes', 1)")
    assert client.call("/db", method="GET")[1]["知识"] == {"description": "notes", "max_size_GB": 1}
    assert client.call("/db/%E7%9F%A5%E8%AF%86/cpp_plugin/leiden", {})[0] == 200
    client.rows("CALL dbms.graph.deleteGraph('知识')")
    assert client.call("/info", method="GET")[1]["lgraph_version"] == "4.5.2"
    assert client.call("/info/ha_state", method="GET") == (200, "NO_HA")


def test_bad_requests_name_their_cause(client):
    for answer, words in [
        (client.cypher("MATCH ("), "Invalid input"),
        (client.cypher("UNWIND range(50000, 0, -1) AS i RETURN 1000000000 / i"), "/ by zero"),
        (client.cypher("CALL apoc.util.sleep(30000) RETURN 1", timeout=0.05), "time"),
        (client.cypher("RETURN 1", timeout="soon"), "'timeout'"),
        (client.cypher("RETURN 1", graph="absent"), "absent"),
        (client.cypher("RETURN $a", parameters={"a": 1}), "begin with $"),
        (client.cypher(1), "'script'"),
        (client.call("/cypher", "[1"), "The body"),
        (client.call("/cypher", method="GET"), "takes POST"),
        (client.call("/db/default/node/1", method="GET"), "POST /cypher"),
        (client.call("/db/default/cpp_plugin", {"name": "leiden"}), "already exists"),
        (client.call("/db/default/python_plugin", {"name": "mine"}), "named procedure"),
        (client.call("/db/default/cpp_plugin/wcc", method="DELETE"), "cannot be deleted"),
        (client.call_plugin("mine"), "no plugin 'mine'"),
        (client.call_plugin("wcc", output_file="out"), "output_file"),
        (client.call_plugin("leiden", weight="absent"), "absent"),
        (call(client.server, "/cypher"), "POST /login"),
        (call(client.server, "/cypher", **{"Content-Length": str(1 << 30)}), "64 MB"),
        (call(client.server, "/login", {"user": "nobody", "password": "wrong"}), "unauthorized"),
        (call(client.server, "/login", {"user": "a" * 9000, "password": ""}), "8 kB"),
        (call(client.server, "/login", {"user": AUTH[0], "password": AUTH[1]}, Origin="http://a.example"), "password"),
    ]:
        assert words in refusal(answer)
    status, body = client.cypher("UNWIND range(1, 2000) AS i RETURN $s", parameters={"$s": "x" * 10000})
    assert status in (400, 500) and "query_memory_mb" in body["error_message"]


def test_a_malformed_escape_stays_text(client):
    texts = r"RETURN 'password \usepackage', '\u00e9\uD83D\uDE00', '\uD83D \u12', s'\u{1}'"
    assert client.rows(texts) == [[r"password \usepackage", "é😀", r"\uD83D \u12", r"\u1"]]
    assert "hidden" not in refusal(client.cypher(r"CREATE USER tex SET PASSWORD 'hidden \usepackage'"))


def test_refresh_and_logout_end_a_token(client):
    first = client.token
    refreshed = client.call("/refresh")[1]
    client.token = refreshed["jwt"]
    assert refreshed["is_admin"] is True
    assert "token" in refusal(call(client.server, "/info", token=first, method="GET"))
    assert client.call("/logout") == (200, {"is_admin": True})
    assert "token" in refusal(client.cypher("RETURN 1"))


@pytest.mark.parametrize(
    "change",
    ["DROP USER NAME", "ALTER USER NAME SET STATUS SUSPENDED", "ALTER USER NAME SET PASSWORD 'another password'"],
)
def test_a_change_of_the_user_through_another_member_ends_a_token(members, change):
    admin, server = Client(members.followers()[0]), members.followers()[1]
    name = new_user(admin, "GRANT ROLE reader TO NAME")
    user = Client(server, name, PASSWORD)
    assert user.rows("RETURN 1") == [[1]]
    admin.rows(change.replace("NAME", name))
    refusal(user.cypher("RETURN 1"))
    assert "token" in refusal(user.call("/refresh"))
    admin.rows(f"CREATE OR REPLACE USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED")
    members.wait_applied()
    assert "token" in refusal(user.call("/refresh"))

    server.wait_audited(user=name)
    assert len(members.leader().wait_audited(f"CREATE USER {name} ")) == 1
    assert not [e for e in admin.server.audit_entries() if "idempotency" in json.dumps(e)]
    logs = [path for path in pathlib.Path(server.config["log_dir"]).rglob("*") if path.is_file()]
    written = "".join(path.read_text() for path in logs) + server.console() + json.dumps(server.audit_entries())
    assert user.token not in written and PASSWORD not in written


def test_explain_returns_the_plan(client):
    for statement in ("EXPLAIN MATCH (n:Absent) RETURN n, n.x", "EXPLAIN MATCH (n:Absent) DELETE n"):
        answer = client.cypher(statement)[1]
        assert (answer["header"], answer["size"]) == ([{"name": "@plan", "type": 0}], 1)
        assert "    NodeByLabelScan [n:Absent]\n" in answer["result"][0][0]


def test_the_plugins(client):
    listed = client.call("/db/default/cpp_plugin", method="GET")[1]
    assert [each["name"] for each in listed] == ["lcc", "leiden", "louvain", "lpa", "pagerank", "scc", "wcc"]
    assert client.call("/db/default/cpp_plugin/lcc", method="GET") == (200, listed[0])
    assert client.call("/db/default/python_plugin", method="GET") == (200, [])
    assert [client.plugin(each["name"], num_iterations=3)["num_vertices"] for each in listed] == [0] * 7

    client.rows("UNWIND [0, 1] AS g CREATE (a:T {g: g})-[:R]->(:T {g: g})-[:R]->(:T {g: g})-[:R]->(a)")
    client.rows("CREATE (:U {g: 2})-[:S]->(:U {g: 2})")
    groups = "MATCH (n) WITH n.g AS g, collect(DISTINCT n.part) AS parts RETURN parts ORDER BY g"
    leiden = client.plugin("leiden", leiden_val="part")
    assert (leiden["community_id_list"], leiden["num_vertices"], leiden["num_edges"]) == ([0, 1, 2], 8, 7)
    assert sorted(client.rows(groups)) == [['["0"]'], ['["1"]'], ['["2"]']]
    for name in ("louvain", "lpa"):
        assert client.plugin(name)["modularity"] == pytest.approx(1 - (9 + 9 + 1) / 49)
    assert [client.plugin(name)["num_components"] for name in ("wcc", "scc")] == [3, 4]
    assert client.plugin("scc")["max_component"] == 3
    assert client.plugin("lcc")["average_lcc"] == 0.75
    assert client.plugin("lcc", vertex_label_filter="T", edge_label_filter="R")["average_lcc"] == 1
    best = client.plugin("pagerank", pr_value="rank")
    ranks = client.rows("CALL algo.pagerank(20) YIELD node, pr RETURN node.rank, pr ORDER BY pr DESC")
    assert all(written == rank for written, rank in ranks) and best["max_pr_val"] == ranks[0][1]
    assert "time" in refusal(client.cypher("CALL db.plugin.callPlugin('CPP', 'wcc', '', 1e-9)"))


def test_a_plugin_has_the_rights_of_its_caller(client):
    client.rows("CREATE (:Open)-[:R]->(:Hidden)-[:R]->(:Open)")
    denial = "CREATE ROLE NAMEs", "DENY TRAVERSE ON GRAPH * NODES Hidden TO NAMEs", "GRANT ROLE NAMEs, reader TO NAME"
    name = new_user(client, *denial)
    reader = Client(client.server, name, PASSWORD)
    seen = reader.plugin("wcc")
    assert (seen["num_vertices"], seen["num_edges"], seen["num_components"]) == (2, 0, 2)
    assert "not allowed" in refusal(reader.call_plugin("leiden", leiden_val="part"))
    client.rows(f"GRANT ROLE publisher TO {name}")
    reader.plugin("leiden", leiden_val="part")
    assert client.rows("MATCH (n) WHERE n.part IS NOT NULL RETURN label(n)") == [["Open"], ["Open"]]
    client.rows(f"DENY EXECUTE PROCEDURE db.plugin.* ON DBMS TO {name}s")
    assert "not allowed" in refusal(reader.call_plugin("wcc"))
    assert reader.call("/logout") == (200, {"is_admin": False})


@pytest.mark.parametrize(
    ("write", "count"),
    [
        ("CREATE (:Once {id: NUMBER}) RETURN NUMBER", "MATCH (n:Once {id: NUMBER}) RETURN count(n)"),
        ("CALL () { CREATE (:Once {id: NUMBER}) } IN TRANSACTIONS", "MATCH (n:Once {id: NUMBER}) RETURN count(n)"),
        ("CREATE ROLE onceNUMBER", "SHOW ROLES YIELD role WHERE role = 'onceNUMBER' RETURN count(*)"),
    ],
    ids=["write", "batches", "command"],
)
def test_a_resent_request_takes_effect_once_whenever_its_client_leaves(client, write, count):
    """The delay homes in on the moment of the answer, so that most clients leave while their statements commit."""
    delay = 0.002
    for number in itertools.islice(NUMBERS, 60):
        script, counting = (text.replace("NUMBER", str(number)) for text in (write, count))
        link = client.begin(script)
        time.sleep(delay * (number % 4 + 1) / 4)
        answered = leave(link)
        delay = delay * 0.7 if answered else min(delay * 1.15, 0.1)
        status, body = (200, None) if answered else client.cypher(script)
        if status != 200:
            assert "IN TRANSACTIONS" in script and "does not run again" in body["error_message"]
            assert client.rows(counting)[0][0] <= 1
            continue
        assert client.rows(counting) == [[1]], (script, body)
        if "RETURN" in script:
            assert answered or body["result"] == [[number]]
            client.rows(script)  # on purpose
            assert client.rows(counting) == [[2]]


@pytest.mark.parametrize("ending", ["", "IN TRANSACTIONS"])
def test_a_statement_whose_client_has_left_is_cancelled(members, client, ending):
    def running():
        text = "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery STARTS WITH 'CALL () { CREATE (:Slow)'"
        return members.leader().query(text)

    link = client.begin(f"CALL () {{ CREATE (:Slow) WITH 1 AS x CALL apoc.util.sleep(600000) }} {ending}")
    wait_for(running, "the statement runs")
    assert not leave(link)
    wait_for(lambda: not running(), "the statement is cancelled")
    assert client.rows("MATCH (n:Slow) RETURN count(n)") == [[0]]


def test_an_error_after_a_commit_does_not_make_a_resend_write_again(client):
    batches = "UNWIND [1, 0] AS i CALL (i) { CREATE (:Part {x: 1 / i}) } IN TRANSACTIONS OF 1 ROWS"
    large = "CREATE (:Part) WITH 1 AS x UNWIND range(1, 50) AS i RETURN $s"
    for _ in range(3):
        assert "does not run again" in refusal(client.cypher(batches))
        assert client.cypher(large, parameters={"$s": "\x01" * 100000})[0] != 200  # six times as long in JSON
    assert client.rows("MATCH (n:Part) RETURN count(n)") == [[2]]
    refusal(Client(client.server).cypher(batches))
    assert client.rows("MATCH (n:Part) RETURN count(n)") == [[3]]


def test_a_statement_that_changes_nothing_commits_nothing(members, client):
    """A commit would conflict with other writers, which would then wait for a second run of the statement."""
    leader, runs = members.leader(), 20

    def commits_of(run):
        before = leader.raft_status()["commit"]
        for _ in range(runs):
            run()
        return leader.raft_status()["commit"] - before

    def merge_with_own_key():
        leader.write(neo4j.Query("MERGE (:Kept)", metadata={"graft.idempotencyKey": f"own-{next(NUMBERS)}"}))

    client.rows("MERGE (:Kept)")
    # The status lags a little, and the server has a few commits of its own.
    assert commits_of(lambda: client.rows("MERGE (:Kept)")) < runs / 2
    assert commits_of(lambda: client.plugin("pagerank")) < runs / 2
    assert commits_of(merge_with_own_key) > runs / 2


def test_without_authentication_and_dialect(tmp_path):
    with Server.standalone(tmp_path, disable_auth=True) as server:
        client = Client(server.wait_serving(), "anyone", "")
        assert "default" in client.call("/db", method="GET")[1]
        assert "disable_auth" in refusal(call(server, "/cypher", token=client.token, Origin="http://a.example"))
        for text in (r"RETURN '\usepackage'", r"RETURN 'password \usepackage'"):
            with pytest.raises(neo4j.exceptions.CypherSyntaxError, match="Unicode"):
                server.query(text)


def test_substring_is_refused_until_a_dialect_is_chosen(tmp_path):
    with Cluster(tmp_path) as cluster:
        for member in cluster.leader(), cluster.followers()[0]:
            for script in "RETURN substring('abc', 1, 1)", "CREATE ({text: substring('abc', 1, 1)})":
                assert "dialect" in refusal(Client(member).cypher(script))
            assert member.query("RETURN substring('abc', 1, 1) AS text, COUNT { () } AS n") == [{"text": "b", "n": 0}]
