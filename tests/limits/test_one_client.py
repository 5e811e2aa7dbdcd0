"""One client never harms the others: any statement ends near its time limit and within its memory limit, and others are
answered meanwhile."""

import asyncio
import contextlib
import pathlib
import re
import resource
import socket
import threading

import neo4j
import pytest
from bolt import BEGIN, DISCARD, FAILURE, RESET, RUN, Bolt, Failure
from harness import AUTH, PROGRAM, Server, wait_for

SECONDS = 20  # an unstoppable statement takes minutes, a busy machine some seconds

# 60 small lists, or maps, in memory; 2^60 elements to traverse.
TREE = "reduce(s = [1], x IN range(1, $n) | [s, s])"
MAPS = "reduce(s = {a: 1}, x IN range(1, $n) | {a: s, b: s})"
TEXT = "reduce(s = 'ab', x IN range(1, toInteger($n / 2.9)) | s + s)"  # 2 MB
MARKS = (
    "'a' + reduce(s = '\\u0301\\u0327', x IN range(1, toInteger($n / 3.7)) | s + s)"  # one letter with 130,000 accents
)
LIST = "range(1, $n * 20000)"
VALUES = {"tree": TREE, "maps": MAPS, "text": TEXT, "marks": MARKS, "list": LIST}

OPERATORS = [
    "a = b",
    "a <> b",
    "a < b",
    "a <= b",
    "a IN [b]",
    "a IN b",
    "[a] = [b]",
    "a + b",
    "a CONTAINS b + 'c'",
    "a STARTS WITH b",
    "a ENDS WITH b",
    "a =~ '(.*a)*b.*c'",
    "a =~ b",
    "a IS :: LIST<LIST<LIST<ANY>>>",
    "a IS NORMALIZED",
    "a IS NFD NORMALIZED",
    "CASE a WHEN b THEN 1 END",
    "a[0] = b[0]",
    "a[1..] = b[1..]",
    "[x IN a WHERE x = b]",
    "a {.*, c: b} = b",
    "all(x IN a WHERE x IN b)",
    "a",
    "[a, b]",
    "{a: a}",
    "replace(a, 'b', b + 'c')",
    "split(a, [b + 'c', 'b'])",
    "btrim(a, b)",
]
CLAUSES = [
    "RETURN DISTINCT a, b",
    "UNWIND [a, b] AS x RETURN x AS x ORDER BY x",
    "UNWIND [a, b] AS x RETURN count(DISTINCT x)",
    "UNWIND [a, b] AS x RETURN max(x) = min(x)",
    "UNWIND [a, b] AS x WITH x, count(*) AS c RETURN c",
    "UNWIND [a, b] AS x UNWIND [a, b] AS y WITH x, y WHERE x = y RETURN count(*)",
    "CREATE (:Never {a: a})",
    "MERGE (n:Never {a: a}) RETURN n",
    "MATCH (n) WHERE n.a = a RETURN n",
    "MATCH (n {a: a}) RETURN n",
    "UNWIND [a, b] AS x RETURN percentileCont(x, 0.5)",
    "MATCH (n) SET n = a",
]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("one"), query_memory_mb=64) as s:
        yield s.wait_serving()


@contextlib.contextmanager
def others_are_answered(server):
    """RETURN 1 from another client, again and again."""
    over, failures = threading.Event(), []

    def ask():
        try:
            with Bolt(server.address, (5, 8), AUTH) as bolt:
                bolt.socket.settimeout(SECONDS)
                while not over.wait(0.005):
                    assert bolt.run("RETURN 1")[0] == [[1]]
        except Exception as error:
            failures.append(error)

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    assert not failures, failures


NOT_UNDERSTOOD = re.compile("Invalid input|Invalid call|Unknown function|not defined|no procedure|on its own")


def ends(bolt, statement):
    """Runs a statement with limits of 100 ms and 64 MiB; TimeoutError if it continues. It may be answered, reach a
    limit, or have its values refused. Returns False if their types were refused before it ran. First as a short
    statement, which runs where others wait."""
    for size in [1] * 5 + [60]:
        mode = "w" if re.search("CREATE|MERGE|SET|CALL", statement) else "r"
        bolt.send(RUN, statement, {"n": size}, {"tx_timeout": 100, "mode": mode})
        bolt.send(DISCARD, {"n": -1})
        for failure in [reply.fields[0] for reply in (bolt.receive(), bolt.receive()) if reply.tag == FAILURE]:
            bolt.ask(RESET)
            code, message = failure["neo4j_code"], failure["message"]
            disabled = code.endswith("ChangeDataCapture.Disabled")  # a DatabaseError in Neo4j too
            assert code.startswith("Neo.ClientError.") or disabled, (statement, code, message)
            if code.endswith(("SyntaxError", "ProcedureNotFound")):
                assert not NOT_UNDERSTOOD.search(message), (statement, message)
                if message.startswith("Type mismatch"):
                    return False
    return True


def run_all(bolt, statements):
    never_run = []
    for statement in statements:
        print(statement, flush=True)
        if not ends(bolt, statement):
            never_run.append(statement)
    assert never_run == []


def functions(server):
    with server.driver() as driver:
        rows = driver.execute_query("SHOW FUNCTIONS YIELD name, signature, aggregating").records
    return [
        (
            r["name"],
            re.findall(
                r"(\w+)(?: = [^:]*)? :: ([^,)]+(?:<[^>]*>)?)", r["signature"].rsplit(")", 1)[0].split("(", 1)[1]
            ),
        )
        for r in rows
    ]


# Their arguments are not all expressions.
OWN_SYNTAX = {"all", "any", "none", "single", "reduce", "allReduce", "exists", "property_exists", "normalize", "trim"}
OWN_SYNTAX |= {"shortestPath", "allShortestPaths", "vector", "vector_distance", "vector_norm"}
TYPE_OF_VALUE = {"tree": "LIST", "maps": "MAP", "text": "STRING", "marks": "STRING", "list": "LIST"}
SMALL = {"INTEGER": "3", "FLOAT": "3.0", "STRING": "'a'", "BOOLEAN": "false", "LIST": "[]", "MAP": "{}"}


def calls(server):
    """Each function with values that are large in different ways, in each place where their type is allowed."""
    for name, arguments in functions(server):
        types = [re.sub("<.*", "", type_).replace("NOT NULL", "").replace("|", " ").split() for _, type_ in arguments]
        for kind, value in VALUES.items():
            fits = [TYPE_OF_VALUE[kind] in allowed or "ANY" in allowed for allowed in types]
            if name not in OWN_SYNTAX and fits and fits[0]:
                rest = ["b" if fit else SMALL.get(allowed[0], "null") for fit, allowed in zip(fits[1:], types[1:])]
                yield f"WITH {value} AS a, {value} AS b RETURN {name}({', '.join(['a', *rest])}) AS x"


@pytest.mark.slow
def test_functions_end(server):
    statements = list(calls(server))
    assert len(statements) > 60
    with others_are_answered(server), Bolt(server.address, (5, 8), AUTH) as bolt:
        bolt.socket.settimeout(SECONDS)
        run_all(bolt, statements)


NAMES = "[i IN range(1, $n * $n * 10) | 'n' + i]"
# By type: a small argument, then large ones.
ARGUMENTS = {
    "STRING": ["'a'", TEXT],
    "LIST<NODE>": ["[node]", f"[i IN {LIST} | node]"],
    "LIST": ["['a']", TREE, NAMES],
    "MAP": ["{a: 1}", MAPS, f"{{labels: {NAMES}}}"],
    "ANY": ["'a'", TREE, TEXT, NAMES],
    "INTEGER": ["1", "toInteger(2 ^ $n)"],
    "FLOAT": ["1.0"],
    "BOOLEAN": ["false"],
    "NODE": ["node"],
}


def procedure_calls(server):
    """Each procedure with one large argument at a time, except those that are meant to wait or to change members."""
    for row in server.query("SHOW PROCEDURES YIELD name, signature"):
        if row["name"].startswith(("db.bolt.", "db.await", "apoc.util.sleep")):
            continue
        inputs, _, outputs = row["signature"].partition(") :: (")
        choices = [
            next((values for prefix, values in ARGUMENTS.items() if type_.startswith(prefix)), ["null"])
            for type_ in re.findall(r":: (\S+)", inputs)
        ]
        for i, values in enumerate(choices):
            for large in values[1:]:
                given = ", ".join(large if j == i else other[0] for j, other in enumerate(choices))
                call = f"CALL {row['name']}({given})"
                if "node" in given:
                    yields = f"YIELD {outputs.split()[0]} AS x" if outputs else ""
                    call = f"CREATE (node) WITH node {call} {yields} RETURN 1"
                yield call


@pytest.mark.slow
def test_procedures_end(tmp_path):
    with (
        Server.standalone(tmp_path, query_memory_mb=64) as server,
        others_are_answered(server.wait_serving()),
        Bolt(server.address, (5, 8), AUTH) as bolt,
    ):
        bolt.socket.settimeout(SECONDS)
        statements = list(procedure_calls(server))
        assert len(statements) > 100
        run_all(bolt, statements)


# The statement, and a part of its error.
REFUSED = {
    "passwords": ("CREATE USER a SET PASSWORD " + "'' " * 80_000, "Invalid input"),
    "dots": ("RETURN password" + ".a()" * 200_000 + ")", "Invalid input"),
    "cut character": ("RETURN 'password' “ ", "Invalid input '“'"),
    "cut token": ("RETURN 1 '" + "€" * 100 + "'", "Invalid input"),
    "cut comment": ("RETURN 1 // it's\n AS password ?", "not closed"),
    "tokens": ("RETURN " + "," * 2_000_000, "as parameters"),
    "tokens and password": ("RETURN 'password'" + "+1" * 600_000, "as parameters"),
    "message": (f"RETURN apoc.util.validatePredicate(true, '%s%s', ['{'€' * 10_000}', 1])", "€..."),
    "classes": ("RETURN 'a' =~ '" + r"\\pL" * 2000 + "'", "Unicode classes"),
}


@pytest.mark.parametrize("kind", REFUSED)
def test_hostile_texts_get_a_short_error(standalone, kind):
    statement, error = REFUSED[kind]
    with Bolt(standalone.address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as failure:
        bolt.socket.settimeout(SECONDS)
        bolt.run(statement)
    message = failure.value.metadata["message"]
    assert error in message and len(message) < 10_000


@pytest.mark.parametrize(
    "statement",
    [
        "CREATE (n) WITH n CALL apoc.refactor.mergeNodes([n], {properties: $rules}) YIELD node RETURN 1",
        "UNWIND range(1, 5000) AS i CALL dbms.security.createUser('u' + i, 'secret') RETURN count(*)",
    ],
)
def test_costly_procedures_keep_the_time_limit(server, statement):
    rules = {rf"\pL{{200}}{i}": "discard" for i in range(1000)}
    with Bolt(server.address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as failure:
        bolt.socket.settimeout(SECONDS)
        bolt.run(statement, {"rules": rules}, {"tx_timeout": 100})
    assert "TimedOut" in failure.value.metadata["neo4j_code"]


def test_many_nodes_are_combined(server):
    with Bolt(server.address, (5, 8), AUTH) as bolt:
        bolt.socket.settimeout(SECONDS)
        rows, _ = bolt.run(
            "UNWIND range(1, 30000) AS i CREATE (n {i: i}) WITH collect(n) AS nodes "
            "CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine'}) YIELD node RETURN size(node.i)"
        )
    assert rows == [[30000]]


@pytest.mark.heavy
def test_operators_and_clauses_end(server):
    with others_are_answered(server), Bolt(server.address, (5, 8), AUTH) as bolt:
        bolt.socket.settimeout(SECONDS)
        for end in [f"RETURN {operator} AS x" for operator in OPERATORS] + CLAUSES:
            print(end, flush=True)
            ran = [ends(bolt, f"WITH {value} AS a, {value} AS b {end}") for value in VALUES.values()]
            assert any(ran), f"no value has a type for {end}"


def test_an_answer_that_has_no_end_is_counted_while_it_is_encoded(server):
    with Bolt(server.address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as failure:
        bolt.socket.settimeout(60)
        bolt.run(f"RETURN {TREE} AS x".replace("$n", "60"))
    assert failure.value.metadata["neo4j_code"] == "Neo.ClientError.General.TransactionOutOfMemoryError"


@pytest.mark.parametrize(
    ("doublings", "pattern"), [(19, "(.*a){1000}b"), (6, "(?=a)(a*)*b"), (20, "(?:(?=.*+$).)*b"), (17, r"(a*)\\1*\\1b")]
)
def test_hard_regular_expressions_keep_the_time_limit(server, doublings, pattern):
    statement = f"WITH reduce(s = 'a', x IN range(1, {doublings}) | s + s) AS t RETURN t =~ '{pattern}' AS x"
    with others_are_answered(server), contextlib.ExitStack() as stack:
        bolts = [stack.enter_context(Bolt(server.address, (5, 8), AUTH)) for _ in range(16)]
        for bolt in bolts:
            bolt.socket.settimeout(60)
            bolt.send(RUN, statement, {}, {"tx_timeout": 1000})
        for bolt in bolts:
            assert (
                bolt.receive().fields[0]["neo4j_code"]
                == "Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration"
            )


# ---- logins ----


def test_one_typo_does_not_keep_out_right_passwords(tmp_path):
    def mistype(uri):
        with neo4j.GraphDatabase.driver(uri, auth=(AUTH[0], "oops")) as driver:
            try:
                driver.verify_connectivity()
            except neo4j.exceptions.AuthError:
                return True

    async def log_in(uri):
        async with neo4j.AsyncGraphDatabase.driver(uri, auth=AUTH) as driver:
            await asyncio.gather(*(driver.execute_query("RETURN 1") for _ in range(30)))

    with Server.standalone(tmp_path) as server:
        wait_for(lambda: mistype(server.bolt_uri), "a wrong password is refused")
        asyncio.run(log_in(server.bolt_uri))


# ---- connections ----


def test_connections_that_say_nothing_leave_room_for_files(tmp_path):
    """With 256 descriptors a server still logs in clients, commits and writes checkpoints despite 400 idle
    connections."""
    program = tmp_path / "few_files"
    program.write_text(f'#!/bin/sh\nulimit -n 256\nexec {PROGRAM} "$@"\n')
    program.chmod(0o755)
    server = Server.standalone(tmp_path / "server")
    server.program = program
    resource.setrlimit(
        resource.RLIMIT_NOFILE,
        (min(4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]), resource.getrlimit(resource.RLIMIT_NOFILE)[1]),
    )
    with server, contextlib.ExitStack() as stack:
        server.wait_serving()
        for _ in range(400):
            stack.enter_context(socket.create_connection(server.address, timeout=SECONDS))
        with server.driver() as driver:
            wait_for(
                lambda: driver.execute_query("CREATE (n:Made) RETURN count(n) AS c").records[0]["c"] == 1, "a write"
            )
        assert server.stop() == 0  # with a checkpoint


# ---- memory ----


def test_a_machine_without_memory_ends_statements_and_not_the_server(tmp_path):
    greedy = "UNWIND range(1, 1000000000) AS x WITH collect(toString(x)) AS l RETURN size(l)"
    with (
        Server.standalone(tmp_path, query_memory_mb=100000, total_query_memory_mb=200000) as server,
        others_are_answered(server.wait_serving()),
        server.driver() as driver,
    ):
        used = (
            int(re.search(r"VmData:\s+(\d+)", pathlib.Path(f"/proc/{server.process.pid}/status").read_text())[1]) << 10
        )
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (used + (256 << 20),) * 2)
        with contextlib.ExitStack() as stack:
            bolts = [stack.enter_context(Bolt(server.address, (5, 8), AUTH)) for _ in range(6)]
            for bolt in bolts:
                bolt.socket.settimeout(SECONDS * 3)
                bolt.send(RUN, greedy, {}, {})
            for i in range(50):
                driver.execute_query("CREATE (:Kept {i: $i, text: $text})", i=i, text="x" * 100000)
            for bolt in bolts:
                assert bolt.receive().fields[0]["neo4j_code"] == "Neo.TransientError.General.MemoryPoolOutOfMemoryError"
        assert driver.execute_query("MATCH (n:Kept) RETURN count(n) AS c").records[0]["c"] == 50


def test_idle_transactions_give_memory_back_to_who_needs_it(tmp_path):
    with (
        Server.standalone(tmp_path, query_memory_mb=48, total_query_memory_mb=50, temp_limit_mb=0) as server,
        server.wait_serving().driver() as driver,
        driver.session() as session,
    ):
        idle = session.begin_transaction()
        idle.run(
            "UNWIND range(1, 160000) AS i CREATE (:Idle {i: i, t: 'a text of some length, which takes some room'})"
        ).consume()
        held = driver.execute_query(
            "SHOW TRANSACTIONS YIELD currentQuery, estimatedUsedHeapMemory AS bytes "
            "WHERE currentQuery STARTS WITH 'UNWIND' RETURN bytes"
        ).records
        assert held[0]["bytes"] > 25 << 20, held
        wait_for(
            lambda: (
                driver.execute_query("UNWIND range(1, 1400000) AS x WITH collect(x) AS l RETURN size(l) AS s").records[
                    0
                ]["s"]
                == 1400000
            ),
            "others have the memory",
        )
        with pytest.raises(neo4j.exceptions.TransientError):
            idle.run("RETURN 1").consume()


def test_decoded_parameters_count_as_query_memory(tmp_path):
    with (
        Server.standalone(tmp_path, query_memory_mb=8, total_query_memory_mb=8) as server,
        server.wait_serving().driver() as driver,
        driver.session() as session,
    ):
        for count in (200_000, 300_000):  # a byte each; decoded on the io role, and on a worker
            with pytest.raises(neo4j.exceptions.TransientError, match="total_query_memory_mb"):
                session.run("RETURN size($p)", p=[[]] * count).consume()
        with session.begin_transaction() as transaction:
            for _ in range(4):  # each gives its memory back
                assert transaction.run("RETURN size($p)", p=[[]] * 50_000).single()[0] == 50_000


@pytest.mark.parametrize("holder", ["result", "result in a transaction", "history"])
@pytest.mark.sanitized
def test_idle_clients_give_the_memory_of_their_parameters_back(tmp_path, holder):
    with (
        Server.standalone(tmp_path, query_memory_mb=16, total_query_memory_mb=16) as server,
        server.wait_serving().driver() as driver,
        driver.session(fetch_size=1) as session,
    ):
        idle = session if holder == "result" else session.begin_transaction()
        result = idle.run("UNWIND [1, 2, 3] AS i RETURN i", p="x" * (3 << 20 if holder == "history" else 5 << 20))
        if holder == "history":
            result.consume()
        wait_for(lambda: driver.execute_query("RETURN 1", p=[[]] * 215_000), "others have the memory")
        with pytest.raises(neo4j.exceptions.TransientError):
            list(idle.run("RETURN 1") if holder == "history" else result)


# Each level is read twice, or stands for two copies of the next. The shape, and a part of its error.
DOUBLING = {
    "(1 < @ < 2)": "too complex",
    "CASE @ WHEN 1, 2 THEN 1 END": "too complex",
    "CASE @ WHEN > 1 THEN 1 WHEN < 0 THEN 2 END": "too complex",
    "[x IN @, 1]": "Type mismatch",
    "(1 < COUNT { RETURN @ AS y } < 2)": "too complex",
    "[(x {a: @}), 1]": "Type mismatch",
}


@pytest.mark.parametrize("shape", DOUBLING)
def test_nesting_does_not_take_exponential_time_to_plan(server, shape):
    expression = "x"
    for _ in range(60):
        expression = shape.replace("@", expression)
    with Bolt(server.address, (5, 8), AUTH) as bolt, pytest.raises(Failure, match="SyntaxError") as failure:
        bolt.run(f"WITH rand() AS x RETURN {expression} AS y", extra={"tx_timeout": SECONDS * 1000})
    assert DOUBLING[shape] in failure.value.metadata["message"]


def many(text, n, separator=" "):
    return separator.join(text.replace("#", str(i)) for i in range(n))


VARIABLES = "WITH " + many("rand() AS a#", 60_000, ",")
# Each would take minutes to plan, and some of them gigabytes.
WIDE = {
    "chain": "MATCH (a)" + many("-->(n#)", 100_000) + " RETURN 1",
    "named paths": "MATCH " + many("p# = (a)-->(b)", 80_000, ",") + " RETURN 1",
    "quantified paths": "MATCH (a)" + many("((x#)-->(y#)){1,3}(z#)", 45_000) + " RETURN 1",
    "labels": "MATCH (n:" + many("L#", 400_000, "|") + ") RETURN 1",
    "hints": "MATCH " + many("(n#:L)", 60_000, ",") + many(" USING SCAN n#:L", 60_000) + " RETURN 1",
    "stars": VARIABLES + many(" WITH *", 100_000) + " RETURN 1",
    "subqueries": VARIABLES + " RETURN [" + many("EXISTS { MATCH (n) WHERE n.a = a# }", 40_000, ",") + "]",
    "order": "MATCH (n) RETURN " + many("n.a# AS a#", 80_000, ",") + " ORDER BY " + many("n.b#", 80_000, ","),
    "sort keys": "MATCH (n) RETURN n ORDER BY " + many("n.a#", 240_000, ","),
    "groups": "MATCH (n) RETURN " + many("n.k# AS k#, sum(n.a#) + n.k# AS a#", 45_000, ","),
    "union": " UNION ".join(["RETURN " + many("1 AS a#", 120_000, ",")] * 2),
}


@pytest.mark.parametrize("shape", WIDE)
@pytest.mark.sanitized
def test_planning_keeps_the_time_limit(standalone, shape):
    with Bolt(standalone.address, (5, 8), AUTH) as bolt, pytest.raises(Failure, match="TransactionTimedOut"):
        bolt.socket.settimeout(SECONDS)
        bolt.run(WIDE[shape], extra={"tx_timeout": 1500})


def test_planning_keeps_the_memory_limit(tmp_path):
    with Server.standalone(tmp_path, query_memory_mb=64) as server, pytest.raises(neo4j.exceptions.Neo4jError) as error:
        server.wait_serving().query("WITH " + many("rand() AS a#", 5000, ",") + many(" WITH *", 2000) + " RETURN 1")
    assert "Planning" in error.value.message and "query_memory_mb" in error.value.message


def test_planning_can_be_terminated(standalone):
    with Bolt(standalone.address, (5, 8), AUTH) as planner, Bolt(standalone.address, (5, 8), AUTH) as bolt:
        planner.send(RUN, WIDE["order"], {}, {})
        planning = (
            "SHOW TRANSACTIONS YIELD transactionId, estimatedUsedHeapMemory AS m WHERE m > 1e7 RETURN transactionId"
        )
        [[name]] = wait_for(lambda: bolt.run(planning)[0], "its memory is shown")
        bolt.run("TERMINATE TRANSACTIONS $name", {"name": name})
        with pytest.raises(Failure, match="Terminated"):
            planner.answer()


def test_plans_and_notifications_are_abbreviated(standalone):
    statement = "EXPLAIN WITH " + many("rand() AS a#", 5000, ",") + many(" UNWIND [1] AS u#", 100)
    with Bolt(standalone.address, (5, 8), AUTH) as bolt:
        summary = bolt.run(statement + f" MATCH (a {{x: '{'x' * 9_000_000}'}}), (b), (c) RETURN *")[1]
    assert summary["plan"]["children"] and "cartesian" in str(summary["statuses"])
    assert len(str(summary)) < 5_000_000


@pytest.mark.parametrize("pieces, error", [(0, "10000 open results"), (30, "total_query_memory_mb")])
def test_open_results_are_bounded(tmp_path, pieces, error):
    with Server.standalone(tmp_path, query_memory_mb=32, total_query_memory_mb=64) as server:
        with Bolt(server.wait_serving().address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as failure:
            bolt.ask(BEGIN, {"mode": "r"})
            for _ in range(10_001):
                bolt.ask(
                    RUN, "RETURN reduce(s = '', i IN range(1, $n) | s + $piece)", {"n": pieces, "piece": "x" * 1000}, {}
                )
    assert error in failure.value.metadata["message"]


ENDLESS = "reduce(s = 0, x IN range(1, 30000) | s + reduce(t = 0, y IN range(1, 30000) | t + x * y % 7))"


@pytest.mark.parametrize(
    "count, endless, short",
    [
        (20, f"RETURN {ENDLESS}", "RETURN 77 AS never_planned_before"),
        (2, f"SHOW TRANSACTIONS YIELD database WHERE {ENDLESS} < 0", "SHOW TRANSACTIONS"),
    ],
    ids=["workers", "control"],
)
@pytest.mark.sanitized
def test_long_statements_do_not_take_every_thread(server, count, endless, short):
    with contextlib.ExitStack() as stack:
        *others, bolt = (stack.enter_context(Bolt(server.address, (5, 8), AUTH)) for _ in range(count + 1))
        for other in others:
            other.send(RUN, endless, {}, {"mode": "r"})
        wait_for(lambda: len(bolt.run("SHOW TRANSACTIONS")[0]) > count, "all have begun")
        assert bolt.run(short)[0]
        assert len(bolt.run("SHOW TRANSACTIONS")[0]) > count


def test_transaction_metadata_is_bounded(server):
    with Bolt(server.address, (5, 8), AUTH) as bolt:
        assert bolt.run("RETURN 1", extra={"tx_metadata": {"note": "x" * 500_000}})[0] == [[1]]
        with pytest.raises(Failure) as failure:
            bolt.run("RETURN 1", extra={"tx_metadata": {"note": "x" * 2_000_000}})
        assert "1 MiB" in failure.value.metadata["message"]
