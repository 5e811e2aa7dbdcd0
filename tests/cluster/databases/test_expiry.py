"""Expiry by an index option (docs/develop/expiry.md). The simulator's workload `expiry` has wrong clocks."""

import json

import neo4j
import pytest
from backups import create, tool
from harness import Server, wait_for

pytestmark = pytest.mark.sanitized

PASSWORD = "secret password"
SESSIONS = "CREATE INDEX sessions FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: '1h'}"
OLD = "datetime() - duration('PT61M')"


def value(session, text, **parameters):
    return session.run(text, parameters).single()[0]


def names(session):
    return value(session, "MATCH (s:Session) WITH s ORDER BY s.name RETURN collect(s.name)")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("expiry")) as made:
        yield made.wait_serving()


@pytest.fixture
def database(server, request):
    name = f"db{abs(hash(request.node.name))}"
    server.write(f"CREATE DATABASE {name}")
    return name


@pytest.fixture
def session(server, database):
    with server.driver() as driver, driver.session(database=database) as opened:
        yield opened


def let_a_round_pass(server):
    """Until something has expired in the default database that was created after this call began."""
    server.write(SESSIONS.replace("sessions", "sessions IF NOT EXISTS"))
    for _ in range(2):
        server.write("CREATE (:Session {seen: 0})")
        wait_for(lambda: server.query("MATCH (s:Session) RETURN s") == [], "a round")


def test_datetimes_and_epoch_milliseconds_expire_and_nothing_else(server, session):
    session.run(SESSIONS).consume()
    due = [
        OLD,
        f"datetime({{datetime: {OLD}, timezone: '+14:00'}})",
        "timestamp() - 3660000",
        "timestamp() - 3.7e6",
        "0",
    ]
    stay = [
        "datetime() - duration('PT59M')",
        "datetime({timezone: '-12:00'})",
        "timestamp() - 3540000",
        "null",
        "'2001'",
    ]
    stay += ["date('2001-01-01')", "localdatetime('2001-01-01T00:00')", "[1]", "true", "0.0 / 0.0", "1.0 / 0.0"]
    for name, seen in [*(("due", seen) for seen in due), *(("stays", seen) for seen in stay)]:
        session.run(f"CREATE (:Session {{name: '{name}', seen: {seen}}})-[:OF]->(:User {{seen: 0}})").consume()
    wait_for(lambda: "due" not in names(session), "the old ones go")
    let_a_round_pass(server)
    assert names(session) == ["stays"] * len(stay)
    assert value(session, "RETURN [COUNT { (:User) }, COUNT { ()-->() }]") == [len(due) + len(stay), len(stay)]


def test_nothing_goes_before_its_time(session):
    session.run("CREATE INDEX FOR ()-[r:INVITED]-() ON (r.until) OPTIONS {expireAfter: 0}").consume()
    until = value(session, "CREATE ()-[r:INVITED {until: timestamp() + 1200}]->() RETURN r.until")
    wait_for(lambda: value(session, "RETURN COUNT { ()-->() }") == 0, "it goes")
    commit = session.run("CALL db.history() YIELD time RETURN max(time).epochMillis").single()[0]
    assert commit >= until and value(session, "RETURN COUNT { () }") == 2


def test_existing_data_and_a_hub_go_in_short_commits(session):
    session.run("UNWIND range(1, 10000) AS i CREATE (:Session {seen: 10^12 + i})").consume()
    session.run(
        "CREATE (s:Session {seen: 10^12 + 1})-[:SELF]->(s) WITH s UNWIND range(1, 3000) AS i CREATE (s)-[:A]->(u:U)-[:B]->(s)"
    ).consume()
    session.run(SESSIONS).consume()
    wait_for(lambda: value(session, "RETURN COUNT { (:Session) }") == 0, "all go", 240)  # sanitizers are slow
    assert value(session, "RETURN [COUNT { () }, COUNT { ()-->() }]") == [3000, 0]
    commits = [row for row in session.run("CALL db.history()").data() if row["metadata"] == {"graft.expiry": True}]
    assert len(commits) >= 10


def test_the_option_is_shown_and_can_be_run_again(session):
    session.run("CREATE INDEX i FOR (s:S) ON (s.t) OPTIONS {expireAfter: duration('PT1M0.5S')}").consume()
    shown = session.run("SHOW RANGE INDEXES YIELD options, createStatement").single()
    assert shown["options"]["expireAfter"] == neo4j.time.Duration(seconds=60, milliseconds=500)
    session.run("DROP INDEX i").consume()
    session.run(shown["createStatement"]).consume()
    assert session.run("SHOW RANGE INDEXES YIELD options, createStatement").single() == shown


@pytest.mark.parametrize(
    "statement, named",
    [
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: 3600}", "expireAfter must be a duration"),
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: 'soon'}", "expireAfter must be a duration"),
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: 'P-1D'}", "expireAfter must be a duration"),
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: duration('P1001Y')}", "at most 1,000 years"),
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: null}", "expireAfter must be a duration"),
        ("CREATE INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfterSeconds: 5}", "expireAfterSeconds"),
        ("CREATE INDEX FOR (s:S) ON (s.t, s.u) OPTIONS {expireAfter: '1h'}", "one property"),
        ("CREATE TEXT INDEX FOR (s:S) ON (s.t) OPTIONS {expireAfter: '1h'}", "range index"),
        ("CREATE CONSTRAINT FOR (s:S) REQUIRE s.t IS UNIQUE OPTIONS {expireAfter: '1h'}", "Invalid option"),
        ("CREATE INDEX IF NOT EXISTS FOR (s:Plain) ON (s.t) OPTIONS {expireAfter: '1h'}", "drop it first"),
        ("ALTER DATABASE neo4j SET OPTION expiry 'OFF'", "'ON' or 'PAUSED'"),
    ],
)
def test_a_wrong_option_is_named_and_changes_nothing(session, statement, named):
    session.run("CREATE INDEX plain FOR (s:Plain) ON (s.t)").consume()
    with pytest.raises(neo4j.exceptions.ClientError, match=named):
        session.run(statement).consume()
    assert value(session, "SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP' RETURN collect(name)") == ["plain"]


def test_apoc_ttl(server, session):
    with pytest.raises(neo4j.exceptions.ClientError, match="CREATE INDEX") as refused:
        session.run("CREATE (s:Session) WITH s CALL apoc.ttl.expireIn(s, 1, 's') RETURN s").consume()
    session.run(refused.value.message[refused.value.message.index("CREATE INDEX") :]).consume()
    calls = {"a": "expireIn(s, 100, 'ms')", "b": "expire(s, 1000000000, 's')", "c": "expireIn(s, 1, 'h')"}
    for name, call in calls.items():
        session.run(f"CREATE (s:Session {{name: '{name}'}}) WITH s CALL apoc.ttl.{call} RETURN s").consume()
    wait_for(lambda: names(session) == ["c"], "two go")
    assert 3_500_000 < value(session, "MATCH (s:TTL) RETURN s.ttl - timestamp()") <= 3_600_000


def test_the_index_needs_the_right_to_delete(server, database):
    for text in (
        "CREATE ROLE joes",
        f"GRANT ALL ON DATABASE {database} TO joes",
        f"GRANT MATCH {{*}} ON GRAPH {database} TO joes",
        f"GRANT DELETE ON GRAPH {database} NODES Session TO joes",
        f"GRANT DELETE ON GRAPH {database} RELATIONSHIPS OF TO joes",
        f"CREATE USER joe SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
        "GRANT ROLE joes TO joe",
    ):
        server.write(text)
    with server.driver(auth=("joe", PASSWORD)) as driver, driver.session(database=database) as joe:
        with pytest.raises(neo4j.exceptions.Forbidden, match="DELETE"):
            joe.run(SESSIONS).consume()
        joe.run("CREATE INDEX FOR ()-[r:OF]-() ON (r.t) OPTIONS {expireAfter: '1d'}").consume()
        server.write(f"GRANT DELETE ON GRAPH {database} TO joes")
        assert joe.run(SESSIONS).consume().counters.indexes_added == 1


def test_a_pause_lets_an_undo_stay_and_a_copy_begins_paused(server, database, session):
    session.run(SESSIONS).consume()
    session.run("CREATE (:Session {name: 'old', seen: 10^12 + 1})").consume()
    wait_for(lambda: names(session) == [], "it goes")
    server.write(f"ALTER DATABASE {database} SET OPTION expiry 'PAUSED'")
    session.run("CALL db.undo($tx)", tx=value(session, "CALL db.history() YIELD txId RETURN max(txId)")).consume()
    server.write(f"CREATE DATABASE copy AS COPY OF {database}")
    server.write(f"ALTER DATABASE {database} SET ACCESS READ ONLY")
    server.write(f"ALTER DATABASE {database} REMOVE OPTION expiry")
    let_a_round_pass(server)
    assert names(session) == ["old"]
    server.write(f"ALTER DATABASE {database} SET ACCESS READ WRITE")
    wait_for(lambda: names(session) == [], "it goes again")
    assert len(server.query("MATCH (s) RETURN s", database="copy")) == 1
    assert server.query("SHOW DATABASE copy YIELD options")[0]["options"] == {"expiry": "PAUSED"}
    server.write("ALTER DATABASE copy SET OPTION expiry 'ON'")
    wait_for(lambda: server.query("MATCH (s) RETURN s", database="copy") == [], "it goes in the copy")


def test_a_restore_begins_paused(tmp_path):
    with Server.standalone(tmp_path / "first") as first:
        first.wait_serving().write("CREATE DATABASE shop")
        with first.driver() as driver, driver.session(database="shop") as session:
            session.run(SESSIONS).consume()
            session.run("CREATE (:Session {seen: timestamp()})").consume()
        create(first, tmp_path / "repository")
        alone = tool("restore", tmp_path / "repository", "--database", "shop", "--as", "old", "--uri", first.bolt_uri)
        assert "ALTER DATABASE `old` SET OPTION expiry 'ON'" in str(alone)
        assert first.query("SHOW DATABASE old YIELD options")[0]["options"] == {"expiry": "PAUSED"}
    second = Server.standalone(tmp_path / "second")
    whole = tool("restore", tmp_path / "repository", "--to", second.config["directory"])
    assert "ALTER DATABASE `shop` SET OPTION expiry 'ON'" in str(whole)
    with second:
        shown = second.wait_serving().query("SHOW DATABASES YIELD name, options")
        assert json.dumps([row for row in shown if row["options"]]) == json.dumps(
            [{"name": "shop", "options": {"expiry": "PAUSED"}}]
        )


def test_a_new_leader_goes_on_and_change_streams_follow(cluster):
    leader = cluster.leader()
    leader.write("ALTER DATABASE neo4j SET OPTION txLogEnrichment 'DIFF'")
    leader.write(SESSIONS)
    cursor = leader.query("CALL db.cdc.current()")[0]["id"]
    leader.write("UNWIND range(1, 3000) AS i CREATE (:Session {seen: timestamp() - 3600000 + i})")
    wait_for(lambda: leader.query("RETURN COUNT { (:Session) } AS n")[0]["n"] < 3000, "it begins")
    leader.kill()
    with cluster.driver() as driver, driver.session() as session:
        wait_for(lambda: value(session, "RETURN COUNT { (:Session) }") == 0, "all go")
        deleted = "CALL db.cdc.query($from) YIELD event WHERE event.operation = 'd' RETURN count(*)"
        assert session.run(deleted, {"from": cursor}).single()[0] == 3000


@pytest.mark.parametrize(
    "write",
    [
        "CREATE (:Session {seen: $seen})",
        "MATCH (s:Session) SET s.seen = $seen",
        "MATCH (s:Session) SET s += {seen: $seen}",
        "MATCH (s:Session) SET s.seen = s.seen + ($seen - timestamp() - 60000)",
        "CREATE (s {seen: $seen}) SET s:Session",
        "CREATE ()-[:LEASE {seen: $seen}]->()",
    ],
)
def test_a_number_of_seconds_is_refused(session, write):
    session.run(SESSIONS).consume()
    session.run("CREATE INDEX FOR ()-[l:LEASE]-() ON (l.seen) OPTIONS {expireAfter: '30d'}").consume()
    session.run("CREATE (:Session {seen: timestamp()})").consume()
    for seen in (1_800_000_000, 1_800_000_000.5, -1):
        with pytest.raises(neo4j.exceptions.ClientError, match="Multiply seconds by 1000"):
            session.run(write, seen=seen).consume()
        with pytest.raises(neo4j.exceptions.ClientError, match="Multiply seconds by 1000"):
            session.execute_write(lambda tx, seen=seen: tx.run(write, seen=seen).consume())


@pytest.mark.parametrize("nodes", [10, 5000])
def test_an_index_over_numbers_of_seconds_is_refused(session, nodes):
    session.run("UNWIND range(1, $n) AS i CREATE (:Session {seen: timestamp()})", n=nodes).consume()
    wrong = value(session, "CREATE (s:Session {seen: timestamp() / 1000}) RETURN id(s)")
    with pytest.raises(neo4j.exceptions.ClientError, match=rf"Node\({wrong}\) means a time before 1973"):
        session.run(SESSIONS).consume()
    assert session.run("SHOW INDEXES").data() == []


def test_a_number_of_seconds_that_an_undo_brings_back_never_expires(server, session):
    session.run("CREATE (:Session {name: 'seconds', seen: timestamp() / 1000})").consume()
    session.run("MATCH (s:Session) DELETE s").consume()
    session.run(SESSIONS).consume()
    session.run("CALL db.undo(2)").consume()
    session.run("CREATE (:Session {name: 'zero', seen: 0})").consume()
    wait_for(lambda: names(session) == ["seconds"], "only the entity with 0 has expired")
