"""A transaction waits only for the data that it uses, and needs no locking clause (docs/develop/transactions.md).

Reservations never lapse on these servers, so a needless wait would reach the transaction's timeout."""

import concurrent.futures
import contextlib
import random
import re

import neo4j
import pytest
from harness import Server, wait_for
from test_busy import auto, blocked, http

pytestmark = [pytest.mark.sanitized, pytest.mark.races]

LOAD = "MATCH (a:Account {id: $id}) RETURN a.v"
SAVE = "MATCH (a:Account {id: $id}) SET a.v = $seen + 1"
TENANT = "MATCH (t:Tenant) RETURN t.v"
# Each pair reads a number, and then makes that number greater by one.
LOAD_AND_SAVE = {
    "property": (LOAD, SAVE),
    "whole node beside a shared one": ("MATCH (a:Account {id: $id})-[:OF]->(t) RETURN a.v, a, t", SAVE),
    "relationship's property": (
        "MATCH (:Account {id: $id})-[r:OF]->() RETURN r.v",
        "MATCH (:Account {id: $id})-[r:OF]->() SET r.v = $seen + 1",
    ),
    "relationships": (
        "MATCH (:Account {id: $id})<-[:ON]-(b:Booking) WHERE b.day >= 0 RETURN count(b)",
        "MATCH (a:Account {id: $id}) CREATE (a)<-[:ON]-(:Booking {day: $seen})",
    ),
    "missing key": ("MATCH (k:Key {id: $id}) RETURN count(k)", "CREATE (:Key {id: $id})"),
    "range": ("MATCH (k:Key) WHERE $id <= k.id < $id + 1 RETURN count(k)", "CREATE (:Key {id: $id + 0.5})"),
}


class Application:
    def __init__(self, stack, server):
        self.stack, self.server = stack, stack.enter_context(server).wait_serving()
        self.driver = stack.enter_context(server.driver(initial_retry_delay=0.01, notifications_min_severity="OFF"))
        self.pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(32))
        auto(self.driver, "CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE")
        auto(self.driver, "CREATE INDEX FOR (k:Key) ON (k.id)")
        fill = (
            "CREATE (t:Tenant {v: 0}) FOREACH (i IN range(0, 19) | CREATE (:Account {id: i, v: 0})-[:OF {v: 0}]->(t))"
        )
        auto(self.driver, fill + " CREATE (:Visitor {v: 0})<-[:ON]-(:Booking {day: 0})")

    def begin(self):
        return self.stack.enter_context(self.driver.session()).begin_transaction(timeout=30)

    def update(self, account, load=LOAD, save=SAVE):
        with self.driver.session() as session, session.begin_transaction(timeout=30) as transaction:
            seen = value(transaction, load, id=account)
            transaction.run(save, id=account, seen=seen).consume()
            return seen

    def waits(self):
        return float(re.search(r"^graft_write_waits_total (\S+)", http(self.server, "/metrics"), re.MULTILINE)[1])

    def start_waiting(self, *call, **parameters):
        before = len(blocked(self.driver))
        future = self.pool.submit(*call, **parameters)
        wait_for(lambda: len(blocked(self.driver)) > before, "the transaction waits")
        return future


def value(transaction, text, **parameters):
    return next(iter(transaction.run(text, parameters).value()), None)


def add_one(transaction, account):
    value(transaction, SAVE, id=account, seen=value(transaction, LOAD, id=account))


@pytest.fixture
def app(tmp_path, request):
    with contextlib.ExitStack() as stack:
        yield Application(stack, Server.standalone(tmp_path, reservation_timeout_ms=getattr(request, "param", 600_000)))


@pytest.mark.parametrize("kind", LOAD_AND_SAVE)
def test_after_one_commit_only_the_second_reader_of_the_same_data_waits(app, kind):
    load, save = LOAD_AND_SAVE[kind]
    app.update(0, load, save)
    first = app.begin()
    assert value(first, load, id=1) == 0
    second = app.start_waiting(app.update, 1, load, save)
    for other in range(2, 6):
        assert app.update(other, load, save) == 0
    auto(app.driver, "MATCH (n:Visitor) SET n.v = n.v + 1")
    value(first, save, id=1, seen=0)
    first.commit()
    assert second.result(60) == 1
    assert app.waits() == 1


def test_a_conflict_is_reported_at_once_and_delays_nothing_else(app):
    loser = app.begin()
    value(loser, LOAD, id=1)
    app.update(1)
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        value(loser, SAVE, id=1, seen=0)
    retry = app.begin()
    assert value(retry, LOAD, id=1) == 1
    app.update(2)
    auto(app.driver, "MATCH (n:Visitor) SET n.v = n.v + 1")
    assert app.waits() == 0


def test_readers_of_a_popular_node_do_not_queue_although_their_statement_often_precedes_a_write(app):
    for account in range(1, 9):
        app.update(account)
        app.driver.execute_query(LOAD, id=0)
    assert [value(app.begin(), LOAD, id=0) for _ in range(5)] == [0] * 5
    assert app.waits() == 0


def test_a_waiting_transaction_keeps_its_data_and_a_deadlock_fails_only_the_younger(app):
    add = "MATCH (a:Account {id: $id}) SET a.v = a.v + 1 RETURN a.v"
    older, younger = app.begin(), app.begin()
    assert value(older, add, id=1) == value(younger, add, id=2) == 1
    victim = app.start_waiting(value, younger, add, id=1)
    third = app.start_waiting(auto, app.driver, add, id=2)
    assert value(older, add, id=2) == 1
    older.commit()
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        victim.result(60)
    assert third.result(60) == [2]


def test_a_report_that_begins_like_a_write_reserves_nothing(app):
    for account in range(5):
        with app.begin() as transaction:
            value(transaction, TENANT)
            add_one(transaction, account)
    report = app.begin()
    value(report, TENANT)
    assert value(report, "MATCH (a:Account) RETURN sum(a.v)") == 5
    app.update(7)
    assert app.waits() == 0


def fail_in_a_deadlock(app, _):
    older, younger = app.begin(), app.begin()
    add_one(older, 1)
    add_one(younger, 2)
    victim = app.start_waiting(add_one, younger, 1)
    add_one(older, 2)
    older.commit()
    victim.result(60)


def fail_with_an_open_result(app, account):
    with app.begin() as transaction:
        value(transaction, LOAD, id=account)
        transaction.run("UNWIND range(1, 1500) AS x RETURN x")
        auto(app.driver, SAVE, id=account + 2, seen=7)
        add_one(transaction, account + 2)


@pytest.mark.parametrize("fail", [fail_in_a_deadlock, fail_with_an_open_result])
def test_two_failures_do_not_make_transactions_on_other_data_take_turns(app, fail):
    app.update(0)
    for account in (1, 2):
        with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
            fail(app, account)
        app.update(9)
    before = app.waits()
    add_one(app.begin(), 14)
    app.update(15)
    assert app.waits() == before


@pytest.mark.parametrize("increment", ["a.v + 1", "1 + coalesce(a.v, 0)", "a.v - $minus"])
def test_increments_that_nobody_reads_do_not_wait(app, increment):
    text = f"MATCH (a:Account {{id: 0}}) SET a.v = {increment} CREATE (n:Visitor) RETURN elementId(n)"
    transactions = [app.begin() for _ in range(20)]
    told = [value(transaction, text, minus=-1) for transaction in transactions]
    assert app.waits() == 0
    for commit in [app.pool.submit(transaction.commit) for transaction in transactions]:
        commit.result(60)
    assert auto(app.driver, LOAD, id=0) == [20]
    assert sorted(auto(app.driver, "MATCH (n:Visitor) WHERE n.v IS NULL RETURN elementId(n)")) == sorted(told)


@pytest.mark.parametrize(
    ("first", "second", "result"),
    [
        ("WHERE a.v < 1 SET a.v = a.v + 1", "WHERE a.v < 1 SET a.v = a.v + 1", 1),
        ("SET a.v = a.v + 1 RETURN a", "SET a.v = a.v + 1", 2),
        ("SET a.v = a.v + a.v + 1", "SET a.v = a.v + 1", 2),
        ("SET a.v = a.v + 1", "REMOVE a.v", None),
        ("SET a.v = a.v - 1", "SET a.v = 'text'", "text"),
    ],
)
def test_an_increment_is_protected_from_writes_that_would_change_its_answer(app, first, second, result):
    holder = app.begin()
    value(holder, "MATCH (a:Account {id: 0}) " + first)
    waiter = app.start_waiting(auto, app.driver, "MATCH (a:Account {id: 0}) " + second)
    holder.commit()
    waiter.result(60)
    assert auto(app.driver, LOAD, id=0) == [result]


@pytest.mark.parametrize("app", [100], indirect=True)
def test_a_second_session_that_reads_inside_a_transaction_waits_only_once(app):
    for account in range(8):
        with app.begin() as outer:
            value(outer, LOAD, id=account)
            app.driver.execute_query(LOAD, id=account)
            value(outer, SAVE, id=account, seen=0)
    assert app.waits() == 1


def test_transfers_in_any_order_fail_at_most_twice(app):
    def transfer(seed):
        accounts, attempts = random.Random(seed).sample(range(8), 2), []

        def work(transaction):
            attempts.append(1)
            value(transaction, "MATCH (t:Tenant) RETURN t")
            for account, seen in [(account, value(transaction, LOAD, id=account)) for account in accounts]:
                value(transaction, SAVE, id=account, seen=seen)

        with app.driver.session() as session:
            session.execute_write(work)
        return len(attempts)

    assert max(app.pool.map(transfer, range(200))) <= 3
    assert auto(app.driver, "MATCH (a:Account) RETURN sum(a.v)") == [400]


def test_the_statistics_name_the_blocker_within_the_viewers_rights(app):
    auto(app.driver, "CREATE USER ada SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
    auto(app.driver, "GRANT ROLE editor TO ada")
    app.update(0)
    holder = app.begin()
    value(holder, LOAD, id=1)
    value(holder, "CREATE (:Visitor)")
    with app.server.driver(auth=("ada", "long enough")) as ada:
        waiter = app.start_waiting(auto, ada, SAVE, id=1, seen=5)
        holder.commit()
        waiter.result(60)
        waited = "CALL db.stats.statements() YIELD query, waitMs, blockedBy WHERE waitMs > 0 RETURN [query, blockedBy]"
        assert auto(app.driver, waited) == [[SAVE.replace("1", "?"), LOAD]]
        assert auto(ada, waited) == [[SAVE.replace("1", "?"), None]]
