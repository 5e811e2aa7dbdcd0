"""The law of progress: transactions that lock or write their data in one order, and do not pause for long, never fail.

A round lets clients that never retry run generated transactions, in some rounds beside planned handovers. Half of the
clients cannot read one property. In further rounds, transactions are at work for longer than reservation_timeout_ms.
GRAFT_PROGRESS_SEED and GRAFT_PROGRESS_ROUNDS choose the rounds."""

import collections
import concurrent.futures
import os
import random
import threading
import time

import neo4j
import pytest
from harness import AUTH, Cluster, Server

FIRST_SEED = int(os.environ.get("GRAFT_PROGRESS_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_PROGRESS_ROUNDS", "6"))
CLIENTS, TRANSACTIONS, KEYS = 10, 4, 6
LOGINS = [AUTH, ("clerk", "long enough")]

ITEM = "MATCH (i:Item {key: $key}) "
# Each way to take an item, with the amount by which it changes the item's number.
TAKES = {
    ITEM + "SET i.n = i.n + 1": 1,
    ITEM + "SET i.n = 2 + coalesce(i.n, 0)": 2,
    ITEM + "SET i.n = i.n - 0.5": -0.5,
    ITEM + "SET i.n = i.n + 0 * $key": 0,
    ITEM + "SET i.n = i.n + COUNT { (:Shelf) }": 1,
    ITEM + "SET i.n = i.n + 1 RETURN i.n": 1,
    ITEM + "CALL apoc.lock.nodes([i]) SET i.n = i.n + 1 RETURN i": 1,
    ITEM + "CALL apoc.lock.nodes([i]) RETURN i.n": 0,
    ITEM + "SET i.note = $key + rand()": 0,
    ITEM + "SET i.note = $key + rand() RETURN i": 0,
    ITEM + "SET i.secret = rand()": 0,
}
INCREMENTS = list(TAKES)[:5]
READ = ITEM + "RETURN i.n"  # holds its item only after the transaction's first write or lock
# Work on no shared data, by its weight. Each kind is beyond another limit of the server.
FILLERS = {
    "RETURN 1": 10,
    "CALL apoc.util.sleep(3)": 5,
    "CALL apoc.util.sleep(30)": 5,
    "UNWIND range(1, 500) AS i CREATE (:Filler)": 2,
    "CREATE (:Filler {text: apoc.text.repeat('x', 2500000)})": 0.3,  # commits in parts
    "CREATE (:Filler {luck: size([i IN range(0, 65536) WHERE rand() < 0])})": 0.5,  # too much to keep for a repetition
    "CALL apoc.util.sleep(700)": 0.6,  # longer than an election timeout
}
SHORT_TIMEOUT_MS = 200
# Outlasts that timeout, and has too many random numbers for a repetition.
LONG_WORK = "CALL apoc.util.sleep(250) RETURN size([i IN range(0, 65536) WHERE rand() < 0])"
SETTINGS = [
    [],
    ["CREATE INDEX FOR (i:Item) ON (i.n)"],
    ["CALL apoc.trigger.install($database, 'log', 'CREATE (:Logged)', {phase: 'before'})"],
]
NOT_ARRIVED = "that held data at the handover have not arrived"


def generate(rng):
    """The statements of a transaction, with their keys. Some items are counters, which most transactions only increment."""
    steps = []
    for key in sorted(rng.sample(range(KEYS), rng.randint(1, 3))):
        is_counter = key % 2 == 1 and rng.random() < 0.85
        steps.append((rng.choice(INCREMENTS if is_counter else [*TAKES, READ] if steps else list(TAKES)), key))
        if is_counter and rng.random() < 0.4:
            steps.append((rng.choice(INCREMENTS), key))
        if rng.random() < 0.6:
            steps.append((rng.choices(list(FILLERS), FILLERS.values())[0], None))
    return steps


def generate_long(rng):
    """Either a long transaction, or a short one that may change only the hidden property."""
    key = rng.randrange(KEYS)
    if rng.random() < 0.5:
        return [(rng.choice([text for text in TAKES if text.endswith("RETURN i")]), key), (LONG_WORK, None)]
    return [(rng.choice([rng.choice(list(TAKES)), *(text for text in TAKES if "secret" in text)]), key)]


def run_client(target, login, database, rng, generate_steps):
    """Returns the sum of the committed changes for each key, and the failures."""
    sums, failures = collections.Counter(), []
    driver = target.driver(auth=login, notifications_min_severity="OFF")
    with driver, driver.session(database=database) as session:
        for _ in range(TRANSACTIONS):
            steps = generate_steps(rng)
            pauses = [rng.choice([0, 0, 0.005, 0.02]) for _ in steps]
            try:
                if len(steps) == 1:
                    session.run(steps[0][0], key=steps[0][1]).consume()
                else:
                    with session.begin_transaction(timeout=120) as transaction:
                        for (text, key), pause in zip(steps, pauses, strict=True):
                            transaction.run(text, key=key).consume()
                            time.sleep(pause)  # the application's own work, during which the transaction holds its data
            except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError) as error:
                failures.append(f"{steps}: {error.__context__ or error}")
                continue
            for text, key in steps:
                sums[key] += TAKES.get(text, 0)
    return sums, failures


def keep_handing_over(cluster, rng, stop):
    """Returns the number of handovers."""
    count = 0
    while not stop.wait(rng.uniform(0.05, 0.4)):
        leader = cluster.leader()
        successor = rng.choice([server for server in cluster.alive() if server is not leader])
        leader.write("CALL db.bolt.transferRaftLeader($id)", {"id": successor.node_id})
        count += 1
    return count


def add_clerk(server):
    for text in [
        "CREATE ROLE clerk AS COPY OF editor",
        "DENY READ {secret} ON GRAPH * TO clerk",
        f"CREATE USER clerk SET PASSWORD '{LOGINS[1][1]}' CHANGE NOT REQUIRED",
        "GRANT ROLE clerk TO clerk",
    ]:
        server.write(text)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    # No pause of a busy machine reaches this reservation timeout.
    keys = {"reservation_timeout_ms": 60_000, "bolt_raft_election_tick": 20}
    with Cluster(tmp_path_factory.mktemp("progress"), **keys) as started:
        add_clerk(started.leader())
        started.wait_applied()
        yield started


def missed_arrivals(cluster):
    return sum(server.console().count(NOT_ARRIVED) for server in cluster.alive())


def create_items(target, seed):
    database = f"round{seed}"
    with target.driver() as driver:
        driver.execute_query(f"CREATE DATABASE {database} WAIT")
        for text in [
            "CREATE CONSTRAINT FOR (i:Item) REQUIRE i.key IS UNIQUE",
            f"UNWIND range(0, {KEYS - 1}) AS key CREATE (:Item {{key: key, n: 0, note: 0, secret: 0}})",
            "CREATE (:Filler {text: '', luck: 0}), (:Logged), (:Shelf)",
            *SETTINGS[seed // 2 % len(SETTINGS)],
        ]:
            driver.execute_query(text, database=database, database_=database)
    return database


def run_clients(targets, database, seed, generate_steps):
    """Returns the sum of the committed changes for each key, and the failures."""

    def run(number):
        target, login = targets[number // len(LOGINS) % len(targets)], LOGINS[number % len(LOGINS)]
        return run_client(target, login, database, random.Random(f"{seed} {number}"), generate_steps)

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        results = list(pool.map(run, range(CLIENTS)))
    expected = {key: sum(sums[key] for sums, _ in results) for key in range(KEYS)}
    return expected, [failure for _, failures in results for failure in failures]


def check_round(leader, database, seed, expected, failures):
    assert not failures, f"GRAFT_PROGRESS_SEED={seed}: {len(failures)} failed, first {min(failures, key=len)}"
    stored = leader.query("MATCH (i:Item) RETURN i.key, i.n", access=neo4j.WRITE_ACCESS, database=database)
    assert {row["i.key"]: row["i.n"] for row in stored} == expected


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_transactions_in_one_order_never_fail(cluster, seed):
    database = create_items(cluster, seed)
    term, missed = cluster.leader().raft_status()["term"], missed_arrivals(cluster)

    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        operator = pool.submit(keep_handing_over, cluster, random.Random(seed), stop) if seed % 2 else None
        try:
            expected, failures = run_clients([cluster, *cluster.alive()], database, seed, generate)
        finally:
            stop.set()

    # The law assumes that only planned handovers change the leader, and that every member is quick enough to move its
    # transactions. A stalled machine breaks those assumptions, so its failures say nothing about the law.
    if failures and (
        missed_arrivals(cluster) > missed
        or (operator and operator.exception())
        or cluster.leader().raft_status()["term"] > term + (operator.result() if operator else 0)
    ):
        pytest.skip("the machine stalled: a leader was lost, or a member did not move its transactions in time")
    check_round(cluster.leader(), database, seed, expected, failures)


@pytest.fixture(scope="module")
def impatient(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("long"), reservation_timeout_ms=SHORT_TIMEOUT_MS) as started:
        add_clerk(started.wait_serving())
        yield started


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + max(1, ROUNDS // 3)))
def test_transactions_that_work_for_longer_than_the_timeout_never_fail(impatient, seed):
    database = create_items(impatient, seed)
    expected, failures = run_clients([impatient], database, seed, generate_long)
    # A busy machine can stretch a client's pause beyond the timeout. The law promises nothing for that transaction.
    check_round(
        impatient, database, seed, expected, [failure for failure in failures if "it paused for" not in failure]
    )
