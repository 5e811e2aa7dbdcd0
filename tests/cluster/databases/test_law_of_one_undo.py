"""The law of one undo: every form of undo gives the same answer where it crosses later writes, triggers, expiry and a
full history. GRAFT_UNDO_SEED and GRAFT_UNDO_ROUNDS choose the rounds."""

import os
import random
import re

import pytest
from harness import AUTH, Server, wait_for
from undoing import Database

FIRST_SEED = int(os.environ.get("GRAFT_UNDO_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + max(int(os.environ.get("GRAFT_UNDO_ROUNDS", "25")) // 12, 1))
FORMS = {
    "commit": "CALL db.undo({tx}{options})",
    "statement": "CALL db.undo.statement({tx}{options})",
    "selection": "CALL db.undo.commits({{txIds: [{tx}]}}{options})",
}
BILL = "UNWIND $createdNodes AS n WITH n WHERE n:Order CREATE (:Bill {order: n.id})"
each_form = pytest.mark.parametrize("form", FORMS)
each_seed = pytest.mark.parametrize("seed", SEEDS)


@pytest.fixture(scope="module")
def driver():
    with Server.standalone() as server, server.wait_serving().driver() as connected:
        yield connected


def undo(form, tx, options=""):
    return FORMS[form].format(tx=tx, options=options and f", {options}")


def in_one_batch(db, match, change):
    """Returns a txId that every form can undo."""
    db.run(f"{match} CALL (n) {{ {change} }} IN TRANSACTIONS")
    return db.last_statement()


def count(db, label):
    return db.value(f"RETURN COUNT {{ (:{label}) }}")


def await_triggers(db):
    """The trigger takes the commits in order, so it has seen all earlier ones when it has billed this order."""
    number = -db.last_commit()
    db.run("CREATE (:Order {id: $id})", id=number)
    wait_for(lambda: db.value("RETURN EXISTS { (:Bill {order: $id}) }", id=number), "the trigger has caught up")
    db.run("MATCH (n) WHERE n.id = $id OR n.order = $id DELETE n", id=number)


@each_form
@each_seed
def test_a_later_change_is_a_conflict_even_if_the_value_has_come_back(driver, form, seed):
    dice, db = random.Random(seed), Database(driver)
    db.run("CREATE (:Item {price: 10})")
    mistake = in_one_batch(db, "MATCH (n:Item)", "SET n.price = 5")
    later = []
    for price in [*dice.sample(range(6, 10), dice.randint(1, 3)), 5]:
        db.run("MATCH (n:Item) SET n.price = $price", price=price)
        later.append(db.last_commit())
    assert f"commit {later[-1]} has" in db.refusal(undo(form, mistake))
    for tx in reversed(later):
        db.run(undo(dice.choice(["commit", "selection"]), tx))
    db.run("MATCH (n:Item) SET n.price = 5")  # the value that is there already
    db.run(undo(form, mistake))
    assert db.value("MATCH (n:Item) RETURN n.price") == 10
    assert db.value("CALL db.history() YIELD undoneTxId RETURN collect(undoneTxId)") == [mistake, *later]
    db.run("CALL db.undo($tx)", tx=db.last_commit())
    db.run(undo(dice.choice(list(FORMS)), mistake))
    assert db.value("MATCH (n:Item) RETURN n.price") == 10


@each_form
@each_seed
@pytest.mark.parametrize("choice", ["fire", "skip"])
def test_the_caller_chooses_whether_a_trigger_fires(driver, form, seed, choice):
    orders, db = random.Random(seed).randint(1, 50), Database(driver)
    db.run("CALL apoc.trigger.add('bill', $bill, {phase: 'after'})", bill=BILL)
    db.run("UNWIND range(1, $n) AS i CREATE (:Order {id: i})", n=orders)
    mistake = in_one_batch(db, "MATCH (n:Order)", "DELETE n")
    await_triggers(db)
    calls = dict(
        zip(["fire", "skip"], re.findall(r"^CALL .*", db.refusal(undo(form, mistake)), re.MULTILINE), strict=True)
    )
    assert count(db, "Order") == 0
    db.run(calls[choice])
    await_triggers(db)
    assert (count(db, "Order"), count(db, "Bill")) == (orders, 2 * orders if choice == "fire" else orders)
    skipped = db.value(
        "CALL db.history() YIELD undoneTxId, triggersSkipped WHERE undoneTxId > 0 RETURN triggersSkipped"
    )
    assert skipped == (choice == "skip")


@each_form
def test_a_trigger_that_only_reads_needs_no_choice(driver, form):
    db = Database(driver)
    db.run("CALL apoc.trigger.add('look', 'RETURN size($createdNodes)', {phase: 'after'})")
    db.run(undo(form, in_one_batch(db, "UNWIND [1] AS n", "CREATE (:Order)")))
    assert count(db, "Order") == 0


@each_form
def test_only_a_user_who_may_stop_a_trigger_can_skip_it(driver, form):
    db = Database(driver)
    for command in (
        f"CREATE OR REPLACE USER clerk SET PASSWORD '{AUTH[1]}' CHANGE NOT REQUIRED",
        "CREATE OR REPLACE ROLE clerks",
        f"GRANT READ HISTORY ON DATABASE {db.name} TO clerks",
        "GRANT ROLE editor, clerks TO clerk",
    ):
        driver.execute_query(command, database_="system")
    db.run("CREATE (:Order {id: 1})")
    db.run("CALL apoc.trigger.add('bill', $bill, {phase: 'after'})", bill=BILL)
    mistake = in_one_batch(db, "MATCH (n:Order)", "DELETE n")
    assert "may stop a trigger" in db.refusal(undo(form, mistake, "{afterTriggers: 'skip'}"), user="clerk")
    db.run(undo(form, mistake, "{afterTriggers: 'fire'}"), user="clerk")
    wait_for(lambda: count(db, "Bill") == 1, "the trigger has fired")


@pytest.mark.parametrize("form", ["commit", "selection"])
def test_expired_data_comes_back_only_while_expiry_is_paused(driver, form):
    db = Database(driver)
    db.run("CREATE INDEX FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: 0}")
    db.run("UNWIND range(1, 5) AS i CREATE (:TTL {ttl: timestamp() - 1000})")
    created = db.last_commit()
    wait_for(lambda: count(db, "TTL") == 0, "the nodes have expired")
    expiry = db.last_commit()
    db.run("CREATE (:Mistake)")
    assert db.undo({"after": created})["expiries"] == [expiry] and count(db, "Mistake") == 0
    pause = re.search(r"ALTER DATABASE .*'PAUSED'", db.refusal(undo(form, expiry)))[0]
    driver.execute_query(pause, database_="system")
    assert db.run(undo(form, expiry))[0]["nodesRestored"] == count(db, "TTL") == 5


@each_seed
def test_an_interrupted_undo_keeps_the_history_that_it_needs(driver, seed):
    db = Database(driver, options="OPTIONS {history: {size: '1MB'}}")
    db.run("CREATE CONSTRAINT FOR (n:Item) REQUIRE n.code IS UNIQUE")
    db.run("UNWIND range(1, 1000) AS i CREATE (:Item {id: i, code: i, text: apoc.text.random(800)})")
    before = db.content()
    db.run(
        "MATCH (n:Item) WITH n ORDER BY n.id CALL (n) { SET n.code = -n.id, n.text = apoc.text.random(800) } "
        "IN TRANSACTIONS OF 10 ROWS"
    )
    statement = db.last_statement()
    db.run("CREATE (:Item {code: $code})", code=random.Random(seed).randint(100, 400))
    assert "same call again" in db.refusal(undo("statement", statement))
    for _ in range(50):
        db.run("MERGE (n:Noise) SET n.text = apoc.text.random(80000)")
    db.run("MATCH (n) WHERE n.id IS NULL DELETE n")
    db.run(undo("statement", statement))
    assert db.content() == before


@each_seed
def test_a_later_call_finishes_a_commit_that_was_split(driver, seed):
    dice, db = random.Random(seed), Database(driver)
    db.run("UNWIND range(1, 6) AS i CREATE (:Item {id: i, price: 10, stock: 1})")
    before = db.content()
    db.run("MATCH (n:Item) SET n.price = 0, n.stock = 0")
    selection, blocking = {"txIds": [db.last_commit()]}, []
    for number in dice.sample(range(1, 7), dice.randint(1, 3)):
        db.run("MATCH (n:Item {id: $id}) SET n.price = 7", id=number)
        blocking.append(db.last_commit())
    for tx in blocking:
        assert db.undo(selection, "split")["split"] == selection["txIds"]
        db.run("CALL db.undo($tx)", tx=tx)
    assert db.undo(selection)["commitsUndone"] == 1 and db.content() == before
    assert db.undo(selection)["commitsUndone"] == 0


@each_seed
@pytest.mark.parametrize("choice", ["fire", "skip"])
def test_a_count_is_right_after_the_undo_of_everything_since_a_commit(driver, seed, choice):
    orders, db = random.Random(seed).randint(1, 20), Database(driver)
    db.run("CREATE (:Count {n: 0})")
    counting = "MATCH (c:Count) SET c.n = c.n + size($createdNodes) - size($deletedNodes)"
    db.run("CALL apoc.trigger.add('count', $counting, {phase: 'after'})", counting=counting)
    start = db.last_commit()
    for _ in range(orders):
        db.run("CREATE (:Order)")
    wait_for(lambda: db.value("MATCH (c:Count) RETURN c.n") == orders, "the trigger has caught up")
    call, selection = "CALL db.undo.commits($selection, {afterTriggers: $choice})", {"after": start}
    if choice == "fire":
        assert "twice" in db.refusal(call, selection=selection, choice=choice)
        selection["user"] = AUTH[0]
    db.run(call, selection=selection, choice=choice)
    db.run("UNWIND range(1, 100) AS i CREATE (:Order)")
    wait_for(lambda: db.value("MATCH (c:Count) RETURN c.n") == count(db, "Order") == 100, "the count is right")


def test_an_undo_brings_back_nothing_that_the_job_had_created(driver):
    db = Database(driver)
    db.run("CREATE (:Item {price: 10})")
    before, start = db.content(), db.last_commit()
    db.run("MATCH (n:Item) SET n.price = 5 CREATE (:Scratch)", {"job": 1})
    db.run("MATCH (n:Scratch) DELETE n", {"job": 1})
    db.run(undo("commit", start + 1))
    db.undo({"after": start, "metadata": {"job": 1}})
    assert db.content() == before


@pytest.mark.parametrize("beside", ["", "CREATE (:Note)"])
def test_a_selection_may_include_a_commit_and_its_undo(driver, beside):
    db = Database(driver)
    db.run("CREATE (:Item {price: 10, stock: 1})")
    before, start = db.content(), db.last_commit()
    db.run("MATCH (n:Item) SET n.price = 5")
    db.run("MATCH (n:Item) SET n.stock = 0")
    db.run(f"{undo('commit', start + 1)} YIELD nodesReverted {beside} RETURN 1")
    assert db.undo({"after": start})["commitsUndone"] == (3 if beside else 1)
    assert db.content() == before


def test_a_split_commit_is_pending_again_when_one_of_its_undos_is_undone(driver):
    db = Database(driver)
    db.run("CREATE (:Item {price: 10, stock: 1})")
    before = db.content()
    db.run("MATCH (n:Item) SET n.price = 5, n.stock = 0")
    mistake = db.last_commit()
    db.run("MATCH (n:Item) SET n.stock = 7")
    db.undo({"txIds": [mistake]}, "split")
    db.run(undo("commit", mistake + 1))
    db.undo({"txIds": [mistake]})
    db.run(undo("commit", mistake + 2))
    assert db.value("MATCH (n:Item) RETURN n.price") == 5
    db.undo({"txIds": [mistake]})
    assert db.content() == before


@pytest.mark.parametrize("ending", ["skipped for good", "finished by the same call", "finished by db.undo"])
def test_an_undo_that_has_ended_lets_the_history_go(driver, ending):
    db = Database(driver, options="OPTIONS {history: {size: '100KB'}}")
    db.run("CREATE CONSTRAINT FOR (n:Item) REQUIRE n.code IS UNIQUE")
    db.run("CREATE (:Item {code: 1}), (:Item {code: 2})")
    first = db.last_commit() + 1
    for code in 1, 2:
        db.run("MATCH (n:Item {code: $code}) DELETE n", code=code)
    db.run("CREATE (:Item {code: 1})")
    selection = {"txIds": [first, first + 1]}
    if ending == "skipped for good":
        assert db.undo(selection, "skip")["skipped"] == [first]
    else:
        assert "same call again" in db.refusal("CALL db.undo.commits($selection)", selection=selection)
        db.run(undo("selection", first + 2))
        if ending == "finished by db.undo":
            db.run(undo("commit", first))
        db.undo(selection)
    for _ in range(20):
        db.run("MERGE (n:Noise) SET n.text = apoc.text.random(50000)")
    assert db.value("CALL db.history.window()") > first
