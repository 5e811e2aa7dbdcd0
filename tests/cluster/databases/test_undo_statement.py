"""db.undo.statement undoes all batches of a statement, and nothing else. GRAFT_UNDO_SEED and GRAFT_UNDO_ROUNDS choose
the first seed and the number of rounds of the law."""

import collections
import contextlib
import os
import random
import re
import struct
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import AUTH, BUILD, Cluster, Server, wait_for

FIRST_SEED = int(os.environ.get("GRAFT_UNDO_SEED", "1"))
ROUNDS = int(os.environ.get("GRAFT_UNDO_ROUNDS", "25"))
SHIFTED_CLOCK = BUILD / "libshifted_clock.so"
MOST_STEPS = 30  # more than the other commits of a round
INTERRUPTIONS = (neo4j.exceptions.DriverError, neo4j.exceptions.TransientError, neo4j.exceptions.DatabaseError)
UNDO = "CALL db.undo.statement($id)"
PREVIEW = "CALL db.undo.statement.preview($id)"
BIKES = "UNWIND range(1, $n) AS i CREATE (:Bike {id: i})"
DELETE_BIKES = "MATCH (b:Bike) CALL (b) { DETACH DELETE b } IN TRANSACTIONS OF $rows ROWS"
# The server produces rows ahead of the client only up to a size, so wide rows let the client pace the batches.
WIDE_ROW = "RETURN apoc.text.repeat('x', 70000) AS padding"


class Database:
    def __init__(self, driver, name="undone", options=""):
        self.driver, self.name = driver, name
        driver.execute_query(f"CREATE OR REPLACE DATABASE {name} {options} WAIT", database_="system")

    def session(self, **keys):
        return self.driver.session(database=self.name, **keys)

    def run(self, text, metadata=None, user=None, **parameters):
        with self.session(impersonated_user=user) as session:
            return session.run(neo4j.Query(text, metadata=metadata), parameters).data()

    def value(self, text, **parameters):
        return next(iter(self.run(text, **parameters)[0].values()))

    def refusal(self, text, **keys):
        with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
            self.run(text, **keys)
        return raised.value.message

    def last_statement(self):
        return self.value("CALL db.history() YIELD statementId WHERE statementId > 0 RETURN statementId LIMIT 1")

    def content(self):
        nodes = self.run("MATCH (n) RETURN elementId(n) AS id, apoc.coll.sort(labels(n)) AS is, properties(n) AS has")
        links = self.run(
            "MATCH (a)-[r]->(b) RETURN elementId(r) AS id, [elementId(a), type(r), elementId(b)] AS is, "
            "properties(r) AS has"
        )
        return {row["id"]: (row["is"], row["has"]) for row in nodes + links}

    def bikes(self):
        return self.value("RETURN COUNT { (:Bike) }")


class ServerWithClock(Server):
    """Its time of day can jump ahead: see shifted_clock.cc."""

    hours = 0

    def environment(self):
        self.let_pass(0)
        usual = super().environment() or os.environ
        preloaded = f"{usual.get('LD_PRELOAD', '')} {SHIFTED_CLOCK}"
        return usual | {"LD_PRELOAD": preloaded, "GRAFT_CLOCK_SHIFT": str(self.directory / "shift")}

    def let_pass(self, hours):
        self.hours += hours
        with open(os.open(self.directory / "shift", os.O_WRONLY | os.O_CREAT), "wb") as file:
            file.write(struct.pack("=q", int(3600 * self.hours)))


@pytest.fixture(scope="module")
def driver():
    with Server.standalone() as server, server.wait_serving().driver() as connected:
        yield connected


@pytest.fixture(scope="module")
def timed():
    if not SHIFTED_CLOCK.exists():
        pytest.skip("`make check` builds libshifted_clock.so")
    with ServerWithClock.standalone() as server, server.wait_serving().driver() as connected:
        yield server, connected


@pytest.fixture
def db(driver):
    return Database(driver)


CHANGES = [
    "CREATE (:N {id: op.a, v: op.value})",
    "MATCH (a:N {id: op.a}) SET a.v = op.value",
    "MATCH (a:N {id: op.a}) SET a.v = null, a:Odd",
    "MATCH (a:N {id: op.a}) REMOVE a:Odd",
    "MATCH (a:N {id: op.a}) DETACH DELETE a",
    "MATCH (a:N {id: op.a}), (b:N {id: op.b}) CREATE (a)-[:R {v: op.value}]->(b)",
    "MATCH (:N {id: op.a})-[r]-() SET r.v = op.value",
    "MATCH (:N {id: op.a})-[r]-() DELETE r",
    "MATCH (b:Ballast) SET b.v = op.value",  # makes the undo read the batches in several groups
]
MISTAKE = "UNWIND $ops AS op CALL (op) {{ {} }} IN TRANSACTIONS OF $rows ROWS {}".format(
    " ".join(f"CALL (op) {{ WITH op WHERE op.kind = {kind} {text} }}" for kind, text in enumerate(CHANGES)), WIDE_ROW
)
# Each write returns the entities that it has touched, with their description if they are new.
OTHER_WRITES = [
    ("v", "MATCH (n:N {id: $a}) SET n.v = $value RETURN elementId(n) AS id, null AS is"),
    ("own", "MATCH (n:N {id: $a}) SET n.own = $value RETURN elementId(n) AS id, null AS is"),
    ("v", "MATCH (:N {id: $a})-[r:R]->() SET r.v = $value RETURN elementId(r) AS id, null AS is"),
    (
        "v",
        (
            "MATCH (n:N {id: $a}) CREATE (p:Payment {v: $value})-[r:FOR {v: $value}]->(n) "
            "UNWIND [[elementId(p), ['Payment']], [elementId(r), [elementId(p), 'FOR', elementId(n)]]] AS made "
            "RETURN made[0] AS id, made[1] AS is"
        ),
    ),
]


def undo_by_the_advice(db, tx):
    """Undoes a commit, and first the commits that the errors name. Returns all undone commits."""
    undone = []
    for _ in range(MOST_STEPS):
        try:
            db.run("CALL db.undo($tx)", tx=tx)
            return [*undone, tx]
        except neo4j.exceptions.ClientError as error:
            undone += undo_by_the_advice(db, int(re.search(r"undone: commit (\d+) has", error.message)[1]))
    pytest.fail("the advice leads in a circle")


def undo_as_previewed(db, statement):
    """Returns the other commits that had to be undone."""
    undone = []
    while True:
        assert len(undone) < MOST_STEPS, "the advice leads in a circle"
        preview = db.run(PREVIEW + " YIELD action, entity, conflict RETURN *", id=statement)
        if not preview or preview[0]["conflict"] is None:
            break
        message = db.refusal(UNDO, id=statement)
        assert message.partition(" has ")[0].startswith(preview[0]["conflict"].partition(":")[0])
        undone += undo_by_the_advice(db, int(re.search(r"undone: commit (\d+) has", message)[1]))
    (counts,) = db.run(UNDO, id=statement)
    words = {"restore": "Restored", "revert": "Reverted", "delete": "Deleted"}
    previewed = collections.Counter(f"{row['entity']}s{words[row['action']]}" for row in preview)
    assert {key: n for key, n in counts.items() if n and not key.startswith("batches")} == previewed
    return undone


def play_round(server, driver, dice, seen):
    db = Database(driver, options="OPTIONS {queryMemory: '4MB'}")
    db.run("UNWIND range(1, 5) AS i CREATE (:N {id: i, v: 0})-[:R {v: 0}]->(:N {id: i + 5})")
    db.run("UNWIND range(1, 600) AS i CREATE (:Ballast)")
    expected, others = db.content(), []

    def write_beside():
        key, text = dice.choice(OTHER_WRITES)
        value = f"other {len(others)}"
        others.append((key, value, db.run(text, {"value": value}, a=dice.randint(1, 12), value=value)))

    ops = [{"kind": 0, "a": 11, "value": 1}] + [
        {"kind": dice.randrange(len(CHANGES)), "a": dice.randint(1, 12), "b": dice.randint(1, 12), "value": value}
        for value in range(2, dice.randint(6, 24))
    ]
    with db.session(fetch_size=1) as session:
        for _ in session.run(MISTAKE, ops=ops, rows=dice.randint(1, 3)):
            if dice.random() < 0.5:
                write_beside()
    write_beside()
    statement = db.last_statement()
    history = {row["txId"]: row for row in db.run("CALL db.history()")}
    batches = [tx for tx, row in history.items() if row["statementId"] == statement]
    assert min(batches) == statement
    seen["interleaved"] += max(batches) - statement >= len(batches)
    mistaken = db.content()
    server.let_pass(dice.choice([0, 2]))  # the default window is one hour, and an idle database keeps its history

    undone = {history[tx]["metadata"]["value"] for tx in undo_as_previewed(db, dice.choice(batches))}
    for key, value, touched in others:
        for row in touched if value not in undone else []:
            expected.setdefault(row["id"], (row["is"], {}))[1][key] = value
    assert db.content() == expected
    assert db.run(UNDO, id=statement)[0]["batchesUndone"] == 0
    seen["conflicts" if undone else "redone"] += 1
    if not undone:
        db.run(UNDO, id=db.last_statement())
        assert db.content() == mistaken
        assert undo_as_previewed(db, statement) == [] and db.content() == expected


def test_an_undo_leaves_the_old_graph_with_the_other_commits_as_its_preview_says(timed):
    seen = collections.Counter()
    for seed in range(FIRST_SEED, FIRST_SEED + ROUNDS):
        print("seed", seed)
        play_round(*timed, random.Random(seed), seen)
    assert ROUNDS < 25 or min(seen[kind] for kind in ("interleaved", "conflicts", "redone")) > 0, seen


@pytest.mark.parametrize("blocked_id", [1, 10])
def test_a_repair_on_the_next_morning_keeps_its_history_for_one_further_hour(timed, blocked_id):
    server, db = timed[0], Database(timed[1])
    db.run("UNWIND range(1, 10) AS i CREATE (:Bike {id: i})-[:AT]->(:Station)")
    db.run("CREATE CONSTRAINT FOR (b:Bike) REQUIRE b.id IS UNIQUE")
    before = db.content()
    db.run("MATCH ()-[r]->() CALL (r) { DELETE r } IN TRANSACTIONS OF 2 ROWS")
    first = db.last_statement()
    db.run(DELETE_BIKES, rows=2)
    second = db.last_statement()
    db.run("CREATE (:Bike {id: $id, new: true})", id=blocked_id)
    server.let_pass(10)
    assert "again" in db.refusal(UNDO, id=second)
    server.let_pass(0.9)
    db.run("MATCH (b:Bike {new: true}) DELETE b")
    db.run(UNDO, id=second)
    server.let_pass(0.9)
    db.run("CREATE (n) DELETE n")
    db.run(UNDO, id=first)
    assert db.content() == before
    server.let_pass(1.1)
    db.run("CREATE ()")
    assert len(db.run("CALL db.history()")) == 1


def test_the_undo_of_a_huge_commit_keeps_the_history_too(timed):
    server, db = timed[0], Database(timed[1], options="OPTIONS {queryMemory: '4MB'}")
    db.run("CREATE (:Station)")
    db.run("UNWIND range(1, 30000) AS i CREATE (:Bike {id: i, name: 'bike ' + i, text: apoc.text.random(100)})")
    db.run("MATCH (b:Bike) DELETE b")
    server.let_pass(10)
    db.run("CALL db.undo(3)")
    assert db.bikes() == 30000 and len(db.run("CALL db.history()")) == 4


def test_a_protected_history_stays_within_four_times_its_size(timed):
    server, db = timed[0], Database(timed[1], options="OPTIONS {history: {size: '100KB'}}")
    db.run("CREATE (:Bike {text: ''})")
    db.run("CREATE (:Station)")
    db.run("CALL db.undo(2)")
    for commits, keeps_all in ((30, True), (20, False)):
        server.let_pass(0.25)
        for _ in range(commits):
            db.run("MATCH (b:Bike) SET b.text = apoc.text.random(10000)")
        assert (db.value("CALL db.history.window()") == 0) == keeps_all


@pytest.mark.parametrize(
    "mistake",
    [
        "CALL apoc.periodic.iterate('MATCH (b:Bike) RETURN b', 'DELETE b', {batchSize: 3})",
        "CALL apoc.periodic.commit('MATCH (b:Bike) WITH b LIMIT 3 DELETE b RETURN count(*)')",
        "CALL apoc.periodic.truncate({batchSize: 3})",
        "CALL apoc.periodic.submit('job', 'MATCH (b:Bike) CALL (b) { DELETE b } IN TRANSACTIONS OF 3 ROWS')",
        "MATCH (b:Bike) CALL (b) { DELETE b } IN TRANSACTIONS OF 3 ROWS WITH count(*) AS n CREATE (:Log {n: n})",
    ],
)
def test_each_kind_of_statement_in_batches_is_undone(db, mistake):
    db.run(BIKES, n=10)
    before = db.content()
    db.run(mistake)
    wait_for(
        lambda: not db.run("CALL apoc.periodic.list() YIELD done WHERE NOT done RETURN *"), "the job has ended", 10
    )
    assert db.bikes() == 0
    assert db.run(UNDO, id=db.last_statement())[0]["batchesUndone"] >= 4
    assert db.content() == before


def test_a_conflict_tells_the_progress_and_the_same_call_continues(db):
    db.run("UNWIND range(1, 5) AS i CALL (i) { CREATE (:Bike {id: i}) } IN TRANSACTIONS OF 1 ROW")
    db.run("MATCH (b:Bike {id: 2}) SET b.rented = true")
    message = db.refusal(UNDO, id=5)
    assert "commit 6 has changed the property `rented`" in message
    assert message.endswith("Batches undone so far: 3 of 5. To continue, call db.undo.statement(1) again.")
    assert [row["txId"] for row in db.run(PREVIEW, id=5)] == [2, 1]
    db.run("CALL db.undo(6)")
    (counts,) = db.run(UNDO, id=5)
    assert (counts["batches"], counts["batchesUndone"], db.bikes()) == (5, 2, 0)


def test_the_advice_of_a_conflict_does_not_name_an_undo(db):
    db.run("CREATE (:Bike)")
    for price in (2, 3, 4):
        db.run("MATCH (b:Bike) SET b.price = $price", price=price)
    assert undo_by_the_advice(db, 2) == [4, 3, 2]


def test_concurrent_calls_undo_each_batch_once(db):
    db.run("CREATE (:Counter {n: 0})")
    db.run("UNWIND range(1, 200) AS i CALL () { MATCH (c:Counter) SET c.n = 1 - c.n } IN TRANSACTIONS OF 1 ROW")
    with ThreadPoolExecutor() as pool:
        calls = list(pool.map(lambda _: db.run(UNDO, id=2)[0], range(3)))
    assert sum(call["batchesUndone"] for call in calls) == 200
    undone = db.value("CALL db.history() YIELD undoneTxId RETURN collect(undoneTxId)")
    assert undone == list(range(2, 202)) and db.value("MATCH (c:Counter) RETURN c.n") == 0


def test_a_running_statement_has_to_end_first(db):
    with db.session(fetch_size=1) as session:
        rows = session.run(
            f"UNWIND range(1, 100000) AS i CALL () {{ CREATE (:Bike) }} IN TRANSACTIONS OF 1 ROW {WIDE_ROW}"
        )
        rows.peek()
        db.run(re.search(r"TERMINATE TRANSACTION '.*?'", db.refusal(UNDO, id=1))[0])
        with pytest.raises(neo4j.exceptions.Neo4jError):
            list(rows)
    db.run(UNDO, id=1)
    assert db.bikes() == 0


def test_metadata_cannot_forge_a_batch_or_an_undo(db):
    db.run(BIKES, n=4)
    db.run(DELETE_BIKES, rows=2)
    db.run("CREATE (:Payment)", {"statementId": 2, "undoneTxId": 3, "undoes": 3})
    assert "cannot tell" in db.refusal(UNDO, id=4) and "cannot tell" in db.refusal(PREVIEW, id=4)
    assert "There is no commit 9" in db.refusal(UNDO, id=9) and "There is no commit -1" in db.refusal(UNDO, id=-1)
    with pytest.raises(neo4j.exceptions.Neo4jError, match="implicit transaction"):
        db.driver.execute_query(UNDO, id=2, database_=db.name)
    db.run(UNDO, id=2)
    assert len(db.content()) == 5


def test_an_undo_needs_the_rights_to_read_all_and_to_make_each_change(db):
    db.run(BIKES, n=4)
    db.run(DELETE_BIKES, rows=2)
    db.run("GRANT READ HISTORY ON DATABASE * TO PUBLIC")
    db.run("CREATE OR REPLACE ROLE partial AS COPY OF editor")
    db.run("DENY READ {id} ON GRAPH * NODES Bike TO partial")
    for role in ("reader", "partial"):
        db.run(f"CREATE OR REPLACE USER a_{role} SET PASSWORD $word CHANGE NOT REQUIRED", word=AUTH[1])
        db.run(f"GRANT ROLE {role} TO a_{role}")
    assert all("whole graph" in db.refusal(text, user="a_partial", id=2) for text in (UNDO, PREVIEW))
    assert len(db.run(PREVIEW, user="a_reader", id=2)) == 4
    assert "not allowed" in db.refusal(UNDO, user="a_reader", id=2) and db.bikes() == 0


def test_an_undo_outlives_the_window_that_its_own_commits_push_forward(driver):
    db = Database(driver, options="OPTIONS {history: {size: '100KB'}, queryMemory: '4MB'}")
    db.run(
        "UNWIND range(1, 4000) AS i CALL (i) { CREATE (:Bike {text: apoc.text.random(500)}) } IN TRANSACTIONS OF 50 ROWS"
    )
    assert db.run(UNDO, id=1)[0]["batchesUndone"] == 80 and db.bikes() == 0
    undo, earliest = db.last_statement(), db.value("CALL db.history.window()")
    assert earliest > undo == 81
    # The undo's own first batches are lost, so only the others can be undone.
    assert "have left the history's window" in db.run(PREVIEW, id=undo)[0]["conflict"]
    kept = 160 - earliest
    assert db.refusal(UNDO, id=undo).endswith(f"before those batches. Batches undone so far: {kept} of {kept}.")
    assert db.bikes() == 50 * kept


def delete_and_undo_across_a_failover(cluster, bikes, rows):
    with cluster.driver() as driver, ThreadPoolExecutor() as pool:
        db = Database(driver)
        for first in range(0, bikes, 50_000):
            db.run(
                "UNWIND range($first, $last, 2) AS i CREATE (:Bike {id: i})-[:NEXT {id: i}]->(:Bike {id: i + 1})",
                first=first,
                last=min(first + 50_000, bikes) - 1,
            )
        digest = (
            "MATCH (a:Bike)-[r:NEXT]->(b:Bike) RETURN count(*), COUNT { (:Bike) }, "
            "sum((id(a) * 3 + id(r) * 5 + id(b) * 7) % 1000003 * (a.id + r.id * 2 + b.id * 4) % 1000003)"
        )
        before, paid, is_over = db.run(digest), [], False

        def pay():
            while not is_over:
                with contextlib.suppress(*INTERRUPTIONS):  # MERGE makes it safe to send a payment again
                    driver.execute_query("MERGE (:Payment {id: $id})", id=len(paid), database_=db.name)
                    paid.append(len(paid))

        def undo():
            try:
                return db.run(UNDO, id=statement)
            except INTERRUPTIONS:
                return None

        db.run("CREATE INDEX FOR (p:Payment) ON (p.id)")
        writer = pool.submit(pay)
        try:
            db.run(DELETE_BIKES, rows=rows)
            statement, leader = db.last_statement(), cluster.leader()
            # The undo has to wait for this transaction at a batch in the middle, so the leader dies during the undo.
            db.run("CREATE CONSTRAINT FOR (b:Bike) REQUIRE b.id IS UNIQUE")
            session = db.session()
            session.begin_transaction().run("MERGE (:Bike {id: $id})", id=bikes // 2).consume()
            interrupted = pool.submit(undo)
            wait_for(lambda: db.bikes() >= bikes // 4, "a quarter is back", 300)
            leader.kill()
            with contextlib.suppress(neo4j.exceptions.DriverError):
                session.close()
            assert interrupted.result() is None
            cluster.leader()
            (counts,) = wait_for(undo, "the same call continues", 300)
            paid_so_far = len(paid)
            wait_for(lambda: len(paid) > paid_so_far, "the writer has got over the failover")
        finally:
            is_over = True
        writer.result()
        assert 0 < counts["batchesUndone"] < counts["batches"] == bikes // rows
        assert db.run(digest) == before
        assert db.value("MATCH (p:Payment) WITH p ORDER BY p.id RETURN collect(p.id)") == paid != []


@pytest.mark.parametrize(("bikes", "rows"), [(4000, 20), pytest.param(1_000_000, 1000, marks=pytest.mark.slow)])
def test_the_same_call_continues_after_the_leader_was_killed(tmp_path, bikes, rows):
    with Cluster(tmp_path, query_memory_mb=32) as cluster:
        delete_and_undo_across_a_failover(cluster, bikes, rows)
