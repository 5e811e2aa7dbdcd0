"""Implements the steps of a TCK scenario. The server needs `test_procedures`, and its graph is emptied."""

import json
import re
import socket

from bolt import PULL, RESET, RUN, Bolt, Failure, framed
from notation import Node, canonical, from_bolt, parse

# The status that stands for each of the kit's types of error. Its details, such as UndefinedVariable, have no
# counterpart in Bolt.
STATUSES = {
    "SyntaxError": "Statement.SyntaxError",
    "SemanticError": "Statement.SemanticError",
    "TypeError": "Statement.TypeError",
    "ArgumentError": "Statement.ArgumentError",
    "ParameterMissing": "Statement.ParameterMissing",
    "EntityNotFound": "Statement.EntityNotFound",
    "ProcedureError": "Procedure.ProcedureNotFound",
    "ConstraintVerificationFailed": "Schema.ConstraintValidationFailed",
}

# Where the kit expects the first, Graft gives the second, like Neo4j 5: it checks the types of literal arguments
# before it runs a statement, and needs no parameters to plan one.
DEVIATIONS = {
    ("ArgumentError", "runtime", "InvalidArgumentType"): ("SyntaxError", "compile time"),
    ("ParameterMissing", "compile time", "MissingParameter"): ("ParameterMissing", "runtime"),
}

STEPS = []


class Mismatch(Exception):
    """The server's behaviour differs from the scenario."""


def step(pattern):
    """Registers a method for the steps that match. It gets the step and the pattern's groups."""

    def register(method):
        STEPS.append((re.compile(pattern), method))
        return method

    return register


def defines_procedure(scenario):
    return any(step.text.startswith("there exists a procedure") for step in scenario.steps)


def connect(address, auth):
    connection = socket.create_connection(address, timeout=60)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return Bolt(connection, (5, 4), auth)


def require_equal(what, found, expected):
    if found != expected:
        raise Mismatch(f"{what}: expected {expected}, found {found}")


class ScenarioRun:
    def __init__(self, bolt, graphs):
        self.bolt, self.graphs = bolt, graphs
        self.parameters = {}
        self.query = None
        self.columns, self.rows = None, None
        self.failure = None  # of the query, until a step has expected it
        self.side_effects = None

    def run(self, scenario):
        """Raises Mismatch, or ValueError for a scenario that cannot be understood."""
        try:
            for each in scenario.steps:
                for pattern, method in STEPS:
                    if found := pattern.fullmatch(each.text):
                        method(self, each, *found.groups())
                        break
                else:
                    raise ValueError(f"unknown step: {each.text}")
        except Failure as failure:
            self.failure = failure
        self.require_success()

    def require_success(self):
        if self.failure:
            raise Mismatch(f"unexpected {self.failure}: {self.failure.metadata['message']}")

    def execute(self, text, parameters=None):
        """Columns and rows."""
        self.bolt.socket.sendall(framed(RUN, text, parameters or {}, {}) + framed(PULL, {"n": -1}))
        columns = None
        try:
            columns = self.bolt.answer()[1]["fields"]
            return columns, from_bolt(self.bolt.answer()[0])
        except Failure:
            if columns is None:
                self.bolt.receive()  # PULL is ignored
            self.bolt.ask(RESET)
            raise

    def graph(self):
        """The sets whose differences are side effects. A label counts once, however many nodes have it."""
        state = {"nodes": set(), "relationships": set(), "labels": set(), "properties": set()}
        for (entity,) in self.execute("MATCH (e) RETURN e UNION ALL MATCH ()-[e]->() RETURN e")[1]:
            kind = "nodes" if isinstance(entity, Node) else "relationships"
            state[kind].add(entity.id)
            state["labels"].update(entity.labels if kind == "nodes" else ())
            state["properties"].update((kind, entity.id, k, canonical(v)) for k, v in entity.properties.items())
        return state

    @step("an empty graph|any graph")
    def empty_graph(self, _):
        self.execute("MATCH (n) DETACH DELETE n")

    @step(r"the (\S+) graph")
    def named_graph(self, _, name):
        self.empty_graph(None)
        for script in json.loads((self.graphs / name / f"{name}.json").read_text())["scripts"]:
            for statement in (self.graphs / name / f"{script}.cypher").read_text().split(";"):
                if statement.strip():
                    self.execute(statement)

    @step("having executed:")
    def having_executed(self, step):
        self.execute(step.block)

    @step("parameters are:")
    def set_parameters(self, step):
        self.parameters = {name: parse(value) for name, value in step.table}

    @step("there exists a procedure (.*?) ?:")
    def define_procedure(self, step, signature):
        columns, *rows = step.table or [[]]
        table = {"signature": signature, "columns": columns, "rows": [[parse(cell) for cell in row] for row in rows]}
        self.execute("CALL graft.test.registerProcedure($signature, $columns, $rows)", table)

    @step("executing query: ?(.*)")
    def execute_query(self, step, inline):
        self.require_success()
        self.query, before = inline or step.block, self.graph()
        try:
            self.columns, self.rows = self.execute(self.query, self.parameters)
        except Failure as failure:
            self.failure = failure
        after = self.graph()
        counts = {f"+{kind}": len(after[kind] - before[kind]) for kind in after}
        counts |= {f"-{kind}": len(before[kind] - after[kind]) for kind in after}
        self.side_effects = {kind: count for kind, count in counts.items() if count}

    @step("executing control query:")
    def execute_control_query(self, step):
        self.columns, self.rows = self.execute(step.block)

    @step("the result should be empty")
    def check_no_rows(self, _):
        self.require_success()
        require_equal("rows", self.rows, [])

    @step(r"the result should be(?:, in any order|(, in order))?( \(ignoring element order for lists\))?:")
    def check_rows(self, step, in_order, sort_lists):
        self.require_success()
        columns, *rows = step.table
        require_equal("columns", self.columns, columns)
        arrange = list if in_order else sorted
        found = arrange([canonical(value, sort_lists) for value in row] for row in self.rows)
        require_equal("rows", found, arrange([canonical(parse(cell), sort_lists) for cell in row] for row in rows))

    @step("no side effects|the side effects should be:")
    def check_side_effects(self, step):
        require_equal("side effects", self.side_effects, {kind: int(n) for kind, n in step.table if int(n)})

    @step(r"an? (\w+) should be raised at (compile time|runtime|any time): (\S+)")
    def check_error(self, _, kind, phase, detail):
        kind, phase = DEVIATIONS.get((kind, phase, detail), (kind, phase))
        failure, self.failure = self.failure, None
        expected = f"Neo.ClientError.{STATUSES.get(kind, kind)}"
        require_equal("error", failure and str(failure), expected)
        require_equal("side effects", self.side_effects, {})
        if phase == "any time":
            return
        try:
            self.execute(f"EXPLAIN {self.query}", self.parameters)
            found = "runtime"
        except Failure as early:
            require_equal("error of EXPLAIN", str(early), expected)
            found = "compile time"
        require_equal("time of the error", found, phase)
