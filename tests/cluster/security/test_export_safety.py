"""Who may write which file with apoc.export.*, and the files that no statement reaches."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import neo4j.exceptions
import pytest
from bolt import RUN, Bolt
from harness import AUTH, Cluster, Server, wait_for
from kept import Graph, reader, user_with

PASSWORD = "a long password"
USERS = {"ann": "shop", "amy": "shop", "bob": "blog", "rita": "reader", "nobody": None}


def add_tenants(server):
    with server.wait_serving().driver() as driver, driver.session() as session:
        for name in ("shop", "blog"):
            session.run(f"CREATE DATABASE {name}")
            session.run(f"CREATE ROLE {name}")
            session.run(f"GRANT ACCESS ON DATABASE {name} TO {name}")
            session.run(f"GRANT MATCH {{*}} ON GRAPH {name} NODES Item TO {name}")
        for user, role in USERS.items():
            session.run(f"CREATE USER {user} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED")
            if role:
                session.run(f"GRANT ROLE {role} TO {user}")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Its folders for imports and exports hold all of its own files."""
    folder = tmp_path_factory.mktemp("exports")
    (folder / "backup.key").write_text("a passphrase for backups")
    keys = {"backup_to": str(folder / "backups"), "backup_key_file": str(folder / "backup.key")}
    with Server.standalone(folder, export_directory=str(folder), import_directory=str(folder), **keys) as s:
        add_tenants(s)
        yield s


def export(server, user, database, name):
    """Writes the user's name, from a nested statement. Returns whether that was allowed."""
    call = f"CALL apoc.export.csv.query('RETURN 1 AS {user}', $name, {{quotes: 'none'}}) YIELD file RETURN file"
    with server.driver(auth=AUTH if user == "admin" else (user, PASSWORD)) as driver:
        try:
            driver.execute_query("CALL apoc.cypher.run($call, {name: $name})", call=call, name=name, database_=database)
        except neo4j.exceptions.Forbidden:
            return False
    return True


def test_a_user_without_grants_writes_no_file(server):
    assert not export(server, "nobody", "default", "nobody.csv")
    assert not (server.directory / "nobody.csv").exists()


def test_a_tenant_cannot_replace_anothers_file(server):
    (server.directory / "sub").mkdir()
    (server.directory / "alias").symlink_to("sub")
    (server.directory / "sub/operators.csv").write_text("input")
    assert export(server, "ann", "shop", "sub/a.csv")
    for name in ("sub/a.csv", "alias/a.csv", "file:///sub/./%61.csv", "sub/.graft-owners-2/b.csv", "sub/operators.csv"):
        assert not export(server, "bob", "blog", name), name
    assert not export(server, "rita", "shop", "sub/a.csv")
    assert (server.directory / "sub/a.csv").read_text() == "ann\n1\n"
    assert all(export(server, user, "shop", "sub/a.csv") for user in ("ann", "amy", "ann", "admin"))
    assert not export(server, "ann", "shop", "sub/a.csv")
    (server.directory / "sub/a.csv").unlink()
    assert export(server, "bob", "blog", "sub/a.csv")


def run_as(server, user, text, database="shop"):
    with server.driver(auth=AUTH if user == "admin" else (user, PASSWORD)) as driver:
        return [record[0] for record in driver.execute_query(text, database_=database).records]


def test_an_export_is_read_only_by_users_who_may_read_its_data(server):
    load = "LOAD CSV FROM 'file:///%s' AS row RETURN row[0]"
    assert export(server, "ann", "shop", "items.csv") and export(server, "admin", "shop", "all.csv")
    assert all(run_as(server, user, load % "items.csv") == ["ann", "1"] for user in ("ann", "amy", "admin"))
    run_as(server, "admin", "CALL apoc.export.csv.query('SHOW USERS', 'users.csv', {})")
    with pytest.raises(neo4j.exceptions.Forbidden):
        run_as(server, "rita", load % "users.csv")
    record = ".graft-owners-2/all.csv.owner"
    for user, name in (("bob", "items.csv"), ("nobody", "items.csv"), ("ann", "all.csv"), ("rita", record)):
        with pytest.raises(neo4j.exceptions.Forbidden):
            run_as(server, user, load % name, "default")
    (server.directory / "items.csv").write_text("an operator's")
    assert run_as(server, "nobody", load % "items.csv", "default") == ["an operator's"]
    assert not export(server, "ann", "shop", "items.csv")


def test_exports_and_projections_follow_a_renamed_user(server):
    create = f"CREATE USER eve SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED"
    for command in (create, "GRANT ROLE reader TO eve"):
        run_as(server, "admin", command)
    assert export(server, "eve", "default", "eve.csv")
    run_as(server, "eve", "CALL gds.graph.project('g', '*', '*')", "blog")
    for command in ("RENAME USER eve TO eva", "GRANT ROLE shop TO eva", create, "GRANT ROLE editor TO eve"):
        run_as(server, "admin", command)
    for user, owns in (("eve", False), ("eva", True)):
        assert export(server, user, "blog", "eve.csv") == owns
        assert run_as(server, user, "RETURN gds.graph.exists('g')", "blog") == [owns]


def test_a_failed_export_publishes_no_part(server):
    run_as(server, "admin", "CREATE (:A)-[:R {items: ['a;b']}]->(:B)", "default")
    with pytest.raises(neo4j.exceptions.ClientError):
        server.query("CALL apoc.export.csv.all('parts.csv', {bulkImport: true})")
    assert not [*server.directory.glob("parts*"), *server.directory.glob(".export-*")]


def test_exports_and_refusals_are_audited(server):
    export(server, "ann", "shop", "audited.csv")
    export(server, "bob", "blog", "audited.csv")

    def entries():
        return [entry for entry in server.audit_entries() if entry.get("file") == "audited.csv"]

    wait_for(lambda: len(entries()) == 2, "two lines in the audit log")
    assert [(e["event"], e["user"], e["database"], e["result"]) for e in entries()] == [
        ("export", "ann", "shop", "ok"),
        ("export", "bob", "blog", "Neo.ClientError.Security.Forbidden"),
    ]
    assert all(e["client"] and "apoc" in e["statement"] for e in entries())


def test_no_statement_reaches_the_servers_own_files(server):
    (server.directory / "way").symlink_to("data")
    pages = str(next(server.directory.glob("data/store/*/pages.graft")).relative_to(server.directory))
    own = [pages, "way/identity", "data/audit/audit.log", "log/lgraph.log", "lgraph.json", "backup.key"]
    for name in [*own, "way", "data/healing", "backups"]:
        assert not export(server, "admin", "default", name), name
    for name in own:
        for read in ("LOAD CSV FROM $url AS row RETURN row", "CALL apoc.load.json($url)"):
            with pytest.raises(neo4j.exceptions.ClientError, match="server's own files"):
                server.query(read, {"url": f"file:///{name}"})


def test_owners_survive_a_restart(tmp_path):
    folder = tmp_path / "data/exports"
    with Server.standalone(tmp_path, export_directory=str(folder)) as server:
        add_tenants(server)
        (folder / "sub").mkdir(parents=True)
        assert export(server, "ann", "shop", "new.csv")
        slow = "UNWIND range(1, 100000) AS i CALL apoc.util.sleep(i / 5000 * 1000) RETURN apoc.text.repeat('x', 200)"
        with Bolt(server.address, (5, 8), AUTH) as client:
            client.send(RUN, "CALL apoc.export.csv.query($slow, 'sub/slow.csv', {})", {"slow": slow}, {})
            wait_for(lambda: list(folder.glob("sub/.export-*")), "an unfinished export")
            server.kill()
        (folder / "sub/old.csv").write_text("old")
        (folder / "first.csv").write_text("has a record of the first form")
        (folder / ".graft-owners").mkdir()
        (folder / ".graft-owners/first.csv").write_text("ann\nshop\nPUBLIC,former\n")
        server.start()
        server.wait_serving()
        assert not list(folder.glob("sub/.export-*"))
        assert [export(server, user, USERS[user], "first.csv") for user in ("bob", "ann")] == [False, True]
        assert [export(server, user, USERS[user], "new.csv") for user in ("bob", "ann")] == [False, True]
        assert [export(server, user, USERS[user], "sub/old.csv") for user in ("bob", "ann")] == [False, False]


def test_members_that_export_at_once_keep_all_owners(tmp_path):
    def write(member, name):
        members[member].plain("CALL apoc.export.csv.query($code, $name, {})", code=f"RETURN {member}", name=name)

    folder = tmp_path / "shared"
    folder.mkdir()
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(tmp_path, export_directory=str(folder), import_directory=str(folder)))
        members = [stack.enter_context(reader(server)) for server in cluster.alive()]
        stranger = stack.enter_context(user_with(cluster.leader(), stack.enter_context(Graph(cluster.leader()))))
        pool = stack.enter_context(ThreadPoolExecutor(3))
        for i in range(30):
            (folder / str(i)).mkdir()
            for names in ([f"{i}/{member}.csv" for member in range(3)], [f"{i}/same.csv"] * 3):
                list(pool.map(write, range(3), names))
                for name in set(names):
                    with stranger.refused("Forbidden"):
                        stranger.plain("LOAD CSV FROM $url AS row RETURN row", url=f"file:///{name}")
