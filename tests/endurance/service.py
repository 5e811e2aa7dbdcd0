"""A service's clients: payments, sales, readers, texts, sessions and upkeep. The amount of live data stays the same."""

import hashlib
import itertools
import random
import threading
import time

import neo4j
from harness import wait_for
from neo4j.exceptions import DriverError, IncompleteCommit, Neo4jError

ACCOUNTS, BALANCE, POSTS = 20_000, 100, 5_000
ITEMS, SELLERS = 12, 8  # so few items that sellers often meet
WINDOW = "2m"  # of the history and of keys: short, so that they are full long before the second half
WORDS = [f"word{i}" for i in range(2000)]

# A trigger and a job each keep their own count of the sales.
COUNT_SALES = "UNWIND $assignedNodeProperties.sold AS sale MATCH (t:Tally) SET t.sales = t.sales + sale.new - sale.old"
ARCHIVE_SALES = "MATCH (s:Sale) DELETE s WITH count(*) AS n MATCH (a:Archive) SET a.sales = a.sales + n"
SALES = """MATCH (i:Item) WITH sum(i.sold) AS sold MATCH (t:Tally), (a:Archive)
           RETURN sold, t.sales, a.sales, COUNT { (:Sale) }"""
REWRITE = "UNWIND $rows AS row MATCH (a:Account {id: row.id}) SET a.bio = row.bio, a.digest = row.digest"

LOAD = [
    "CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE",
    "CREATE CONSTRAINT FOR (p:Post) REQUIRE p.id IS UNIQUE",
    "CREATE FULLTEXT INDEX posts FOR (p:Post) ON EACH [p.text]",
    f"ALTER DATABASE default SET OPTION history '{WINDOW}'",
    f"UNWIND range(0, {ACCOUNTS - 1}) AS id CREATE (:Account {{id: id, balance: {BALANCE}, visits: 0}})",
    (
        f"MATCH (a:Account) UNWIND [7, 31, 997] AS step MATCH (b:Account {{id: (a.id * step + 1) % {ACCOUNTS}}}) "
        "CALL (a, b) { CREATE (a)-[:FOLLOWS]->(b) } IN TRANSACTIONS OF 5000 ROWS"
    ),
    "CREATE CONSTRAINT FOR (i:Item) REQUIRE i.id IS UNIQUE",
    f"UNWIND range(0, {ITEMS - 1}) AS id CREATE (:Item {{id: id, sold: 0}})",
    "CREATE (:Tally {sales: 0}), (:Archive {sales: 0})",
    f"CALL apoc.trigger.add('count-sales', '{COUNT_SALES}', {{phase: 'after'}})",
    f"CALL apoc.periodic.repeat('archive-sales', '{ARCHIVE_SALES}', 5)",
]
AFTER_UPGRADE = [
    "CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: '30s'}",
    f"ALTER DATABASE default SET OPTION idempotencyWindow '{WINDOW}'",
]
PAY = """MATCH (a:Account {id: $payer}), (b:Account {id: $payee})
         SET a.balance = a.balance - 1 SET b.balance = b.balance + 1
         CREATE (a)-[:PAID]->(:Payment {number: $number})"""
POST = """UNWIND $posts AS post
          OPTIONAL MATCH (old:Post {id: post.old}) DETACH DELETE old
          WITH post MATCH (a:Account {id: post.author})
          MERGE (p:Post {id: post.id}) SET p.text = post.text MERGE (a)-[:WROTE]->(p)"""
READS = [
    "MATCH (:Account {id: $id})-[:FOLLOWS*1..2]->(b) OPTIONAL MATCH (b)-[:WROTE]->(p) RETURN b.id, count(p)",
    "CALL db.index.fulltext.queryNodes('posts', $word) YIELD node RETURN node.id LIMIT 10",
]
# Each may be repeated after an unknown outcome.
UPKEEP = [
    "MATCH (a:Account) SET a.visits = a.visits + 1",
    "CREATE INDEX visits IF NOT EXISTS FOR (a:Account) ON (a.visits, a.balance)",
    "CREATE OR REPLACE DATABASE trial AS COPY OF default",
    "USE trial MATCH (p:Post) DETACH DELETE p",
    "DROP INDEX visits IF EXISTS",
    "CALL db.snapshot.create('at-' + randomUUID(), {keep: '1m'})",
    "MATCH (a)-[:FOLLOWS]->()-[:FOLLOWS]->(c) RETURN c.id, count(*) AS n ORDER BY n DESC LIMIT 10",
    "DROP DATABASE trial IF EXISTS DESTROY DATA",
]


def is_passing(error):
    """Whether a fault explains it."""
    return isinstance(error, DriverError) or error.is_retryable() or error.code.endswith("TransactionCommitFailed")


class Service:
    def __init__(self, cluster):
        self.driver = cluster.driver(initial_retry_delay=0.05, max_transaction_retry_time=60)
        self.upgraded, self.ended = threading.Event(), threading.Event()
        self.lock = threading.Lock()
        self.numbers, self.post_ids = itertools.count(), itertools.count()
        self.acknowledged, self.unknown = set(), set()  # numbers of payments
        self.found = {}  # the element id of each payment that an audit has seen
        self.sales_begun = self.sales_acknowledged = 0
        self.latencies = []  # (when, "write" or "read", seconds)
        self.problems = []
        self.threads = []

    def start(self):
        for statement in LOAD:
            self.run(statement)
        for _ in range(POSTS // 500):
            self.post(500)
        for first in range(0, ACCOUNTS, 2000):
            self.write_texts(range(first, first + 2000))
        work = [(self.pay, 0.05)] * 2 + [(self.read, 0.04), (self.churn, 0.5), (self.audit, 10), (self.upkeep, 8)]
        work += [(self.sell, 0.3)] * SELLERS + [(self.rewrite, 0.5), (self.audit_sales, 10), (self.audit_texts, 30)]
        self.statements = itertools.cycle(UPKEEP)
        self.threads = [threading.Thread(target=self.repeat, args=each, daemon=True) for each in work]
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.ended.set()
        for thread in self.threads:
            thread.join()
        self.audit()
        self.audit_texts()
        if not self.problems:
            wait_for(self.audit_sales, "the trigger and the job have counted every sale", 120, 1)
        self.driver.close()

    def repeat(self, step, interval):
        while not self.ended.wait(interval):
            try:
                step()
            except (DriverError, Neo4jError) as error:
                if not is_passing(error):
                    self.problems.append(f"{step.__name__}: {error}")
            except Exception as error:  # noqa: BLE001 - a thread that ended would go unnoticed
                self.problems.append(f"{step.__name__}: {error!r}")

    def run(self, statement, **parameters):
        with self.driver.session(database="default") as session:
            return session.run(statement, parameters).values()

    def use_new_features(self):
        for statement in AFTER_UPGRADE:
            self.run(statement)
        self.upgraded.set()

    def pay(self):
        """With a key it is repeated until it is acknowledged. Without one, its outcome may stay unknown."""
        number, started = next(self.numbers), time.monotonic()
        payment = {"number": number, "payer": random.randrange(ACCOUNTS), "payee": random.randrange(ACCOUNTS)}
        with self.lock:
            self.unknown.add(number)
        if number % 2 == 0 or not self.upgraded.is_set():
            self.run(PAY, **payment)
        else:
            self.pay_with_key(payment)
        with self.lock:
            self.unknown.remove(number)
            self.acknowledged.add(number)
        self.latencies.append((started, "write", time.monotonic() - started))

    def pay_with_key(self, payment):
        query = neo4j.Query(PAY, metadata={"graft.idempotencyKey": str(payment["number"])})
        while True:
            try:
                return self.driver.execute_query(query, payment, database_="default")
            except IncompleteCommit:
                continue

    def sell(self):
        """Reads, pauses and writes, so that only the transaction's isolation prevents a lost update."""
        item = random.randrange(ITEMS)

        def work(transaction):
            [sold] = transaction.run("MATCH (i:Item {id: $id}) RETURN i.sold", id=item).single()
            time.sleep(random.expovariate(1 / 0.03))  # the application's own work
            transaction.run("MATCH (i:Item {id: $id}) SET i.sold = $n CREATE (:Sale)", id=item, n=sold + 1).consume()

        with self.lock:
            self.sales_begun += 1
        with self.driver.session(database="default") as session:
            session.execute_write(work)
        with self.lock:
            self.sales_acknowledged += 1

    def write_texts(self, accounts):
        words = WORDS[int(time.monotonic()) % 1800 :][:200]  # the vocabulary drifts away from the compression's tables
        texts = {account: " ".join(random.choices(words, k=random.randint(1, 60))) for account in accounts}
        rows = [{"id": id_, "bio": bio, "digest": hashlib.sha1(bio.encode()).hexdigest()} for id_, bio in texts.items()]
        self.driver.execute_query(REWRITE, rows=rows, database_="default")

    def rewrite(self):
        self.write_texts(random.sample(range(ACCOUNTS), 50))

    def read(self):
        started = time.monotonic()
        parameters = {"id": random.randrange(ACCOUNTS), "word": random.choice(WORDS)}
        self.driver.execute_query(random.choice(READS), parameters, database_="default", routing_="r")
        self.latencies.append((started, "read", time.monotonic() - started))

    def post(self, count):
        posts = [
            {"id": id_, "old": id_ - POSTS, "author": id_ % ACCOUNTS, "text": " ".join(random.choices(WORDS, k=30))}
            for id_ in itertools.islice(self.post_ids, count)
        ]
        self.driver.execute_query(POST, posts=posts, database_="default")

    def churn(self):
        self.post(20)
        if self.upgraded.is_set():
            self.run(
                "UNWIND range($id, $id + 199) AS id MATCH (a:Account {id: id}) "
                "CREATE (a)-[:OPENED]->(:Session {seen: datetime(), token: randomUUID()})",
                id=random.randrange(ACCOUNTS - 200),
            )

    def upkeep(self):
        if self.upgraded.is_set():
            self.run(next(self.statements))

    def audit(self):
        """Compares the stored payments with the clients' acknowledgements, and then deletes the payments."""
        with self.lock:
            due = self.acknowledged - self.found.keys()
        [[total]] = self.run("MATCH (a:Account) RETURN sum(a.balance)")
        stored = self.run("MATCH (p:Payment) RETURN p.number, elementId(p)")
        if total != ACCOUNTS * BALANCE:
            self.problems.append(f"the balances add up to {total}")
        for number, element in stored:  # one that an earlier audit could not delete is the same element
            if self.found.setdefault(number, element) != element:
                self.problems.append(f"payment {number} is doubled")
        if lost := due - self.found.keys():
            self.problems.append(f"acknowledged payments are lost: {sorted(lost)[:10]}")
        self.run("UNWIND $ids AS id MATCH (p) WHERE elementId(p) = id DETACH DELETE p", ids=[row[1] for row in stored])

    def audit_sales(self):
        """Returns whether the trigger and the job have caught up."""
        due = self.sales_acknowledged
        [[sold, triggered, archived, waiting]] = self.run(SALES)
        if not due <= sold <= self.sales_begun or archived + waiting != sold or triggered > sold:
            self.problems.append(f"of {due} acknowledged sales: {sold=}, {triggered=}, {archived=}, {waiting=}")
        return sold == triggered == archived

    def audit_texts(self):
        [[whole]] = self.run("MATCH (a:Account) WHERE apoc.util.sha1([a.bio]) = a.digest RETURN count(a)")
        if whole != ACCOUNTS:
            self.problems.append(f"{ACCOUNTS - whole} texts differ from their digests")
