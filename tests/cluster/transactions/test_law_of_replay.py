"""The law of replay: committed transactions give the same answers and the same graph when they run one by one, in the
order of their commits.

A round lets concurrent clients read, store and increment a few numbers. Half of the clients cannot read one property.
GRAFT_REPLAY_SEED and GRAFT_REPLAY_ROUNDS choose the rounds."""

import concurrent.futures
import contextlib
import dataclasses
import os
import random
import time

import neo4j
import pytest
from harness import AUTH, Server

FIRST_SEED = int(os.environ.get("GRAFT_REPLAY_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_REPLAY_ROUNDS", "4"))
CLIENTS, TRANSACTIONS, ACCOUNTS = 8, 25, 3
LOGINS = [AUTH, ("clerk", "long enough")]

# @ stands for one of the account's two numbers. The values are small, so that different ones often coincide.
READS = [
    "RETURN @",
    "RETURN properties(a)",
    "WHERE @ > $x RETURN count(*)",
    "MATCH (b:Account) WHERE b.n = $x RETURN count(b)",
]
STORES = ["SET @ = $x", "SET @ = 0", "SET @ = 0", "SET @ = 100", "SET @ = a.n", "SET @ = @ * 2 % 7", "REMOVE @"]
INCREMENTS = [
    "SET @ = @ + $x",
    "SET @ = coalesce(@, 0) + $x",
    "SET @ = coalesce(@, 0) + 1",
    "SET @ = coalesce(@ + 1, 1)",
    "SET @ = $x + coalesce(@, 0) - 0.5",
    "SET @ = coalesce(@, 0) + COUNT { (b:Account) WHERE b.n > 1 }",
    "SET @ = coalesce(@ + CASE WHEN $x > 0 THEN $x END, 0)",
    "SET @ = @ + @ % 3",
    "SET @ = coalesce(@, 0) + $x RETURN @",
    "UNWIND [1, $x] AS i SET @ = coalesce(@, 0) + i",
]
# These read the snapshot of their own database, whose name is $database.
START = "CALL (a) { WITH a.id AS id CALL (id) { USE graph.byName($database) AT 'start' MATCH (old:Account {id: id}) RETURN old } RETURN old } "
FROM_THE_PAST = [START + "SET @ = old.id + old.n", START + "SET @ = coalesce(@, 0) + old.id RETURN old.secret"]
# Every transaction changes something, so that the history has its place in the order.
MARK = "CREATE (:Done) WITH 1 AS one "
# More random numbers than a server keeps, so the server cannot correct the transaction by running it again.
NOT_REPEATABLE = "RETURN size([i IN range(0, 65536) WHERE rand() < 0])"
CONTENT = "MATCH (a:Account) RETURN properties(a) ORDER BY a.id"


@dataclasses.dataclass
class Transaction:
    name: str
    user: int
    statements: list
    answers: list = dataclasses.field(default_factory=list)

    def run(self, session, database, pause=lambda: None):
        metadata = {"name": self.name}
        if len(self.statements) == 1:
            text, values = self.statements[0]
            return [session.run(neo4j.Query(text, metadata), values, database=database).values()]
        answers = []
        with session.begin_transaction(metadata, timeout=120) as transaction:
            for text, values in self.statements:
                answers.append(transaction.run(text, values, database=database).values())
                pause()
        return answers


def generate(rng, name, user):
    statements = []
    for _ in range(rng.randint(1, 3)):
        action = rng.choice(rng.choices([READS, STORES, INCREMENTS, FROM_THE_PAST], [2, 4, 6, 1])[0])
        text = "MATCH (a:Account {id: $id}) " + action.replace("@", rng.choice(["a.n", "a.secret"]))
        statements.append([text, {"id": rng.randrange(ACCOUNTS), "x": rng.choice([0, 1, 2])}])
    marked = rng.choice(statements)
    marked[0] = MARK + marked[0]
    if rng.random() < 0.1:
        statements.append([NOT_REPEATABLE, {}])
    return Transaction(name, user, statements)


def run_client(driver, database, number, rng):
    """Returns the committed transactions."""
    committed = []
    with driver.session(database=database) as session:
        for i in range(TRANSACTIONS):
            transaction = generate(rng, f"{number}.{i}", number % len(LOGINS))
            pause = rng.choice([0, 0.002, 0.01])  # the application's own work, during which others commit
            with contextlib.suppress(neo4j.exceptions.TransientError):
                transaction.answers = transaction.run(session, database, lambda seconds=pause: time.sleep(seconds))
                committed.append(transaction)
    return committed


@pytest.fixture(scope="module")
def drivers(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("replay")) as server, contextlib.ExitStack() as stack:
        server.wait_serving()
        for text in [
            "CREATE ROLE clerk AS COPY OF editor",
            "DENY READ {secret} ON GRAPH * TO clerk",
            "GRANT READ HISTORY ON DATABASE * TO clerk",
            f"CREATE USER clerk SET PASSWORD '{LOGINS[1][1]}' CHANGE NOT REQUIRED",
            "GRANT ROLE clerk TO clerk",
        ]:
            server.write(text)
        yield [stack.enter_context(server.driver(login, notifications_min_severity="OFF")) for login in LOGINS]


def create_accounts(admin, database, is_indexed):
    admin.execute_query(f"CREATE DATABASE {database} WAIT")
    for text in [
        "CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE",
        *(["CREATE INDEX FOR (a:Account) ON (a.n)"] if is_indexed else []),
        f"UNWIND range(0, {ACCOUNTS - 1}) AS id CREATE (:Account {{id: id, n: 0, secret: 0}}), (:Done)",
        "CALL db.snapshot.create('start')",
    ]:
        admin.execute_query(text, database_=database)


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_a_serial_replay_gives_the_same_answers_and_graph(drivers, seed):
    admin, live, serial = drivers[0], f"live{seed}", f"serial{seed}"
    for database in live, serial:
        create_accounts(admin, database, is_indexed=seed % 2 == 1)
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        clients = [
            pool.submit(run_client, drivers[number % len(LOGINS)], live, number, random.Random(f"{seed} {number}"))
            for number in range(CLIENTS)
        ]
    committed = {transaction.name: transaction for client in clients for transaction in client.result()}
    history = "CALL db.history() YIELD txId, metadata WHERE metadata.name IS NOT NULL RETURN metadata.name, txId ORDER BY txId"
    order = admin.execute_query(history, database_=live).records
    assert sorted(name for name, _ in order) == sorted(committed)
    assert len(committed) > CLIENTS * TRANSACTIONS / 4

    # The graph is compared after each commit, because a later store would hide a wrong sum.
    with contextlib.ExitStack() as stack:
        sessions = [stack.enter_context(driver.session(database=serial)) for driver in drivers]
        past = stack.enter_context(admin.session(database=live))
        for name, tx_id in order:
            transaction = committed[name]
            about = f"GRAFT_REPLAY_SEED={seed}, as {LOGINS[transaction.user][0]}: {transaction.statements}"
            assert transaction.answers == transaction.run(sessions[transaction.user], serial), about
            then = past.run(f"USE {live} AT $moment {CONTENT}", moment=tx_id).values()
            assert then == sessions[0].run(CONTENT).values(), about
