"""The law of reads, on the routes that only a server has: a write that changes a read's answer conflicts with that read.

A large read runs without a read set, and again before the transaction's first write. Its plan may be corrected in between,
and its client may fetch only some rows. tests/generator/reads_law_test.cc covers the operators, routines and indexes.
GRAFT_READS_SEED and GRAFT_READS_ROUNDS choose the rounds."""

import os
import random

import neo4j
import pytest
from harness import AUTH, Server

FIRST_SEED = int(os.environ.get("GRAFT_READS_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_READS_ROUNDS", "4"))
READS_OF_ROUND = 8
CUSTOMERS, SHOPS, ITEMS = 70_000, 70, 300
CLERK = ("clerk", "long enough")

# The first shop is the smallest, and the shops' ids run against those of their customers.
SET_UP = [
    (
        f"UNWIND range({SHOPS - 1}, 0, -1) AS id CREATE (s:Shop {{id: id}}) "
        f"FOREACH (n IN range(1, {ITEMS}) | CREATE (s)-[:SELLS]->(:Item {{shop: id, n: n, sale: false}}))"
    ),
    (
        f"MATCH (s:Shop) WITH s ORDER BY s.id WITH collect(s) AS shops UNWIND range(0, {CUSTOMERS - 1}) AS id "
        f"WITH id, shops[CASE WHEN id < 150 THEN 0 ELSE 1 + (id - 150) * {SHOPS - 1} / {CUSTOMERS - 150} END] AS s "
        "CREATE (:Customer {id: id, credit: 100, active: false})-[:AT]->(s)"
    ),
    "CREATE (:Report {n: 0}), (:Secret)",
    f"CREATE USER {CLERK[0]} SET PASSWORD '{CLERK[1]}' CHANGE NOT REQUIRED",
    "CREATE ROLE discreet",
    f"GRANT ROLE discreet, editor TO {CLERK[0]}",
    "DENY TRAVERSE ON GRAPH * NODES Secret TO discreet",
]
# Each filter keeps nearly all of its nodes, or nearly none.
FILTERS = {
    "MATCH (c:Customer) SET c.active = {}": ["true", "false", "c.id % 9973 = 0"],
    "MATCH (i:Item) SET i.sale = {}": ["true", "i.n = 1 AND i.shop % 30 = 0"],
}
PATTERNS = [
    "(c:Customer)-[:AT]->(:Shop)-[:SELLS]->(i:Item) WHERE c.active AND i.sale",
    "(i:Item)<-[:SELLS]-(:Shop)<-[:AT]-(c:Customer) WHERE i.sale AND c.active",
    "(c:Customer)-[:AT]->(s) WHERE c.active AND EXISTS { (s)-[:SELLS]->(i) WHERE i.sale }",
    "(c:Customer) WHERE c.active",
]
RESULTS = ["c.credit", "c", "c {.credit}"]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("law_of_reads"), reservation_timeout_ms=0) as started:
        started.wait_serving()
        for text in SET_UP:
            started.write(text)
        yield started


def skew(server, wide):
    """Makes one filter keep nearly all of its nodes, and the other one few."""
    for number, (text, values) in enumerate(FILTERS.items()):
        server.write(text.format(values[0] if number == wide[0] else values[1 + wide[1] % (len(values) - 1)]))


def commits_after_a_change(server, driver, read, rng):
    """Another client changes a row that the transaction has got. Returns None if there is no row."""
    with driver.session(fetch_size=rng.choice([10, 1000, 1000])) as session:
        try:
            with session.begin_transaction() as transaction:
                result = transaction.run(read)
                rows = result.fetch(rng.choice([1, 1000, 1000, 1000]))
                if rng.random() < 0.7:
                    result.consume()
                if not rows:
                    return None
                changed = rng.choice([rows[-1], rng.choice(rows)])[0]
                server.write("MATCH (c) WHERE elementId(c) = $id SET c.credit = c.credit + 1", {"id": changed})
                transaction.run("MATCH (r:Report) SET r.n = r.n + 1").consume()
        except neo4j.exceptions.TransientError:
            return False
    return True


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_a_write_that_changes_a_large_read_conflicts(server, seed):
    rng = random.Random(seed)
    reads = [
        f"MATCH {rng.choice(PATTERNS)} RETURN elementId(c), {rng.choice(RESULTS)} AS r{seed}_{number} "
        f"LIMIT {rng.choice([20, 200, 400])}"
        for number in range(READS_OF_ROUND)
    ]
    with server.driver(CLERK if seed % 3 == 2 else AUTH, notifications_min_severity="OFF") as driver:
        # The plans are made for one skew of the data, and then meet the opposite one.
        skew(server, (seed % 2, rng.randrange(2)))
        for read in reads:
            driver.execute_query(read)
        skew(server, (1 - seed % 2, rng.randrange(2)))
        committed = [read for read in reads if commits_after_a_change(server, driver, read, rng)]
    assert not committed, f"GRAFT_READS_SEED={seed}: both have committed"
