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

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent, pytest.mark.races]

LOAD = "MATCH (a:Account {id: $id}) RETURN a.v"
SAVE = "MATCH (a:Account {id: $id}) SET a.v = $seen + 1"
TENANT = "MATCH (t:Tenant) RETURN t.v"
ADD = "MATCH (a:Account {id: $id}) SET a.v = a.v + 1 RETURN a.v"
TOO_LARGE_TO_REPEAT = [{"text": "x" * 100_000}] * 50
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


def test_readers_of_a_popular_node_stop_queueing_and_other_nodes_keep_their_intents(app):
    app.update(1)
    for _ in range(2):
        with app.begin() as first:
            value(first, LOAD, id=0)
            second = app.start_waiting(app.driver.execute_query, LOAD, id=0)
        second.result(60)
    assert [value(app.begin(), LOAD, id=0) for _ in range(5)] == [0] * 5
    assert app.waits() == 2
    assert_the_second_reader_waits(app, 2)


def test_one_statement_loads_a_shared_node_and_then_the_node_that_it_changes(app):
    def work(transaction, account):
        value(transaction, LOAD, id=0)
        add_one(transaction, account)

    with app.begin() as teacher:
        work(teacher, 1)
    for account in (2, 3):
        work(app.begin(), account)
    assert app.waits() == 0


def test_data_that_writers_contend_for_keeps_its_intent_through_a_burst_of_readers(app):
    app.update(0)
    assert_the_second_reader_waits(app, 1)
    with app.begin() as first:
        value(first, LOAD, id=1)
        readers = [app.start_waiting(app.driver.execute_query, LOAD, id=1) for _ in range(8)]
    for reader in readers:
        reader.result(60)
    assert_the_second_reader_waits(app, 1)


def assert_the_second_reader_waits(app, account, load=LOAD):
    with app.begin() as first:
        seen = value(first, load, id=account)
        second = app.start_waiting(app.update, account, load)
        value(first, SAVE, id=account, seen=seen)
    assert second.result(60) == seen + 1


def test_a_lesson_outlasts_mere_readers_and_the_names_of_variables(app):
    app.update(0)
    for account in [*range(20)] * 3:
        app.driver.execute_query(LOAD, id=account)
    assert_the_second_reader_waits(app, 1, "MATCH (n_17:Account {id: $id}) RETURN n_17.v")


def test_clients_that_find_a_key_neither_wait_for_each_other_nor_unlearn_the_miss(app):
    find, create = LOAD_AND_SAVE["missing key"]
    app.update(0, find, create)
    for key in range(1, 4):
        with app.begin() as creator:
            assert value(creator, find, id=key) == 0
            finders = [app.start_waiting(value, app.begin(), find, id=key) for _ in range(10)]
            value(creator, create, id=key)
        assert [finder.result(60) for finder in finders] == [1] * 10
    assert app.waits() == 30


def test_a_waiting_transaction_keeps_its_data_and_a_deadlock_fails_only_the_younger(app):
    older, younger = app.begin(), app.begin()
    assert value(older, ADD, id=1) == value(younger, ADD, id=2) == 1
    victim = app.start_waiting(value, younger, ADD, id=1)
    third = app.start_waiting(auto, app.driver, ADD, id=2)
    seen = value(older, ADD, id=2)
    older.commit()
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        victim.result(60)
    assert {seen, *third.result(60)} == {1, 2}  # a single statement that has run on a worker comes first


@pytest.mark.parametrize("first", [TENANT, LOAD])
def test_a_report_that_begins_like_a_write_holds_only_its_intents(app, first):
    for account in range(5):
        with app.begin() as transaction:
            value(transaction, first, id=account)
            add_one(transaction, account)
    report = app.begin()
    value(report, first, id=19)
    assert value(report, "MATCH (a:Account) RETURN sum(a.v)") == 5
    app.update(7)
    assert app.waits() == 0


def fail_in_a_deadlock(app, account):
    older, younger = app.begin(), app.begin()
    add_one(older, account)
    add_one(younger, account + 2)
    victim = app.start_waiting(add_one, younger, account)
    add_one(older, account + 2)
    older.commit()
    victim.result(60)


def fail_in_a_long_transaction(app, account):
    with app.begin() as transaction:
        value(transaction, LOAD, id=account, padding=TOO_LARGE_TO_REPEAT)
        value(transaction, f"MATCH (a:Account {{id: 5}}) RETURN a.v, a.key{account}")
        auto(app.driver, ADD, id=5)
        add_one(transaction, account)


@pytest.mark.parametrize("fail", [fail_in_a_deadlock, fail_in_a_long_transaction])
def test_failures_do_not_make_transactions_on_other_data_take_turns(app, fail):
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


def test_a_retry_holds_its_reads_and_wins_against_an_earlier_first_attempt(app):
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"), app.begin() as failed:
        value(failed, TENANT)
        auto(app.driver, "MATCH (t:Tenant) SET t.v = 1")
        value(failed, ADD, id=1)
    first_attempt, retry = app.begin(), app.begin()
    value(first_attempt, TENANT)
    value(first_attempt, ADD, id=2)
    value(retry, TENANT)
    update = app.start_waiting(auto, app.driver, "MATCH (t:Tenant) SET t.v = 2")
    value(retry, ADD, id=1)
    victim = app.start_waiting(value, first_attempt, ADD, id=1)
    value(retry, ADD, id=2)
    retry.commit()
    update.result(60)
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        victim.result(60)


def test_a_long_transaction_moves_to_newer_versions_with_all_its_work(app):
    auto(app.driver, "CREATE CONSTRAINT FOR (d:Doc) REQUIRE d.title IS NOT NULL")
    with app.begin() as long:
        unread = long.run("UNWIND range(1, 1500) AS x RETURN x")
        value(long, "MATCH (a:Account {id: 9}) SET a.v = a.v + 1")
        with app.begin() as other:  # a single statement would wait for `long` whenever it exceeds its time on the lane
            value(other, "MATCH (a:Account {id: 9}) SET a.v = a.v + 1")
        told = value(long, "CREATE (d:Doc) RETURN elementId(d)", padding=TOO_LARGE_TO_REPEAT)
        for account in range(3):
            auto(app.driver, ADD, id=account)
            result = long.run("MATCH (d:Doc) CREATE (d)-[:HAS]->(:Chunk) WITH d " + ADD, id=account)
            assert result.value() == [2] and result.consume().counters.nodes_created == 1
        value(long, "MATCH (d:Doc) SET d.title = 'late'")
        assert unread.value() == list(range(1, 1501))
    assert auto(app.driver, "MATCH (d:Doc)-->(:Chunk) RETURN elementId(d)") == [told] * 3
    assert auto(app.driver, LOAD, id=9) == [2]
    assert app.waits() == 0


@pytest.mark.parametrize("padding", [None, TOO_LARGE_TO_REPEAT], ids=["short", "long"])
def test_rows_that_are_fetched_later_are_validated_too(app, padding):
    app.update(0)
    late = "UNWIND range(1, 5000) AS x MATCH (a:Account {id: x / 4999}) RETURN a.v"
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"), app.begin() as transaction:
        unread = transaction.run(late, padding=padding)
        auto(app.driver, ADD, id=1)
        assert value(transaction, LOAD, id=1) == unread.value()[-1] == 0
        value(transaction, "CREATE (:Visitor)")


def test_a_report_that_began_like_a_retry_gives_up_its_reads(app):
    total = "MATCH (a:Account) RETURN sum(a.v)"
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"), app.begin() as loser:
        value(loser, total)
        auto(app.driver, ADD, id=1)
        value(loser, "CREATE (:Visitor)")
    with app.begin() as other_report, app.begin() as report:
        value(other_report, total.replace("sum", "max"))
        value(report, total)
        writer = app.start_waiting(auto, app.driver, ADD, id=1)
        value(report, TENANT)
        assert writer.result(20) == [2]


def test_single_statements_and_transactions_share_popular_data(app):
    def add(i):
        with app.driver.session() as session:
            return session.execute_write(add_one, i % 3) if i % 2 else value(session, ADD, id=i % 3)

    list(app.pool.map(add, range(120)))
    assert auto(app.driver, "MATCH (a:Account) RETURN sum(a.v)") == [120]


def test_a_large_result_streams_after_a_write(app):
    transaction = app.begin()
    value(transaction, "CREATE (:Visitor)")
    fails_at_its_end = "UNWIND range(9000, 0, -1) AS i RETURN 9000 / i, $text"
    assert next(iter(transaction.run(fails_at_its_end, text="x" * 1000)))[0] == 1


def test_a_store_does_not_depend_on_the_value_that_it_replaces(app):
    with app.begin() as long:
        value(long, SAVE, id=1, seen=4, padding=TOO_LARGE_TO_REPEAT)
        auto(app.driver, SAVE, id=1, seen=4)
        auto(app.driver, ADD, id=2)
        assert value(long, LOAD, id=2) == 1
    assert auto(app.driver, LOAD, id=1) == [5] and app.waits() == 0


def test_nested_parameters_count_towards_the_statements_that_are_kept(app):
    def outlast_a_harmless_change(padding):
        with app.begin() as transaction:
            value(transaction, TENANT + " >= 0", padding=padding)
            auto(app.driver, "MATCH (t:Tenant) SET t.v = t.v + 1")
            value(transaction, ADD, id=1)

    outlast_a_harmless_change(TOO_LARGE_TO_REPEAT[:10])
    with pytest.raises(neo4j.exceptions.TransientError, match="DeadlockDetected"):
        outlast_a_harmless_change(TOO_LARGE_TO_REPEAT)


def test_a_long_statement_commits_beside_the_writers_of_its_triggers_counter(app):
    count = "MATCH (t:Tenant) SET t.v = t.v + size($createdNodes)"
    auto(app.driver, "CALL apoc.trigger.add('count', $count, {phase: 'before'})", count=count)
    with app.begin() as long:
        value(long, "CREATE (:Doc), (:Doc)", padding=TOO_LARGE_TO_REPEAT)
        auto(app.driver, "CREATE (:Visitor)")
    assert auto(app.driver, TENANT) == [3]


def test_a_waiting_update_does_not_stop_the_other_readers_of_its_node(app):
    with app.begin() as long:
        value(long, TENANT)
        add_one(long, 0)
        update = app.start_waiting(auto, app.driver, "MATCH (t:Tenant) SET t.v = 2")
        for account in range(1, 4):
            with app.begin() as short:
                value(short, TENANT)
                add_one(short, account)
    update.result(60)
    assert app.waits() == 1


LOCKS = ["CALL apoc.lock.nodes([t])", "SET t._lock = true", "SET t._lock = true REMOVE t._lock", "SET t.v = t.v"]


@pytest.mark.parametrize("lock", LOCKS)
def test_an_application_that_locks_needs_no_retry(app, lock):
    def change_two_children(seed):
        with app.driver.session() as session, session.begin_transaction() as transaction:
            value(transaction, "MATCH (t:Tenant) " + lock)
            for account in random.Random(seed).sample(range(4), 2):
                add_one(transaction, account)

    list(app.pool.map(change_two_children, range(40)))
    assert auto(app.driver, "MATCH (a:Account) RETURN sum(a.v)") == [80]


def test_a_check_behind_a_lock_sees_the_work_of_the_former_holder(app):
    lock, second = "MATCH (t:Tenant) " + LOCKS[0], app.begin()
    with app.begin() as first:
        value(first, lock)
        locked = app.start_waiting(value, second, lock)
        value(first, "MATCH (a:Account {id: 1}) SET a.id = 100")
    locked.result(60)
    value(second, "CREATE (:Account {id: 1})")
    with pytest.raises(neo4j.exceptions.ConstraintError):
        value(second, "CREATE (:Account {id: 100})")


def test_read_locks_stop_only_writers_and_need_a_right_to_write(app):
    lock = "MATCH (a:Account {id: 1}) CALL apoc.lock.read.nodes([a]) RETURN 1"
    auto(app.driver, "CREATE USER ada SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
    auto(app.driver, "GRANT ROLE reader TO ada")
    with app.server.driver(auth=("ada", "long enough")) as ada, ada.session() as session:
        value(session.begin_transaction(), lock)
        with app.begin() as first, app.begin() as second:
            assert value(first, lock) == value(second, lock) == 1
            writer = app.start_waiting(auto, app.driver, ADD, id=1)
        assert writer.result(60) == [1]
    assert app.waits() == 1


TWO_INDEXES = ["CREATE INDEX FOR (e:E) ON (e.group)", "CREATE INDEX FOR (e:E) ON (e.name)"]
DOCUMENTS = [
    "MATCH (a:Account {id: 1}) CREATE (a)-[:HAS]->(:Doc {id: $id})",
    "MATCH (:Account {id: 1})-[:HAS]->(d:Doc {id: $id}) RETURN d",
]
# The set-up, the number of earlier commits, and the statements.
OTHER_DATA = {
    "an unchanged key without an index": (
        ["UNWIND range(0, 9) AS id CREATE (:Cart {id: id})"],
        1,
        ["MATCH (c:Cart) WHERE c.id = $id SET c += {id: $id, total: 1}"],
    ),
    "a shared literal": (TWO_INDEXES, 1, ["MERGE (:E {group: 'g', name: $id})"]),
    "a shared parameter": (TWO_INDEXES, 10, ["MERGE (:E {group: $group, name: $id})"]),
    "a shared parent": (["CREATE CONSTRAINT FOR (d:Doc) REQUIRE d.id IS UNIQUE"], 1, DOCUMENTS),
}


@pytest.mark.parametrize("kind", OTHER_DATA)
def test_transactions_on_other_data_run_side_by_side(app, kind):
    set_up, commits, statements = OTHER_DATA[kind]
    for text in set_up:
        auto(app.driver, text)
    transactions = []
    for number in range(commits + 4):
        transactions.append(app.begin())
        for text in statements:
            value(transactions[-1], text, id=number, group="g")
        if number < commits:
            transactions.pop().commit()
    for transaction in transactions:
        transaction.commit()
    assert app.waits() == 0


@pytest.mark.parametrize(("order", "taken", "behind", "ahead"), [("ASC", 1, 9, 0), ("DESC", 3, 0, 9)])
def test_a_scan_that_stops_early_holds_only_the_part_that_it_has_read(app, order, taken, behind, ahead):
    auto(app.driver, "UNWIND range(1, 3) AS id CREATE (:Key {id: id, number: id})")
    take = f"MATCH (k:Key) WHERE k.id IS NOT NULL WITH k ORDER BY k.id {order} LIMIT 1 SET k.id = null RETURN k.number"
    with app.begin() as worker:
        assert value(worker, take) == taken
        with app.begin() as producer:
            value(producer, "CREATE (:Key {id: $id})", id=behind)
        urgent = app.start_waiting(auto, app.driver, "CREATE (:Key {id: $id})", id=ahead)
    urgent.result(60)
    assert app.waits() == 1


def test_transfers_in_any_order_all_commit(app):
    def transfer(seed):
        accounts = random.Random(seed).sample(range(8), 2)

        def work(transaction):
            value(transaction, "MATCH (t:Tenant) RETURN t")
            for account, seen in [(account, value(transaction, LOAD, id=account)) for account in accounts]:
                value(transaction, SAVE, id=account, seen=seen)

        with app.driver.session() as session:
            session.execute_write(work)

    list(app.pool.map(transfer, range(200)))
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
