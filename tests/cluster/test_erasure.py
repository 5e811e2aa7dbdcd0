"""db.erasure.run: a marker in deleted values is searched for in all files (docs/secure/erasure.md)."""

import pathlib
import tempfile

from backups import create, tool
from harness import Server, wait_for
from kept import Graph, new_database, reader, steady, user_with
from test_idempotency import wait_format
from test_sharing import busy

MARKER = "zq7erasedmarker"
SECRETS = (
    "UNWIND range(100, 1500) AS i WITH i, CASE i % 3 WHEN 0 THEN 'other' ELSE $marker END + i AS text"
    " CREATE (p:Person {id: i, name: text, list: [text]})-[:OWNS {since: i, note: text}]->(:Thing) SET p['rare' + i % 90] = text"
)
KEYED = "MATCH (p:Person {id: 100}) SET p.long = $long, p.huge = $huge RETURN p.name"
LONG = {"long": MARKER * 1000, "huge": MARKER * 100_000}


def files_with_marker(directory):
    found = []
    for path in pathlib.Path(directory).rglob("*"):
        try:
            found += [path.name] if path.is_file() and MARKER.encode() in path.read_bytes() else []
        except FileNotFoundError:  # a running server has removed it
            continue
    return found


def in_new_backup(server, repository):
    """Backups are compressed, so their restored pages are searched."""
    create(server, repository)
    with tempfile.TemporaryDirectory() as directory:
        tool("restore", repository, "--to", f"{directory}/data")
        return files_with_marker(directory)


def holders(rows):
    return [(place, name) for place, name, erased, _ in rows if not erased and place != "backups"]


def test_deleted_values_leave_all_files_while_the_cluster_serves(tmp_path):
    with steady(tmp_path / "cluster") as cluster:
        with Graph(cluster.leader()) as db:
            db.furnish()
            db.plain(SECRETS, marker=MARKER)
            assert db.once("key", KEYED, **LONG)[0] == [[f"{MARKER}100"]]
        cluster.wait_applied()
        for server in cluster.servers.values():  # a checkpoint puts the values into the page files
            server.stop(), server.start().wait_serving()
        leader, (follower, away) = cluster.wait_serving().leader(), cluster.followers()
        away.kill()
        with Graph(leader) as db, Graph(follower) as forwarded:
            db.plain(f"MATCH (p:Person) WHERE p.name STARTS WITH '{MARKER}' AND p.id % 3 = 1 DETACH DELETE p")
            db.plain("MATCH (p)-[o]->() WHERE p.id >= 100 AND p.id % 3 = 2 SET p = {id: p.id, name: ''}, o.note = ''")
            assert in_new_backup(leader, tmp_path / "backups") and "pages.graft" in files_with_marker(leader.directory)
            with busy(leader, db) as commits:
                before = db.content(), db.element_ids()
                assert holders(forwarded.plain("CALL db.erasure.run()")) == [("member", str(away.node_id))]
            assert db.value("MATCH (c:C) RETURN c.n") == len(commits)
            assert (db.content(), db.element_ids()) == before
            db.enforces_constraints()
            assert files_with_marker(leader.directory) == files_with_marker(follower.directory) == []
            assert in_new_backup(leader, tmp_path / "backups") == []
            with db.refused("AlreadyCommitted", "erased"):
                db.once("key", KEYED, **LONG)

            away.start()
            wait_for(lambda: not holders(db.plain("CALL db.erasure.status()")), "the last member has erased too", 60)
            assert files_with_marker(away.directory) == []
            follower.kill()
            with reader(follower.start().wait_serving()) as restarted:
                wait_for(lambda: restarted.content() == before[0], "the wiped files hold the whole graph")


def test_an_erasure_names_the_places_that_it_cannot_reach(tmp_path):
    with Server.standalone(tmp_path) as server, Graph(server.wait_serving()) as connection:
        wait_format(server)
        db = new_database(connection)
        db.plain("CREATE ({t: $t})", t=MARKER)
        db.admin("CREATE DATABASE trial AS COPY OF DB")
        db.each("CALL db.snapshot.create('old')", "CALL db.dropDB()")
        with user_with(server, db, "GRANT ALL ON GRAPH DB") as user, user.refused("Forbidden"):
            user.plain("CALL db.erasure.run()")
        db.admin("ALTER DATABASE DB SET ACCESS READ ONLY")
        with db.refused("WriteOnReadOnlyAccessDatabase"):
            db.plain("CALL db.erasure.run()")
        db.admin("ALTER DATABASE DB SET ACCESS READ WRITE")
        kept = [("copy", "trial"), ("snapshot", f"{db.database}@old"), ("dropped database", db.database)]
        with reader(server) as other, other.begun():
            assert holders(db.plain("CALL db.erasure.run(1)")) == [("member", "1"), *kept]
        db.plain("CALL db.snapshot.drop('old')")
        db.admin("PURGE DATABASE DB"), db.admin("DROP DATABASE trial DESTROY DATA")
        assert holders(db.plain("CALL db.erasure.run()")) == []
        assert files_with_marker(tmp_path) == []
