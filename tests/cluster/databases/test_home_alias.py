"""A home database that is an alias (docs/develop/databases.md)."""

import neo4j
import pytest
from test_changes import refusal, run

BOB = ("bob", "a long password")


@pytest.mark.parametrize("scheme", ["bolt", "neo4j"])
def test_the_home_and_its_privileges_follow_the_alias(cluster, scheme):
    leader = cluster.leader()
    for text in (
        "CREATE DATABASE blue",
        "CREATE DATABASE green",
        "CREATE ALIAS live FOR DATABASE blue",
        f"CREATE USER bob SET PASSWORD '{BOB[1]}' CHANGE NOT REQUIRED SET HOME DATABASE Live",
        "CREATE ROLE residents",
        "GRANT ALL ON HOME GRAPH TO residents",
        "GRANT ROLE residents TO bob",
    ):
        leader.write(text)
    assert leader.write("SHOW USERS YIELD user, home WHERE user = 'bob'") == [{"user": "bob", "home": "live"}]
    with neo4j.GraphDatabase.driver(leader.bolt_uri.replace("bolt", scheme), auth=BOB) as bob:
        for home, other in ("blue", "green"), ("green", "blue"):
            leader.write(f"ALTER ALIAS live SET DATABASE TARGET {home}")
            bob.execute_query("CREATE ()")
            run(bob, None, "CREATE ()")
            assert leader.write(f"USE {home} MATCH (n) RETURN count(n) AS n") == [{"n": 2}]
            assert run(bob, "system", "SHOW HOME DATABASE YIELD name") == [{"name": home}]
            assert refusal(bob, other, "CREATE ()").code.endswith("Forbidden")
        leader.write("DROP ALIAS live FOR DATABASE")
        assert refusal(bob, None, "CREATE ()").code.endswith("DatabaseNotFound")
