"""db.erasure.run: a marker in deleted values is searched for in all files (docs/secure/erasure.md)."""

import collections
import tempfile

import pytest
from backups import create, tool
from harness import Server, files_below, wait_for
from kept import Graph, new_database, reader, steady, user_with
from page_file import decompressed, symbol_tables
from test_sharing import busy

pytestmark = pytest.mark.sanitized

MARKER = "zq7erasedmarker"
SECRETS = (
    "UNWIND range(100, 1500) AS i WITH i, CASE i % 3 WHEN 0 THEN 'other' ELSE $marker END + i AS text"
    " CREATE (p:Person {id: i, name: text, list: [text]})-[:OWNS {since: i, note: text}]->(:Thing) SET p['rare' + i % 90] = text"
)
KEYED = "MATCH (p:Person {id: 100}) SET p.long = $long, p.huge = $huge RETURN p.name"
# A table that is trained on a repeated word spells that word with two small codes, which any page holds by chance. So
# the long texts repeat a word of their own, and a compressed trace of them counts from five repetitions, or ten codes.
REPEATED = "xk4longpassword"
LONG = {"long": REPEATED * 1000, "huge": REPEATED * 100_000}
# Fills two column pages, since a page with only a few texts may stay plain.
COMPRESSIBLE = (
    "MATCH (l:Letter) WHERE l.text IS NULL WITH id(l) / 256 AS page, collect(l) AS letters WHERE size(letters) = 256"
    " WITH letters LIMIT 2 UNWIND letters AS l SET l.text = 'Dear ' + $who + ', this is letter number ' + l.i"
)
# A compressed value could outlast its table, so a file is searched with every table that it has ever had.
TABLES_SEEN = collections.defaultdict(set)


def has_marker(path):
    content = path.read_bytes()
    if path.name == "pages.graft":
        TABLES_SEEN[path] |= symbol_tables(content)
    if MARKER.encode() in content or REPEATED.encode() in content:
        return True
    texts = (decompressed(content, table) for table in TABLES_SEEN[path])
    return any(MARKER in text or REPEATED * 5 in text for text in texts)


def files_with_marker(directory):
    found = []
    for path in files_below(directory):
        try:
            found += [path.name] if path.is_file() and has_marker(path) else []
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


@pytest.mark.heavy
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
            for server in leader, follower:  # a symbol table would hold pieces of the long texts
                assert not any(
                    symbol_tables(path.read_bytes())
                    for path in files_below(server.directory)
                    if path.name == "pages.graft"
                )
            assert in_new_backup(leader, tmp_path / "backups") == []
            with db.refused("AlreadyCommitted", "erased"):
                db.once("key", KEYED, **LONG)

            away.start()
            wait_for(lambda: not holders(db.plain("CALL db.erasure.status()")), "the last member has erased too", 60)
            assert files_with_marker(away.directory) == []
            follower.kill()
            with reader(follower.start().wait_serving()) as restarted:
                wait_for(lambda: restarted.content() == before[0], "the wiped files hold the whole graph")


def test_a_compressed_secret_is_found_before_the_erasure_and_not_afterwards(tmp_path):
    def pieces_in_symbols():
        return [s for table in symbol_tables(pages.read_bytes()) for s in table if len(s) >= 4 and s in MARKER]

    with Server.standalone(tmp_path / "server") as server:
        with Graph(server.wait_serving()) as db:
            db.admin("ALTER DATABASE `DB` SET OPTION history 0")
            db.plain("UNWIND range(1, 2000) AS i CREATE (:Letter {i: i})")
            db.plain(COMPRESSIBLE, who=MARKER)
            db.plain(COMPRESSIBLE, who="somebody who stays")
        server.stop(), server.start().wait_serving()
        [pages] = server.directory.rglob("pages.graft")
        assert MARKER.encode() not in pages.read_bytes()
        assert has_marker(pages) and pieces_in_symbols() and in_new_backup(server, tmp_path / "backups")
        with Graph(server) as db:
            db.plain("MATCH (l:Letter) WHERE l.text CONTAINS $marker DELETE l", marker=MARKER)
            assert holders(db.plain("CALL db.erasure.run()")) == []
            assert db.value("MATCH (l:Letter) WHERE l.text ENDS WITH 'number ' + l.i RETURN count(l)") == 512
        assert symbol_tables(pages.read_bytes()) and pieces_in_symbols() == []
        assert files_with_marker(server.directory) == in_new_backup(server, tmp_path / "backups") == []


def test_an_erasure_names_the_places_that_it_cannot_reach(tmp_path):
    with Server.standalone(tmp_path) as server, Graph(server.wait_serving()) as connection:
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
