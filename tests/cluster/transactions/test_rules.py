"""Rules on the graph's shape hold under racing clients (docs/develop/rules.md). src/cypher/rules_law_test.cc and the
simulator's workload `rules` have the law."""

import contextlib
import itertools
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import Cluster, Server, wait_for
from kept import Graph, assert_equal_members

CLIENTS, PARTS = 32, 24
GRAPH_TYPE = (
    "ALTER CURRENT GRAPH TYPE SET {CONSTRAINT funded FOR (a:Account) REQUIRE a.balance >= 0, "
    "CONSTRAINT parent FOR (p:Part) REQUIRE COUNT { (p)-[:IN]->() } <= 1, "
    "CONSTRAINT tree FOR p = ()-[:IN]->+() REQUIRE acyclic(p)}"
)
LINK = "MATCH (a:Part {id: $a}), (b:Part {id: $b}) CREATE (a)-[:IN]->(b)"
UNLINK = "MATCH (:Part {id: $a})-[r:IN]->() DELETE r"
WITHDRAW = "MATCH (a:Account) SET a.balance = a.balance - 3 CREATE (:Entry {key: $key, amount: -3})"
DEPOSIT = "MATCH (a:Account) SET a.balance = a.balance + 1 CREATE (:Entry {key: $key, amount: 1})"
VIOLATIONS = (
    "MATCH (n) WHERE n.balance < 0 OR COUNT { (n)-[:IN]->() } > 1 OR EXISTS { (n)-[:IN*]->(n) } RETURN count(n) AS n"
)


def test_racing_clients_break_no_rule_while_the_leader_is_killed(cluster: Cluster) -> None:
    leader = cluster.leader()
    leader.write(GRAPH_TYPE)
    leader.write(
        f"CREATE (:Account {{balance: 0}}) WITH 1 AS one UNWIND range(1, {PARTS}) AS i CREATE (:Part {{id: i}})"
    )
    done, keys, acknowledged, refusals, commits = threading.Event(), itertools.count(), [], set(), []

    def race(driver: neo4j.Driver, chance: random.Random) -> None:
        while not done.is_set():
            text, key = chance.choice([LINK, LINK, LINK, UNLINK, WITHDRAW, DEPOSIT]), next(keys)
            parameters = {"a": chance.randint(1, PARTS), "b": chance.randint(1, PARTS), "key": key}
            try:
                with driver.session() as session:
                    with session.begin_transaction() as transaction:
                        transaction.run(text, parameters).consume()
                    acknowledged.extend([key] if text in (WITHDRAW, DEPOSIT) else [])
                    commits.append(key)
            except neo4j.exceptions.ConstraintError as error:
                assert text in (LINK, WITHDRAW) and error.gql_status == "G2000", error
                refusals.update(rule for rule in ("funded", "parent", "tree") if f"`{rule}`" in str(error))
            except neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError:
                # The outcome may be unknown. Clients that tried again at once would take the election's processor time.
                done.wait(0.05)

    def progresses() -> None:
        refusals.clear()
        enough = len(commits) + 40
        wait_for(lambda: len(commits) > enough and len(refusals) == 3, "writes commit, and each rule refuses some", 90)
        assert cluster.leader().query(VIOLATIONS) == [{"n": 0}]

    with cluster.driver(connection_acquisition_timeout=5) as driver, ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(race, driver, random.Random(seed)) for seed in range(CLIENTS)]
        try:
            progresses()
            leader.kill()
            progresses()
        finally:
            done.set()
        for client in clients:
            client.result()
    leader.start().wait_listening()
    cluster.wait_serving()
    assert_equal_members(cluster)
    with Graph(cluster.leader()) as db:
        assert db.value(VIOLATIONS) == 0
        assert set(acknowledged) <= set(db.column("MATCH (e:Entry) RETURN e.key"))
        assert db.value("MATCH (a:Account) RETURN a.balance") == db.value("MATCH (e:Entry) RETURN sum(e.amount)")


def test_rules_beside_counters_long_searches_undo_and_the_past(standalone: Server) -> None:
    with Graph(standalone) as db, standalone.driver() as driver, contextlib.ExitStack() as stack:
        db.each(GRAPH_TYPE, "CREATE (:Account {balance: 2})")
        # All decrements are open at once, so none has waited for another. Exactly those that fit commit.
        transactions = [stack.enter_context(driver.session()).begin_transaction() for _ in range(4)]
        for transaction in transactions:
            transaction.run("MATCH (a:Account) SET a.balance = a.balance - 1").consume()
        for transaction in transactions[:2]:
            transaction.commit()
        for transaction in transactions[2:]:
            with pytest.raises(neo4j.exceptions.ConstraintError, match="`balance` is -1"):
                transaction.commit()

        # This search is too long for the lane, and for the thread of a connection.
        db.plain(
            "UNWIND range(1, 50000) AS i CREATE (p:Part {id: i}) WITH collect(p) AS parts "
            "UNWIND range(1, 49999) AS i WITH parts[i - 1] AS a, parts[i] AS b CREATE (a)-[:IN]->(b)"
        )
        db.each("CREATE INDEX FOR (p:Part) ON (p.id)", "CALL db.awaitIndexes()")
        for explicit in False, True:
            db.plain(UNLINK, a=25000)
            cut = db.last_commit()
            db.write(LINK, explicit, a=25000, b=25001)
            with db.refused("ConstraintValidationFailed", "(49981 more)"):
                db.write(LINK, explicit, a=50000, b=1)
        with db.refused("ConstraintValidationFailed", "`parent`"):
            db.plain(f"CALL db.undo({cut})")

        # A rule that takes the name of another on a large graph has one commit in the history.
        db.plain(GRAPH_TYPE.replace("<= 1", "<= 2"))
        shown = "SHOW CONSTRAINTS YIELD name, createStatement WHERE name = 'parent' RETURN right(createStatement, 4)"
        assert db.value(shown) == "<= 2"
        assert db.at(f"default@{db.last_commit() - 1}").value(shown) == "<= 1"

        # Each of these checks takes milliseconds, so they would take many minutes together.
        db.plain("CREATE CONSTRAINT FOR (s:Slow) REQUIRE all(i IN range(1, 50000) WHERE i + s.x > 0)")
        with Graph(standalone, tx_timeout=1000) as timed:
            for explicit in False, True:
                with timed.refused("TransactionTimedOutClientConfiguration"):
                    timed.write("UNWIND range(1, 50000) AS x CREATE (:Slow {x: x})", explicit)
        assert db.value("MATCH (s:Slow) RETURN count(s)") == 0


def test_a_timeout_ends_many_long_matches_of_a_condition(standalone: Server) -> None:
    # Each match takes about a tenth of a second. If they counted as cheap, they would all run on the lane, where
    # nothing ends them and all other writers wait.
    with Graph(standalone) as db, Graph(standalone, tx_timeout=500) as timed:
        db.plain(r"CREATE CONSTRAINT FOR (t:Text) REQUIRE t.s =~ '[\\p{L} ]{1,900}.*[\\p{L} ]{900}'")
        with timed.refused("TransactionTimedOutClientConfiguration"):
            timed.plain("UNWIND range(1, 70) AS i CREATE (:Text {s: $s})", s="é" * 3000)
        assert db.nodes() == 0


def test_a_replay_sees_the_map_that_has_replaced_another_type(standalone: Server) -> None:
    with Graph(standalone) as db, Graph(standalone) as other:
        db.each(
            "ALTER DATABASE default SET OPTION nestedProperties 'ON'",
            "ALTER CURRENT GRAPH TYPE ADD {(:Doc => {meta :: MAP})}",
            "CREATE (:Draft), (:Other)",
        )
        with db.begun() as run:
            run("MATCH (n:Draft) SET n.meta = $map SET n.meta = 5 SET n.meta = $map SET n:Doc", map={"k": "x" * 400})
            other.plain("CREATE (:Other)")  # so that the lane replays the transaction
        assert db.value("MATCH (n:Doc) RETURN size(n.meta.k)") == 400


def test_a_triggers_violation_describes_no_hidden_node(standalone: Server) -> None:
    with Graph(standalone) as db:
        db.each(
            "CREATE CONSTRAINT funded FOR (a:Account) REQUIRE a.balance >= 0",
            "CREATE (:Account {balance: 5})",
            "CALL apoc.trigger.add('pay', 'MATCH (a:Account) SET a.balance = a.balance - 9', {phase: 'before'})",
        )
        db.admin("CREATE USER buyer SET PASSWORD 'a long secret' CHANGE NOT REQUIRED")
        db.admin("GRANT ROLE publisher TO buyer")
        db.admin("DENY TRAVERSE ON GRAPH * NODES Account TO publisher")
    with (
        standalone.driver(auth=("buyer", "a long secret")) as driver,
        pytest.raises(neo4j.exceptions.ConstraintError) as refusal,
    ):
        driver.execute_query("CREATE (:Order)")
    assert refusal.value.message == "An entity that you may not see violates the constraint `funded`."
