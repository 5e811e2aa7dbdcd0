"""Large reads in a transaction that may write run on a version, and are recorded only if a write follows."""

import neo4j
import pytest
from harness import Server

TOTAL = "MATCH (a:Account) RETURN sum(a.balance) AS answer"
FLOATS = "MATCH (a:Account) RETURN sum(1.0 / (a.id + a.balance)) AS answer"
ROWS = "MATCH (a:Account) RETURN a {.balance} AS answer"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("large_reads")) as started:
        started.wait_serving()
        started.write("UNWIND range(0, 79999) AS id CREATE (:Account {id: id, balance: 1, note: 0})")
        started.write("CREATE (:Report {n: 0})")
        yield started


def read_then_write(server, read, meanwhile, auth=None):
    """Takes the first row of the read; then another client writes, and then this one."""
    with (
        server.driver(**({"auth": auth} if auth else {})) as driver,
        driver.session(fetch_size=10) as session,
        session.begin_transaction() as tx,
    ):
        result = tx.run(read)
        answer = next(iter(result))["answer"]
        result.consume()
        server.write(meanwhile)
        tx.run("MATCH (r:Report) SET r.n = r.n + 1").consume()
        tx.commit()
        return answer


@pytest.mark.parametrize(
    ("read", "meanwhile"),
    [
        (TOTAL, "MATCH (a:Account {id: 79990}) SET a.balance = a.balance + 1"),
        (TOTAL, "CREATE (:Account {id: 90000, balance: 1})"),
        (ROWS, "MATCH (a:Account {id: 0}) SET a.balance = a.balance + 1"),
    ],
)
def test_a_write_fails_if_what_was_read_has_changed(server, read, meanwhile):
    before = server.query("MATCH (r:Report) RETURN r.n")
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        read_then_write(server, read, meanwhile)
    assert server.query("MATCH (r:Report) RETURN r.n") == before


@pytest.mark.parametrize(
    ("read", "meanwhile"),
    [
        (TOTAL, "MATCH (a:Account {id: 7}) SET a.note = a.note + 1"),
        (FLOATS, "MATCH (r:Report) SET r.n = r.n + 1"),  # the transaction is run again, with the same sum
    ],
)
def test_a_write_commits_if_what_was_read_still_holds(server, read, meanwhile):
    assert read_then_write(server, read, meanwhile) == server.query(read)[0]["answer"]


def test_a_read_sees_the_version_of_its_transaction_and_then_its_writes(server):
    with server.driver() as driver, driver.session() as session:
        with session.begin_transaction() as tx:
            total = tx.run(TOTAL).single()["answer"]
            server.write("MATCH (a:Account {id: 3}) SET a.balance = a.balance + 1")
            assert tx.run(TOTAL).single()["answer"] == total
        tx = session.begin_transaction()
        assert tx.run(TOTAL).single()["answer"] == total + 1
        tx.run("CREATE (:Account {id: 90001, balance: 5})").consume()
        assert tx.run(TOTAL).single()["answer"] == total + 6
        tx.rollback()


def test_a_read_keeps_to_its_users_rights(server):
    for text in (
        "CREATE USER clerk SET PASSWORD 'long enough' CHANGE NOT REQUIRED",
        "CREATE ROLE clerks",
        "GRANT ACCESS ON DATABASE * TO clerks",
        "GRANT MATCH {*} ON GRAPH * TO clerks",
        "GRANT WRITE ON GRAPH * TO clerks",
        "DENY READ {balance} ON GRAPH * TO clerks",
        "GRANT ROLE clerks TO clerk",
    ):
        server.write(text)
    meanwhile = "MATCH (a:Account {id: 9}) SET a.balance = a.balance + 1"
    assert read_then_write(server, TOTAL, meanwhile, ("clerk", "long enough")) == 0
