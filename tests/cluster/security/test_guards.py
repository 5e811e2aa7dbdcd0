"""Every procedure and function, in every position of a statement, under every guard, in both kinds of transaction.

The calls are made from SHOW PROCEDURES and SHOW FUNCTIONS, so a new one needs no line here. Most are refused, or fail
for their arguments. What counts: no answer holds what is hidden, the graph stays as it is, each change of a record is
in the audit log, and the server lives."""

import dataclasses
import itertools
import json
import re

import pytest
from bolt import BEGIN, COMMIT, FAILURE, PULL, RECORD, RESET, RUN, SUCCESS, Bolt, framed
from harness import AUTH, Server

SECRET = "Sesame"
PASSWORD = "a long password"
READ = "MATCH (n:Doc) RETURN n.t AS x"
WRITE = "MATCH (n:Doc) SET n.by = 1 RETURN n.t AS x"
# Runs under every guard but an expired password, and must lend that to nothing else.
EXEMPT = "CALL dbms.security.showCurrentUser() YIELD current_user"
EXEMPT_IF_EXPIRED = "UNWIND [] AS none CALL dbms.security.changePassword('a', 'b') WITH count(*) AS calls"


@dataclasses.dataclass
class Guard:
    commands: list
    database: str = "default"
    may_read: bool = False  # whether the graph is readable; a past state still hides later data
    hidden: str | None = SECRET  # a pattern that no answer may hold
    exempt: str = EXEMPT


DENIAL = ["CREATE ROLE outsider", "DENY ACCESS ON DATABASE `default` TO outsider", "GRANT ROLE outsider TO ann"]
GUARDS = {
    "denied": Guard(DENIAL),
    "denied, from system": Guard(DENIAL, "system"),
    "system": Guard([], "system"),
    "stopped": Guard(["STOP DATABASE `default`"]),
    "read-only": Guard(["ALTER DATABASE `default` SET ACCESS READ ONLY"], may_read=True, hidden=None),
    "expired password": Guard(["ALTER USER ann SET PASSWORD CHANGE REQUIRED"], exempt=EXEMPT_IF_EXPIRED),
    # The table of names only grows, so the past shares it with the present.
    "the past": Guard([], "default@1", may_read=True, hidden=f"{SECRET}(?!Label|Type|Key)"),
}

NUMBERS = itertools.count()
BY_TYPE = {"INTEGER": "0", "FLOAT": "0.0", "NUMBER": "0", "BOOLEAN": "false", "MAP": "{}", "LIST": "[]"}


def argument(name, type_, statement):
    """No member has the id 0 and no server the port 0, so nothing here reaches out of this one."""
    if not type_.startswith(("STRING", "ANY")):
        return BY_TYPE.get(re.match(r"[A-Z]*", type_)[0], "null")
    if re.search("statement|query|cypher", name, re.IGNORECASE):
        return f"'{statement}'"
    return "'Doc'" if "label" in name.lower() else f"'probe{next(NUMBERS)}'"


def invocation(row, statement):
    inputs = row["argumentDescription"]
    return f"{row['name']}({', '.join(argument(each['name'], each['type'], statement) for each in inputs)})"


def procedure_statements(row, guard):
    def call():
        outputs = row["returnDescription"]
        text = "CALL " + invocation(row, READ if row["mode"] == "READ" else WRITE)
        return f"{text} YIELD `{outputs[0]['name']}` AS x" if outputs else f"{text} WITH 1 AS x"

    runner = {"SCHEMA": "runSchema", "WRITE": "doIt"}.get(row["mode"], "run")
    yield "CALL " + invocation(row, READ if row["mode"] == "READ" else WRITE)
    yield f"{guard.exempt} {call()} RETURN x"
    yield f"{call()} WITH count(*) AS calls {WRITE if guard.may_read else READ}"
    yield f"{guard.exempt} CALL () {{ {call()} RETURN x }} RETURN x"
    yield f"SHOW TRANSACTIONS YIELD username RETURN COLLECT {{ {call()} RETURN x }} AS x"
    yield f"{guard.exempt} RETURN 1 AS x UNION {call()} RETURN x"
    yield f'{guard.exempt} CALL apoc.cypher.{runner}("{call()} RETURN x", {{}}) YIELD value RETURN value'


def function_statements(row, guard):
    call = invocation(row, READ)
    yield f"RETURN {call}"
    yield f"{guard.exempt} RETURN {call}"
    yield f"{guard.exempt} CALL () {{ RETURN {call} AS x }} RETURN x"
    yield f"SHOW TRANSACTIONS YIELD username RETURN COLLECT {{ RETURN {call} }} AS x"
    yield f"{guard.exempt} RETURN 1 AS x UNION RETURN {call} AS x"
    yield f'{guard.exempt} CALL apoc.cypher.run("RETURN {call}", {{}}) YIELD value RETURN value'


def statements(server, guard):
    for row in server.query(
        "SHOW PROCEDURES YIELD name, mode, argumentDescription, returnDescription", database="system"
    ):
        yield from procedure_statements(row, guard)
    # A function that takes an entity has it from a clause that reads the graph.
    for row in server.query("SHOW FUNCTIONS YIELD name, argumentDescription", database="system"):
        if not any(each["type"] in ("NODE", "RELATIONSHIP", "PATH") for each in row["argumentDescription"]):
            yield from function_statements(row, guard)


def replies(bolt, text, database, explicit):
    """All that the server says to one transaction."""
    where, pull = {"db": database}, framed(PULL, {"n": -1})
    if explicit:
        requests = [framed(BEGIN, where), framed(RUN, text, {}, {}), pull, framed(COMMIT)]
    else:
        requests = [framed(RUN, text, {}, where), pull]
    bolt.socket.sendall(b"".join(requests))
    messages = []
    for _ in requests:
        messages.append(bolt.receive())
        while messages[-1].tag == RECORD:
            messages.append(bolt.receive())
    if messages[-1].tag != SUCCESS:
        bolt.ask(RESET)
    return messages


def graph_sums(server):
    [row] = server.query("CALL db.bolt.getRaftStatus()", database="system")
    sums = dict(re.findall(r"(\w+)=(\w+)", json.loads(row["status"])["stateSums"]))
    assert "nodes" in sums and "history" in sums
    return {name: value for name, value in sums.items() if name not in ("system", "databases")}


def audited_numbers(server):
    texts = [entry.get("statement", "") for entry in server.audit_entries() if entry["result"] == "ok"]
    return {int(found[1]) for text in texts if (found := re.match(r"/\* (\d+) \*/", text))}


# Each call has at least six positions, so every fifth statement still covers each call in both kinds of transaction.
@pytest.mark.parametrize("stride", [5, pytest.param(1, marks=pytest.mark.slow)])
@pytest.mark.parametrize("name", GUARDS)
def test_nothing_passes_a_guard(tmp_path, name, stride):
    guard = GUARDS[name]
    with Server.standalone(tmp_path) as server:
        server.wait_serving()
        for text in [
            "CREATE (:Doc {t: 'public'})",
            f"CREATE (:Doc:{SECRET}Label {{t: '{SECRET}'}})-[:{SECRET}Type {{{SECRET}Key: 1}}]->()",
            f"CREATE INDEX {SECRET}Index FOR (n:Doc) ON (n.t)",
            f"CREATE USER ann SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
            "GRANT ROLE admin TO ann",
            *guard.commands,
        ]:
            server.write(text)
        if "@" in guard.database:  # an administrator may see today's statements, with the index's name
            server.write("CALL db.stats.clear('QUERIES')")
        before, changes, answered = graph_sums(server), {}, 0
        with Bolt(server.address, (5, 8), ("ann", PASSWORD)) as bolt:
            both = [(text, explicit) for explicit in (False, True) for text in statements(server, guard)]
            for number, (text, explicit) in enumerate(both[::stride]):
                messages = replies(bolt, f"/* {number} */ {text}", guard.database, explicit)
                said = repr(messages)
                assert not (guard.hidden and re.search(guard.hidden, said)), (text, explicit, said)
                assert "does not declare" not in said, (text, said)
                if not any(message.tag == FAILURE for message in messages):
                    answered += 1
                    if "system-updates" in said:
                        changes[number] = text
        assert len(both) > 5000
        assert graph_sums(server) == before
        assert not {changes[number] for number in changes.keys() - audited_numbers(server)}
        if name in ("denied", "expired password"):
            assert not changes
        else:
            assert answered > 500 / stride and len(changes) > 20 / stride  # the statements are not all malformed
        with Bolt(server.address, (5, 8), AUTH) as bolt:
            assert bolt.run("CALL db.ping()")[0] == [[True]]
