"""An undo reverses the batches of a statement, or any other selection of commits, and nothing else. GRAFT_UNDO_SEED and
GRAFT_UNDO_ROUNDS choose the first seed and the number of rounds of the law."""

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
from undo_model import UndoModel, facts_of
from undoing import UNDO_COMMITS, Database

FIRST_SEED = int(os.environ.get("GRAFT_UNDO_SEED", "1"))
ROUNDS = int(os.environ.get("GRAFT_UNDO_ROUNDS", "25"))
SHIFTED_CLOCK = BUILD / "libshifted_clock.so"
MOST_STEPS = 30  # more than the other commits of a round
INTERRUPTIONS = (neo4j.exceptions.DriverError, neo4j.exceptions.TransientError, neo4j.exceptions.DatabaseError)
UNDO = "CALL db.undo.statement($id)"
PREVIEW = "CALL db.undo.statement.preview($id)"
PREVIEW_COMMITS = "CALL db.undo.commits.preview($selection, {onConflict: $choice})"
BIKES = "UNWIND range(1, $n) AS i CREATE (:Bike {id: i})"
DELETE_BIKES = "MATCH (b:Bike) CALL (b) { DETACH DELETE b } IN TRANSACTIONS OF $rows ROWS"
# The server produces rows ahead of the client only up to a size, so wide rows let the client pace the batches.
WIDE_ROW = "RETURN apoc.text.repeat('x', 70000) AS padding"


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
ANY_CHANGE = " ".join(f"CALL (op) {{ WITH op WHERE op.kind = {kind} {text} }}" for kind, text in enumerate(CHANGES))
MISTAKE = f"UNWIND $ops AS op CALL (op) {{ {ANY_CHANGE} }} IN TRANSACTIONS OF $rows ROWS {WIDE_ROW}"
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


def assert_counts_as_previewed(counts, preview):
    words = {"restore": "Restored", "revert": "Reverted", "delete": "Deleted"}
    previewed = collections.Counter(
        f"{row['entity']}s{words[row['action']]}" for row in preview if row["action"] != "keep" and not row["conflict"]
    )
    assert {key: n for key, n in counts.items() if n and key.startswith(("nodes", "relationships"))} == previewed


def undo_as_previewed(db, statement):
    """Returns the other commits that had to be undone."""
    undone = []
    while True:
        assert len(undone) < MOST_STEPS, "the advice leads in a circle"
        preview = db.run(PREVIEW + " YIELD action, entity, conflict RETURN *", id=statement)
        if not preview or preview[0]["conflict"] is None:
            break
        last = db.last_commit()
        assert db.refusal(UNDO, id=statement).startswith(preview[0]["conflict"]) and db.last_commit() == last
        # A commit between two batches may be undoable only after the later batch.
        skipped = db.undo({"statement": statement}, "skip")["conflicts"]
        undone += undo_by_the_advice(db, int(re.search(r"undone: commit (\d+) has", skipped[0])[1]))
    (counts,) = db.run(UNDO, id=statement)
    assert_counts_as_previewed(counts, preview)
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


def random_selection(dice, history):
    """Returns a selection, and its commits. `history` is oldest first, and begins with a commit that is not selected."""
    first, last = dice.randrange(len(history) // 3 + 1), dice.randrange(len(history) // 2, len(history))
    bound = dice.choice(["txId", "time"])
    selection, rows = {"after": history[first][bound]}, history[first + 1 :]
    if dice.random() < 0.3:
        selection["until"], rows = history[last][bound], history[first + 1 : last + 1]
    kind = dice.choice(["metadata", "user", "txIds", "time"])
    if kind == "metadata":
        selection["metadata"], rows = {"job": "bad"}, [row for row in rows if row["metadata"]["job"] == "bad"]
    elif kind == "user":
        selection["user"], rows = "robot", [row for row in rows if row["user"] == "robot"]
    elif kind == "txIds":
        rows = dice.sample(rows, len(rows) * 2 // 3)
        selection = {"txIds": [row["txId"] for row in rows]}
    return selection, [row["txId"] for row in rows]


def play_selection(server, driver, dice, seen):
    db = Database(driver, options="OPTIONS {queryMemory: '4MB'}")
    db.run("UNWIND range(1, 3) AS i CREATE (:N {id: i, v: 0})-[:R {v: 0}]->(:N {id: i + 3})")
    db.run("UNWIND range(1, 600) AS i CREATE (:Ballast {first: i = 1})")
    model = UndoModel(facts_of(db.run))

    def write(job, user, ops):
        db.run(f"UNWIND $ops AS op {ANY_CHANGE}", {"job": job, "step": len(model.commits)}, user, ops=ops)
        model.commit(db.last_commit(), facts_of(db.run))

    for _ in range(dice.randint(6, 16)):
        ops = [
            {"kind": dice.randrange(len(CHANGES)), "a": dice.randint(1, 7), "b": dice.randint(1, 7), "value": value}
            for value in dice.sample(range(5), dice.randint(1, 5))
        ]
        write(dice.choice(["bad", "bad", "good"]), dice.choice(["robot", "robot", None]), ops)
    history = db.run("CALL db.history() YIELD txId, time, user, metadata WHERE txId > 1 RETURN * ORDER BY txId")
    selection, selected = random_selection(dice, history)
    choice = dice.choice(["fail", "skip", "split"])
    server.let_pass(dice.choice([0, 2]))

    columns = " YIELD action, entity, conflict, txId, outcome RETURN *"
    preview = db.run(PREVIEW_COMMITS + columns, selection=selection, choice=choice)
    expected, outcomes = model.undo(selected, splits=choice == "split")
    if choice == "fail" and "skip" in outcomes.values():
        assert db.refusal(UNDO_COMMITS, selection=selection, choice=choice).startswith(preview[0]["conflict"])
        assert facts_of(db.run) == model.facts and db.last_commit() == history[-1]["txId"]
        seen["fail"] += 1
        return
    assert {row["txId"]: row["outcome"] for row in preview} == outcomes
    report = db.undo(selection, choice, metadata={"job": "bad"}, user="robot")
    assert facts_of(db.run) == expected and report["commits"] == len(selected)
    assert_counts_as_previewed(report, preview)
    for column, outcome in ("skipped", "skip"), ("split", "split"):
        assert report[column] == [tx for tx in outcomes if outcomes[tx] == outcome]
    seen.update(set(outcomes.values()))

    # The undo's own commits and this one look like the job's, but the first call has fixed the selection.
    if report["commitsUndone"] and not report["split"]:
        write("bad", "robot", [{"kind": 0, "a": 99, "value": 0}])
        again = db.undo(selection, choice)
        assert facts_of(db.run) == model.facts and again["skipped"] == report["skipped"]
        assert again["newerCommits"] == ("after" in selection and "until" not in selection)


def test_an_undo_of_any_selection_does_what_its_preview_and_a_model_say(timed):
    server, driver = timed
    driver.execute_query("CREATE OR REPLACE USER robot SET PASSWORD $word CHANGE NOT REQUIRED", word=AUTH[1])
    driver.execute_query("GRANT ROLE admin TO robot")
    seen = collections.Counter()
    for seed in range(FIRST_SEED, FIRST_SEED + ROUNDS):
        print("seed", seed)
        play_selection(server, driver, random.Random(seed), seen)
    assert ROUNDS < 25 or min(seen[outcome] for outcome in ("undo", "fail", "skip", "split")) > 0, seen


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


def test_a_conflict_changes_nothing_until_its_cause_is_gone(db):
    db.run("UNWIND range(1, 5) AS i CALL (i) { CREATE (:Bike {id: i}) } IN TRANSACTIONS OF 1 ROW")
    db.run("MATCH (b:Bike {id: 2}) SET b.rented = true")
    message = db.refusal(UNDO, id=5)
    assert "commit 6 has changed the property `rented`" in message and "conflicts in 1 of 5 commits" in message
    assert message.endswith("with {statement: 1} and {onConflict: 'skip'}.")
    assert [row["txId"] for row in db.run(PREVIEW, id=5)] == [2, 5, 4, 3, 1]
    db.run("CALL db.undo(6)")
    (counts,) = db.run(UNDO, id=5)
    assert (counts["batches"], counts["batchesUndone"], db.bikes()) == (5, 5, 0)


@pytest.mark.parametrize(
    ("block", "unblock"), [("SET b.blocked = true", "SET b.blocked = false"), ("SET b:X", "REMOVE b:X")]
)
def test_a_later_commit_that_writes_the_jobs_value_anew_is_a_conflict_until_it_is_undone(db, block, unblock):
    db.run("CREATE (:Bike {blocked: false})")
    before, job = db.content(), {"after": 0, "metadata": {"job": "bad"}}
    for change, name in (block, "bad"), (unblock, "good"), (block, "good"):
        db.run(f"MATCH (b:Bike) {change}", {"job": name})
    blocked = db.content()
    db.run(f"MATCH (b:Bike) {unblock}", {"job": "bad"})
    assert db.refusal(UNDO_COMMITS, selection=job, choice="fail").startswith("Commit 2 cannot be undone: commit 4 has")
    for _ in range(2):  # the second call also finds the undo of commit 5
        assert db.undo(job, "skip")["skipped"] == [2] and db.content() == blocked
    db.run("CALL db.undo(4)")
    db.run("CALL db.undo(3)")
    assert db.undo(job)["commitsUndone"] == 1 and db.content() == before


def test_a_lock_that_was_set_and_removed_does_not_keep_a_created_node(db):
    db.run("UNWIND range(1, 4) AS i CALL (i) { CREATE (:Bike {id: i}) } IN TRANSACTIONS OF 2 ROWS")
    statement = db.last_statement()
    db.run("MATCH (b:Bike) SET b.lock = true, b:Locked")
    db.run("MATCH (b:Bike) REMOVE b.lock, b:Locked")
    db.run(UNDO, id=statement)
    assert db.bikes() == 0


def test_a_skipped_commit_stays_whole_although_an_earlier_one_wrote_the_same_value(db):
    db.run("CREATE (:Bike {price: 1})")
    for change in "b.price = 2", "b.price = 3", "b.price = 2, b.color = 'red'", "b.color = 'blue'":
        db.run(f"MATCH (b:Bike) SET {change}")
    assert db.undo({"after": 1, "txIds": [0, 2, 3, 4]}, "skip")["skipped"] == [4, 3, 2]
    assert db.value("MATCH (b:Bike) RETURN b.price") == 2


@pytest.mark.parametrize("rule", ["b.id IS UNIQUE", "b.color IS NOT NULL"])
def test_a_constraint_stops_the_undo_at_its_commit_unless_that_may_be_skipped(db, rule):
    db.run("UNWIND range(1, 3) AS i CREATE (:Bike {id: i, color: CASE WHEN i <> 2 THEN 'red' END})")
    db.run("MATCH (b:Bike) WITH b ORDER BY b.id CALL (b) { DELETE b } IN TRANSACTIONS OF 1 ROW")
    db.run("CREATE (:Bike {id: 2, color: 'blue'})")
    db.run(f"CREATE CONSTRAINT rule FOR (b:Bike) REQUIRE {rule}")
    job = {"after": 1, "until": 4}
    message = db.refusal(UNDO_COMMITS, selection=job, choice="fail")
    assert message.startswith("Commit 3 cannot be undone") and "Commits undone so far: 1 of 3." in message
    report = db.undo(job, "skip")
    assert (report["commitsUndone"], report["skipped"], len(report["conflicts"])) == (1, [3], 1)
    db.run("DROP CONSTRAINT rule")
    assert db.undo(job)["commitsUndone"] == 1 and db.bikes() == 4
    assert db.undo({"after": 5})["schemaChanges"] == [9, 6] and db.bikes() == 4


def test_an_unclear_selection_changes_nothing(db):
    db.run("CREATE (:Bike)")
    db.run("CALL db.history.purge()")
    db.run("CREATE (:Bike)", {"job": 1})
    for selection, words in [
        ({"metadata": {"job": 1}}, "needs a start"),
        ({"after": 0}, "holds the commits 2 to 2"),
        ({"after": "2020-01-01T00:00Z"}, "holds the commits 2 to 2"),
        ({"txIds": [1, 2]}, "holds the commits 2 to 2"),
        ({"after": 1, "user": None}, "left out or have a value"),
        ({"after": 1, "metadata": {}}, "at least one entry"),
        ({"after": 1, "meta": {"job": 2}}, "no option `meta`"),
        ({"after": "PT0S"}, "Give after: 2"),
        ({"after": 2, "until": 1}, "earlier than"),
        ({"txIds": ["2"]}, "list of integers"),
    ]:
        assert words in db.refusal(UNDO_COMMITS, selection=selection, choice="fail"), selection
    assert "must be 'fail'" in db.refusal(UNDO_COMMITS, selection={"after": 1}, choice="force")
    assert db.bikes() == 2


def test_a_selection_by_hidden_users_or_metadata_is_refused(db):
    db.run("CREATE OR REPLACE USER ann SET PASSWORD $word CHANGE NOT REQUIRED", word=AUTH[1])
    db.run("GRANT ROLE editor TO ann")
    db.run("GRANT READ HISTORY ON DATABASE * TO PUBLIC")
    for user in None, "ann":
        db.run("CREATE (:Bike)", {"job": "secret"}, user)
    for keys in {"user": AUTH[0]}, {"user": "nobody"}, {"metadata": {"job": "secret"}}, {"metadata": {"job": "guess"}}:
        for text in UNDO_COMMITS, PREVIEW_COMMITS:
            for start in {"after": 0}, {"txIds": [1]}:
                assert "SHOW TRANSACTION" in db.refusal(text, user="ann", selection=start | keys, choice="skip")
    assert db.undo({"after": 0, "user": "ann", "metadata": {"job": "secret"}}, user="ann")["commitsUndone"] == 1
    assert db.undo({"after": 0}, user="ann")["commitsUndone"] == 1 and db.bikes() == 0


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
    # The undo's own first batches are lost, so only the others can be undone, and only on request.
    for text in UNDO, PREVIEW:
        assert f"holds the commits {earliest + 1} to 160" in db.refusal(text, id=undo) and db.bikes() == 0
    db.run(re.search(r"db\.undo\.commits\(.*\)", db.refusal(UNDO, id=undo)).expand(r"CALL \g<0>"))
    assert db.bikes() == 50 * (160 - earliest)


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


class SteadyWriter:
    """Writes to the same accounts as the job, and now and then to the same property. Keeps a replay of its writes."""

    def __init__(self, db, accounts):
        self.db, self.accounts, self.is_over, self.writes = db, accounts, False, 0
        self.replay = {number: {"id": number, "plan": "good"} for number in accounts}

    def write(self, number, changes):
        text = "MATCH (a:Account {id: $id}) SET a += $changes"
        self.db.driver.execute_query(text, id=number, changes=changes, database_=self.db.name)
        self.replay[number] |= changes

    def write_next(self):
        dice = random.Random(self.writes)  # an interrupted write is sent again
        self.write(dice.choice(self.accounts[:40]), {"plan" if dice.random() < 0.05 else "seen": self.writes})
        self.writes += 1

    def run(self):
        while not self.is_over:
            with contextlib.suppress(*INTERRUPTIONS):
                self.write_next()


def test_a_bad_job_beside_a_steady_writer_is_undone_while_the_leader_is_killed(tmp_path):
    with Cluster(tmp_path) as cluster, cluster.driver() as driver, ThreadPoolExecutor() as pool:
        db, accounts = Database(driver), range(120)
        db.run("CREATE CONSTRAINT FOR (c:Coupon) REQUIRE c.id IS UNIQUE")
        db.run("UNWIND $all AS i CREATE (:Account {id: i, plan: 'good'})-[:HAS]->(:Coupon {id: i})", all=list(accounts))
        job = {"after": db.last_commit(), "metadata": {"deploy": "v2"}}
        writer = SteadyWriter(db, accounts)

        def undo():
            with contextlib.suppress(*INTERRUPTIONS):
                return db.undo(job, "skip")

        def coupons():
            return db.value("MATCH (a:Account)-[:HAS]->(c:Coupon {id: a.id}) RETURN collect(c.id)")

        writing = pool.submit(writer.run)
        try:
            for number in accounts:
                mistake = "MATCH (a:Account {id: $id})-->(c) SET a.plan = 'bad' DETACH DELETE c"
                db.run(mistake, {"deploy": "v2", "account": number}, id=number)
            writer.write(100, {"plan": "chosen later"})
            # The undo has to wait for this transaction at a commit in the middle, so the leader dies during the undo.
            leader, session = cluster.leader(), db.session()
            session.begin_transaction().run("MERGE (:Coupon {id: 60})").consume()
            interrupted = pool.submit(undo)
            wait_for(lambda: len(coupons()) >= 20, "the undo has begun", 120)
            leader.kill()
            with contextlib.suppress(neo4j.exceptions.DriverError):
                session.close()
            assert interrupted.result() is None
            cluster.leader()
            late = neo4j.unit_of_work(metadata=job["metadata"])(lambda tx: tx.run("MERGE (:Late)").consume())
            with db.session() as session:
                session.execute_write(late)
            report = wait_for(undo, "the same call continues", 120)
        finally:
            writer.is_over = True
        writing.result()
        writer.write_next()  # the last write may have been interrupted

        history = db.run("CALL db.history()")
        left = {row["metadata"]["account"] for row in history if row["txId"] in report["skipped"]}
        assert 100 in left and all(writer.replay[number]["plan"] != "good" for number in left)
        assert db.value("MATCH (a:Account) WITH a ORDER BY a.id RETURN collect(properties(a))") == list(
            writer.replay.values()
        )
        assert sorted(coupons()) == [number for number in accounts if number not in left]
        undone = [row["undoneTxId"] for row in history if row["undoneTxId"]]
        assert report["commitsUndone"] < len(undone) == len(set(undone)) == len(accounts) - len(left)
        assert report["newerCommits"] == 1 == db.value("RETURN COUNT { (:Late) }")
