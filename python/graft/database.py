"""The object that the fixture graft_database gives to a test."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    import neo4j


class Database(NamedTuple):
    """The server's default database, so every driver for `uri` uses it without naming it."""

    uri: str
    name: str
    driver: neo4j.Driver

    def session(self, **options: Any) -> neo4j.Session:
        return self.driver.session(database=self.name, **options)

    def query(self, statement: str, /, **parameters: Any) -> list[dict[str, Any]]:
        """Runs a statement in a transaction of its own, and returns its rows."""
        with self.session() as session:
            return session.run(statement, parameters).data()
