"""Idempotency keys (docs/develop/transactions.md). tests/drivers/test_exactly_once.py has the drivers' own
repetitions."""

import concurrent.futures
import contextlib
import itertools
import json
import threading
import time

import neo4j
import pytest
from backups import create, restored, tool
from bolt import BEGIN, COMMIT, DISCARD, PULL, RESET, ROLLBACK, RUN, Bolt, Failure
from harness import AUTH, Cluster, wait_for
from test_large import taken
from test_query_api import ask, code, login

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

KEY = "graft.idempotencyKey"
NUMBERS = itertools.count()
WORD = "secret word"
ORDER = "CREATE (o:Order {id: randomUUID()}) RETURN o.id"  # no two runs answer alike
ORDERS = "UNWIND range(1, $n) AS i CREATE (o:Order {id: randomUUID()}) RETURN o.id"
COUNT = "MATCH (o:Order) RETURN count(o)"
COMMITTED = "Neo.ClientError.Transaction.AlreadyCommitted"
both_ways = pytest.mark.parametrize("explicit", [False, True], ids=["auto-commit", "explicit"])


class Client(Bolt):
    """A connection to one database, which repeats nothing by itself."""

    def __init__(self, server, database="default", auth=AUTH, version=(5, 8), **extra):
        super().__init__(server.address, version, auth)
        self.database, self.extra = database, {"db": database, **extra}
        self.bookmark = None

    def keyed(self, key):
        return self.extra | {"tx_metadata": {KEY: key}}

    def plain(self, text, **parameters):
        return self.run(text, parameters, self.extra)[0]

    def once(self, key, text=ORDER, explicit=False, **parameters):
        """Rows and counters."""
        if explicit:
            return self.transaction(key, (text, parameters))[0]
        rows, summary = self.run(text, parameters, self.keyed(key))
        self.bookmark = summary["bookmark"]
        return rows, summary.get("stats", {})

    def transaction(self, key, *statements):
        self.ask(BEGIN, self.keyed(key))
        answers = [self.run(text, parameters) for text, parameters in statements]
        self.bookmark = self.ask(COMMIT)["bookmark"]
        return [(rows, summary.get("stats", {})) for rows, summary in answers]

    def pull(self, count):
        self.send(PULL, {"n": count})
        return self.answer()[0]

    def orders(self):
        return self.plain(COUNT)[0][0]

    @contextlib.contextmanager
    def refused(self, status, words=""):
        with pytest.raises(Failure) as failure:
            yield
        assert str(failure.value).endswith(status) and words in failure.value.metadata["message"], (
            failure.value.metadata
        )
        self.ask(RESET)


def administer(cluster, *commands):
    with Client(cluster.leader(), "system") as system:
        for command in commands:
            system.plain(command)
    cluster.wait_applied()


def equal_sums(cluster, database="default"):
    def sums(server):
        return json.loads(server.query("CALL db.bolt.getRaftStatus()", database=database)[0]["status"])["stateSums"]

    return wait_for(lambda: len(set(map(sums, cluster.alive()))) == 1, "equal state sums")


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("keys")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def leader(shared):
    return shared.leader()


@pytest.fixture
def client(shared, leader):
    """Uses a new database, whose state sums have to be equal on all members at the end."""
    name = f"shop{next(NUMBERS)}"
    with Client(leader, "system") as system:
        system.plain(f"CREATE DATABASE {name} WAIT")
    with Client(leader, name) as client:
        yield client
    equal_sums(shared, name)


@both_ways
def test_a_repetition_gets_the_first_answer_and_a_bookmark(shared, client, explicit):
    text = "CREATE (o:Order {id: randomUUID(), at: datetime()})-[r:OF]->(:Customer) RETURN o, r, rand()"
    first = client.once("k", text, explicit)
    assert first[1]["nodes-created"] == 2 and first[1]["relationships-created"] == 1
    bookmark = client.bookmark
    client.plain("MATCH (o:Order) SET o.id = 'changed since'")
    assert client.once("k", text, explicit) == first
    assert client.once("k", text, not explicit) == first
    assert int(client.bookmark.split(":")[-1]) >= int(bookmark.split(":")[-1])
    for follower in shared.followers():
        with Client(follower, client.database, mode="r", bookmarks=[client.bookmark]) as reader:
            assert reader.orders() == 1
    assert client.once("another", text, explicit)[0] != first[0] and client.orders() == 2


def test_several_statements(client):
    statements = [
        (COUNT, {}),
        (ORDERS, {"n": 3}),
        ("RETURN rand()", {}),
        ("MATCH (o:Order) WITH o LIMIT 1 DELETE o", {}),
        (COUNT, {}),
    ]
    first = client.transaction("k", *statements)
    assert (first[0][0], first[3][1]["nodes-deleted"], first[4][0]) == ([[0]], 1, [[2]])
    assert client.transaction("k", *statements) == first
    for other in (statements[:-1], statements + statements[:1], statements[::-1][1:], [statements[0], (ORDER, {})]):
        with client.refused(COMMITTED, "other statements"):
            client.transaction("k", *other)
    assert client.orders() == 2


@both_ways
def test_rows_that_are_fetched_in_parts_or_discarded(client, explicit):
    def attempt(key, *counts):
        if explicit:
            client.ask(BEGIN, client.keyed(key))
        client.ask(RUN, ORDERS, {"n": 10}, {} if explicit else client.keyed(key))
        rows = [row for count in counts for row in client.pull(count)]
        stats = client.ask(DISCARD, {"n": -1})["stats"] if -1 not in counts else None
        if explicit:
            client.ask(COMMIT)
        return rows, stats

    whole = attempt("whole", 3, 3, -1)
    assert len(whole[0]) == 10 and attempt("whole", 1, -1) == whole
    assert attempt("whole", 4)[0] == whole[0][:4]
    for key, counts in (("part", [2, 2]), ("none", [])):
        first = attempt(key, *counts)
        assert first[1]["nodes-created"] == 10 and attempt(key, *counts) == first
    assert client.orders() == 30


@both_ways
def test_a_write_that_changed_nothing_stays_so(client, explicit):
    ship = "MATCH (o:Order) SET o.shipped = true RETURN count(o)"
    first = client.once("k", ship, explicit)
    client.plain(ORDER)
    assert client.once("k", ship, explicit) == first and first[0] == [[0]]
    assert client.plain("MATCH (o:Order) RETURN o.shipped") == [[None]]


def test_a_transaction_that_chose_not_to_write_chooses_so_again(client):
    assert client.transaction("k", (COUNT, {}))[0][0] == [[0]]
    client.plain(ORDER)
    assert client.transaction("k", (COUNT, {}))[0][0] == [[0]]


@both_ways
def test_a_failure_or_rollback_leaves_the_key_free(client, explicit):
    share = "CREATE (o:Order {share: 1 / $n}) RETURN o.share"
    with client.refused("ArithmeticError"):
        client.once("k", share, explicit, n=0)
    client.ask(BEGIN, client.keyed("k"))
    client.run(ORDER)
    client.ask(ROLLBACK)
    assert client.once("k", share, explicit, n=1)[0] == [[1]] and client.orders() == 1


@both_ways
def test_other_statements_or_parameters_are_refused(client, explicit):
    text = "CREATE (o:Order) RETURN $a, $b"
    first = client.once("k", text, explicit, a=1, b={"x": [1, {"p": 1, "q": 2}], "y": "z"})
    assert client.once("k", text, explicit, b={"y": "z", "x": [1, {"q": 2, "p": 1}]}, a=1) == first
    for a, x in (
        (2, [1, {"p": 1, "q": 2}]),
        (1.0, [1, {"p": 1, "q": 2}]),
        (1, [1, {"p": 2, "q": 1}]),
        (1, [{"p": 1, "q": 2}, 1]),
    ):
        with client.refused(COMMITTED, "other statements or parameters"):
            client.once("k", text, explicit, a=a, b={"x": x, "y": "z"})
    client.once("literal", "CREATE (:Order {id: 1})", explicit)
    with client.refused(COMMITTED, "other statements or parameters"):
        client.once("literal", "CREATE (:Order {id: 2})", explicit)
    assert client.orders() == 2


@both_ways
def test_an_answer_that_is_too_long_is_not_kept(client, explicit):
    fits = client.once("fits", ORDERS, explicit, n=300)
    assert client.once("fits", ORDERS, explicit, n=300) == fits
    assert len(client.once("long", ORDERS, explicit, n=500)[0]) == 500
    with client.refused(COMMITTED, "16 KiB"):
        client.once("long", ORDERS, explicit, n=500)
    assert client.orders() == 800


def test_rows_are_not_given_to_another_bolt_version(leader, client):
    client.once("rows", "CREATE (o:Order) RETURN o")
    silent = client.once("no rows", "CREATE (:Order)")
    with Client(leader, client.database, version=(4, 4)) as old:
        with old.refused(COMMITTED, "another kind of client"):
            old.once("rows", "CREATE (o:Order) RETURN o")
        assert old.once("no rows", "CREATE (:Order)") == silent
    assert client.orders() == 2


@both_ways
def test_malformed_keys(leader, client, explicit):
    for key in ("", "x" * 257, "ü" * 129, 17, None, ["a"], b"a"):
        with Client(leader, client.database) as other, pytest.raises(Failure) as failure:
            other.once(key, ORDER, explicit)
        assert str(failure.value).startswith("Neo.ClientError") and KEY in failure.value.metadata["message"]
    keys = ("x" * 256, "ü" * 128, "a", "A", "a ", "a\0")
    first = [client.once(key, ORDER, explicit) for key in keys]
    assert [client.once(key, ORDER, explicit) for key in keys] == first and client.orders() == len(keys)


@both_ways
def test_statements_that_cannot_have_a_key(leader, client, explicit):
    for text in ("CREATE INDEX FOR (o:Order) ON (o.id)", "CALL db.dropDB()"):
        with client.refused("", "cannot have an idempotency key"):
            client.once("k", text, explicit)
    with client.refused("", "" if explicit else "cannot have an idempotency key"):
        client.once("k", "UNWIND [1, 2] AS i CALL (i) { CREATE (:Order) } IN TRANSACTIONS", explicit)
    with Client(leader, "system") as system:
        for text in ("CREATE ROLE keyed", "CREATE DATABASE keyed"):
            with system.refused("", "cannot have an idempotency key"):
                system.once("k", text, explicit)
    assert client.plain("SHOW INDEXES YIELD type WHERE type = 'RANGE'") == []
    client.once("k", f"EXPLAIN {ORDER}", explicit)
    client.once("k", ORDER, explicit)
    assert client.orders() == 1


@both_ways
def test_access_mode_read_ignores_the_key(leader, client, explicit):
    client.once("k")
    with Client(leader, client.database, mode="r") as reader:
        assert reader.once("k", COUNT, explicit)[0] == [[1]]
        client.plain(ORDER)
        assert reader.once("k", COUNT, explicit)[0] == [[2]]


def test_http(shared, leader, client):
    def post(server, body=None, path="", **headers):
        return ask(server, body, path, database=client.database, **headers)[::2]

    def transaction(server, **headers):
        _, begun = post(server, order, "/tx", **headers)
        path = f"/tx/{begun['transaction']['id']}"
        _, last = post(server, order, f"{path}/commit")
        assert last["bookmarks"]
        return begun["data"], last["data"], last["counters"]

    order, follower = {"statement": ORDER, "includeCounters": True}, shared.followers()[0]
    status, first = post(leader, order, Idempotency_Key="k")
    assert status == 202 and first["counters"]["nodesCreated"] == 1
    for _, again in (
        post(follower, order, Idempotency_Key="k"),
        post(leader, order, Idempotency_Key='"k"'),
        post(leader, order | {"txMetadata": {KEY: "k"}}),
    ):
        assert (again["data"], again["counters"]) == (first["data"], first["counters"]) and again["bookmarks"]
    assert transaction(leader, Idempotency_Key="tx") == transaction(follower, Idempotency_Key="tx")

    status, answer = post(leader, {"statement": "CREATE (:Order)"}, Idempotency_Key="k")
    assert (status, "Neo." + code(answer)) == (400, COMMITTED)
    for body, key in ((order, "x" * 257), (order, '""'), (order, b"\xff"), (order | {"txMetadata": {KEY: "a"}}, "b")):
        status, answer = post(leader, body, Idempotency_Key=key)
        assert (status, code(answer)) == (400, "ClientError.Request.Invalid"), key
    assert client.orders() == 3


def test_keys_follow_a_renamed_user(shared, leader, client):
    def create_payer():
        administer(shared, f"CREATE USER payer SET PASSWORD '{WORD}' CHANGE NOT REQUIRED", "GRANT ROLE admin TO payer")

    def pay(user, key="k", database=client.database):
        with Client(leader, database, (user, WORD)) as connection:
            answer = connection.once(key)
            assert connection.once(key, explicit=True) == answer
            return answer

    create_payer()
    first = pay("payer")
    [[moment]] = client.plain(f"SHOW DATABASE {client.database} YIELD lastCommittedTxn")
    later = pay("payer", "later")
    administer(shared, "RENAME USER payer TO renamed")
    assert pay("renamed") == first
    create_payer()
    second = pay("payer")
    assert second != first and pay("renamed") == first

    administer(shared, f"CREATE DATABASE earlier AS COPY OF {client.database} AT {moment}")
    assert pay("renamed", database="earlier") == first
    assert pay("renamed", "later", "earlier") != later
    assert pay("payer", database="earlier") not in (first, second)

    administer(shared, "DROP DATABASE earlier", "DROP USER payer")
    create_payer()
    assert pay("payer") not in (first, second)
    assert client.orders() == 4


def test_keys_are_per_user(shared, leader, client):
    name = client.database
    administer(
        shared,
        "CREATE ROLE clerk",
        f"GRANT ACCESS ON DATABASE {name} TO clerk",
        f"GRANT MATCH {{*}} ON GRAPH {name} TO clerk",
        f"GRANT WRITE ON GRAPH {name} TO clerk",
        *(f"CREATE USER {user} SET PASSWORD '{WORD}' CHANGE NOT REQUIRED" for user in ("ann", "an")),
        "GRANT ROLE clerk TO ann, an",
    )
    admins = client.once("k")
    with (
        Client(leader, name, ("ann", WORD)) as ann,
        Client(leader, name, ("an", WORD)) as an,
        Client(shared.followers()[0], name, imp_user="ann") as for_ann,
    ):
        anns = ann.once("k")
        assert len({str(answer) for answer in (admins, anns, an.once("k"), an.once("nk"))}) == 4
        assert ann.once("k") == for_ann.once("k") == for_ann.once("k", explicit=True) == anns
        assert client.once("k") == admins
        administer(shared, f"DENY ACCESS ON DATABASE {name} TO clerk")
        for explicit in (False, True):
            with ann.refused("Forbidden"):
                ann.once("k", explicit=explicit)
    status, _, answer = ask(leader, {"statement": ORDER}, auth=login("ann", WORD), database=name, Idempotency_Key="k")
    assert status >= 400 and "data" not in answer
    assert client.orders() == 4


def test_keys_are_per_database(shared, leader, client):
    name, first = client.database, client.once("k")
    administer(
        shared, f"CREATE ALIAS to{name} FOR DATABASE {name}", f"CREATE DATABASE copy{name} AS COPY OF {name} WAIT"
    )
    with Client(leader, f"to{name}") as alias, Client(leader, f"copy{name}") as copy:
        assert alias.once("k") == first
        assert copy.once("k") == first and copy.orders() == 1
        used = copy.once("use", f"USE {name} {ORDER}")
        assert client.once("use", f"USE {name} {ORDER}", explicit=True) == used and client.orders() == 2
    client.plain("CALL db.dropDB()")
    assert client.once("k")[0] != first[0] and client.orders() == 1


def test_clients_that_race_with_one_key_get_one_answer(shared, client):
    keys, members = [f"k{number}" for number in range(15)], shared.alive() * 4
    together = threading.Barrier(len(members), timeout=60)

    def race(number):
        answers = []
        with Client(members[number], client.database) as racer:
            while len(answers) < len(keys):
                together.wait()
                for _ in range(20):
                    try:
                        answers.append(racer.once(keys[len(answers)], explicit=number % 2 == 0))
                        break
                    except Failure as failure:
                        assert str(failure).endswith("DeadlockDetected"), failure.metadata
                        racer.ask(RESET)
                else:
                    raise AssertionError("the loser of a race never gets the answer")
        return answers

    with concurrent.futures.ThreadPoolExecutor(len(members)) as pool:
        first, *others = pool.map(race, range(len(members)))
    assert all(answers == first for answers in others)
    assert sorted(client.plain("MATCH (o:Order) RETURN o.id")) == sorted(rows[0] for rows, _ in first)


def test_the_loser_of_a_race_is_told_to_try_again(leader, client):
    client.plain(ORDER)  # new names would be a conflict of their own
    client.ask(BEGIN, client.keyed("k"))
    client.run(COUNT.replace("Order", "Other"))
    with Client(leader, client.database) as winner:
        first = winner.transaction("k", (COUNT.replace("Order", "Other"), {}), (ORDER, {}))
    with client.refused("DeadlockDetected"):
        client.run(ORDER)
        client.ask(COMMIT)
    assert client.transaction("k", (COUNT.replace("Order", "Other"), {}), (ORDER, {})) == first
    assert client.orders() == 2


def test_the_official_driver_through_a_follower_and_with_routing(shared, client):
    query, answers = neo4j.Query(ORDER, metadata={KEY: "k"}), []
    for driver in (*(follower.driver() for follower in shared.followers()), shared.driver()):
        with driver, driver.session(database=client.database) as session:
            result = session.run(query)
            answers.append((result.values(), result.consume().counters.nodes_created))
            records, summary, _ = driver.execute_query(query, database_=client.database)
            answers.append(([record.values() for record in records], summary.counters.nodes_created))
            assert session.execute_read(lambda tx: tx.run(COUNT).value()) == [1]
            with pytest.raises(neo4j.exceptions.ClientError) as error:
                driver.execute_query(neo4j.Query("CREATE (:Order)", metadata={KEY: "k"}), database_=client.database)
            assert error.value.code == COMMITTED and not error.value.is_retryable()
    assert answers == [(client.plain("MATCH (o:Order) RETURN o.id"), 1)] * 6


@both_ways
def test_a_write_that_goes_in_parts(leader, client, explicit):
    large = "UNWIND range(1, 4000) AS i CREATE (o:Order {id: randomUUID(), text: $filling + i}) RETURN max(o.id)"
    before = taken(leader, "parts")

    def write(_):
        with Client(leader, client.database) as writer:
            for _ in range(5):
                try:
                    return writer.once("k", large, explicit, filling="x" * 1000)
                except Failure as failure:
                    assert str(failure).endswith("DeadlockDetected"), failure.metadata
                    writer.ask(RESET)
        raise AssertionError("the loser of a race never gets the answer")

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        first, second = pool.map(write, range(2))
    assert taken(leader, "parts") > before
    assert first == second == write(2) and first[1]["nodes-created"] == client.orders() == 4000


def test_the_window(shared, leader, client):
    option = f"ALTER DATABASE {client.database} SET OPTION idempotencyWindow"
    shown = f"SHOW DATABASE {client.database} YIELD options RETURN toString(options.idempotencyWindow)"
    with Client(leader, "system") as system, Client(leader) as elsewhere:
        system.plain(f"{option} '30d'")
        for wrong in ("'999ms'", "'31d'", "0", "-1", "3600", "'soon'", "''", "true", "'-PT5S'"):
            with system.refused("ArgumentError", "idempotencyWindow"):
                system.plain(f"{option} {wrong}")
        assert system.plain(shown) == [["PT720H"]]
        system.plain(f"{option} '1s'")
        kept, begun = elsewhere.once("window"), time.time()
        first = client.once("k")
        wait_for(lambda: client.once("k") != first, "the key is forgotten")
        assert time.time() - begun >= 0.999, "it was forgotten early"
        assert client.orders() == 2 and elsewhere.once("window") == kept
        system.plain(f"ALTER DATABASE {client.database} REMOVE OPTION idempotencyWindow")
        assert system.plain(shown) == [[None]]


def test_receipts_count_towards_the_size_and_are_not_evicted(shared, client):
    name, echo = client.database, "MERGE (:Order) RETURN $filling"
    administer(shared, f"ALTER DATABASE {name} SET OPTION maxSize '200KB'")
    stored = []
    with client.refused("DatabaseLimitReached", "is full"):
        for number in range(100):
            stored.append(client.once(f"k{number}", echo, filling="x" * 10_000))
    assert 5 <= len(stored) <= 20 and stored[0][1]["nodes-created"] == 1
    for explicit in (False, True):
        assert client.once("k0", echo, explicit, filling="x" * 10_000) == stored[0]
    assert client.once("room", "MATCH (o:Order) DELETE o")[1]["nodes-deleted"] == 1

    def has_room():
        with contextlib.suppress(Failure):
            return client.once("later", echo, filling="x" * 10_000)

    administer(shared, f"ALTER DATABASE {name} SET OPTION idempotencyWindow '1s'")
    wait_for(has_room, "receipts that have expired make room")


def test_an_undo_keeps_the_key_and_can_have_one(client):
    first = client.once("k")
    [[number, metadata]] = client.plain("CALL db.history() YIELD txId, metadata RETURN txId, metadata")
    assert metadata == {KEY: "k"}
    undone = client.once("undo", "CALL db.undo($number)", number=number)
    assert undone[1]["nodes-deleted"] == 1
    assert client.once("undo", "CALL db.undo($number)", number=number) == undone
    assert client.once("k") == first and client.orders() == 0


@pytest.mark.heavy
def test_failover_and_restart(cluster):
    def answers():
        with cluster.driver(initial_retry_delay=0.1) as driver:
            queries = [neo4j.Query(ORDER, metadata={KEY: f"k{number}"}) for number in range(5)]
            given = [driver.execute_query(query).records for query in queries]
            assert driver.execute_query(COUNT).records[0][0] == 5
        return given

    first, old = answers(), cluster.leader()
    old.kill()
    assert answers() == first
    old.start().wait_serving()
    for end in (type(old).kill, type(old).stop):  # from the log, and from a checkpoint
        for server in cluster.alive():
            end(server)
        cluster.start().wait_serving()
        assert answers() == first
    assert equal_sums(cluster)


def test_backup_and_restore(standalone, tmp_path):
    def answers(server, database="default"):
        with Client(server, database) as client:
            return [client.once(key) for key in ("in the pages", "in the log")], client.orders()

    repository = tmp_path / "backups"
    with Client(standalone) as client:
        client.once("in the pages")
        create(standalone, repository, "--archive")
        client.once("in the log")
        bookmark = client.bookmark
        client.once("later")
    create(standalone, repository, "--archive")
    first, _ = answers(standalone)
    assert restored(repository, "--at", bookmark, read=answers) == (first, 2)
    tool("restore", repository, "--database", "default", "--as", "again", "--uri", standalone.bolt_uri)
    assert answers(standalone, "again") == (first, 3)
