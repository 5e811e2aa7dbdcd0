"""A request gets a transient error if a retry would work on another member, or in the database's replacement."""

import concurrent.futures

import neo4j
import pytest
from harness import Server, wait_for
from test_changes import run
from test_healing import page_file

ENDLESS = "UNWIND range(1, 1000000) AS a UNWIND range(1, 1000000) AS b OPTIONAL MATCH (n:No {a: a}) RETURN max(a + b)"


def transient(call, message):
    with pytest.raises(neo4j.exceptions.TransientError, match=message) as error:
        call()
    assert error.value.is_retryable()


@pytest.fixture(scope="module")
def driver(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("replaced")) as server, server.driver() as driver:
        server.wait_serving()
        yield driver


def replace(driver):
    run(driver, "system", "CREATE OR REPLACE DATABASE sales")


def restore(driver):
    (begun,) = run(driver, None, "CALL dbms.graph.beginRestore('sales', true)")
    run(driver, None, "CALL dbms.graph.finishRestore($id, true, {})", **begun)


@pytest.mark.parametrize("swap", [replace, restore])
def test_a_transaction_in_a_database_that_is_replaced(driver, swap):
    replace(driver)
    for first, then in (
        ("CREATE ()", lambda tx: tx.commit()),
        ("MATCH (n) RETURN n", lambda tx: tx.run("MATCH (n) RETURN n").consume()),
        (None, lambda tx: tx.run("CREATE ()").consume()),
    ):
        with driver.session(database="sales") as session:
            tx = session.begin_transaction()
            if first:
                tx.run(first).consume()
            swap(driver)
            transient(lambda then=then, tx=tx: then(tx), "'sales' has been replaced")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run, driver, "sales", ENDLESS)
        wait_for(lambda: run(driver, "system", "SHOW TRANSACTIONS WHERE database = 'sales'"), "the statement runs")
        swap(driver)
        transient(lambda: running.result(30), "'sales' has been replaced")


def test_a_driver_repeats_it_unless_the_database_is_gone(driver):
    def work(tx):
        tx.run("CREATE ()").consume()
        if commands:
            run(driver, "system", commands.pop())

    replace(driver)
    with driver.session(database="sales") as session:
        commands = ["CREATE OR REPLACE DATABASE sales"]
        session.execute_write(work)
        assert session.run("MATCH (n) RETURN count(n)").value() == [1]
        commands = ["DROP DATABASE sales"]
        with pytest.raises(neo4j.exceptions.ClientError, match="has been dropped"):
            session.execute_write(work)


@pytest.mark.parametrize(
    "damaged, database, text",
    [
        (b"text of 1234", None, "MATCH (n:Doc) RETURN count(n.text)"),
        (b"text of 1234", None, "MATCH (n:Doc {id: 1234}) RETURN n"),
        (b"text of 1234", None, "MATCH (n:Doc {id: 1234}) RETURN 1 / size(coalesce(n.text, ''))"),
        (b"erased 1234", None, "CALL db.undo.preview(2) YIELD then RETURN count(then)"),
        (b"erased 1234", "default@1", "MATCH (n) RETURN count(n)"),
        (b"a rare label", "other", "MATCH (n) RETURN n, labels(n)"),
        (b"a rare description", "other", "MATCH (n) RETURN n"),
    ],
    ids=["column", "entity", "error", "history", "past", "catalog", "record"],
)
def test_a_read_that_meets_damage(standalone, damaged, database, text):
    for statement in (
        "UNWIND range(1, 2000) AS i CREATE (:Old {text: 'erased ' + i})",
        "MATCH (n:Old) DELETE n",
        "UNWIND range(1, 2000) AS i CREATE (:Doc {id: i, text: 'text of ' + i})",
        "CREATE DATABASE other OPTIONS {description: 'a rare description'}",
        "USE other CREATE (:`a rare label`)",
    ):
        standalone.write(statement)
    assert standalone.stop() == 0
    content = page_file(standalone).read_bytes()
    assert damaged in content
    page_file(standalone).write_bytes(content.replace(damaged, damaged.upper()))
    standalone.start().wait_listening()
    transient(lambda: standalone.query(text, database=database), "damage|checksum")
    assert standalone.running()
