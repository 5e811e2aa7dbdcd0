"""Backups of all databases or of one, and the restore of one into a running cluster."""

import json
import os
import shlex
import subprocess

import neo4j
import pyarrow
import pytest
from backups import commit, create, listed, restored, tool
from harness import AUTH, BUILD, Cluster, Server, wait_for

ANN = ("ann", "a long secret")
GRAPH = (
    "MATCH (n) OPTIONAL MATCH (n)-[r]->(m) RETURN id(n), labels(n), properties(n), id(r), type(r), properties(r), id(m) "
    "ORDER BY id(n), id(r)"
)


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("source")) as server:
        server.wait_serving()
        server.write(f"CREATE USER ann SET PASSWORD '{ANN[1]}' CHANGE NOT REQUIRED")
        server.write("CREATE (:Plain {text: 'of the default database'})")
        yield server


def make_database(server, name, nodes=1500):
    server.write(f"CREATE DATABASE {name} OPTIONS {{maxSize: '1GB'}}")
    for statement in (
        "CREATE CONSTRAINT numbers FOR (n:Item) REQUIRE n.no IS UNIQUE",
        "CREATE FULLTEXT INDEX texts FOR (n:Item) ON EACH [n.text]",
        "CREATE VECTOR INDEX vectors FOR (n:Item) ON n.v OPTIONS {indexConfig: {`vector.dimensions`: 2}}",
        "CALL db.createVertexLabel('Typed', 'id', 'id', 'INT64', false, 'name', 'STRING', true)",
        (
            f"UNWIND range(1, {nodes}) AS i CREATE (:Item {{no: i, text: 'of {name} ' + i, v: [1.0, i], day: date()}})"
            "-[:HAS {no: i}]->(:Typed {id: i})"
        ),
        "MATCH (n:Item) WHERE n.no % 7 = 0 DETACH DELETE n",
    ):
        server.write(f"USE {name} {statement}")


def state(server, name):
    statements = (GRAPH, "SHOW INDEXES YIELD createStatement, state", "SHOW CONSTRAINTS YIELD createStatement")
    return [sorted(map(str, server.query(text, access=neo4j.WRITE_ACCESS, database=name))) for text in statements]


def names(server):
    return [row["name"] for row in server.query("SHOW DATABASES")]


def restore(server, repository, *options, **keys):
    return tool("restore", repository, "--uri", server.bolt_uri, *options, **keys)


def unpacked(repository):
    """All bytes of the repository."""
    files = [file.read_bytes() for file in repository.rglob("*") if file.is_file()]
    return b"".join(
        pyarrow.input_stream(pyarrow.py_buffer(data[16:]), "zstd").read() if data.startswith(b"GRAFTBK") else data
        for data in files
    )


def test_pages_and_log_of_all_databases_are_restored(tmp_path):
    repository = tmp_path / "repository"
    with Server.standalone(tmp_path / "source") as server:
        server.wait_serving()
        for names in (("first", "gone"), ("second",)):
            for name in names:
                server.write(f"CREATE DATABASE {name}")
                server.write(f"USE {name} UNWIND range(1, 300) AS i CREATE (:Item {{of: '{name}'}})")
            create(server, repository, "--archive")
        server.write("DROP DATABASE gone")
        bookmark = commit(server, "USE first CREATE (:Item {of: 'the log'})")
        server.write("USE second CREATE (:Item {of: 'later'})")
        create(server, repository, "--archive")
    tool("verify", repository)

    def check(server):
        assert [row["name"] for row in server.query("SHOW DATABASES")] == ["default", "first", "second", "system"]
        counted = "MATCH (n) RETURN n.of AS of, count(*) AS n ORDER BY of"
        assert server.query(counted, database="first") == [{"of": "first", "n": 300}, {"of": "the log", "n": 1}]
        assert server.query(counted, database="second") == [{"of": "second", "n": 300}]

    restored(repository, "--at", bookmark, read=check)


def test_the_advice_names_a_deletion_rather_than_restores_and_small_drops(tmp_path):
    repository = tmp_path / "repository"
    with Server.standalone(tmp_path / "server") as server:
        server.wait_serving().write("UNWIND range(1, 500) AS i CREATE (:Item {no: i})")
        create(server, repository, "--archive")
        before = server.query("RETURN toString(datetime()) AS now")[0]["now"]
        server.write("MATCH (n:Item) WHERE n.no > 100 DELETE n")
        refusal = restore(server, repository, "--database", "default", "--as", "before", "--at", before, fails=True)
        assert "create --archive" in refusal.stderr
        restore(server, repository, "--database", "default", "--as", "drill")
        server.write("CREATE DATABASE rest AS COPY OF default")
        server.write("DROP DATABASE rest")
        create(server, repository, "--archive")

        listing = tool("commits", repository, "--largest", 5).stdout
        assert "restoring" not in listing and "largest of these (400 nodes deleted)" in listing
        assert "500 nodes" in restore(server, *shlex.split(listing.splitlines()[-1])[2:]).stdout

        server.write("DROP DATABASE drill")
        create(server, repository, "--archive")
        largest = [json.loads(row) for row in tool("commits", repository, "--largest", 3, "--json").stdout.splitlines()]
        assert [commit["database"] for commit in largest] == ["drill", "default", "rest"]


def test_a_dropped_database_is_found_and_brought_back(source, tmp_path):
    repository = tmp_path / "repository"
    make_database(source, "sales")
    create(source, repository, "--archive")
    source.write("USE sales CREATE (:Item {no: 0, text: 'archived'})")
    before = state(source, "sales")
    source.write("DROP DATABASE sales")
    source.write("CREATE (:Later)")
    create(source, repository, "--archive")
    others = state(source, "default")

    first, _ = listed(repository)
    assert {"name": "sales", "nodes": 2786, "relationships": 1286} in first["databases"]
    assert first["nodes"] == sum(database["nodes"] for database in first["databases"])
    assert tool("list", repository, "--database", "SALES").stdout.count("sales") == 1
    commits = [json.loads(line) for line in tool("commits", repository, "--json").stdout.splitlines()]
    assert [(c["database"], c["databasesDropped"]) for c in commits] == [("sales", 0), ("sales", 1), ("default", 0)]
    assert "default" not in tool("commits", repository, "--database", "sales").stdout

    assert "--at" in restore(source, repository, "--database", "sales", fails=True).stderr
    assert not [name for name in names(source) if name.startswith("sales")]
    advice = shlex.split(tool("commits", repository, "--largest", 1).stdout.splitlines()[-1])
    restore(source, *advice[2:], "--scratch", tmp_path)
    assert [file.name for file in tmp_path.iterdir()] == ["repository"]
    assert (state(source, "restored"), state(source, "default")) == (before, others)
    assert source.query("SHOW DATABASE restored")[0]["currentStatus"] == "online"
    assert "maxSize" in source.query("SHOW DATABASE restored YIELD options")[0]["options"]
    assert source.query("USE restored CALL db.index.fulltext.queryNodes('texts', 'archived') YIELD node RETURN node.no")
    source.write("USE restored CREATE (:Item {no: -1})-[:NEW {key: 1}]->(:Fresh)")
    assert len(state(source, "restored")[0]) == len(before[0]) + 2
    with pytest.raises(neo4j.exceptions.ConstraintError):
        source.write("USE restored CREATE (:Item {no: 1})")


@pytest.mark.parametrize("name", ["default", "kept"])
def test_a_replaced_database_keeps_its_grants_and_aliases(source, tmp_path, name):
    for statement in (
        f"CREATE DATABASE {name} IF NOT EXISTS",
        f"USE {name} CREATE (:Good)",
        f"CREATE ALIAS {name}_alias FOR DATABASE {name}",
        f"CREATE ROLE {name}_readers",
        f"GRANT ACCESS ON DATABASE {name} TO {name}_readers",
        f"GRANT MATCH {{*}} ON GRAPH {name} TO {name}_readers",
        f"GRANT ROLE {name}_readers TO ann",
    ):
        source.write(statement)
    create(source, tmp_path)
    before, all_names = state(source, name), names(source)
    source.write(f"USE {name} MATCH (n:Good) DELETE n CREATE (:Bad)")
    spoilt = state(source, name)
    assert "--replace" in restore(source, tmp_path, "--database", name, fails=True).stderr
    restore(source, tmp_path, "--database", "absent", "--as", name, "--replace", fails=True)
    assert state(source, name) == spoilt
    restore(source, tmp_path, "--database", name, "--replace")
    assert (state(source, name), names(source)) == (before, all_names)
    with neo4j.GraphDatabase.driver(source.bolt_uri, auth=ANN) as driver:
        assert len(driver.execute_query("MATCH (n:Good) RETURN n", database_=f"{name}_alias").records) == 1


def test_a_backup_of_one_database_has_nothing_of_the_others(tmp_path):
    with Server.standalone(tmp_path / "source") as server:
        server.wait_serving()
        server.write("CREATE USER bartholomew SET PASSWORD 'a long secret'")
        server.write("CREATE (:Plain {text: 'of default'})")
        make_database(server, "leaving", 100)
        server.write("USE leaving CREATE (n {text: 'of the past'})")
        server.write("USE leaving MATCH (n {text: 'of the past'}) DELETE n")
        create(server, tmp_path / "all")
        secrets = {b"bartholomew", b"of default", b"of leaving", b"of the past"}
        assert all(secret in unpacked(tmp_path / "all") for secret in secrets)

        def check(new, name):
            assert state(new, "default") == state(server, name)
            assert [row["user"] for row in new.query("SHOW USERS")] == ["admin"]

        for name, option in ("default", "--only"), ("leaving", "--database"):
            create(server, tmp_path / name, option, name)
            tool("verify", tmp_path / name)
            assert {secret for secret in secrets if secret in unpacked(tmp_path / name)} == {f"of {name}".encode()}
            restored(tmp_path / name, read=lambda new, name=name: check(new, name))
        assert "--archive" in create(server, tmp_path / "x", "--only", "leaving", "--archive", fails=True).stderr
        assert "does not exist" in create(server, tmp_path / "x", "--only", "absent", fails=True).stderr


def test_nested_values_are_restored_into_a_running_cluster(tmp_path):
    with Server.standalone(tmp_path / "server") as server:
        server.wait_serving().write("ALTER DATABASE default SET OPTION nestedProperties 'ON'")
        server.write("CREATE INDEX FOR (n:Item) ON (n.m)")
        server.write("CREATE (:Item {m: {b: [1, null], a: date('2026-01-02')}})-[:HAS {l: [[1], 'a']}]->(:Item)")
        create(server, tmp_path / "backups")
        restore(server, tmp_path / "backups", "--database", "default", "--as", "twin")
        assert state(server, "twin") == state(server, "default")
        assert server.write("USE twin MATCH (n:Item)-->() SET n.m.c = 1 RETURN n.m.b AS b") == [{"b": [1, None]}]


def test_a_composite_database_is_not_restored_as_an_empty_graph(tmp_path):
    with Server.standalone(tmp_path / "server") as server:
        server.wait_serving().write("CREATE COMPOSITE DATABASE shops")
        create(server, tmp_path / "backups")
        refused = restore(server, tmp_path / "backups", "--database", "shops", "--as", "twin", fails=True)
        assert "no graph of its own" in refused.stderr


def test_backups_of_single_databases_are_series_of_their_own(source, tmp_path):
    for name in "one", "two":
        source.write(f"CREATE DATABASE {name}")
    assert "--only" in create(source, tmp_path / "mixed", "--database", "default").stderr
    for count in 1, 2:
        source.write(f"USE one CREATE ({{count: {count}}})")
        for name in "one", "two":
            create(source, tmp_path / "mixed", "--only", name, "--keep", 1)
    whole, one, two = listed(tmp_path / "mixed")
    assert [backup["oneDatabase"] for backup in (whole, one, two)] == [False, True, True]
    tool("verify", tmp_path / "mixed")
    assert "nodes" in tool("restore", tmp_path / "mixed", "--to", tmp_path / "data").stdout
    choice = restore(source, tmp_path / "mixed", "--database", "one", "--as", "again", fails=True).stderr
    assert "only the database one" in choice and two["cluster"] not in choice
    restore(source, tmp_path / "mixed", "--database", "one", "--as", "again", "--cluster", one["cluster"])
    assert state(source, "again") == state(source, "one")
    with open(tmp_path / "pipe", "wb") as pipe:
        create(source, "-", "--only", "two", stdout=pipe)
    with open(tmp_path / "pipe", "rb") as pipe:
        assert "0 nodes" in restore(source, "-", "--database", "two", "--as", "piped", stdin=pipe).stdout


def test_the_procedures_of_a_restore_refuse_what_is_none(source):
    (row,) = source.write("CALL dbms.graph.beginRestore('guarded', false)")
    step = "CALL dbms.graph.continueRestore($id, $changes, 'sums')"
    system_record = b"\x02\x14\x06user/x\x01x"
    for number, changes, said in (
        (row["id"], system_record, "only creates"),
        (row["id"], b"\x02\xff", "do not fit"),
        (row["id"], "text", "byte array"),
        (0, b"", "has been dropped"),
        (-1, b"", "has been dropped"),
    ):
        with pytest.raises(neo4j.exceptions.ClientError, match=said):
            source.write(step, {"id": number, "changes": changes})
    with neo4j.GraphDatabase.driver(source.bolt_uri, auth=ANN) as driver, driver.session(database="system") as session:
        for statement in step, "CALL dbms.graph.cancelRestore($id)", "CALL dbms.graph.finishRestore($id, true, {})":
            with pytest.raises(neo4j.exceptions.Forbidden):
                session.run(statement, id=row["id"], changes=b"").consume()
    assert source.write("CALL dbms.graph.beginRestore('guarded', false)") != [row]
    with pytest.raises(neo4j.exceptions.ClientError, match="another restore"):
        source.write("CALL dbms.graph.finishRestore($id, false, {})", row)
    source.write("DROP DATABASE `guarded.restoring`")


def test_a_restore_goes_on_after_a_failover(source, tmp_path):
    source.write("CREATE DATABASE large")
    source.write("USE large UNWIND range(1, 40000) AS i CREATE (:Item {no: i})-[:HAS]->()")
    create(source, tmp_path / "repository", "--only", "large")
    sums = "CALL db.bolt.getRaftStatus()"
    with Cluster(tmp_path / "cluster") as cluster:
        leader = cluster.leader()
        begun = leader.raft_status()["commit"]
        command = [BUILD / "bin/lgraph_backup", "restore", tmp_path / "repository", "--database", "large"]
        command += ["--uri", leader.bolt_uri.replace("bolt", "neo4j")]
        with subprocess.Popen(command, env={**os.environ, "GRAFT_PASSWORD": AUTH[1]}) as restoring:
            wait_for(lambda: leader.raft_status()["commit"] > begun + 5, "the first steps")
            leader.kill()
            assert restoring.wait(120) == 0
        for server in source, *cluster.alive():
            wait_for(lambda server=server: "large" in names(server), "the database")
        found = {
            server.query(sums, database="large")[0]["status"].split('"stateSums"')[1].split(" in=")[0]
            for server in (source, *cluster.alive())
        }
        assert len(found) == 1
