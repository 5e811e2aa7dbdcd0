"""Statement statistics, the slow log and index advice (docs/operate/slow-statements.md)."""

import neo4j
import pytest
from harness import Server, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

PASSWORD = "secret password"
FIND = "MATCH (u:User {name: ?}) RETURN u.id AS id"


def fill(session):
    session.run(
        "UNWIND range(1, 600) AS i CREATE (u:User {id: i, name: 'n' + i, country: 'c' + i % 3, age: i % 40, "
        "bio: 'text ' + i, at: point({x: i, y: i})})-[:PAID {invoice: i}]->(:Shop {id: i})"
    ).consume()


def by_query(session):
    return {row["query"]: row for row in session.run("CALL db.stats.statements()").data()}


def advice(session):
    return [row["createStatement"] for row in session.run("CALL db.stats.indexAdvice()")]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("statistics"), slow_query_ms=300) as made:
        yield made.wait_serving()


@pytest.fixture
def database(server, request):
    name = f"db{abs(hash(request.node.name))}"
    server.write(f"CREATE DATABASE {name}")
    return name


@pytest.fixture
def session(server, database):
    with server.driver() as driver, driver.session(database=database) as opened:
        fill(opened)
        opened.run("CALL db.stats.clear('QUERIES')").consume()
        yield opened


def test_statements_count_together_without_their_values(session):
    for name in ("n1", "n2", "planted"):
        session.run(f"MATCH (u:User {{name: '{name}'}}) /* planted */ RETURN u.id   AS id").consume()
    for values in ("[1]", "[2, -3, 77123]"):
        session.run(f"MATCH (u:User) WHERE u.id IN {values} AND true RETURN 'planted', date('2031-01-02')").consume()
    rows = by_query(session)
    assert set(rows) == {FIND, "MATCH (u:User) WHERE u.id IN [?] AND ? RETURN ?, date(?)"}
    found = rows[FIND]
    assert (found["calls"], found["rows"], found["errors"], found["missingMembers"]) == (3, 2, 0, [])
    assert 0 < found["meanMs"] <= found["p99Ms"] <= found["maxMs"] <= found["totalMs"]
    assert found["plan"][-1]["operator"] == "NodeByLabelScan" and found["plan"][0]["depth"] == 0
    assert all(row["plan"] for row in rows.values())
    shown = str([(query, row["plan"]) for query, row in rows.items()])
    assert "planted" not in shown and "77123" not in shown and "2031" not in shown


@pytest.mark.parametrize(("agent", "counts"), [("lgraph_cli/1.0", (1, 0)), ("application/1.0", (2, 1))])
def test_a_statement_that_the_shell_sends_again_in_autocommit_mode_counts_once(server, database, agent, counts):
    batched = "UNWIND [1, 2] AS i CALL (i) { CREATE (:Batch) } IN TRANSACTIONS"
    with server.driver(user_agent=agent) as driver, driver.session(database=database) as session:
        with pytest.raises(neo4j.exceptions.Neo4jError), session.begin_transaction() as tx:
            tx.run(batched).consume()
        session.run(batched).consume()
        [row] = [row for query, row in by_query(session).items() if "IN TRANSACTIONS" in query]
    assert (row["calls"], row["errors"]) == counts


def test_errors_open_results_and_memory_are_counted(session):
    with pytest.raises(neo4j.exceptions.ClientError):
        session.run("MATCH (u:User) RETURN 1 / (u.id - 500)").consume()
    with session.begin_transaction() as tx:
        long, short = tx.run("UNWIND range(1, 2500) AS i RETURN i"), tx.run("CREATE (:A) RETURN 1")
        assert len(list(short)) + len(list(long)) == 2501
    session.run("UNWIND range(1, 200000) AS i RETURN size(collect(toString(i)))").consume()
    rows = by_query(session)
    assert rows["MATCH (u:User) RETURN ? / (u.id - ?)"]["errors"] == 1
    assert rows["UNWIND range(?, ?) AS i RETURN i"]["rows"] == 2500
    assert rows["CREATE (:A) RETURN ?"]["calls"] == 1
    assert rows["UNWIND range(?, ?) AS i RETURN size(collect(toString(i)))"]["maxMemory"] > 1 << 20


def test_a_conflict_counts_for_the_statement_that_wrote(server, database, session):
    write = "MATCH (u:User {id: $id}) SET u.age = $age"
    with (
        server.driver() as driver,
        driver.session(database=database) as other,
        pytest.raises(neo4j.exceptions.TransientError),
        session.begin_transaction() as tx,
    ):
        age = tx.run("MATCH (u:User {id: 1}) RETURN u.age").single()[0]
        other.run("MATCH (u:User {id: 1}) SET u.age = 99").consume()
        tx.run(write, id=1, age=age + 1).consume()
    assert (by_query(session)[write]["conflicts"], by_query(session)[write]["errors"]) == (1, 0)


def test_neo4js_procedures(session):
    session.run("MATCH (u:User {name: 'n1'}) RETURN u.id AS id").consume()
    rows = session.run("CALL db.stats.retrieve('QUERIES')").data()
    assert [(row["data"]["query"], row["data"]["invocationSummary"]["invocationCount"]) for row in rows] == [(FIND, 1)]
    with pytest.raises(neo4j.exceptions.ClientError, match="QUERIES"):
        session.run("CALL db.stats.clear('TOKENS')").consume()
    assert FIND in by_query(session)
    assert session.run("CALL db.stats.clear('QUERIES')").single()["success"]
    assert by_query(session) == {} and advice(session) == []


@pytest.mark.parametrize(
    "statement, index",
    [
        ("MATCH (u:User {name: 'n7'}) RETURN u", "INDEX FOR (n:User) ON (n.name)"),
        ("MATCH (u:User {name: 'n7', country: 'c1'}) RETURN u", "INDEX FOR (n:User) ON (n.name)"),
        ("MATCH (u:User {country: 'c1'}) WHERE u.age > 37 RETURN u", "INDEX FOR (n:User) ON (n.country, n.age)"),
        ("UNWIND range(1, 300) AS i MERGE (:User {id: i})", "INDEX FOR (n:User) ON (n.id)"),
        ("UNWIND [3, 4, 5] AS i MATCH (u:User {id: i}) RETURN u", "INDEX FOR (n:User) ON (n.id)"),
        ("MATCH (u:User) RETURN u ORDER BY u.id DESC LIMIT 3", "INDEX FOR (n:User) ON (n.id)"),
        ("MATCH (u:User) WHERE u.bio CONTAINS 't 55' RETURN u", "TEXT INDEX FOR (n:User) ON (n.bio)"),
        (
            "MATCH (u:User) WHERE point.distance(u.at, point({x: 5, y: 5})) < 3 RETURN u",
            "POINT INDEX FOR (n:User) ON (n.at)",
        ),
        ("MATCH (:User)-[p:PAID {invoice: 5}]->(s:Shop) RETURN s", "INDEX FOR ()-[r:PAID]-() ON (r.invoice)"),
        ("RETURN EXISTS { (:Shop {id: -1}) }", "INDEX FOR (n:Shop) ON (n.id)"),
        ("CALL apoc.cypher.run('MATCH (s:Shop {id: 4}) RETURN s', {})", "INDEX FOR (n:Shop) ON (n.id)"),
        ("MATCH (u:User {country: 'c1'}) RETURN count(u)", None),
        ("MATCH (u:User {country: 'c1'}) WHERE u.id % 100 = 0 RETURN u", None),
        ("MATCH (u:User) WHERE u.id % 100 = 0 RETURN u", None),
        ("MATCH (u:User) RETURN u.country, count(*)", None),
    ],
)
def test_advice(session, statement, index):
    session.run(statement).consume()
    assert advice(session) == ([f"CREATE {index.replace('INDEX', 'INDEX IF NOT EXISTS')}"] if index else [])
    if index:
        session.run(advice(session)[0]).consume()
        session.run("CALL db.awaitIndexes()").consume()
        assert advice(session) == []
        session.run(statement).consume()
        used = session.run("SHOW INDEXES YIELD type, readCount, lastRead WHERE type <> 'LOOKUP'").single()
        assert used["readCount"] == 1 and used["lastRead"] is not None


def test_a_misspelt_key_gets_no_advice_but_a_rare_key_does(session):
    session.run("MATCH (u:User {NAME: 'n1'}) RETURN u").consume()
    assert advice(session) == []
    session.run("MATCH (u:User {name: 'n1'}) WITH u LIMIT 1 SET u.rare = 1").consume()
    session.run("MATCH (u:User {rare: 1}) RETURN u").consume()
    assert "CREATE INDEX IF NOT EXISTS FOR (n:User) ON (n.rare)" in advice(session)


def test_a_name_in_advice_stays_a_name(session):
    session.run("UNWIND range(1, 200) AS i CREATE (:`a) ``b` {`x y`: i})").consume()
    session.run("MATCH (n:`a) ``b` {`x y`: 4}) RETURN n").consume()
    session.run(advice(session)[0]).consume()
    made = session.run("SHOW RANGE INDEXES").single()
    assert (made["labelsOrTypes"], made["properties"]) == (["a) `b"], ["x y"])


def test_users_see_what_their_rights_allow(server, database, session):
    for text in (
        "CREATE ROLE joes",
        f"GRANT ACCESS ON DATABASE {database} TO joes",
        f"GRANT MATCH {{*}} ON GRAPH {database} TO joes",
        f"CREATE USER joe SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
        "GRANT ROLE joes TO joe",
    ):
        server.write(text)
    session.run("MATCH (u:User {name: 'n1'}) RETURN u.id AS id").consume()
    with server.driver(auth=("joe", PASSWORD)) as driver, driver.session(database=database) as joe:
        joe.run("RETURN 1").consume()
        assert set(by_query(joe)) == {"RETURN ?"} and set(by_query(session)) == {FIND, "RETURN ?"}
        assert joe.run("CALL db.stats.indexAdvice()").single()["queries"] == []
        with pytest.raises(neo4j.exceptions.Forbidden):
            joe.run("CALL db.stats.clear('QUERIES')").consume()
        with pytest.raises(neo4j.exceptions.Forbidden):
            joe.run("CALL db.stats.clear.onMember()").consume()
        server.write(f"GRANT SHOW TRANSACTION ON DATABASE {database} TO joes")
        assert FIND in by_query(joe)
        server.write(f"DENY TRAVERSE ON GRAPH {database} NODES Shop TO joes")
        with pytest.raises(neo4j.exceptions.Forbidden, match="read all"):
            advice(joe)
    assert FIND not in str(server.query("CALL db.stats.statements()"))


def test_tags_and_inner_keys_get_advice_until_they_have_their_indexes(server, database, session):
    server.write(f"ALTER DATABASE {database} SET OPTION nestedProperties 'ON'")
    session.run("MATCH (u:User) SET u.tags = [u.name], u.meta = {a: {b: u.id}}").consume()
    session.run("CALL db.stats.clear('QUERIES')").consume()
    for predicate in ("'n1' IN u.tags", "u.meta.a.b = 1", "u.at.x = 1"):  # an index would not help the point
        session.run(f"MATCH (u:User) WHERE {predicate} RETURN u.id").consume()
    statements = sorted(advice(session))
    assert statements == [
        f"CREATE INDEX IF NOT EXISTS FOR (n:User) ON {key}" for key in ("(n.meta.a.b)", "EACH n.tags")
    ]
    for statement in statements:
        session.run(statement).consume()
    assert advice(session) == []


def test_a_flood_of_statements_leaves_other_databases_theirs(server, session):
    session.run("RETURN 1").consume()
    with server.driver() as driver, driver.session() as flood:
        for i in range(2000):
            flood.run(f"RETURN 1 AS c{i}").consume()
        assert len(by_query(flood)) < 2000
    assert "RETURN ?" in by_query(session)


def test_the_slow_log_has_user_and_metadata_but_no_values(server, session):
    slow = neo4j.Query("CALL apoc.util.sleep(350) RETURN 'planted' AS a, $p AS b", metadata={"app": "shop\nline"})
    session.run(slow, p="planted").consume()
    line = wait_for(lambda: [line for line in server.console().splitlines() if "util.sleep" in line], "the line")[0]
    assert "user admin" in line and "shop" in line and line.endswith("CALL apoc.util.sleep(?) RETURN ? AS a, $p AS b")
    assert "planted" not in server.console()


def test_they_can_be_switched_off(tmp_path):
    with Server.standalone(tmp_path, statement_statistics=False) as server:
        with pytest.raises(neo4j.exceptions.ClientError, match="statement_statistics"):
            server.wait_serving().query("CALL db.stats.statements()")
        assert server.query("CALL db.stats.retrieve('QUERIES')") == []


def test_all_members_are_added_up_and_a_missing_one_is_named(cluster):
    leader, (first, second) = cluster.leader(), cluster.followers()
    with first.driver() as driver, driver.session() as session:
        fill(session)  # carried on to the leader
        for member in (leader, first, second):
            member.write("MATCH (u:User {name: 'n1'}) RETURN u.id AS id")
        rows = by_query(session)
        assert rows[FIND]["calls"] == 3
        assert [row["calls"] for query, row in rows.items() if "CREATE" in query] == [1]
        tally = session.run("CALL db.stats.indexAdvice()").single()
        assert (tally["rowsScanned"], tally["rowsKept"], tally["queries"]) == (1800, 3, [FIND])
        second.kill()
        found = by_query(session)[FIND]
        assert (found["calls"], found["missingMembers"]) == (2, [second.node_id])
        assert not session.run("CALL db.stats.clear('QUERIES')").single()["success"]
        assert leader.query("CALL db.stats.statements()") == []
