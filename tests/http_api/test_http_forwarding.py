"""An HTTP transaction works whichever members its requests reach."""

import contextlib
import http.client
import json
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import AUTH, Cluster, Server, wait_for
from test_query_api import PATIENCE, ask, code, login, rows

HEADERS = {"Authorization": login(*AUTH), "Content-Type": "application/json", "Host": "balancer.example"}
ENDLESS = "UNWIND range(1, 100000000000) AS i WITH i WHERE i < 0 RETURN count(i)"


def connect(server: Server) -> contextlib.closing[http.client.HTTPConnection]:
    return contextlib.closing(http.client.HTTPConnection(server.host, server.config["port"], timeout=PATIENCE))


def begin(server: Server, statement: str = "RETURN 1") -> str:
    return "/tx/" + ask(server, {"statement": statement}, "/tx")[2]["transaction"]["id"]


def runs_endless(server: Server) -> bool:
    return bool(rows(server, f"SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery = '{ENDLESS}' RETURN 1"))


def test_many_clients_change_the_member_with_each_request(cluster: Cluster) -> None:
    members = cluster.alive()
    for member in members:
        rows(member, "CREATE (:Spread {i: -1})")

    def work(i: int) -> None:
        first, second, third = (members[(i + step) % 3] for step in range(3))
        path = begin(first)
        body = {"statement": "CREATE (n:Spread {i: $i}) RETURN n.i", "parameters": {"i": i}}
        assert ask(second, body, path)[2]["data"]["values"] == [[i]]
        ended = ask(third, None, path, "DELETE") if i % 2 else ask(third, None, path + "/commit")
        assert "errors" not in ended[2]

    with ThreadPoolExecutor(30) as pool:
        list(pool.map(work, range(90)))
    kept = rows(members[0], "MATCH (n:Spread) WHERE n.i >= 0 RETURN n.i ORDER BY n.i")
    assert kept == [[i] for i in range(0, 90, 2)]


def test_the_transactional_api_on_a_kept_connection(cluster: Cluster) -> None:
    def post(connection: http.client.HTTPConnection, path: str) -> dict:
        connection.request("POST", path, json.dumps({"statements": [{"statement": "CREATE (:Older)"}]}), HEADERS)
        response = connection.getresponse()
        answer = json.load(response)
        assert answer["errors"] == [] and not response.will_close
        return answer

    owner, other = cluster.followers()
    with connect(owner) as direct, connect(other) as indirect:
        url = post(direct, "/db/neo4j/tx")["commit"]
        path = url.removeprefix("http://balancer.example")
        assert post(indirect, path.removesuffix("/commit"))["commit"] == url
        assert post(indirect, path)["lastBookmarks"]
    assert rows(other, "MATCH (n:Older) RETURN count(n)") == [[3]]


def test_the_owner_checks_the_login_and_the_affinity_header_is_ignored(cluster: Cluster) -> None:
    owner, other = cluster.followers()
    path = begin(owner)
    for auth in (None, login("admin", "guess")):
        assert ask(other, None, path + "/commit", auth=auth)[0] == 404
    assert ask(other, None, path, neo4j_cluster_affinity="nonsense")[0] == 202
    status, _, answer = ask(other, {"statement": "RETURN 1 / 0"}, path)
    assert (status, code(answer)) == (400, "ClientError.Statement.ArithmeticError")


def test_large_requests_and_results(cluster: Cluster) -> None:
    text = "0\r\n\r\n" * 200_000
    body = {"statement": "UNWIND range(1, 5) AS i RETURN $text", "parameters": {"text": text}}
    answer = ask(cluster.followers()[0], body, begin(cluster.leader()) + "/commit")[2]
    assert answer["data"]["values"] == [[text]] * 5


@pytest.mark.slow
@pytest.mark.waits
def test_an_upload_may_take_longer_than_a_connection_may_be_idle(cluster: Cluster) -> None:
    def trickle():
        for byte in b'{"statement": "RETURN 1"}'.ljust(35):
            time.sleep(1)  # the upload as a whole has to outlast the idle timeout
            yield bytes([byte])

    with connect(cluster.followers()[0]) as client:
        client.request("POST", "/db/neo4j/query/v2" + begin(cluster.leader()) + "/commit", trickle(), HEADERS)
        assert json.load(client.getresponse())["data"]["values"] == [[1]]


def test_a_statement_ends_with_its_client(cluster: Cluster) -> None:
    owner = cluster.leader()
    with connect(cluster.followers()[0]) as client:
        client.request("POST", "/db/neo4j/query/v2" + begin(owner), json.dumps({"statement": ENDLESS}), HEADERS)
        wait_for(lambda: runs_endless(owner), "the statement runs")
    wait_for(lambda: not runs_endless(owner), "the statement has ended")


def test_a_lost_owner_invites_a_retry_only_before_the_commit(tmp_path: pathlib.Path) -> None:
    with Cluster(tmp_path) as cluster, ThreadPoolExecutor() as pool:
        owner, other = cluster.leader(), cluster.followers()[0]
        idle = begin(owner)
        committing = pool.submit(ask, other, {"statement": ENDLESS}, begin(owner) + "/commit")
        wait_for(lambda: runs_endless(owner), "the statement runs")
        owner.kill()
        assert code(committing.result()[2]) == "DatabaseError.Transaction.TransactionCommitFailed"
        assert code(ask(other, None, idle + "/commit")[2]) == "TransientError.General.DatabaseUnavailable"
