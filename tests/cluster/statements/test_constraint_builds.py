"""A constraint exists from the commit that proves it."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest
from bolt import Failure
from harness import Server, wait_for
from kept import Graph, new_database

NODES = "UNWIND range(1, 20000) AS i CREATE (:U {mail: i})"
LISTED = "SHOW CONSTRAINTS YIELD name"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("builds")) as server:
        yield server.wait_serving()


@pytest.fixture
def db(server):
    with Graph(server) as connection:
        graph = new_database(connection)
        yield graph
        graph.admin("DROP DATABASE DB")


def outcomes_of_instances(server, db, text):
    """Each client's status, and the number of constraints that the client sees right afterwards."""

    def run(explicit):
        with Graph(server, db.database) as client, Graph(server, db.database) as observer:
            status = "ok"
            try:
                client.write(text, explicit)
            except Failure as failure:
                status = str(failure).rsplit(".", 1)[-1]
            return status, len(observer.column(LISTED))

    with ThreadPoolExecutor(4) as pool:
        outcomes = list(pool.map(run, [False, False, False, True]))
    return {outcome for outcome in outcomes if outcome[0] != "Outdated"}  # a driver would repeat a conflict


@pytest.mark.parametrize(
    "text",
    [
        "CREATE CONSTRAINT rule IF NOT EXISTS FOR (n:U) REQUIRE n.mail IS UNIQUE",
        "CREATE CONSTRAINT IF NOT EXISTS FOR (n:U) REQUIRE n.mail IS NOT NULL",
        "CREATE CONSTRAINT FOR (n:U) REQUIRE n.mail IS NODE KEY",
        "CALL apoc.schema.assert({}, {U: ['mail']})",
        "CALL db.addIndex('U', 'mail', true)",
        "CALL db.createUniquePropertyConstraint('rule', ['U'], ['mail'], 'native-btree-1.0')",
    ],
)
def test_equal_statements_share_the_outcome_of_a_build(server, db, text):
    db.each(NODES, "CREATE (:U:Bad {mail: 20000}), (:U:Bad)")
    before = db.last_commit()
    assert outcomes_of_instances(server, db, text) == {("ConstraintCreationFailed", 0)}
    assert db.last_commit() == before
    db.plain("MATCH (n:Bad) DELETE n")
    repeated = "EquivalentSchemaRuleAlreadyExists" if "NODE KEY" in text else "ok"
    if text.startswith("CALL db."):
        repeated = "ConstraintAlreadyExists"
    assert outcomes_of_instances(server, db, text) == {("ok", 1), (repeated, 1)}


@pytest.mark.parametrize("explicit", [False, True])
def test_a_timeout_ends_the_wait_for_a_build(server, db, explicit):
    rule = "CREATE CONSTRAINT FOR (n:U) REQUIRE n.mail IS UNIQUE"
    db.each(NODES.replace("20000", "200000"), f"EXPLAIN {rule}")

    def times_out_in_the_build():
        with Graph(server, db.database, tx_timeout=next(timeouts)) as client, pytest.raises(Failure) as failure:
            client.write(rule, explicit)
        assert "TransactionTimedOut" in str(failure.value)
        return "what it created is dropped" in failure.value.metadata["message"]

    timeouts = itertools.count(10, 5)  # the shortest may end the statement before its commit
    wait_for(times_out_in_the_build, "a timeout during the build")
    wait_for(lambda: not db.plain("SHOW INDEXES WHERE type = 'RANGE'"), "the unfinished index is gone")


@pytest.mark.parametrize("rule", ["UNIQUE", "NODE KEY", "NOT NULL"])
def test_the_past_has_a_constraint_only_from_its_proof(db, rule):
    db.plain(NODES.replace("20000", "2000"))
    begun = db.last_commit() + 1
    with db.begun() as run:
        run("CREATE INDEX FOR (n:Other) ON (n.x)")  # gives the build's first commit a txId
        run(f"CREATE CONSTRAINT rule FOR (n:U) REQUIRE n.mail IS {rule}")
        assert run(LISTED) == []
    db.plain("DROP CONSTRAINT rule")
    for tx, expected in ((begun, []), (begun + 1, ["rule"])):
        assert db.at(f"{db.database}@{tx}").column(LISTED) == expected
        assert new_database(db, f"AS COPY OF {db.database} AT {tx}").column(LISTED) == expected


@pytest.mark.parametrize(
    "rule",
    [
        "INDEX FOR (n:T) ON (n.x)",
        "FULLTEXT INDEX FOR (n:T) ON EACH [n.x]",
        "CONSTRAINT FOR (n:T) REQUIRE n.x IS UNIQUE",
    ],
)
def test_a_repeated_rule_without_a_name_is_equivalent(db, rule):
    db.plain(f"CREATE {rule}")
    with db.refused("EquivalentSchemaRuleAlreadyExists"):
        db.plain(f"CREATE {rule}")


@pytest.mark.parametrize(
    "rule", ["n.other IS NOT NULL", "n.other IS :: INTEGER", "n.other IS UNIQUE", "n.other IS KEY"]
)
@pytest.mark.parametrize(
    "change", ["DROP CONSTRAINT old", "CREATE (:V)", "CREATE CONSTRAINT FOR (n:U) REQUIRE n.mail IS UNIQUE"]
)
def test_a_transaction_whose_constraint_fails_changes_nothing(db, rule, change):
    db.plain("UNWIND range(1, 3000) AS i CREATE (:U {mail: i, other: i})")
    db.plain("CREATE (:U {mail: -1}), (:U {mail: -2, other: 'twice'}), (:U {mail: -3, other: 'twice'})")
    db.plain("CREATE CONSTRAINT old FOR (n:U) REQUIRE n.mail IS NOT NULL")
    create = f"CREATE CONSTRAINT new FOR (n:U) REQUIRE {rule}"
    for statements in itertools.permutations([change, create]):
        with db.refused("ConstraintCreationFailed"), db.begun():
            db.each(*statements)
        assert db.column(LISTED) == ["old"] and db.nodes() == 3003
    db.plain("MATCH (n:U) WHERE n.mail < 0 DELETE n")
    if "UNIQUE" in rule:
        with db.refused("ConstraintCreationFailed"), db.begun():
            db.each(change, create, "MATCH (n:U {mail: 1}) SET n.other = 2")
        assert db.column(LISTED) == ["old"]
    with db.begun():
        db.each(change, create)
    assert "new" in db.column(LISTED)
