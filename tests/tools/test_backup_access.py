"""Who may back up and restore, and which database a name stands for."""

import neo4j
import pytest
from backups import create
from harness import Server
from test_backup_databases import names, restore

COLOUR = "MATCH (n) RETURN n.colour AS colour"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("access")) as server:
        server.wait_serving()
        for name in "blue", "green":
            server.write(f"CREATE DATABASE {name}")
            server.write(f"USE {name} CREATE ({{colour: '{name}'}})")
        yield server


@pytest.mark.parametrize(
    ("denied", "backs_up", "restores"),
    [
        ("LOAD ON ALL DATA", True, True),
        ("WRITE ON GRAPH green", True, True),
        ("EXECUTE PROCEDURE apoc.* ON DBMS", True, True),
        ("INDEX MANAGEMENT ON DATABASE *", True, True),
        ("DELETE ON GRAPH blue", True, False),
        ("DROP DATABASE ON DBMS", True, False),
        ("CREATE DATABASE ON DBMS", True, False),
        ("READ {colour} ON GRAPH green", False, False),
        ("TRAVERSE ON GRAPH * NODES Secret", False, False),
        ("ACCESS ON DATABASE green", False, False),
        ("SHOW USER ON DBMS", False, False),
    ],
)
def test_only_a_denial_that_concerns_them_stops_backup_and_restore(server, tmp_path, denied, backs_up, restores):
    create(server, tmp_path)
    server.write(f"DENY {denied} TO PUBLIC")
    try:
        create(server, tmp_path, fails=not backs_up)
        restore(server, tmp_path, "--database", "blue", "--replace", fails=not restores)
    finally:
        server.write(f"REVOKE DENY {denied} FROM PUBLIC")
    assert names(server) == ["blue", "default", "green", "system"]


def test_a_restore_does_not_follow_an_alias_that_has_moved(server, tmp_path):
    server.write("CREATE ALIAS live FOR DATABASE blue")
    create(server, tmp_path)
    assert "database blue" in restore(server, tmp_path, "--database", "live", "--replace").stdout
    server.write("ALTER ALIAS live SET DATABASE TARGET green")
    said = restore(server, tmp_path, "--database", "live", "--replace", fails=True).stderr
    assert "'blue' in the backup" in said and "'green' in the cluster" in said
    assert server.query(COLOUR, database="green") == [{"colour": "green"}]
    assert names(server) == ["blue", "default", "green", "system"]
    restore(server, tmp_path, "--database", "live", "--as", "live", "--replace")
    assert server.query(COLOUR, database="green") == [{"colour": "blue"}]


def test_a_restore_replaces_what_its_name_meant_when_it_began(server):
    finish = "CALL dbms.graph.finishRestore($id, true, {})"
    for text in "CREATE DATABASE first", "CREATE ALIAS moving FOR DATABASE first":
        server.write(text)
    (begun,) = server.write("CALL dbms.graph.beginRestore('moving', true)")
    server.write("ALTER ALIAS moving SET DATABASE TARGET blue")
    assert server.write(finish, begun) == [{"name": "first"}]
    (begun,) = server.write("CALL dbms.graph.beginRestore('first', true)")
    server.write("DROP DATABASE first")
    for take, free in (
        ("CREATE DATABASE first", "DROP DATABASE first"),
        ("CREATE ALIAS first FOR DATABASE blue", "DROP ALIAS first FOR DATABASE"),
    ):
        server.write(take)
        with pytest.raises(neo4j.exceptions.ClientError, match="another database or alias"):
            server.write(finish, begun)
        server.write(free)
    server.write("CALL dbms.graph.cancelRestore($id)", begun)
