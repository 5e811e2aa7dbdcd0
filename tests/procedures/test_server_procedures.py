"""Generated calls of the server's own procedures, which tests/generator cannot reach in its process."""

import contextlib
import random
import re

import neo4j.exceptions
from harness import Server

VALUES = {
    "STRING": ["''", "'default'", "'QUERIES'", "'a,\"b\\n1'", "'*:*'", "'default-transaction-0'", "'\\u0000é'"],
    "INTEGER": ["0", "1", "-1", "9223372036854775807", "-9223372036854775808"],
    "FLOAT": ["0.0", "-1.0", "0.0 / 0.0"],
    "BOOLEAN": ["true", "false"],
    "MAP": ["{}", "{a: [null]}", "{delimiter: '', verbose: -1}"],
    "LIST": ["[]", "[null]", "['a', 1]", "[{}]"],
}
# No server has the port 0, so no member is added and nothing is contacted.
FIXED = {"ip": "'127.0.0.1'", "bolt_port": "0", "bolt_raft_port": "0"}
CARS = "MATCH (p:Person) CALL (p) { MATCH (p)-[:OWNS]->(c) RETURN count(c) AS cars }"
POSITIONS = [
    "{call}",
    "{call}",
    "PROFILE {call}",
    "OPTIONAL {call}",
    "{bound} WHERE v IS NULL RETURN v",
    "{bound} WITH v LIMIT 1 {cars} RETURN sum(cars)",
    "EXPLAIN {cars} CALL (cars) {{ {bound} FINISH }} RETURN sum(cars)",
    "{bound} OPTIONAL MATCH (p:Person {{id: v}}) RETURN count(p)",
    "UNWIND [1, 2] AS i RETURN COUNT {{ {bound} RETURN v }}",
    "CALL apoc.cypher.doIt($call, {{}})",
]


def argument(description, draw):
    values = VALUES.get(re.match("[A-Z]*", description["type"])[0], ["1", "'a'", "apoc.util.compress('a')"])
    return FIXED.get(description["name"]) or draw.choice([*values, *values, "null"])


def statements(procedure):
    draw, outputs = random.Random(procedure["name"]), procedure["returnDescription"]
    for position in POSITIONS:
        arguments = ", ".join(argument(each, draw) for each in procedure["argumentDescription"])
        call = f"CALL {procedure['name']}({arguments})"
        bound = f"{call} YIELD `{draw.choice(outputs)['name']}` AS v" if outputs else f"{call} WITH 1 AS v"
        yield position.format(call=call, bound=bound, cars=CARS), call, draw.random() < 0.3


def test_every_call_is_answered_or_refused():
    with Server.standalone() as server, server.wait_serving().driver() as driver, driver.session() as session:
        procedures = session.run("SHOW PROCEDURES YIELD * WHERE NOT name =~ '(apoc|gds|algo)[.].*' RETURN *").data()
        session.run("CREATE DATABASE probe").consume()
        answered = 0
        for procedure in procedures:
            with driver.session(database="probe") as probe:
                if probe.run("MATCH (p:Person) RETURN count(p)").value() == [0]:
                    probe.run("UNWIND range(1, 1000) AS i CREATE (:Person {id: i})-[:OWNS]->(:Car)").consume()
                for text, call, explicit in statements(procedure):
                    try:
                        with probe.begin_transaction() if explicit else contextlib.nullcontext(probe) as runner:
                            runner.run(text, call=call).data()
                        answered += 1
                    except neo4j.exceptions.Neo4jError as error:
                        assert error.code != "Neo.DatabaseError.General.UnknownError", text
                    except neo4j.exceptions.DriverError as error:
                        raise AssertionError(f"the server was lost in: {text}") from error
        assert len(procedures) > 100 and answered > 2 * len(procedures)
