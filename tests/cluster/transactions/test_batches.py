"""CALL { } IN TRANSACTIONS while the leader changes."""

import concurrent.futures

import neo4j
import pytest
from harness import Cluster, wait_for


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path, receive_timeout_s=120) as patient:
        yield patient


def test_a_statement_is_not_forwarded_after_a_batch(cluster):
    cluster.wait_serving()
    leader = cluster.leader()
    rows = "MATCH (r:Row) RETURN count(r) AS all, count(DISTINCT r.i) AS distinct"

    def create_rows():
        with leader.driver() as driver, driver.session() as session:
            text = "UNWIND range(1, 100000000) AS i CALL (i) { CREATE (:Row {i: i}) } IN TRANSACTIONS OF 1 ROW"
            session.run(text).consume()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        statement = pool.submit(create_rows)
        wait_for(lambda: leader.query(rows)[0]["all"] > 1, "some batches")
        successor = cluster.depose_leader()
        with pytest.raises(neo4j.exceptions.DatabaseError, match="TransactionCommitFailed.*Transactions committed"):
            statement.result()
    [counts] = successor.write(rows)
    assert counts["all"] == counts["distinct"]


def test_a_terminated_statement_whose_batches_remain_is_not_told_to_retry(standalone):
    text = "UNWIND range(1, 100000000) AS i CALL (i) { CREATE (:Row) } IN TRANSACTIONS OF 1 ROW"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        statement = pool.submit(standalone.write, text)
        wait_for(lambda: standalone.query("MATCH (r:Row) RETURN count(r) AS n")[0]["n"] > 1, "some batches")
        standalone.query(
            "SHOW TRANSACTIONS YIELD transactionId AS id, currentQuery WHERE currentQuery = $text "
            "TERMINATE TRANSACTIONS id YIELD message RETURN message",
            {"text": text},
        )
        with pytest.raises(neo4j.exceptions.ClientError, match="terminated.*Transactions committed") as raised:
            statement.result()
    assert "Retry" not in raised.value.message
