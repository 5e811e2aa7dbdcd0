"""The requests that drivers and libraries send to a cluster with several databases."""

import neo4j
import pytest


@pytest.fixture(scope="module")
def driver(cluster):
    with cluster.driver() as routing:
        yield routing


def administer(driver, *statements):
    return [driver.execute_query(statement, database_="system").records for statement in statements]


def test_a_bookmark_holds_across_databases_and_in_the_home_database(cluster, driver):
    administer(
        driver,
        "CREATE DATABASE alpha",
        "CREATE DATABASE beta",
        "CREATE USER ann SET PASSWORD 'a long secret' CHANGE NOT REQUIRED SET HOME DATABASE alpha",
        "GRANT ROLE reader TO ann",
    )
    cluster.wait_applied()
    uri = cluster.followers()[0].bolt_uri.replace("bolt", "neo4j")
    with neo4j.GraphDatabase.driver(uri, auth=("ann", "a long secret")) as ann:
        for count in range(1, 6):
            for name in "alpha", "beta":
                with driver.session(database=name) as session:
                    session.run("CREATE ({of: $name})", name=name).consume()
                    bookmarks = session.last_bookmarks()
            with ann.session(bookmarks=bookmarks, default_access_mode=neo4j.READ_ACCESS) as session:
                result = session.run("MATCH (n) RETURN count(n), max(n.of)")
                assert (result.single().values(), result.consume().database) == ([count, "alpha"], "alpha")


def test_the_database_of_a_dataset_as_cognee_manages_it(driver):
    edition, _, status = administer(
        driver,
        "CALL dbms.components() YIELD edition RETURN edition",
        "CREATE DATABASE dataset IF NOT EXISTS",
        "SHOW DATABASES YIELD name, currentStatus WHERE name = 'dataset' RETURN currentStatus",
    )
    assert (edition[0][0], status[0][0]) == ("enterprise", "online")
    assert driver.execute_query("MATCH (n) RETURN n", database_="dataset", routing_="r").records == []
    assert administer(driver, "DROP DATABASE dataset IF EXISTS", "SHOW DATABASE dataset") == [[], []]


def test_changes_as_the_graphql_library_polls_them(driver):
    administer(driver, "CREATE DATABASE films OPTIONS {txLogEnrichment: 'FULL'}")

    def poll(cursor):
        statement = (
            "CALL db.cdc.current() YIELD id AS currentId "
            f"OPTIONAL CALL db.cdc.query('{cursor}', [{{select: 'n'}}]) YIELD id, txId, seq, event, metadata "
            "WITH * ORDER BY txId ASC, seq ASC RETURN currentId, id, event, metadata, count(id) AS eventCount"
        )
        return driver.execute_query(statement, database_="films").records

    (idle,) = poll("")
    assert idle["eventCount"] == 0
    for statement in "CREATE (:Movie)", "MATCH (m) SET m.year = 1", "MATCH (m) DELETE m":
        driver.execute_query(statement, database_="films")
    assert [row["event"]["operation"] for row in poll(idle["currentId"])] == ["c", "u", "d"]
