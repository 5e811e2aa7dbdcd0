"""What tools and frameworks ask, as read in their sources. The texts are theirs; long ones are shortened."""

import pytest

METRICS = (
    "UNWIND $metrics AS metric CALL dbms.queryJmx(metric.name) YIELD name, attributes "
    "WITH metric.displayName AS Name, attributes.Value.value AS value, attributes.Count.value AS count "
    "RETURN Name, CASE WHEN value IS NOT NULL THEN value ELSE count END AS Value"
)


@pytest.fixture
def driver(standalone):
    with standalone.driver() as d:
        d.execute_query("CALL db.dropDB()")
        yield d


@pytest.fixture
def films(driver):
    driver.execute_query(
        "CREATE (:Film {title: 'Alien', year: 1979})<-[:PLAYED_IN {role: 'Ripley'}]-(:Actor {name: 'Sigourney'})"
    )
    driver.execute_query("CREATE INDEX FOR (f:Film) ON (f.year)")
    return driver


def test_what_language_model_frameworks_ask_for_the_schema(films):
    """LangChain, LlamaIndex and neo4j-graphrag."""
    films.verify_connectivity()
    data = "CALL apoc.meta.data() YIELD label, other, elementType, type, property "
    rows = films.execute_query(
        data + "WHERE NOT type = 'RELATIONSHIP' AND elementType = 'node' AND NOT label IN $EXCLUDED_LABELS "
        "WITH label AS nodeLabels, collect({property:property, type:type}) AS properties "
        "RETURN {labels: nodeLabels, properties: properties} AS output",
        EXCLUDED_LABELS=["Actor"],
    ).records
    assert [r["output"] for r in rows] == [
        {
            "labels": "Film",
            "properties": [{"property": "title", "type": "STRING"}, {"property": "year", "type": "INTEGER"}],
        }
    ]
    rows = films.execute_query(
        data + "WHERE type = 'RELATIONSHIP' AND elementType = 'node' UNWIND other AS other_node "
        "RETURN {start: label, type: property, end: toString(other_node)} AS output"
    ).records
    assert [r["output"] for r in rows] == [{"start": "Actor", "type": "PLAYED_IN", "end": "Film"}]
    row = films.execute_query(
        "CALL apoc.schema.nodes() YIELD label, properties, type, size, valuesSelectivity WHERE type = 'RANGE' "
        "RETURN *, size * valuesSelectivity as distinctValues"
    ).records[0]
    assert (row["label"], row["properties"], row["distinctValues"]) == ("Film", ["year"], 1)
    row = films.execute_query(
        "CALL apoc.meta.graph({sample: 1000, maxRels: 100}) YIELD nodes, relationships "
        "RETURN nodes, relationships AS r, "
        "[rel in relationships | {name:apoc.any.property(rel, 'type'), count: apoc.any.property(rel, 'count')}] "
        "AS relationships"
    ).records[0]
    assert [dict(n) for n in row["nodes"]] == [{"name": "Actor", "count": 1}, {"name": "Film", "count": 1}]
    assert row["relationships"] == [{"name": "PLAYED_IN", "count": 1}]
    assert row["r"][0].type == "PLAYED_IN" and row["r"][0].end_node.element_id == row["nodes"][1].element_id


def test_what_language_model_frameworks_write(driver):
    rows = [
        {"type": "Person", "id": "Ada", "properties": {"born": 1815}},
        {"type": "City", "id": "London", "properties": {}},
    ]
    for _ in range(2):
        driver.execute_query(
            "MERGE (d:Document {id: 1}) WITH d UNWIND $data AS row "
            "CALL apoc.merge.node([row.type], {id: row.id}, row.properties, {}) YIELD node "
            "MERGE (d)-[:MENTIONS]->(node) RETURN distinct 'done' AS result",
            data=rows,
        )
        driver.execute_query(
            "UNWIND $data AS row CALL apoc.merge.node([row.source_label], {id: row.source}, {}, {}) "
            "YIELD node as source "
            "CALL apoc.merge.node([row.target_label], {id: row.target}, {}, {}) YIELD node as target "
            "CALL apoc.merge.relationship(source, row.type, {}, row.properties, target) YIELD rel "
            "RETURN distinct 'done'",
            data=[
                {
                    "source_label": "Person",
                    "source": "Ada",
                    "target_label": "City",
                    "target": "London",
                    "type": "LIVES_IN",
                    "properties": {"since": 1835},
                }
            ],
        )
    counts = driver.execute_query(
        "MATCH (n) OPTIONAL MATCH (n)-[r]->() RETURN count(DISTINCT n) AS nodes, count(r) AS relationships"
    ).records[0]
    assert counts.data() == {"nodes": 3, "relationships": 3}


def test_what_neomodel_asks(driver):
    row = driver.execute_query(
        "CALL dbms.components() YIELD versions, edition RETURN versions[0] AS version, edition LIMIT 1"
    ).records[0]
    assert row["version"].startswith("5.") and row["edition"] in ("community", "enterprise")
    driver.execute_query("CREATE CONSTRAINT constraint_unique_Person_name FOR (n:Person) REQUIRE n.name IS UNIQUE")
    driver.execute_query("CREATE INDEX index_Person_age FOR (n:Person) ON (n.age)")
    rows = driver.execute_query(
        "SHOW INDEXES YIELD name, labelsOrTypes, properties, type, entityType, owningConstraint "
        "WHERE type <> 'LOOKUP' RETURN name"
    ).records
    assert sorted(r["name"] for r in rows) == ["constraint_unique_Person_name", "index_Person_age"]
    with driver.session() as session:
        for record in session.run("SHOW CONSTRAINTS").data():
            session.run(f"DROP CONSTRAINT {record['name']}").consume()
        for record in session.run("SHOW INDEXES").data():
            session.run(f"DROP INDEX {record['name']}").consume()
    assert driver.execute_query("SHOW INDEXES").records == []


@pytest.mark.parametrize("database", ["neo4j", "default"])
def test_what_sysinfo_of_cypher_shell_asks(films, database):
    names = [
        "ids_in_use.node",
        "ids_in_use.relationship",
        "ids_in_use.relationship_type",
        "store.size.total",
        "store.size.database",
        "transaction.last_committed_tx_id",
    ]
    metrics = [{"name": f"neo4j.metrics:name=neo4j.database.{database}.{name}", "displayName": name} for name in names]
    metrics.append({"name": "neo4j.metrics:name=neo4j.dbms.page_cache.hits", "displayName": "there is none"})
    rows = films.execute_query(METRICS, metrics=metrics, database_=database).records
    values = {r["Name"]: r["Value"] for r in rows}
    assert list(values) == names
    assert (values["ids_in_use.node"], values["ids_in_use.relationship"], values["ids_in_use.relationship_type"]) == (
        2,
        1,
        1,
    )
    assert (
        values["store.size.total"] > values["store.size.database"] > 0
        and values["transaction.last_committed_tx_id"] > 0
    )


def test_what_neo4j_browser_asks(films):
    settings = {
        r["name"]: r["value"] for r in films.execute_query("CALL dbms.clientConfig()", database_="system").records
    }
    assert settings["browser.retain_connection_credentials"] == "true"
    rows = films.execute_query(
        'CALL dbms.queryJmx("neo4j.metrics:name=neo4j.neo4j.ids_in_use.node") YIELD name, attributes '
        'RETURN "Primitive Count" AS group, name, attributes '
        'UNION ALL CALL dbms.queryJmx("neo4j.metrics:name=neo4j.dbms.page_cache.hits") YIELD name, attributes '
        'RETURN "Page Cache" AS group, name, attributes'
    ).records
    assert [(r["name"].split(".")[-1], r["attributes"]["Value"]["value"]) for r in rows] == [("node", 2)]
    assert len(films.execute_query("CALL dbms.queryJmx('neo4j.metrics:*')").records) == 7
