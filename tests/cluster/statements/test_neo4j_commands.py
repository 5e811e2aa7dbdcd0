"""Neo4j's DEFAULT LANGUAGE, SHOW SERVERS and dbms.showCurrentUser on a cluster."""

import neo4j
import pytest
from backups import create, tool
from harness import AUTH, Cluster, wait_for

ALL = "WITH 5 AS all RETURN all - 1 AS x"  # Cypher 25 reads this as RETURN ALL -1


@pytest.fixture(scope="module")
def members(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("commands")) as cluster:
        yield cluster


@pytest.fixture
def run(members):
    with neo4j.GraphDatabase.driver(members.leader().bolt_uri.replace("bolt:", "neo4j:"), auth=AUTH) as driver:

        def rows(text, database="system", **options):
            return [record.values() for record in driver.execute_query(text, database_=database, **options).records]

        yield rows


def test_each_database_has_its_default_language(members, run, tmp_path):
    run("CREATE DATABASE older")
    run("CREATE DATABASE newer IF NOT EXISTS DEFAULT LANGUAGE CYPHER 25 OPTIONS {maxSnapshots: 2}")
    members.leader().write("CREATE DATABASE copied AS COPY OF older SET DEFAULT LANGUAGE CYPHER 25")
    members.leader().query("CALL db.snapshot.create('kept')", access=neo4j.WRITE_ACCESS, database="newer")
    create(members.leader(), tmp_path / "backup")
    tool("restore", tmp_path / "backup", "--database", "newer", "--as", "restored", "--uri", members.leader().bolt_uri)
    for database in ("restored", "newer", "copied", "newer@kept"):
        assert run(ALL, database) == [[-1]], database
    assert run(f"USE newer {ALL}", "older") == [[-1]]
    assert run(ALL, "older") == run(f"CYPHER 5 {ALL}", "newer") == [[4]]
    for version, answer in ((25, -1), (5, 4)):
        run(f"ALTER DATABASE older SET DEFAULT LANGUAGE CYPHER {version}")
        assert run("SHOW DATABASE older YIELD defaultLanguage") == [[f"CYPHER {version}"]]
        assert run(ALL, "older", routing_="r") == run(f"CREATE () {ALL}", "older") == [[answer]]
        assert run(f"CALL apoc.cypher.run('{ALL}', {{}})", "older") == [[{"x": answer}]]
    with pytest.raises(neo4j.exceptions.CypherSyntaxError, match="CYPHER 5 or CYPHER 25"):
        run("ALTER DATABASE older SET DEFAULT LANGUAGE CYPHER 4")


def test_a_user_sees_own_roles_and_databases(run):
    run("CREATE DATABASE hidden")
    run("CREATE USER ann SET PASSWORD 'long secret' CHANGE NOT REQUIRED")
    assert run("CALL dbms.showCurrentUser()") == [["admin", ["admin", "PUBLIC"], []]]
    assert run("CALL dbms.showCurrentUser()", "default", impersonated_user_="ann") == [["ann", ["PUBLIC"], []]]
    assert run("SHOW SERVERS YIELD requestedHosting", impersonated_user_="ann") == [[["default", "system"]]] * 3


def test_show_servers_tells_of_a_lost_member(members, run):
    def available():
        return {f"bolt://{row[1]}" for row in run("SHOW SERVERS WHERE health = 'Available'")}

    wait_for(lambda: available() == {server.bolt_uri for server in members.alive()}, "three members")
    members.followers()[0].kill()
    wait_for(lambda: available() == {server.bolt_uri for server in members.alive()}, "two members")
    assert run("SHOW SERVERS YIELD name, state") == [[name, "Enabled"] for name in "123"]
