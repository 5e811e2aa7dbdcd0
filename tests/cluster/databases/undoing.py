"""A database in which a test makes mistakes and undoes them."""

import neo4j
import pytest

UNDO_COMMITS = "CALL db.undo.commits($selection, {onConflict: $choice})"


class Database:
    def __init__(self, driver, name="undone", options=""):
        self.driver, self.name = driver, name
        driver.execute_query(f"CREATE OR REPLACE DATABASE {name} {options} WAIT", database_="system")

    def session(self, **keys):
        return self.driver.session(database=self.name, **keys)

    def run(self, text, metadata=None, user=None, **parameters):
        with self.session(impersonated_user=user) as session:
            return session.run(neo4j.Query(text, metadata=metadata), parameters).data()

    def value(self, text, **parameters):
        return next(iter(self.run(text, **parameters)[0].values()))

    def refusal(self, text, **keys):
        with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
            self.run(text, **keys)
        return raised.value.message

    def last_statement(self):
        return self.value("CALL db.history() YIELD statementId WHERE statementId > 0 RETURN statementId LIMIT 1")

    def content(self):
        nodes = self.run("MATCH (n) RETURN elementId(n) AS id, apoc.coll.sort(labels(n)) AS is, properties(n) AS has")
        links = self.run(
            "MATCH (a)-[r]->(b) RETURN elementId(r) AS id, [elementId(a), type(r), elementId(b)] AS is, "
            "properties(r) AS has"
        )
        return {row["id"]: (row["is"], row["has"]) for row in nodes + links}

    def last_commit(self):
        return self.value("CALL db.history.window() YIELD lastTxId")

    def undo(self, selection, choice="fail", **keys):
        return self.run(UNDO_COMMITS, selection=selection, choice=choice, **keys)[0]

    def bikes(self):
        return self.value("RETURN COUNT { (:Bike) }")
