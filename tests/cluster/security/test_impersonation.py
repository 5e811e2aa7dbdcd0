"""Acting for another user, and logins that end (docs/secure/users.md)."""

import base64
import http.client
import itertools
import json

import neo4j
import pytest
from harness import Cluster, Server, wait_for

pytestmark = pytest.mark.sanitized

NUMBERS = itertools.count()
WORD = "secret word"


def run(driver, text, explicit=False, **session_keys):
    with driver.session(**session_keys) as session:
        if not explicit:
            return session.run(text).values()
        with session.begin_transaction() as transaction:
            return transaction.run(text).values()


def administer(cluster, *commands):
    with cluster.driver() as driver:
        for command in commands:
            driver.execute_query(command, database_="system")
    cluster.wait_applied()


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("impersonation"), enable_audit_log=True) as cluster:
        administer(
            cluster,
            "CREATE DATABASE sales OPTIONS {txLogEnrichment: 'DIFF'}",
            f"CREATE USER ann SET PASSWORD '{WORD}' SET HOME DATABASE sales",
            f"CREATE USER bob SET PASSWORD '{WORD}'",
            f"CREATE USER away SET PASSWORD '{WORD}' SET STATUS SUSPENDED",
            "GRANT ROLE architect TO ann",
            "GRANT ROLE reader TO bob",
            "DENY READ {salary} ON GRAPH * TO reader",
        )
        cluster.leader().write("CREATE (:Pay {salary: 1})")
        yield cluster


@pytest.fixture
def app(shared):
    """A user who may only impersonate other users, through a role that has the user's name."""
    name = f"app{next(NUMBERS)}"
    administer(
        shared,
        f"CREATE USER {name} SET PASSWORD '{WORD}' CHANGE NOT REQUIRED",
        f"CREATE ROLE {name}",
        f"GRANT ROLE {name} TO {name}",
        f"GRANT IMPERSONATE (ann, bob, away, nobody) ON DBMS TO {name}",
    )
    return name


@pytest.mark.parametrize("explicit", [False, True])
@pytest.mark.parametrize("routes", [False, True])
def test_work_has_the_rights_and_the_home_of_the_other_user(shared, app, routes, explicit):
    with (shared if routes else shared.followers()[0]).driver(auth=(app, WORD)) as driver:
        pay = "MATCH (p:Pay) RETURN p.salary"
        assert run(driver, pay, explicit, impersonated_user="ann", database="default") == [[1]]
        assert run(driver, pay, explicit, impersonated_user="bob") == [[None]]
        assert run(driver, pay, explicit) == []
        assert run(driver, "SHOW CURRENT USER YIELD user", explicit, impersonated_user="ann") == [["ann"]]
        run(driver, f"CREATE (:Order {{by: '{app}'}})", explicit, impersonated_user="ann")
        with pytest.raises(neo4j.exceptions.Forbidden, match="user 'bob'"):
            run(driver, "CREATE ()", explicit, impersonated_user="bob")
        for user, database in itertools.product(("admin", "away", "nobody"), (None, "default", "system")):
            with pytest.raises(neo4j.exceptions.Forbidden, match=f"Cannot impersonate user '{user}'"):
                run(driver, "SHOW TRANSACTIONS", explicit, impersonated_user=user, database=database)
    assert shared.leader().write(f"USE sales MATCH (o:Order {{by: '{app}'}}) RETURN count(o) AS n") == [{"n": 1}]


def test_both_users_are_recorded(shared, app):
    leader = shared.leader()
    cursor = leader.write("USE sales CALL db.cdc.current()")[0]["id"]
    with shared.followers()[0].driver(auth=(app, WORD)) as driver:
        run(driver, "CREATE INDEX audited FOR (o:Order) ON (o.n)", impersonated_user="ann")
        for database in ("sales", "default"):
            run(driver, "CREATE (:Order)", impersonated_user="ann", database=database)
            text = f"USE `{database}` CALL db.history() YIELD user, authenticatedUser RETURN *"
            assert {"user": "ann", "authenticatedUser": app} in leader.write(text)
    text = "USE sales CALL db.cdc.query($c, [{select: 'e', executingUser: 'ann', authenticatedUser: $u}])"
    [change] = leader.write(text, {"c": cursor, "u": app})
    assert (change["metadata"]["executingUser"], change["metadata"]["authenticatedUser"]) == ("ann", app)
    assert leader.write(text, {"c": cursor, "u": "ann"}) == []
    lines = leader.wait_audited("audited")
    assert {(line["user"], line["authenticatedUser"]) for line in lines} == {("ann", app)}


@pytest.mark.parametrize("loss", ["DENY IMPERSONATE ON DBMS TO {}", "ALTER USER {} SET STATUS SUSPENDED"])
def test_each_statement_needs_the_privilege(shared, app, loss):
    with shared.driver(auth=(app, WORD)) as driver, driver.session(impersonated_user="ann") as session:
        transaction = session.begin_transaction()
        transaction.run("RETURN 1").consume()
        administer(shared, loss.format(app))
        with pytest.raises(neo4j.exceptions.Forbidden, match="Cannot impersonate"):
            transaction.run("RETURN 1").consume()


def test_an_administrator_keeps_none_of_the_own_rights(shared):
    with shared.driver() as driver, driver.session() as own, own.begin_transaction() as transaction:
        transaction.run("RETURN 1").consume()
        listed = run(driver, "CALL db.bolt.listTransactions() YIELD user", impersonated_user="bob")
        assert ["admin"] not in listed
        with pytest.raises(neo4j.exceptions.Forbidden, match="while impersonating"):
            run(driver, f"ALTER CURRENT USER SET PASSWORD FROM '{WORD}' TO 'another word'", impersonated_user="bob")


def test_over_http(standalone):
    standalone.write(f"CREATE USER bob SET PASSWORD '{WORD}'")
    login = base64.b64encode(b"admin:73@TuGraph").decode()
    headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
    connection = http.client.HTTPConnection(standalone.host, standalone.config["port"], timeout=30)
    for path, user in itertools.product(("", "/tx"), ("bob", None)):
        body = {"statement": "SHOW CURRENT USER YIELD user"} | ({"impersonatedUser": user} if user else {})
        connection.request("POST", f"/db/default/query/v2{path}", json.dumps(body), headers)
        assert json.load(connection.getresponse())["data"]["values"] == [[user or "admin"]]
    connection.close()


def test_a_client_is_told_that_its_password_has_changed(shared, app):
    leader = shared.leader()
    with leader.driver(auth=(app, WORD)) as driver, driver.session(impersonated_user="ann") as session:
        transaction = session.begin_transaction()
        transaction.run("CREATE (:Lost)").consume()
        administer(shared, f"ALTER USER {app} SET PASSWORD 'another word' CHANGE NOT REQUIRED")
        wait_for(lambda: f"the password of {app} has" in leader.console(), "the end of the login")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="AuthorizationExpired"):
            transaction.commit()
    assert leader.write("USE sales MATCH (n:Lost) RETURN n") == []


def test_a_connection_goes_on_if_its_password_is_right_again(shared, app):
    leader = shared.leader()
    with leader.driver(auth=(app, WORD)) as driver:
        own = "SHOW TRANSACTIONS YIELD connectionId"
        before = run(driver, own)
        administer(shared, *(f"ALTER USER {app} SET PASSWORD '{w}' CHANGE NOT REQUIRED" for w in ("other word", WORD)))
        wait_for(lambda: f"the password of {app} has" in leader.console(), "the end of the login")
        assert run(driver, own) == before


def test_routed_sessions_keep_their_homes_whether_the_driver_is_busy_or_not(shared):
    with shared.driver() as driver:
        for user, home in [("ann", "sales"), (None, "default"), ("bob", "default")] * 20:
            with driver.session(impersonated_user=user) as session:
                assert [session.run("CALL db.info() YIELD name").value() for _ in range(2)] == [[home], [home]]


def test_a_parameter_names_one_user_of_a_privilege():
    def granted():
        return {row["command"] for row in server.write("SHOW ROLE deputies PRIVILEGES AS COMMANDS")}

    with Server.standalone() as server:
        server.wait_serving().write("CREATE ROLE deputies")
        server.write("GRANT IMPERSONATE ($user, bob) ON DBMS TO deputies", {"user": "ann"})
        assert granted() == {f"GRANT IMPERSONATE (`{name}`) ON DBMS TO `deputies`" for name in ("ann", "bob")}
        server.write("REVOKE IMPERSONATE (bob, $user) ON DBMS FROM deputies", {"user": "ann"})
        for everybody in ("", "*"):
            with pytest.raises(neo4j.exceptions.ClientError, match="has to name one user"):
                server.write("GRANT IMPERSONATE ($user) ON DBMS TO deputies", {"user": everybody})
        server.write("GRANT SHOW TRANSACTION ($user) ON DATABASE * TO deputies", {"user": "ann"})
        assert granted() == {"GRANT SHOW TRANSACTION (`ann`) ON DATABASE * TO `deputies`"}
