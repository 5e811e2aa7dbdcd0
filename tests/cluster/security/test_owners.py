"""Whatever belongs to a user follows a renaming, and never passes to a later user of the same name."""

import pytest
from bolt import RESET, Failure
from harness import Server, wait_for
from kept import Graph, user_with
from test_idempotency import WORD
from test_stored_statements import ENDLESS, WRITER

RUNNING = "SHOW TRANSACTIONS YIELD transactionId, metaData WHERE metaData.`graft.job` = 'j' RETURN transactionId"
POSSESSIONS = {
    "transaction": RUNNING,
    "statistics": "CALL db.stats.statements() YIELD query WHERE query CONTAINS 'Salary' RETURN 1",
    "job": "CALL apoc.periodic.list() YIELD name WHERE name = 'j' RETURN 1",
    "projection": "CALL gds.graph.list() YIELD graphName RETURN 1",
    "export": "LOAD CSV FROM 'file:///own.csv' AS row RETURN 1",
    "commit": "CALL db.history() YIELD user WHERE user IS NOT NULL RETURN 1",
}


def possessions(client):
    found = set()
    for kind, text in POSSESSIONS.items():
        try:
            found |= {kind} if client.plain(text) else set()
        except Failure as failure:
            assert str(failure).endswith("Forbidden"), failure.metadata
            client.ask(RESET)
    return found


@pytest.mark.parametrize("change", ["RENAME USER {} TO renamed", "DROP USER {}"])
def test_a_namesake_gets_nothing(tmp_path, change):
    (tmp_path / "files").mkdir()
    folders = dict.fromkeys(["export_directory", "import_directory"], str(tmp_path / "files"))
    with Server.standalone(tmp_path, **folders) as server, Graph(server.wait_serving()) as db:
        with user_with(server, db, *WRITER) as ann:
            ann.each(
                "CREATE (:Salary)", "CALL gds.graph.project('g', '*', '*')", "CALL apoc.export.csv.all('own.csv', {})"
            )
            ann.plain("CALL apoc.periodic.submit('mail', 'RETURN 1')")
            wait_for(lambda: ann.value("CALL apoc.periodic.list() YIELD done"), "the short job has ended")
            ann.plain("CALL apoc.periodic.submit('j', $job)", job=ENDLESS)
            [running] = wait_for(lambda: ann.column(RUNNING), "the job runs")
            assert possessions(ann) == set(POSSESSIONS)
            db.admin(change.format(ann.user))
            db.admin(f"CREATE USER {ann.user} SET PASSWORD '{WORD}' CHANGE NOT REQUIRED")
            db.admin(f"GRANT ROLE publisher TO {ann.user}")
            with Graph(server, auth=(ann.user, WORD)) as namesake:
                assert possessions(namesake) == set()
                assert len(namesake.plain("CALL dbms.listConnections()")) == 1
                assert "not found" in namesake.value("TERMINATE TRANSACTION $id YIELD message", id=running)
                namesake.plain("CALL apoc.periodic.submit('mail', 'RETURN 1')")  # a job that has ended holds no name
        if change.startswith("RENAME"):
            with Graph(server, auth=("renamed", WORD)) as renamed:
                assert possessions(renamed) == set(POSSESSIONS)
