"""A Bolt server on loopback that imitates the parts of TuGraph 4.5 that a copy uses, according to TuGraph's source.

Source: bolt/connection.cpp, server/bolt_handler.cpp, FieldData::ToBolt and cypher/procedure/procedure.cpp.
"""

import base64
import contextlib
import json
import re
import struct

from mock_neo4j import (
    FAILURE,
    HELLO,
    PASSWORD,
    PULL,
    RECORD,
    RUN,
    SUCCESS,
    MockNeo4j,
    Reader,
    Session,
    Structure,
    framed,
)

UNSENDABLE = {"BLOB", "POINT", "LINESTRING", "POLYGON", "SPATIAL"}
KEYWORD_AS_NAME = re.compile(r"\be[.:](start|call|profile|join|yield|using|explain|regexp)\b", re.IGNORECASE)
COLUMNS = {
    "db.indexes": ["label", "field", "label_type", "unique", "pair_unique"],
    "db.fullTextIndexes": ["is_vertex", "label", "field"],
    "db.showVertexVectorIndex": ["label_name", "field_name", "index_type", "dimension", "distance_type", "parameter"],
}


def evaluate(expression: str, types: dict[str, str], entity: dict) -> object:
    if expression.startswith("id("):
        return entity[expression]
    if expression == "e":
        properties = {name: evaluate(f"e.{name}", types, entity) for name in types}
        if "id(e)" in entity:
            return Structure(ord("N"), [entity["id(e)"], ["label"], properties])
        return Structure(ord("R"), [0, entity["id(a)"], entity["id(b)"], "type", properties])
    name = re.search(r"e\.([^\] ]+)", expression)[1]  # backticks would be a part of the name
    value, kind = entity.get(name), types.get(name)
    if expression.startswith("["):
        return f"[{'__null__' if value is None else base64.b64encode(value).decode() if kind == 'BLOB' else value}]"
    if value is not None and kind in UNSENDABLE:
        raise ValueError("ToBolt meet unsupported data type.")
    if value is not None and kind == "FLOAT":
        (single,) = struct.unpack("f", struct.pack("f", value))
        return single if expression.endswith(" * 1.0") else round(single, 5)
    return value


class TuGraphSession(Session):
    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            offers = self.rfile.read(20)
            self.wfile.write(next(offers[i : i + 4] for i in range(4, 20, 4) if offers[i + 3] == 4))
            while (message := self.message()) and (request := Reader(message).value()).tag in (HELLO, RUN, PULL):
                try:
                    self.wfile.write(self.answer(request.tag, request.fields))
                except ValueError as error:
                    self.wfile.write(framed(FAILURE, {"code": "error", "message": str(error)}))

    def answer(self, tag: int, fields: list) -> bytes:
        if tag == HELLO:
            if (fields[0]["principal"], fields[0]["credentials"]) != ("admin", PASSWORD):
                raise ValueError("Authentication failed")
            return framed(SUCCESS, {"server": "Neo4j/tugraph-db"})
        if tag == PULL:
            return b"".join(framed(RECORD, row) for row in self.rows) + framed(SUCCESS, {})
        if fields[2].get("db") != self.server.graph:
            raise ValueError("No such graph")
        self.server.before_statement(fields[0])
        columns, self.rows = self.server.result(fields[0])
        return framed(SUCCESS, {"fields": columns})


class MockTuGraph(MockNeo4j):
    def __init__(self) -> None:
        super().__init__()
        self.RequestHandlerClass = TuGraphSession
        self.graph, self.labels, self.entities = "default", {}, {}
        self.listed = {procedure: [] for procedure in COLUMNS}
        self.before_statement = lambda statement: None

    def add_label(self, name: str, types: dict[str, str], entities: list[dict], **more: object) -> None:
        """A vertex label has `primary`, and an edge label has `constraints`."""
        fields = [{"name": key, "type": kind, "optional": key != more.get("primary")} for key, kind in types.items()]
        label = {"label": name, "type": "VERTEX" if "primary" in more else "EDGE", "detach_property": False, **more}
        self.labels[name], self.entities[name] = label | ({"properties": fields} if fields else {}), entities
        if "primary" in more:
            self.listed["db.indexes"].append([name, more["primary"], "vertex", True, False])

    def result(self, statement: str) -> tuple[list, list]:
        if statement == "CALL dbms.graph.getGraphSchema()":
            return ["schema"], [[json.dumps({"schema": list(self.labels.values())})]]
        if call := re.fullmatch(r"CALL (.*)\(\)", statement):
            return COLUMNS[call[1]], self.listed[call[1]]
        if KEYWORD_AS_NAME.search(statement):
            raise ValueError("no viable alternative at input")
        statement = re.sub(r"(?:\(e\) WHERE label|\(a\)-\[e]->\(b\) WHERE type)\(e\) = '(\w+)'", r"e:\1", statement)
        label, returned, limit = re.fullmatch(r"MATCH \S*e:(\w+)\S* RETURN (.*?)( LIMIT 1)?", statement).groups()
        entities, columns = self.entities[label][: 1 if limit else None], returned.split(", ")
        if returned == "count(e)":
            return columns, [[len(entities)]]
        types = {field["name"]: field["type"] for field in self.labels[label].get("properties", [])}
        return columns, [[evaluate(column, types, entity) for column in columns] for entity in entities]
