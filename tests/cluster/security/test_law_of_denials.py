"""The law of denials: every privilege that can be denied forbids something, on every kind of database.

The privileges come from the server's table. Each has a probe, which an administrator may run. After the DENY, the probe has
to fail or to give another answer, or else the DENY has to be refused with advice. A new privilege without a probe fails."""

import itertools
import re

import neo4j
import pytest
from harness import ROOT, Server, wait_for

PASSWORD = "a long secret"
NUMBERS = itertools.count()
TABLE = re.findall(
    r'\{k\w+,\s+Scope::k(\w+),\s+Detail::k(\w+),\s+"\w+",\s+"([^"]+)"\}',
    (ROOT / "src/graph/access/privilege.cc").read_text(),
)
PRIVILEGES = {
    (re.sub(r"\|\w+|\?", "", words), scope): {"Properties": "{*}", "Labels": "*", "Names": "*", "Users": "(*)"}.get(
        detail, ""
    )
    for scope, detail, words in TABLE
}
READ = "MATCH (n:A) RETURN n.a"
# The probes run in a transaction that is rolled back. {db} is the database, and `other` a user and a role.
PROBES = {
    "TRAVERSE|READ|MATCH|MERGE|ALL GRAPH PRIVILEGES": READ,
    "CREATE|WRITE": "CREATE (:A)",
    "DELETE": "MATCH (n:A) DELETE n",
    "SET LABEL": "MATCH (n:B) SET n:A",
    "REMOVE LABEL": "MATCH (n:A) REMOVE n:A",
    "SET PROPERTY": "MATCH (n:A) SET n.a = 2",
    "ACCESS|ALL DATABASE PRIVILEGES": "RETURN 1",
    "READ HISTORY": "USE {db} AT 1 RETURN 1",
    "START": "START DATABASE {db}",
    "STOP": "STOP DATABASE {db}",
    "CREATE INDEX|INDEX MANAGEMENT": "CREATE INDEX FOR (n:B) ON (n.a)",
    "DROP INDEX": "DROP INDEX one",
    "SHOW INDEX": "SHOW INDEXES YIELD name",
    "CREATE CONSTRAINT|CONSTRAINT MANAGEMENT": "CREATE CONSTRAINT FOR (n:B) REQUIRE n.a IS UNIQUE",
    "DROP CONSTRAINT": "DROP CONSTRAINT two",
    "SHOW CONSTRAINT": "SHOW CONSTRAINTS YIELD name",
    "CREATE NEW NODE LABEL|NAME MANAGEMENT": "CREATE (:New)",
    "CREATE NEW RELATIONSHIP TYPE": "CREATE ()-[:NEW]->()",
    "CREATE NEW PROPERTY NAME": "CREATE ({{new: 1}})",
    "SHOW TRANSACTION|TRANSACTION MANAGEMENT": "SHOW TRANSACTIONS YIELD username WHERE username = 'admin' RETURN count(*)",
    "TERMINATE TRANSACTION": "TERMINATE TRANSACTION $id YIELD message",
    "EXECUTE PROCEDURE": "CALL db.labels()",
    "EXECUTE BOOSTED PROCEDURE|EXECUTE ADMIN PROCEDURES": "CALL dbms.listConfig('port') YIELD name",
    "EXECUTE USER DEFINED FUNCTION|EXECUTE BOOSTED USER DEFINED FUNCTION": "RETURN apoc.coll.sum([1])",
    "CREATE USER|USER MANAGEMENT|ALL DBMS PRIVILEGES": f"CREATE USER new SET PASSWORD '{PASSWORD}'",
    "RENAME USER": "RENAME USER other TO new",
    "ALTER USER|SET USER STATUS": "ALTER USER other SET STATUS SUSPENDED",
    "SET PASSWORD": "ALTER USER other SET PASSWORD CHANGE NOT REQUIRED",
    "SET USER HOME DATABASE": "ALTER USER other SET HOME DATABASE plain",
    "DROP USER": "DROP USER other",
    "SHOW USER": "SHOW USERS YIELD user WHERE user = 'other'",
    "SHOW USER CREDENTIALS": "SHOW USERS AS COMMANDS YIELD user WHERE user = 'other'",
    "CREATE ROLE|ROLE MANAGEMENT": "CREATE ROLE new",
    "RENAME ROLE": "RENAME ROLE other TO new",
    "DROP ROLE": "DROP ROLE other",
    "ASSIGN ROLE": "GRANT ROLE other TO other",
    "REMOVE ROLE": "REVOKE ROLE other FROM other",
    "SHOW ROLE": "SHOW ROLES YIELD role WHERE role = 'other'",
    "SHOW PRIVILEGE|PRIVILEGE MANAGEMENT": "SHOW ROLE reader PRIVILEGES",
    "ASSIGN PRIVILEGE": "GRANT ACCESS ON DATABASE * TO other",
    "REMOVE PRIVILEGE": "REVOKE ACCESS ON DATABASE * FROM other",
    "SHOW SETTING": "SHOW SETTINGS YIELD name",
    "CREATE DATABASE|DATABASE MANAGEMENT": "CREATE DATABASE new",
    "DROP DATABASE": "DROP DATABASE plain CASCADE ALIASES",
    "ALTER DATABASE|SET DATABASE ACCESS": "ALTER DATABASE plain SET ACCESS READ ONLY",
    "CREATE ALIAS|ALIAS MANAGEMENT": "CREATE ALIAS new FOR DATABASE plain",
    "DROP ALIAS": "DROP ALIAS nickname FOR DATABASE",
    "ALTER ALIAS": "ALTER ALIAS nickname SET DATABASE TARGET plain",
    "SHOW ALIAS": "SHOW ALIASES FOR DATABASE",
    "IMPERSONATE": "RETURN 1",
    "LOAD": "LOAD CSV FROM 'file:///rows.csv' AS row RETURN row",
}
PROBE_OF = {words: probe for names, probe in PROBES.items() for words in names.split("|")}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    files = tmp_path_factory.mktemp("files")
    (files / "rows.csv").write_text("1\n")
    with Server.standalone(tmp_path_factory.mktemp("denials"), import_directory=str(files)) as server:
        server.wait_serving()
        for statement in [
            "CREATE DATABASE plain",
            "USE plain CREATE (:A {a: 1}), (:B {b: 1})",
            "USE plain CREATE INDEX one FOR (n:A) ON (n.a)",
            "USE plain CREATE CONSTRAINT two FOR (n:B) REQUIRE n.b IS UNIQUE",
            "CREATE ALIAS nickname FOR DATABASE plain",
            "CREATE COMPOSITE DATABASE shops",
            "CREATE ALIAS shops.one FOR DATABASE plain",
            f"CREATE USER other SET PASSWORD '{PASSWORD}'",
            "CREATE ROLE other",
            "GRANT ROLE reader TO other",
            f"CREATE USER ann SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
            "CREATE ROLE denied",
            "GRANT ROLE admin, denied TO ann",
        ]:
            server.write(statement)
        yield server


@pytest.fixture(scope="module")
def drivers(server):
    with server.driver() as admin, server.driver(auth=("ann", PASSWORD)) as ann:
        yield admin, ann


def attempt(driver, statement, parameters=None, **session_keys):
    """The rows, or the text of a refusal."""
    try:
        with driver.session(**session_keys) as session, session.begin_transaction() as transaction:
            rows = transaction.run(statement, parameters).values()
            transaction.rollback()
            return rows
    except neo4j.exceptions.Forbidden as error:
        return error.message


def probe(drivers, words, database):
    admin, ann = drivers
    # Some probes need a transaction of another user.
    with admin.session(database=database) as session, session.begin_transaction() as other:
        other.run("RETURN 1").consume()
        own = "SHOW TRANSACTIONS YIELD transactionId, username WHERE username = 'admin' RETURN transactionId"
        parameters = {"id": other.run(own).value()[0]}
        user = "other" if words == "IMPERSONATE" else None
        answer = attempt(
            ann, PROBE_OF[words].format(db=database), parameters, database=database, impersonated_user=user
        )
        try:
            other.rollback()
        except neo4j.exceptions.Neo4jError:
            assert words == "TERMINATE TRANSACTION"
        return answer


@pytest.mark.parametrize("database", ["plain", "nickname", "shops", "system"])
def test_a_denial_forbids_something_or_is_refused(drivers, database):
    admin, _ = drivers
    assert len(PRIVILEGES) > 60 and {words for words, _ in PRIVILEGES} == set(PROBE_OF)
    for (words, scope), detail in PRIVILEGES.items():
        if scope in ("Dbms", "AllData") and database != "plain":
            continue
        target = {"Dbms": "DBMS", "AllData": "ALL DATA"}.get(scope, f"{scope} {database}")
        privilege = f"{words} {detail} ON {target}"
        try:
            admin.execute_query(f"DENY {privilege} TO denied")
        except neo4j.exceptions.ClientError as refusal:
            assert "deny " in refusal.message.lower(), refusal.message
            assert database in ("shops", "system") or words == "MERGE" or "BOOSTED USER" in words, refusal.message
            continue
        try:
            denied = probe(drivers, words, database)
        finally:
            admin.execute_query(f"REVOKE DENY {privilege} FROM denied")
        allowed = probe(drivers, words, database)
        assert isinstance(allowed, list) and allowed != denied, (privilege, allowed)


def new_user(server, *commands, role="reader"):
    name = f"user{next(NUMBERS)}"
    server.write(f"CREATE USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED")
    server.write(f"CREATE ROLE {name}")
    server.write(f"GRANT ROLE {role}, {name} TO {name}")
    for command in commands:
        server.write(f"{command} TO {name}")
    return name


def test_a_denied_function_is_denied_wherever_it_stands(server):
    name = new_user(server, "DENY EXECUTE FUNCTION APOC.coll.* ON DBMS")
    with pytest.raises(neo4j.exceptions.ClientError, match="Deny READ"):
        server.write(f"DENY EXECUTE FUNCTION toUpper ON DBMS TO {name}")
    with server.driver(auth=(name, PASSWORD)) as driver:
        for statement in [
            "RETURN Apoc.Coll.Sum([1])",
            "CALL apoc.cypher.run('RETURN apoc.coll.sum([1])', {})",
            "CALL () { USE plain RETURN apoc.coll.sum([1]) AS x } RETURN x",
        ]:
            server.write(statement)  # the plan is shared
            with pytest.raises(neo4j.exceptions.ClientError, match="apoc.coll.sum' is not allowed"):
                driver.execute_query(statement)
        assert attempt(driver, "RETURN apoc.text.join(['a'], ''), toUpper('a')") == [["a", "A"]]


def test_the_past_needs_a_privilege_of_its_own(server):
    removal = "MATCH (n) CALL (n) { REMOVE n.ssn } IN TRANSACTIONS"
    for statement in "CREATE ({ssn: 1})", "CALL db.snapshot.create('old')", removal:
        server.write(statement)
    name = new_user(server, "GRANT CREATE DATABASE ON DBMS", role="architect")
    routes = [
        ("MATCH (n) RETURN n.ssn", "default@1"),
        ("MATCH (n) RETURN n.ssn", "neo4j@old"),
        ("USE default AT 1 MATCH (n) RETURN n.ssn", "default"),
        ("CALL () { USE default AT 'old' MATCH (n) RETURN n.ssn AS ssn } RETURN ssn", "plain"),
        ("CALL db.undo.preview(2)", "default"),
        ("CALL db.undo.statement.preview(2)", "default"),
        ("CALL db.undo.commits.preview({after: 0})", "default"),
        ("CALL db.undo.commits({txIds: []})", "default"),
        ("CALL db.diff(1)", "default"),
        ("CALL db.diff('old')", "default"),
        ("MATCH (n) CALL db.history.entity(elementId(n)) YIELD before RETURN before", "default"),
        ("CREATE DATABASE past AS COPY OF default AT 1", "system"),
        ("CREATE DATABASE kept AS COPY OF default AT 'old'", "system"),
        ("CALL db.undo(2)", "default"),
        ("CALL db.snapshot.restore('old')", "default"),
    ]
    with server.driver(auth=(name, PASSWORD)) as driver:

        def run(statement, database):
            with driver.session(database=database) as session:
                session.run(statement).consume()

        for route in routes:
            with pytest.raises(neo4j.exceptions.Forbidden, match="GRANT READ HISTORY ON DATABASE `default`"):
                run(*route)
        run("CALL db.history()", "default")
        server.write(f"GRANT READ HISTORY ON DATABASE default TO {name}")
        for route in routes:
            run(*route)


def test_a_denial_on_a_composite_home_reaches_its_databases_and_their_copies(server):
    name = new_user(server, "DENY READ {phone} ON HOME GRAPH")
    for statement in (
        "CREATE COMPOSITE DATABASE offices",
        f"ALTER USER {name} SET HOME DATABASE offices",
        "CREATE DATABASE north",
        "USE north CREATE ({phone: 1})",
    ):
        server.write(statement)
    with server.driver(auth=(name, PASSWORD)) as driver:
        assert attempt(driver, "MATCH (n) RETURN n.phone", database="north") == [[1]]
        server.write("CREATE ALIAS offices.north FOR DATABASE north")
        server.write("CREATE DATABASE south AS COPY OF north")
        assert attempt(driver, "USE offices.north MATCH (n) RETURN n.phone") == [[None]]
        for database in "north", "south":
            assert attempt(driver, "MATCH (n) RETURN n.phone", database=database) == [[None]]


def test_a_replaced_database_keeps_its_denials(server):
    server.write("CREATE DATABASE reloaded")
    name = new_user(server, "DENY READ {phone} ON GRAPH reloaded")
    server.write("CREATE OR REPLACE DATABASE reloaded")
    server.write("USE reloaded CREATE ({phone: 1})")
    with server.driver(auth=(name, PASSWORD)) as driver:
        assert driver.execute_query("MATCH (n) RETURN n.phone", database_="reloaded").records[0][0] is None


def test_an_undropped_database_regains_the_denials_of_a_renamed_role(server):
    server.write("CREATE DATABASE gone")
    name = new_user(server, "DENY WRITE ON GRAPH gone", role="publisher")
    server.write("CREATE DATABASE open AS COPY OF gone")
    for statement in "DROP DATABASE gone", f"RENAME ROLE {name} TO renamed", "UNDROP DATABASE gone":
        server.write(statement)
    with server.driver(auth=(name, PASSWORD)) as driver:
        assert "not allowed" in attempt(driver, "CREATE ()", database="gone")
        assert attempt(driver, "CREATE ()", database="open") == []


def test_an_undropped_database_hides_its_data_from_the_copy_of_a_role(server):
    server.write("CREATE DATABASE away")
    server.write("USE away CREATE ({phone: 1})")
    name = new_user(server, "DENY READ {phone} ON GRAPH away")
    for statement in (
        "DROP DATABASE away",
        f"CREATE ROLE successor AS COPY OF {name}",
        f"GRANT ROLE successor TO {name}",
        f"DROP ROLE {name}",
        "UNDROP DATABASE away",
    ):
        server.write(statement)
    with server.driver(auth=(name, PASSWORD)) as driver:
        assert attempt(driver, "MATCH (n) RETURN n.phone", database="away") == [[None]]


def test_the_refused_undo_of_a_reader_does_not_prolong_the_history(server):
    server.write("CREATE DATABASE brief")
    name = new_user(server, "GRANT READ HISTORY ON DATABASE brief")
    server.write("USE brief CREATE ({phone: 1})")
    server.write("USE brief MATCH (n) REMOVE n.phone")
    with server.driver(auth=(name, PASSWORD)) as driver, driver.session(database="brief") as session:

        def refusal():
            with pytest.raises(neo4j.exceptions.ClientError) as refused:
                session.run("CALL db.undo.commits({after: 1})").consume()
            return refused.value.message

        assert "not allowed" in refusal()
        server.write("ALTER DATABASE brief SET OPTION history {time: '2s'}")
        wait_for(lambda: "not in the history" in refusal(), "the commit leaves the history", 10, interval=0.2)


def test_an_erasure_ends_projections_and_spares_copies_of_an_empty_graph(server):
    template, first, second = (f"tenant{next(NUMBERS)}" for _ in range(3))
    server.write(f"CREATE DATABASE {template}")
    server.write(f"USE {template} CREATE INDEX FOR (n:A) ON (n.a)")
    for name in first, second:
        server.write(f"CREATE DATABASE {name} AS COPY OF {template}")
        server.write(f"USE {name} CREATE (:A {{a: 7}})")
        server.write(f"USE {name} CALL gds.graph.project('g', 'A', '*', {{nodeProperties: 'a'}})")
    server.write(f"USE {first} MATCH (n) REMOVE n.a")
    report = server.write(f"USE {first} CALL db.erasure.run()")
    assert not {template, second} & {row["name"] for row in report}
    assert server.write(f"USE {first} RETURN gds.graph.exists('g') AS it") == [{"it": False}]
    assert server.write(f"USE {second} RETURN gds.graph.exists('g') AS it") == [{"it": True}]
