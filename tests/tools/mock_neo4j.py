"""A Bolt server on loopback that answers the statements of a copy as a Neo4j does."""

import contextlib
import pathlib
import socketserver
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "drivers"))
from bolt import FAILURE, HELLO, IGNORED, PULL, RECORD, RESET, ROUTE, RUN, SUCCESS, Reader, Structure, framed  # noqa: F401

PASSWORD = "of the source"


def rule(name, kind, keys, entity="NODE", settings=None, **more):
    """A row of SHOW INDEXES or SHOW CONSTRAINTS, for the label or type P."""
    row = {"name": name, "type": kind, "entityType": entity, "labelsOrTypes": ["P"], "properties": list(keys)}
    return {**row, "options": {"indexProvider": "unknown-9.0", "indexConfig": settings or {}}, **more}


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(ConnectionError):
            offers = self.rfile.read(20)
            major, minor = self.server.version
            fits = any(offers[i + 3] == major and 0 <= offers[i + 2] - minor <= offers[i + 1] for i in range(4, 20, 4))
            self.wfile.write(bytes([0, 0, minor, major]) if fits else bytes(4))
            while message := self.message():
                request = Reader(message).value()
                self.wfile.write(self.answer(request.tag, request.fields))

    def message(self):
        whole = b""
        while size := int.from_bytes(self.rfile.read(2), "big"):
            whole += self.rfile.read(size)
        return whole

    def answer(self, tag, fields):
        mock = self.server
        if tag == RUN:
            if "properties(" in fields[0] and fields[2].get("tx_timeout") != 0:  # as with db.transaction.timeout
                return framed(FAILURE, {"code": "Neo.ClientError.Transaction.TransactionTimedOut", "message": "late"})
            if fields[0].startswith("CALL apoc."):
                self.rows = None
                return framed(FAILURE, {"code": "Neo.ClientError.Procedure.ProcedureNotFound", "message": "no APOC"})
            mock.databases.add(fields[2].get("db"))
            columns, self.rows = mock.result(fields[0])
            return framed(SUCCESS, {"fields": columns})
        if tag == RESET:
            return framed(SUCCESS, {})
        if tag == PULL and self.rows is None:
            return framed(IGNORED)
        if tag == PULL:
            return b"".join(framed(RECORD, row) for row in self.rows) + framed(SUCCESS, {"bookmark": mock.bookmark})
        if tag == ROUTE:
            roles = {"ROUTE": mock, "WRITE": mock.writer}
            return framed(SUCCESS, {"rt": {"servers": [{"role": r, "addresses": [roles[r].address]} for r in roles]}})
        logs_in = (tag == HELLO) == (mock.version < (5, 1))
        if logs_in and (fields[0].get("principal"), fields[0].get("credentials")) != ("neo4j", PASSWORD):
            return framed(FAILURE, {"code": "Neo.ClientError.Security.Unauthorized", "message": "no"})
        patch = {"patch_bolt": ["utc"]} if mock.has_utc and "patch_bolt" in fields[0] else {}
        return framed(SUCCESS, {"server": "Neo4j/mock", **patch})


class MockNeo4j(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Session)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.version, self.has_utc, self.bookmark, self.writer = (5, 8), True, "1", self
        self.nodes = [[7, ["P"], {"a": 1}], [2**40, [], {}]]
        self.relationships = [[7, 2**40, "R", {"w": 0.5}]]
        self.indexes, self.constraints, self.databases = [], [], set()
        self.before_relationships = lambda: None
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def result(self, statement):
        if statement.removeprefix("CYPHER 25 ").startswith("SHOW"):
            rules = self.indexes if "INDEXES" in statement else self.constraints
            if not statement.startswith("CYPHER 25"):  # Cypher 5 cannot express the type VECTOR
                rules = [
                    row | {"createStatement": None} if "VECTOR" in row.get("propertyType", "") else row for row in rules
                ]
            columns = sorted({column for row in rules for column in row})
            return columns, [[row.get(column) for column in columns] for row in rules]
        rows = self.relationships if "->" in statement else self.nodes
        if "count(" in statement:
            return [], [[len(rows)]]
        if rows is self.relationships:
            self.before_relationships()
        if "null" in statement:  # lgraph_export's two
            return [], [[number, None, None, *rest] for number, *rest in rows]
        if "startNode" in statement:
            return [], [[i, start, end, [name], values] for i, (start, end, name, values) in enumerate(rows)]
        return [], rows

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
