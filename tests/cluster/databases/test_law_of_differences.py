"""Applying the difference of two states to the first gives the second, and no row is without a change.

GRAFT_DIFFERENCES_SEED and GRAFT_DIFFERENCES_ROUNDS choose the first seed and the number of rounds. The unit test
History.TheDifferenceOfTwoStatesTurnsTheFirstIntoTheSecond has many more histories. This file adds real snapshots, all
forms of pages, replaced graphs, users, and one entity's history.
"""

import itertools
import os
import random

import neo4j
import pytest
from harness import AUTH, Server

FIRST_SEED = int(os.environ.get("GRAFT_DIFFERENCES_SEED", "1"))
ROUNDS = int(os.environ.get("GRAFT_DIFFERENCES_ROUNDS", "6"))
SOME = "MATCH (n) WHERE id(n) % $step = $offset % $step"
LINKS = "MATCH ()-[r]->() WHERE id(r) % $step = $offset % $step"
VALUES = [
    "$offset",
    "toFloat($offset)",
    "'text ' + ($offset + id({0}) % 3)",
    "apoc.text.repeat('a part ' + $offset, 9) + id({0})",  # a column of these is divided into parts
    "CASE WHEN id({0}) % 20 = 0 THEN apoc.text.repeat('long ' + $offset, 200) END",
    "{{inner: [$offset, {{deep: true}}]}}",
    "null",
]
WRITES = [
    "UNWIND range(1, 300 / $step) AS i CREATE (:$($label) {a: i})",
    f"{SOME} CREATE (n)-[:$($label) {{b: $offset}}]->(:Leaf)",
    *(f"{SOME} SET n[$key] = {value.format('n')}" for value in VALUES),
    *(f"{LINKS} SET r[$key] = {value.format('r')}" for value in VALUES),
    f"{SOME} SET n:$($label)",
    f"{SOME} REMOVE n:$($label)",
    f"{SOME} AND $step > 1 DETACH DELETE n",
    "MATCH (n) WHERE id(n) % 40 <> 0 AND $step = 1 DETACH DELETE n",  # leaves sparse pages
    f"{LINKS} DELETE r",
    "CALL db.history() YIELD txId WITH txId LIMIT 1 CALL db.undo(txId) YIELD nodesDeleted RETURN *",
]
# Each of these texts lies in another form of page. A change that keeps its length touches no second page.
TEXTS = {
    "parts": "apoc.text.base64Encode(apoc.util.sha512([i]))",
    "long": "CASE WHEN i % 30 = 0 THEN apoc.text.repeat('ab', 400) END",
    "row": "CASE WHEN i % 30 = 1 THEN 'ab' END",
}
FIRST_GRAPH = [
    "CREATE (n:A) SET n = apoc.map.fromPairs([i IN range(1, 40) | ['key' + i, i]])",  # later rare keys get no column
    "UNWIND range(1, 150) AS i CREATE (:A {{a: i, {}}})-[:B {{b: i}}]->(:C)".format(
        ", ".join(f"{key}: {text}" for key, text in TEXTS.items())
    ),
]
# These end the history. The last three also give the tokens, and the last one the ids, a new meaning.
UPHEAVALS = [
    "CALL db.history.purge()",
    "CALL db.snapshot.restore('s0')",
    "CALL db.dropDB()",
    "CREATE OR REPLACE DATABASE changing AS COPY OF other WAIT",
]


@pytest.fixture(scope="module")
def run():
    with Server.standalone() as server, server.wait_serving().driver(notifications_min_severity="OFF") as driver:

        def run_as(text, user=None, database="changing", metadata=None, **parameters):
            with driver.session(database=database, impersonated_user=user) as session:
                return session.run(neo4j.Query(text, metadata=metadata), parameters).data()

        run_as("CREATE DATABASE other WAIT", database="system")
        run_as("UNWIND range(1, 50) AS i CREATE (:B {c: i})<-[:A {a: i}]-(:A)", database="other")
        for name in "viewer", "partial":
            for text in (
                f"CREATE USER {name} SET PASSWORD $word CHANGE NOT REQUIRED",
                f"CREATE ROLE {name} AS COPY OF reader",
                f"GRANT READ HISTORY ON DATABASE * TO {name}",
                f"GRANT ROLE {name} TO {name}",
            ):
                run_as(text, database="system", word=AUTH[1])
        run_as("DENY READ {a} ON GRAPH * NODES A TO partial", database="system")
        yield run_as


def plain(value):
    """Tells 1 from 1.0, and leaves out the database of an element id, which a replacement changes."""
    if value is None:
        return None
    ends = {end: value[end].rpartition(":")[2] for end in ("start", "end") if end in value}
    return value | ends | {"properties": {key: (type(item), item) for key, item in value["properties"].items()}}


def key_of(element_id):
    return element_id[0], element_id.rpartition(":")[2]


def content(run):
    rows = run(
        "MATCH (n) RETURN elementId(n) AS id, {labels: apoc.coll.sort(labels(n)), properties: properties(n)} AS state "
        "UNION ALL MATCH (a)-[r]->(b) RETURN elementId(r) AS id, "
        "{type: type(r), start: elementId(a), end: elementId(b), properties: properties(r)} AS state"
    )
    return {key_of(row["id"]): plain(row["state"]) for row in rows}


def applied(graph, rows):
    graph = dict(graph)
    assert len({row["elementId"] for row in rows}) == len(rows)
    for row in rows:
        key, before, after = key_of(row["elementId"]), plain(row["before"]), plain(row["after"])
        assert graph.pop(key, None) == before != after
        assert row["change"] == ("created" if before is None else "deleted" if after is None else "changed")
        if after is not None:
            graph[key] = after
    return graph


def write_at_random(run, dice):
    if dice.random() < 0.3:
        text = "MATCH (n) WHERE n[$key] IS NOT NULL WITH n LIMIT 3 SET n[$key] = reverse(n[$key])"
        run(text, metadata={"job": 1}, key=dice.choice(list(TEXTS)))
        return
    text = dice.choice(WRITES)
    keys = {"step": dice.choice([1, 2, 7, 100]), "offset": dice.randrange(4), "label": dice.choice("ABC")}
    run(text, metadata={"job": 1}, key=dice.choice("abc"), **keys)


def assert_entity_histories(run, dice, moments):
    """`moments` maps the txIds of the last commits to the graph after each."""
    last = max(moments)
    touched = {row["elementId"] for tx in moments for row in run("CALL db.diff($tx) YIELD elementId", tx=tx)}
    for element_id in dice.sample(sorted(touched), min(len(touched), 5)):
        states = {tx: graph.get(key_of(element_id)) for tx, graph in moments.items()}
        changes = [(tx, states[tx - 1], states[tx]) for tx in range(last, min(moments), -1)]
        for user, author in (None, (AUTH[0], {"job": 1}, AUTH[0])), ("viewer", (None, None, None)):
            rows = [
                row for row in run("CALL db.history.entity($id)", user, id=element_id) if row["txId"] > min(moments)
            ]
            found = [(row["txId"], plain(row["before"]), plain(row["after"])) for row in rows]
            assert found == [change for change in changes if change[1] != change[2]]
            assert all((row["user"], row["metadata"], row["authenticatedUser"]) == author for row in rows)


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_the_difference_of_two_states_turns_the_first_into_the_second(run, seed):
    dice, snapshots, moments = random.Random(seed), {}, {}
    run("DROP DATABASE changing IF EXISTS DESTROY DATA", database="system")
    run("CREATE DATABASE changing OPTIONS {nestedProperties: 'ON'} WAIT", database="system")
    for text in FIRST_GRAPH:
        run(text)
    for step in range(20):
        if step == 10:
            run(UPHEAVALS[seed % len(UPHEAVALS)])
            run("CREATE (:C {c: 1, b: 2})-[:C]->()")
            moments = {}
        write_at_random(run, dice)
        moments[run("CALL db.history.window()")[0]["lastTxId"]] = graph = content(run)
        if step % 2 == 0:
            run("CALL db.snapshot.create($name)", name=f"s{step}")
            snapshots[f"s{step}"] = graph
    states = [*snapshots.items(), *moments.items()]
    for (first, before), (second, after) in [
        *itertools.pairwise(snapshots.items()),
        *(dice.sample(states, 2) for _ in range(10)),
    ]:
        rows = run("CALL db.diff($first, $second)", dice.choice([None, "viewer"]), first=first, second=second)
        assert applied(before, rows) == after, (first, second)
    assert applied(snapshots["s0"], run("CALL db.diff('s0')")) == graph
    assert_entity_histories(run, dice, moments)
    for text in "CALL db.diff('s0')", "CALL db.history.entity('4:graft:0')":
        with pytest.raises(neo4j.exceptions.Forbidden, match="whole graph"):
            run(text, "partial")


def test_a_difference_that_is_larger_than_the_memory_limit_streams(run):
    run("CREATE OR REPLACE DATABASE changing OPTIONS {queryMemory: '4MB'} WAIT", database="system")
    run("UNWIND range(1, 60000) AS i CALL (i) { CREATE (:A {text: 'old ' + i}) } IN TRANSACTIONS OF 2000 ROWS")
    [snapshot] = run("CALL db.snapshot.create('old')")
    run("MATCH (n) CALL (n) { SET n.text = apoc.text.repeat(n.text, 10) } IN TRANSACTIONS OF 2000 ROWS")
    for start in "old", snapshot["txId"]:
        count = (
            "CALL db.diff($start) YIELD before, after "
            "RETURN sum(size(after.properties.text)) / sum(size(before.properties.text)) AS factor, count(*) AS rows"
        )
        assert run(count, start=start) == [{"factor": 10, "rows": 60000}]
