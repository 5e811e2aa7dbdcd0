"""A statement is judged by all its parts, and starts alike in both kinds of transaction. test_guards.py tries every
procedure; here are the answers that single statements must get."""

import concurrent.futures
import itertools
import json

import pytest
from bolt import BEGIN, COMMIT, PULL, RUN, Bolt, Failure
from harness import AUTH, Cluster, Server, wait_for

PASSWORD = "a long password"
NUMBERS = itertools.count()
BOTH = pytest.mark.parametrize("explicit", [False, True], ids=["auto-commit", "explicit"])


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("effects")) as server:
        server.wait_serving()
        server.write("CREATE (:Pay {s: 'secret'})")
        server.write("CREATE INDEX pay FOR (n:Pay) ON (n.s)")
        yield server
        assert server.query("MATCH (n) RETURN properties(n) AS n") == [{"n": {"s": "secret"}}]


def connect(server, user=None):
    return Bolt(server.address, (5, 8), AUTH if user is None else (user, PASSWORD))


def run(bolt, text, database=None, explicit=False):
    where = {} if database is None else {"db": database}
    if not explicit:
        return bolt.run(text, extra=where)[0]
    bolt.ask(BEGIN, where)
    rows = bolt.run(text)[0]
    bolt.ask(COMMIT)
    return rows


def refusal(*arguments):
    with pytest.raises(Failure) as failure:
        run(*arguments)
    return str(failure.value).split(".")[-1]


def new_database(server, options=""):
    name = f"db{next(NUMBERS)}"
    server.write(f"CREATE DATABASE {name} {options}")
    return name


def new_user(server, *privileges, role="architect", change="NOT REQUIRED"):
    name = f"user{next(NUMBERS)}"
    server.write(f"CREATE USER {name} SET PASSWORD '{PASSWORD}' CHANGE {change}")
    server.write(f"CREATE ROLE {name}")
    server.write(f"GRANT ROLE {name}{f', {role}' if role else ''} TO {name}")
    for privilege in privileges:
        server.write(f"{privilege} TO {name}")
    return name


def audit_lines(server, part):
    return [(e["event"], e["result"]) for e in server.audit_entries() if part in e.get("statement", "")]


# ---- guards


@BOTH
def test_system_has_no_graph(server, explicit):
    with connect(server, new_user(server, "DENY ACCESS ON DATABASE `default`")) as bolt:
        for text in [
            "CALL dbms.security.showCurrentUser() YIELD current_user MATCH (n) RETURN n.s",
            "CALL dbms.security.showCurrentUser() YIELD current_user MATCH (n) DELETE n",
            "CALL dbms.security.showCurrentUser() YIELD current_user MATCH (n:Pay) SET n.by = 'ann'",
            "CALL db.deleteLabel('vertex', 'Pay')",
        ]:
            assert refusal(bolt, text, "system", explicit) == "SemanticError"
        assert run(bolt, "SHOW INDEXES YIELD name WHERE name = 'pay'", "system", explicit) == []
        assert run(bolt, "CALL db.awaitIndexes()", "system", explicit) == []
        assert run(bolt, "CALL db.info() YIELD name", "system", explicit) == [["system"]]
        [[status]] = run(bolt, "CALL db.bolt.getRaftStatus()", "system", explicit)
        assert json.loads(status)["stateSums"] == ""


@BOTH
def test_a_stopped_database_answers_only_about_the_server(server, explicit):
    name = new_database(server)
    server.write(f"USE {name} CREATE ({{s: 1}})")
    server.write(f"STOP DATABASE {name}")
    with connect(server) as bolt:
        for test in ["COLLECT { MATCH (n) RETURN n.s }", "[(n)--() | n.s]", "apoc.map.fromNodes('A', 's')"]:
            text = f"SHOW TRANSACTIONS YIELD username RETURN {test}"
            assert refusal(bolt, text, name, explicit) == "DatabaseUnavailable"
        assert run(bolt, "SHOW TRANSACTIONS YIELD username RETURN toUpper(username)", name, explicit) == [["ADMIN"]]


@BOTH
def test_an_expired_password_allows_nothing_but_its_change(server, explicit):
    with connect(server, new_user(server, change="REQUIRED")) as bolt:
        for text in [
            "CREATE (n) WITH n WHERE n.x = 1 CALL dbms.security.changePassword('x', 'y') RETURN 1",
            "UNWIND [] AS x CALL dbms.security.changePassword('a', 'b') WITH count(*) AS c MATCH (n) RETURN n.s",
        ]:
            assert refusal(bolt, text, None, explicit) == "CredentialsExpired"
        run(bolt, f"CALL dbms.security.changePassword('{PASSWORD}', 'another password')", None, explicit)
        assert run(bolt, "MATCH (n) RETURN n.s", None, explicit) == [["secret"]]


def test_a_malformed_moment_does_not_tell_that_a_database_exists(server):
    own, other = new_database(server), new_database(server)
    with connect(server, new_user(server, f"GRANT ALL ON DATABASE {own}", role=None)) as bolt:
        assert refusal(bolt, "RETURN 1", f"{other}@x") == refusal(bolt, "RETURN 1", "missing@x") == "Forbidden"
        assert refusal(bolt, "RETURN 1", f"{own}@x") == "ArgumentError"


# ---- the audit log


@BOTH
def test_a_change_is_audited_wherever_it_stands(server, explicit):
    gone, kept, user = new_database(server), new_database(server), f"user{next(NUMBERS)}"
    with connect(server) as bolt:
        for text, database, event in [
            (f"UNWIND ['{gone}'] AS g CALL (g) {{ CALL dbms.graph.deleteGraph(g) }}", None, "databases"),
            (f"WITH '{user}' AS u CALL (u) {{ CALL dbms.security.createUser(u, 'password1') }}", None, "users"),
            (f"USE {kept} CALL db.history.purge()", None, "databases"),
        ]:
            run(bolt, text, database, explicit)
            server.wait_audited(text[:22])
            assert audit_lines(server, text[:22]) == [(event, "ok")]
        hidden = "CALL apoc.cypher.doIt('CALL db.history.purge()', {})"
        assert refusal(bolt, hidden, kept, explicit) == "Forbidden"


@BOTH
def test_a_client_that_leaves_during_its_commit_is_audited_too(server, explicit):
    def exists(name):
        return bool(server.query("SHOW ROLES WHERE role = $name", {"name": name}))

    names = [f"left{next(NUMBERS)}x" for _ in range(20)]
    for name in names:
        with connect(server) as bolt:
            if explicit:
                bolt.ask(BEGIN, {})
                bolt.run(f"CREATE ROLE {name}")
                bolt.send(COMMIT)
            else:
                bolt.send(RUN, f"CREATE ROLE {name}", {}, {})
    for name in names:
        wait_for(lambda n=name: exists(n) == (("users", "ok") in audit_lines(server, n)), f"the line about {name}")


# ---- USE


@BOTH
def test_use_chooses_the_database_of_a_call_about_the_server(server, explicit):
    name = new_database(server)
    with connect(server) as bolt:
        assert run(bolt, f"USE {name} CALL db.info() YIELD name RETURN name", None, explicit) == [[name]]
        bolt.ask(BEGIN, {})
        assert bolt.run("MATCH (n) RETURN n.s")[0] == [["secret"]]
        assert bolt.run(f"USE {name} CALL db.info() YIELD name RETURN name")[0] == [[name]]
        assert bolt.run("MATCH (n) RETURN n.s")[0] == [["secret"]]


@pytest.mark.parametrize("use", ["USE {} RETURN 1", "USE graph.byName('{}') RETURN 1", "USE system SHOW USERS"])
def test_the_first_answer_names_the_home_database(server, use):
    name = new_database(server)
    with connect(server) as bolt:
        assert bolt.ask(RUN, use.format(name), {}, {})["db"] == "default"
        assert bolt.ask(PULL, {"n": -1})["db"] == (name if "{}" in use else "system")


def test_a_busy_driver_writes_to_its_home_database_after_use(tmp_path):
    with Cluster(tmp_path) as cluster, cluster.driver() as driver:
        wait_for(lambda: driver.execute_query("CREATE DATABASE other WAIT"), "the database")
        for _ in range(50):
            with driver.session() as session:
                session.run("USE other RETURN 1").consume()
                session.execute_write(lambda tx: tx.run("CREATE ()").consume())
        for name, count in [("other", 0), ("default", 50)]:
            assert driver.execute_query("MATCH (n) RETURN count(n)", database_=name).records[0][0] == count


# ---- rights that change


@BOTH
def test_a_replaced_user_is_closed_at_the_next_statement(server, explicit):
    name = new_user(server, role=None)
    with connect(server) as admin, connect(server, name) as bolt:
        if explicit:
            bolt.ask(BEGIN, {})
        admin.ask(BEGIN, {})
        admin.run(f"DROP USER {name}")
        admin.run(f"CREATE USER {name} SET PASSWORD 'of somebody else' CHANGE NOT REQUIRED")
        admin.run(f"GRANT ROLE reader TO {name}")
        admin.ask(COMMIT)
        with pytest.raises((Failure, AssertionError, OSError), match="AuthorizationExpired|closed|reset"):
            bolt.ask(RUN, "MATCH (n) RETURN n.s", {}, {})  # unless the periodic check has closed it already


# Both statements would outlast the test's timeout, so only the loss of a right ends them. APOC goes on after a failed
# batch, and therefore sleeps last: its remaining batches then fail without sleeping.
BATCHES = {
    "in transactions": "UNWIND range(1, 100000) AS i CALL () { CALL apoc.util.sleep(20) CREATE () } "
    "IN TRANSACTIONS OF 1 ROW",
    "apoc": "CALL apoc.periodic.iterate('UNWIND range(1, 3000) AS i RETURN i', "
    "'CREATE () WITH 1 AS one CALL apoc.util.sleep(200)', {batchSize: 1})",
}
LOSSES = [
    "ALTER USER {0} SET STATUS SUSPENDED",
    "ALTER USER {0} SET PASSWORD CHANGE REQUIRED",
    "DENY CREATE ON GRAPH * TO {0}",
    "DENY ACCESS ON DATABASE * TO {0}",
    "DENY EXECUTE PROCEDURE apoc.util.sleep ON DBMS TO {0}",
]


@pytest.mark.parametrize("loss", LOSSES)
@pytest.mark.parametrize("kind", BATCHES)
def test_each_batch_has_the_rights_of_its_time(server, kind, loss):
    name, database = new_user(server), new_database(server)

    def count():
        return server.query("MATCH (n) RETURN count(n) AS n", database=database)[0]["n"]

    with connect(server, name) as bolt, concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run, bolt, BATCHES[kind], database)
        wait_for(count, "a first batch")
        server.write(f"GRANT SHOW USER ON DBMS TO {name}")
        gained = count()
        wait_for(lambda: count() > gained + 1, "batches after a change that takes nothing away")
        server.write(loss.format(name))
        # Batches are pipelined. This commit follows the batches that had finished but were not yet visible.
        server.write(f"CREATE ROLE after_{name}")
        lost = count()
        running.exception(60)
    assert count() <= lost + 1  # the one that was under way


# ---- db.cdc.wait


@BOTH
def test_a_wait_from_the_current_cursor_gets_the_commit_that_wakes_it(server, explicit):
    name = new_database(server, "OPTIONS {txLogEnrichment: 'DIFF'}")
    text = "CALL db.cdc.current() YIELD id AS c CALL db.cdc.wait(c, [], 25) YIELD event RETURN event.operation"
    with connect(server) as bolt, concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(run, bolt, text, name, explicit)
        # Each commit is after the cursor, or before the first run; only the former may end the wait.
        wait_for(lambda: server.write(f"USE {name} CREATE ()") == [] and waiting.done(), "an event", 20, 0.2)
        assert waiting.result()[0] == ["c"]
