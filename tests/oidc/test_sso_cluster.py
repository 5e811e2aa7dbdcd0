"""Users of an identity provider in a cluster: their rights, the end of their tokens, and a leader's death."""

import json

import neo4j
import pytest
from harness import Cluster, wait_for
from identity_provider import EXPIRED, FORBIDDEN, SHORT_S, UNAUTHORIZED, failure, post, run, wait_until_expired, whoami
from neo4j.auth_management import AuthManagers, ExpiringAuth

pytestmark = pytest.mark.sanitized

WORD = "secret word"
MAPPING = {
    "admins": "admin",
    "writers": "publisher",
    "sellers": ["selling", "auditing"],
    "services": "acting",
    "newcomers": "later",
}


def administer(cluster, *commands):
    with cluster.driver() as driver:
        for command in commands:
            driver.execute_query(command, database_="system")
    cluster.wait_applied()


@pytest.fixture(scope="module")
def cluster(provider, tmp_path_factory):
    keys = {"enable_audit_log": True, "audit_log_statements": True, "slow_query_ms": 1, "verbose": 2}
    steady = {"bolt_raft_tick_interval": 20, "bolt_raft_election_tick": 100}
    oidc = [provider.settings(group_to_role_mapping=MAPPING)]
    with Cluster(tmp_path_factory.mktemp("cluster"), oidc=oidc, **keys, **steady) as running:
        administer(
            running,
            *[f"CREATE DATABASE {name}" for name in ("sales", "pay", "secrets")],
            *[f"CREATE ROLE {name}" for name in ("selling", "auditing", "acting")],
            "GRANT ALL ON DATABASE sales TO selling",
            "GRANT ALL GRAPH PRIVILEGES ON GRAPH sales TO selling",
            "GRANT ACCESS ON DATABASE pay TO auditing",
            "GRANT MATCH {*} ON GRAPH pay TO auditing",
            "DENY READ {salary} ON GRAPH pay TO auditing",
            f"CREATE USER bob SET PASSWORD '{WORD}' CHANGE NOT REQUIRED",
            "GRANT ROLE publisher TO bob",
            "GRANT IMPERSONATE (bob) ON DBMS TO acting",
        )
        running.leader().query("CREATE (:Pay {name: 'a', salary: 1})", access=neo4j.WRITE_ACCESS, database="pay")
        yield running


@pytest.fixture(params=["leader", "follower"])
def member(cluster, request):
    return cluster.leader() if request.param == "leader" else cluster.followers()[0]


def test_groups_give_roles_and_their_grants(member, provider):
    token = provider.token("sellers", "unmapped")
    assert whoami(member, token) == ("corp:ann", ["PUBLIC", "auditing", "selling"])
    assert run(member, token, "CREATE (o:Order {n: 1}) RETURN o.n", database="sales") == [[1]]
    assert run(member, token, "MATCH (p:Pay) RETURN p.name, p.salary", database="pay") == [["a", None]]
    assert failure(member, token, "CREATE (:Pay)", database="pay").code == FORBIDDEN
    assert failure(member, token, "MATCH (n) RETURN n", database="secrets").code == FORBIDDEN
    assert failure(member, token, "CREATE ROLE mine").code == FORBIDDEN
    assert {"sales", "pay"} == {name for (name,) in run(member, token, "SHOW DATABASES YIELD name")} - {
        "default",
        "system",
    }
    roles = run(member, token, "SHOW USER PRIVILEGES YIELD role RETURN DISTINCT role ORDER BY role")
    assert roles == [["PUBLIC"], ["auditing"], ["selling"]]


@pytest.mark.parametrize("groups", [["unmapped"], ["admin"], ["Admins"], [], None, {"admins": True}, [1, ["admins"]]])
def test_other_groups_give_nothing(cluster, provider, groups):
    token = provider.token(groups=groups)
    assert whoami(cluster.leader(), token) == ("corp:ann", ["PUBLIC"])
    assert failure(cluster.leader(), token, "CREATE ()").code == FORBIDDEN


def test_two_tokens_of_one_user_have_their_own_rights(member, provider):
    strong, weak = provider.token("writers"), provider.token()
    for _ in range(2):
        assert run(member, strong, "CREATE (:Own) RETURN 1") == [[1]]
        assert failure(member, weak, "CREATE (:Own) RETURN 1").code == FORBIDDEN
        assert post(member, strong, "CREATE (:Own) RETURN 1")[0] == 202
        assert post(member, weak, "CREATE (:Own) RETURN 1")[1]["errors"][0]["code"] == FORBIDDEN


def test_changes_of_roles_reach_open_connections(cluster, provider):
    with cluster.driver(auth=neo4j.bearer_auth(provider.token("newcomers"))) as driver:

        def count():
            return driver.execute_query("MATCH (p:Pay) RETURN count(p)", database_="pay").records[0][0]

        with pytest.raises(neo4j.exceptions.Forbidden):
            count()
        administer(cluster, "CREATE ROLE later AS COPY OF reader")
        assert count() == 1
        administer(cluster, "DROP ROLE later")
        with pytest.raises(neo4j.exceptions.Forbidden):
            count()


def test_the_providers_admin_is_not_ours(member, provider):
    token = provider.token(sub="admin")
    assert whoami(member, token) == ("corp:admin", ["PUBLIC"])
    assert failure(member, token, "SHOW USERS").code == FORBIDDEN
    change = "ALTER CURRENT USER SET PASSWORD FROM '73@TuGraph' TO 'another word'"
    assert failure(member, token, change).code.startswith("Neo.ClientError.")
    assert [row["user"] for row in member.query("SHOW USERS")] == ["admin", "bob"]


def test_local_users_remain(member, provider):
    with member.driver(auth=("bob", WORD)) as driver:
        assert driver.execute_query("SHOW CURRENT USER").records[0]["user"] == "bob"
    token = provider.token("admins")
    assert whoami(member, token)[0] == "corp:ann"
    for auth in [("corp:ann", token), ("corp:ann", ""), ("admin", token)]:
        with member.driver(auth=auth) as driver, pytest.raises(neo4j.exceptions.AuthError) as raised:
            driver.verify_connectivity()
        assert raised.value.code == UNAUTHORIZED


def test_a_local_user_cannot_lend_roles_by_name(cluster, provider):
    leader = cluster.leader()
    try:
        leader.write(f"CREATE USER `corp:eve` SET PASSWORD '{WORD}' CHANGE NOT REQUIRED")
    except neo4j.exceptions.ClientError as refusal:
        assert "corp:eve" in refusal.message
        return
    leader.write("GRANT ROLE admin TO `corp:eve`")
    try:
        assert failure(leader, provider.token(sub="eve"), "SHOW USERS").code == FORBIDDEN
    finally:
        administer(cluster, "DROP USER `corp:eve`")


def test_an_administrator_by_token(member, provider):
    token = provider.token("admins")
    run(member, token, "CREATE ROLE passing")
    assert ["passing"] in run(member, token, "SHOW ROLES YIELD role")
    run(member, token, "DROP ROLE passing")
    assert ["corp:ann"] in run(member, token, "SHOW TRANSACTIONS YIELD username")
    assert run(member, token, "CALL db.stats.statements() YIELD missingMembers RETURN DISTINCT missingMembers") == [
        [[]]
    ]


def test_a_projection_outlasts_the_sweep_of_orphans(cluster, provider):
    member, token, admin = cluster.leader(), provider.token("writers"), provider.token("admins")
    administer(
        cluster, f"CREATE USER leaving SET PASSWORD '{WORD}' CHANGE NOT REQUIRED", "GRANT ROLE reader TO leaving"
    )
    run(member, token, "CALL gds.graph.project('kept', '*', '*')")
    with member.driver(auth=("leaving", WORD)) as driver:
        driver.execute_query("CALL gds.graph.project('orphan', '*', '*')")
    listing = "CALL gds.graph.list() YIELD graphName"
    assert ["orphan"] in run(member, admin, listing)
    administer(cluster, "DROP USER leaving")
    wait_for(lambda: ["orphan"] not in run(member, admin, listing), "the sweep")
    assert run(member, token, "CALL gds.graph.drop('kept') YIELD graphName") == [["kept"]]


def test_the_history_names_the_user_who_can_undo(member, provider):
    token, last = provider.token("writers"), "CALL db.history() YIELD txId, user RETURN txId, user LIMIT 1"
    run(member, token, "CREATE (:Mistake)")
    ((mistake, user),) = run(member, token, last)
    assert user == "corp:ann"
    assert failure(member, provider.token(sub="eve"), f"CALL db.undo({mistake})").code == FORBIDDEN
    member.write("GRANT READ HISTORY ON DATABASE * TO PUBLIC")
    run(member, token, f"CALL db.undo({mistake})")
    assert run(member, token, "MATCH (m:Mistake) RETURN count(m)") == [[0]]
    assert run(member, token, last) == [[mistake + 1, "corp:ann"]]


def test_impersonation(member, provider):
    service = provider.token("services", sub="app")
    assert whoami(member, service, impersonated_user="bob") == ("bob", ["PUBLIC", "publisher"])
    run(member, service, "CREATE (:ForBob)", impersonated_user="bob")
    (commit,) = member.write("CALL db.history() YIELD user, authenticatedUser RETURN * LIMIT 1")
    assert commit == {"user": "bob", "authenticatedUser": "corp:app"}
    assert failure(member, service, impersonated_user="admin").code == FORBIDDEN
    assert failure(member, provider.token("writers"), impersonated_user="bob").code == FORBIDDEN
    # Only a token tells which roles such a user has.
    assert failure(member, provider.token("admins"), impersonated_user="corp:app").code.startswith("Neo.ClientError.")


def test_sessions_of_one_connection_have_their_own_tokens(member, provider):
    with member.driver(max_connection_pool_size=1) as driver:
        for name in ("ann", "joe", "ann"):
            auth = neo4j.bearer_auth(provider.token("writers", sub=name))
            driver.execute_query("CREATE (:Switch)", auth_=auth)
            assert driver.execute_query("CALL db.history()").records[0]["user"] == f"corp:{name}"


def test_a_connection_ends_with_its_token_but_not_its_transaction(member, provider):
    token = provider.token("writers", seconds=SHORT_S)
    with member.driver(auth=neo4j.bearer_auth(token)) as driver, driver.session() as session:
        with session.begin_transaction() as transaction:
            transaction.run("CREATE (:Long {token: $end})", end=token[-9:]).consume()
            wait_until_expired(token)
            transaction.run("CREATE (:Long {token: $end})", end=token[-9:]).consume()
        with pytest.raises(neo4j.exceptions.TokenExpired) as raised:
            session.run("CREATE (:Long {token: $end})", end=token[-9:]).consume()
    assert raised.value.code == EXPIRED
    assert member.write("MATCH (n:Long {token: $end}) RETURN count(n) AS n", {"end": token[-9:]}) == [{"n": 2}]


def test_a_token_manager_renews_pooled_connections(cluster, provider):
    tokens = []

    def renew():
        tokens.append(provider.token("writers", seconds=600 if tokens else SHORT_S))
        return ExpiringAuth(neo4j.bearer_auth(tokens[-1]))  # without a time: only the server's error can tell

    manager = AuthManagers.bearer(renew)
    with cluster.driver(auth=manager) as routed, cluster.followers()[0].driver(auth=manager) as forwarded:
        for driver in (routed, forwarded):
            driver.execute_query("CREATE (:Renewed)")
        wait_until_expired(tokens[0])
        for driver in (forwarded, routed):
            driver.execute_query("CREATE (:Renewed)")
    assert len(tokens) == 2
    assert cluster.leader().write("MATCH (n:Renewed) RETURN count(n) AS n") == [{"n": 4}]


def test_no_file_has_a_token(cluster, provider):
    good = provider.token("admins", sub="logged")
    wrong = [provider.keys[0].sign(provider.claims(**change)) for change in ({"aud": "other"}, {"exp": 1})]
    wrong += [good[:-8], "an-opaque-token-of-another-kind"]
    for server in cluster.alive():
        run(server, good, "UNWIND range(1, 2000) AS i CREATE (:Logged)")
        assert post(server, good, "CREATE (:Logged)")[0] == 202
        for token in wrong:
            assert token[-20:] not in failure(server, token).message + json.dumps(post(server, token, "RETURN 1"))
    run(cluster.followers()[0], good, "CREATE ROLE logged")

    def audit():
        return "".join(path.read_text() for path in cluster.directory.rglob("*audit*") if path.is_file())

    wait_for(lambda: any("corp:logged" in line and "CREATE ROLE" in line for line in audit().splitlines()), "the line")
    parts = {part[-24:].encode() for token in (good, *wrong) for part in token.split(".")}
    for server in cluster.alive():
        for path in [server.directory / "console.txt", *(server.directory / "log").rglob("*")]:
            assert path.is_dir() or not [part for part in parts if part in path.read_bytes()], path
    assert not [part for part in parts if part.decode() in audit()]


def test_a_token_outlives_the_leader(provider, tmp_path):
    auth = neo4j.bearer_auth(provider.token("writers"))
    with Cluster(tmp_path, oidc=[provider.settings()]) as cluster:
        with cluster.driver(auth=auth) as routed, cluster.followers()[0].driver(auth=auth) as forwarded:
            for driver in (routed, forwarded):
                driver.execute_query("CREATE (:Before)")
            cluster.leader().kill()
            cluster.wait_applied()
            for driver in (routed, forwarded):
                driver.execute_query("CREATE (:After)")
        assert [commit["user"] for commit in cluster.leader().write("CALL db.history()")] == ["corp:ann"] * 4
