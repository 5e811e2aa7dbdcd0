"""Text and point indexes of the last release answer throughout an upgrade, and read less afterwards."""

import neo4j
from harness import AUTH, wait_for
from test_from_release import NEW, Daemons, lead, replace

FILL = "UNWIND range($first, $first + 1499) AS i CREATE (:Place {name: 'place ' + i, at: point({x: 1, y: i})})"
SEARCHES = {"p.name ENDS WITH 'e 1234'": 1, "point.distance(p.at, point({x: 1, y: 700})) <= 1": 3}


def hits(plan):
    return plan["dbHits"] + sum(map(hits, plan.get("children", [])))


def entries_read(server, database="default", auth=AUTH, visible=True):
    """Checks the answers, and returns the work of the more expensive search."""
    most = 0
    with server.driver(auth) as driver, driver.session(database=database, default_access_mode=neo4j.READ_ACCESS) as s:
        for predicate, count in SEARCHES.items():
            result = s.run(f"PROFILE MATCH (p:Place) WHERE {predicate} RETURN count(*)")
            assert result.single()[0] == (count if visible else 0)
            most = max(most, hits(result.consume().profile))
    return most


def test_indexes_are_backfilled_once_the_format_allows(tmp_path, old):
    with Daemons(tmp_path, old) as cluster:
        first = cluster.servers[1]
        before = first.raft_status()["newestFormat"]
        wait_for(lambda: cluster.formats() == {str(before)}, f"format {before}")
        first.shell("CALL db.bolt.holdFormat()")
        first.write("CREATE TEXT INDEX FOR (p:Place) ON (p.name)")
        first.write("CREATE POINT INDEX FOR (p:Place) ON (p.at)")
        for number, server in enumerate(cluster.servers.values()):
            replace(cluster, server, NEW)
            lead(cluster, server)
            server.write(FILL, {"first": number * 1500})
            cluster.wait_applied()
            for member in cluster.servers.values():
                assert (entries_read(member) > 1000) == (before < 5)

        restore = [NEW / "lgraph_backup", "restore", tmp_path / "backups", "--database", "default", "--as"]
        first.client(NEW / "lgraph_backup", "create", "--to", tmp_path / "backups")
        first.client(*restore, "held")
        first.shell("CALL db.bolt.releaseFormat()")
        wait_for(lambda: first.raft_status()["format"] >= 5, "format 5")
        lead(cluster, first)  # another leader continues the backfill
        first.client(*restore, "released")
        cluster.wait_applied()
        places = [(member, name) for member in cluster.servers.values() for name in ("default", "held", "released")]
        wait_for(lambda: all(entries_read(*place) < 20 for place in places), "all indexes have search terms", 90, 0.5)

        for statement in (
            "CREATE USER ann SET PASSWORD 'long enough' CHANGE NOT REQUIRED",
            "CREATE ROLE blind",
            "GRANT ROLE reader, blind TO ann",
            "MATCH (p:Place) WHERE p.at.y < 2000 SET p:Secret",
            "DENY TRAVERSE ON GRAPH * NODES Secret TO blind",
        ):
            first.shell(statement)
        cluster.wait_applied()
        assert entries_read(first, auth=("ann", "long enough"), visible=False) == 0
