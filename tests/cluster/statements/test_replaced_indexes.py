"""The past has the indexes and constraints of its time, also if one transaction has dropped and created them again."""

import itertools

import neo4j
import pytest
from harness import Cluster
from test_changes import assert_equal_members, run

NUMBERS = itertools.count()
WORDS = "CREATE FULLTEXT INDEX i FOR (n:Doc) ON EACH [n.text] OPTIONS {{indexConfig: {{`fulltext.analyzer`: '{}'}}}}"
NEAR = "CREATE VECTOR INDEX i FOR (n:Doc) ON n.v OPTIONS {{indexConfig: {{`vector.similarity_function`: '{}'}}}}"
RULE = "CREATE CONSTRAINT i FOR (n:Doc) REQUIRE n.text IS {}"
CASES = {
    "analyzer": (
        WORDS.format("english"),
        ["DROP INDEX i", WORDS.format("whitespace")],
        "CALL db.index.fulltext.queryNodes('i', 'run') YIELD node RETURN node.text",
    ),
    "similarity": (
        NEAR.format("cosine"),
        ["DROP INDEX i", NEAR.format("euclidean")],
        "CALL db.index.vector.queryNodes('i', 1, [2.0, 0.0]) YIELD score RETURN score",
    ),
    "constraint": (
        RULE.format("UNIQUE"),
        ["DROP CONSTRAINT i", RULE.format("NODE KEY")],
        "SHOW CONSTRAINTS YIELD type, ownedIndex",
    ),
}


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("indexes")) as cluster:
        yield cluster
        assert_equal_members(cluster)


@pytest.mark.parametrize("how", ["alone", "overtaken", "large", "in a copy"])
@pytest.mark.parametrize("case", CASES)
def test_the_past_has_the_former_one(shared, case, how):
    first, replacement, question = CASES[case]
    name = f"indexes{next(NUMBERS)}"
    with shared.driver() as driver:
        run(driver, "system", f"CREATE DATABASE {name} WAIT")
        run(driver, name, first)
        run(driver, name, "CREATE (:Doc {text: 'running', v: [1.0, 0.0]})")
        tx = 2
        if how == "in a copy":
            run(driver, "system", f"CREATE DATABASE {name}copy AS COPY OF {name} WAIT")
            name, tx = f"{name}copy", 0
        before = run(driver, name, question)
        with driver.session(database=name) as session, session.begin_transaction() as transaction:
            for text in replacement:
                transaction.run(text).consume()
            if how == "large":
                transaction.run("UNWIND range(1, 60) AS i CREATE ({text: $text})", text="x" * 100_000).consume()
            if how in ("overtaken", "large"):
                run(driver, None, "CREATE ()")
        assert before and run(driver, name, question) != before
    for server in shared.alive():
        with server.driver() as direct:
            assert run(direct, f"{name}@{tx}", question, neo4j.READ_ACCESS) == before
