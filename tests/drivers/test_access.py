"""Users with limited rights, on sessions that are open while their rights change."""

from concurrent.futures import ThreadPoolExecutor

import neo4j
import neo4j.exceptions
import pytest
from harness import Server, wait_for

PASSWORD = "secret password"
Forbidden = neo4j.exceptions.Forbidden
GONE = (Forbidden, neo4j.exceptions.AuthError, neo4j.exceptions.ServiceUnavailable, neo4j.exceptions.SessionExpired)


@pytest.fixture
def admin(standalone):
    with standalone.driver() as d, d.session(database="system") as session:
        yield lambda text, **parameters: session.run(text, parameters).data()


@pytest.fixture
def bob(standalone, admin):
    """A new user with the role editor, and one connection of his."""
    admin("CREATE OR REPLACE USER bob SET PASSWORD $password CHANGE NOT REQUIRED", password=PASSWORD)
    admin("GRANT ROLE editor TO bob")
    standalone.write("CREATE (:Known {name: 'x'})")  # an editor makes no new names
    with neo4j.GraphDatabase.driver(standalone.bolt_uri, auth=("bob", PASSWORD), max_connection_pool_size=1) as d:
        yield d


def ask(session, text):
    return session.run(text).data()


def test_a_revoked_role_is_gone_on_open_sessions(standalone, admin, bob):
    with bob.session() as session:
        ask(session, "CREATE (:Known)")
        transaction = session.begin_transaction()
        transaction.run("CREATE (:Known)").consume()
        admin("REVOKE ROLE editor FROM bob")
        with pytest.raises(Forbidden, match="Create node with labels 'Known'.*user 'bob' with roles .PUBLIC."):
            transaction.run("CREATE (:Known)").consume()
        with pytest.raises(Forbidden):
            ask(session, "CREATE (:Known)")
        admin("GRANT ROLE editor TO bob")
        ask(session, "CREATE (:Known)")


def test_reads_leave_out_what_is_denied(standalone, admin, bob):
    standalone.write("CREATE (:Known {name: 'a'})-[:KNOWS]->(:Hidden {name: 'b'})")
    count = "MATCH (n:Hidden) RETURN count(n) AS n"
    names = "MATCH (:Known {name: 'a'})-->(n) RETURN collect(n.name) AS names"
    with bob.session() as session:
        assert ask(session, count) == [{"n": 1}] and ask(session, names) == [{"names": ["b"]}]
        transaction = session.begin_transaction()
        admin("DENY TRAVERSE ON GRAPH * NODES Hidden TO editor")
        assert ask(transaction, count) == [{"n": 0}] and ask(transaction, names) == [{"names": []}]
        transaction.run("MATCH (n:Known {name: 'a'}) SET n.name = 'a'").consume()
        transaction.commit()
        assert ask(session, count) == [{"n": 0}] and ask(session, names) == [{"names": []}]
        assert ask(session, "MATCH (n:Hidden) SET n.name = 'c' RETURN n") == []
        assert '"stateSums":""' in ask(session, "CALL db.bolt.getRaftStatus()")[0]["status"]
    admin("REVOKE DENY TRAVERSE ON GRAPH * NODES Hidden FROM editor")


@pytest.mark.parametrize("command", ["DROP USER bob", "ALTER USER bob SET STATUS SUSPENDED"])
def test_who_is_gone_has_no_session_and_no_login(standalone, admin, bob, command):
    with bob.session() as session:
        assert ask(session, "RETURN 1 AS one") == [{"one": 1}]
        admin(command)
        with pytest.raises(GONE):
            ask(session, "RETURN 1 AS one")
    with (
        neo4j.GraphDatabase.driver(standalone.bolt_uri, auth=("bob", PASSWORD)) as again,
        pytest.raises(neo4j.exceptions.AuthError),
    ):
        again.verify_connectivity()


def test_an_open_transaction_of_somebody_dropped_is_not_committed(standalone, admin, bob):
    with bob.session() as session:
        transaction = session.begin_transaction()
        transaction.run("CREATE (:Known {name: 'too late'})").consume()
        admin("DROP USER bob")
        with pytest.raises((*GONE, neo4j.exceptions.TransientError)) as refused:
            transaction.commit()
    # The server's periodic check of logins may end the transaction before the commit arrives.
    assert isinstance(refused.value, GONE) or refused.value.code.endswith("AuthorizationExpired")
    assert standalone.query("MATCH (n {name: 'too late'}) RETURN count(n) AS n") == [{"n": 0}]


def test_what_only_administrators_may_do(admin, bob):
    with bob.session() as session:
        for text in (
            "CALL db.bolt.removeRaftNode(1, true)",
            "CALL db.bolt.transferRaftLeader(1)",
            "CALL dbms.config.list()",
            "CREATE USER eve SET PASSWORD 'secret password'",
            "GRANT ROLE admin TO bob",
            "SHOW USERS",
            "CALL dbms.security.createUser('eve', 'secret password')",
            "CREATE INDEX FOR (n:Known) ON (n.name)",
            "CALL db.dropDB()",
            "CALL db.bolt.releaseFormat()",
        ):
            with pytest.raises(Forbidden):
                ask(session, text)
        assert ask(session, "SHOW SETTINGS") == []
        assert {row["username"] for row in ask(session, "SHOW TRANSACTIONS")} == {"bob"}
        assert ask(session, "SHOW CURRENT USER YIELD user, roles") == [{"user": "bob", "roles": ["editor", "PUBLIC"]}]
    admin("GRANT TRANSACTION MANAGEMENT ON DATABASE * TO editor")
    with bob.session() as session:
        assert {row["username"] for row in ask(session, "SHOW TRANSACTIONS")} >= {"bob"}
    admin("REVOKE TRANSACTION MANAGEMENT ON DATABASE * FROM editor")


def test_the_shown_commands_make_the_same_users_and_roles_elsewhere(admin, bob, tmp_path):
    admin("CREATE OR REPLACE USER `ann.b-1` SET PASSWORD $p SET STATUS SUSPENDED SET HOME DATABASE neo4j", p=PASSWORD)
    admin("CREATE OR REPLACE ROLE moved")
    admin("GRANT ROLE moved TO bob, `ann.b-1`")
    listings = [
        "SHOW USERS AS COMMANDS YIELD * WHERE user IN ['bob', 'ann.b-1']",
        "SHOW ROLES AS COMMANDS YIELD * WHERE role = 'moved'",
        "SHOW ROLES WITH USERS AS COMMANDS YIELD * WHERE member IN ['bob', 'ann.b-1']",
    ]
    shown = [admin(listing) for listing in listings]
    with Server.standalone(tmp_path) as other, other.wait_serving().driver() as d, d.session() as session:
        for rows in shown:
            for row in rows:
                ask(session, row["command"])
        assert [ask(session, listing) for listing in listings] == shown
        with neo4j.GraphDatabase.driver(other.bolt_uri, auth=("bob", PASSWORD)) as moved:
            assert moved.execute_query("SHOW CURRENT USER").records[0]["roles"] == ["editor", "moved", "PUBLIC"]


def test_a_user_changes_the_own_password(standalone, bob):
    with bob.session(database="system") as session:
        session.run("ALTER CURRENT USER SET PASSWORD FROM $old TO $new", old=PASSWORD, new="another password").consume()
    with neo4j.GraphDatabase.driver(standalone.bolt_uri, auth=("bob", "another password")) as again:
        again.verify_connectivity()


@pytest.mark.parametrize(
    "command",
    [
        "DROP ROLE admin",
        "CREATE OR REPLACE ROLE admin",
        "REVOKE ROLE admin FROM admin",
        "REVOKE ALL ON DBMS FROM admin",
        "DENY ALL ON DBMS TO PUBLIC",
        "DENY REMOVE PRIVILEGE ON DBMS TO admin",
        "CALL dbms.security.disableRole('admin', true)",
        "CALL dbms.security.deleteRole('admin')",
        "CALL dbms.security.rebuildUserRoles('admin', ['reader'])",
    ],
)
def test_the_last_administrator_stays(admin, command):
    before = admin("SHOW USER PRIVILEGES")
    with pytest.raises(neo4j.exceptions.ClientError, match="lock out all administrators.*another role"):
        admin(command)
    assert admin("SHOW USER PRIVILEGES") == before


def test_administration_can_be_handed_to_an_active_user(tmp_path):
    with Server.standalone(tmp_path) as server, server.wait_serving().driver() as d, d.session() as session:
        ask(session, "CREATE USER heir SET PASSWORD 'secret password' SET STATUS SUSPENDED")
        ask(session, "CREATE ROLE heirs AS COPY OF admin")
        ask(session, "GRANT ROLE heirs TO heir")
        with pytest.raises(neo4j.exceptions.ClientError, match="lock out"):
            ask(session, "DROP ROLE admin")
        ask(session, "ALTER USER heir SET STATUS ACTIVE")
        ask(session, "DROP ROLE admin")


def test_roles_and_descriptions_are_bounded(admin):
    def privileges(count, prefix="n"):
        names = ", ".join(f"{prefix}{i}" for i in range(count))
        return f"READ {{{names}}} ON GRAPH * NODES {names}"

    admin("CREATE ROLE wide")
    for _ in range(2):
        admin(f"GRANT {privileges(100)} TO wide")
    for command in (
        f"DENY {privileges(1)} TO wide",
        f"EXPLAIN GRANT {privileges(2000)} TO wide",
        f"EXPLAIN GRANT {privileges(50, 'n' * 1000)} TO wide",
        "CALL dbms.security.setCurrentDesc($long)",
        "CALL dbms.security.setUserDesc('admin', $long)",
        "CALL dbms.security.modRoleDesc('wide', $long)",
        "CALL dbms.security.createRole('wordy', $long)",
    ):
        with pytest.raises(neo4j.exceptions.ClientError, match="at most"):
            admin(command, long="x" * 4097)
    admin(f"REVOKE {privileges(99)} FROM wide")
    assert len(admin("SHOW ROLE wide PRIVILEGES")) == 100 * 100 - 99 * 99
    admin("DROP ROLE wide")


def test_concurrent_grants_all_take_effect(standalone, admin):
    def grant(i):
        with driver.session() as session:
            ask(session, f"GRANT TRAVERSE ON GRAPH * NODES L{i} TO busy")

    admin("CREATE ROLE busy")
    with standalone.driver() as driver, ThreadPoolExecutor(16) as pool:
        list(pool.map(grant, range(400)))
    assert len(admin("SHOW ROLE busy PRIVILEGES")) == 400


@pytest.mark.parametrize("managed", [False, True])
def test_concurrent_new_users_and_databases_all_commit(standalone, admin, managed):
    def create(i):
        name = f"many{int(managed)}x{i}"
        text = f"CREATE USER {name} SET PASSWORD '{PASSWORD}'" if i % 2 else f"CREATE DATABASE {name}"
        with driver.session(database="system") as session:
            if managed:
                session.execute_write(lambda tx: tx.run(text).consume())
            else:
                ask(session, text)

    with standalone.driver() as driver, ThreadPoolExecutor(16) as pool:
        list(pool.map(create, range(64)))
    assert len(admin(f"SHOW USERS WHERE user STARTS WITH 'many{int(managed)}'")) == 32
    for i in range(64):
        admin(f"DROP {'USER' if i % 2 else 'DATABASE'} many{int(managed)}x{i}")


def test_users_and_rights_are_the_same_on_all_members(cluster):
    leader = cluster.wait_serving().leader()

    def change(text):  # nobody is denied the database system
        leader.query(text, access=neo4j.WRITE_ACCESS, database="system")

    change("CREATE USER bob SET PASSWORD 'secret password' CHANGE NOT REQUIRED")
    for server in cluster.servers.values():
        with neo4j.GraphDatabase.driver(server.bolt_uri, auth=("bob", PASSWORD)) as d:
            wait_for(lambda d=d: reads(d), "the member knows the user")
    change("DENY ACCESS ON DATABASE * TO PUBLIC")
    for server in cluster.servers.values():
        with neo4j.GraphDatabase.driver(server.bolt_uri, auth=("bob", PASSWORD)) as d:
            wait_for(lambda d=d: not reads(d), "the member knows what was denied")
    change("REVOKE DENY ACCESS ON DATABASE * FROM PUBLIC")
    change("DROP USER bob")


def reads(driver):
    try:
        with driver.session(default_access_mode="READ") as session:
            return session.run("RETURN 1 AS one").single()["one"] == 1
    except Forbidden, neo4j.exceptions.AuthError:
        return False


@pytest.mark.parametrize("size", [2, 3000], ids=["checked at once", "checked in the background"])
def test_a_rule_that_hidden_data_breaks_does_not_quote_it(standalone, admin, bob, size):
    admin("CREATE OR REPLACE ROLE blind")
    admin("DENY READ {pin} ON GRAPH * ELEMENTS Card, PAYS TO blind")
    admin("GRANT ROLE architect, blind TO bob")
    standalone.write(
        "CREATE (a {pin: 'public'})-[:OTHER {pin: 'public'}]->(a) WITH a UNWIND range(1, $size) AS id "
        "CREATE (:Card {id: id, pin: 'Sesame'}), (a)-[:PAYS {pin: 'Sesame'}]->(a)",
        {"size": size},
    )
    standalone.write("CALL db.createVertexLabel('Typed', 'id', 'id', 'INT64', false, 'pin', 'INT64', true)")
    unique = "CREATE CONSTRAINT FOR (c:Card) REQUIRE c.pin IS UNIQUE"
    typed = "CREATE CONSTRAINT FOR (c:Card) REQUIRE c.pin IS :: INTEGER"
    with bob.session() as session:
        for text in [
            unique,
            typed,
            f'CALL apoc.cypher.runSchema("{typed}", {{}})',
            "CALL db.createVertexLabel('Card', 'id', 'id', 'INT64', false, 'pin', 'INT64', true)",
            "MATCH (c:Card {id: 1}) SET c:Typed",
            "CALL db.addEdgeIndex('PAYS', 'pin', false, true)",
            *["CALL db.awaitIndexes(60)"] * (size > 2),
        ]:
            with pytest.raises(neo4j.exceptions.Neo4jError, match="not fit|may not see|says why") as refused:
                ask(session, text)
            assert "Sesame" not in str(refused.value), text
        assert "Sesame" not in str(ask(session, "SHOW INDEXES YIELD *"))
    for text in (unique, typed):
        with pytest.raises(neo4j.exceptions.Neo4jError, match="Sesame"):
            standalone.write(text)
    standalone.write("CALL db.dropDB()")
