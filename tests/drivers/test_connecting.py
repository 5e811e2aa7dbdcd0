"""What drivers and tools use when they connect: the database `system`, notification filters, routing tables."""

import neo4j
import neo4j.exceptions
import pytest
from bolt import BEGIN, ROLLBACK, ROUTE, VERSIONS, Bolt
from harness import AUTH

# One warning (01N50) and one note (03N90).
QUERY = "MATCH (a:Nowhere), (b) RETURN a, b"


def routing_uri(server):
    return f"neo4j://{server.host}:{server.config['bolt_port']}"


def notified(driver, **session):
    with driver.session(**session) as s:
        return [x.gql_status for x in s.run(QUERY).consume().gql_status_objects if x.is_notification]


def test_notifications_are_filtered_for_a_connection(standalone):
    assert notified(standalone.driver()) == ["01N50", "03N90"]
    for filters, left in [
        ({"notifications_min_severity": "WARNING"}, ["01N50"]),
        ({"notifications_min_severity": "OFF"}, []),
        ({"notifications_disabled_classifications": ["UNRECOGNIZED"]}, ["03N90"]),
        ({"notifications_disabled_classifications": ["UNRECOGNIZED", "PERFORMANCE"]}, []),
    ]:
        with standalone.driver(**filters) as driver:
            assert notified(driver) == left, filters


def test_explain_omits_its_result(standalone):
    with standalone.driver() as driver:
        summary = driver.execute_query("EXPLAIN RETURN 1").summary
    assert [status.gql_status for status in summary.gql_status_objects] == ["00001"]


def test_a_session_filters_for_itself(standalone):
    with standalone.driver(notifications_min_severity="OFF") as driver:
        assert notified(driver, notifications_min_severity="INFORMATION") == ["01N50", "03N90"]
        assert notified(
            driver, notifications_min_severity="INFORMATION", notifications_disabled_classifications=["PERFORMANCE"]
        ) == ["01N50"]
        with driver.session(notifications_min_severity="WARNING") as session, session.begin_transaction() as tx:
            assert [x.gql_status for x in tx.run(QUERY).consume().gql_status_objects if x.is_notification] == ["01N50"]
        assert notified(driver) == []


@pytest.mark.parametrize("version", VERSIONS, ids=str)
def test_filters_of_every_version(standalone, version):
    """No filters before 5.2; until 5.5 classifications are called categories."""

    def codes(**extra):
        summary = connection.run(QUERY, extra=extra)[1]
        return len(
            [x for x in summary.get("notifications", summary.get("statuses", [])) if "neo4j_code" in x or "code" in x]
        )

    connection = Bolt(standalone.address, version, AUTH)
    all_of_them = codes()
    assert all_of_them == 2
    key = "notifications_disabled_categories" if version < (5, 5) else "notifications_disabled_classifications"
    filtered = version >= (5, 2)
    assert codes(notifications_minimum_severity="WARNING") == (1 if filtered else 2)
    assert codes(notifications_minimum_severity="OFF") == (0 if filtered else 2)
    assert codes(**{key: ["UNRECOGNIZED"]}) == (1 if filtered else 2)
    connection.ask(BEGIN, {"notifications_minimum_severity": "OFF"})
    assert codes() == (0 if filtered else 2)
    connection.ask(ROLLBACK)
    assert codes() == 2


def test_the_database_system(standalone):
    with neo4j.GraphDatabase.driver(routing_uri(standalone), auth=AUTH) as driver:
        assert driver.verify_authentication(AUTH) and not driver.verify_authentication((AUTH[0], "wrong"))

        def ask(query, mode="r"):
            return driver.execute_query(query, database_="system", routing_=mode)

        assert {(r["name"], r["home"]) for r in ask("SHOW DATABASES").records} == {("default", True), ("system", False)}
        settings = {r["name"]: r["value"] for r in ask("CALL dbms.clientConfig()", "w").records}
        assert settings["dbms.security.auth_enabled"] == "true"
        assert ask("SHOW CURRENT USER").records[0]["user"] == AUTH[0]
        assert ask("SHOW PROCEDURES YIELD name").summary.database == "system"
        for query in (
            "RETURN 1 AS one",
            "MATCH (n) RETURN n",
            "CREATE (:X)",
            "CALL db.labels()",
            "CREATE INDEX FOR (x:X) ON (x.a)",
            "CALL dbms.components() YIELD name RETURN COUNT { (n) } AS n",
        ):
            with pytest.raises(neo4j.exceptions.ClientError) as error:
                ask(query, "w")
            assert error.value.code == "Neo.ClientError.Statement.SemanticError"
            assert "can only be executed in a user database: " + query in error.value.message


def test_a_routing_table_lives_long_enough_for_the_go_driver(standalone):
    # The others find a new leader sooner with 0.
    for agent, seconds in (("Go Driver/6.0.0", 2), ("neo4j-python/6.4.1", 0)):
        table = Bolt(standalone.address, (5, 8), AUTH, user_agent=agent).ask(ROUTE, {}, [], {"db": "system"})["rt"]
        assert table["ttl"] == seconds and table["db"] == "system"
