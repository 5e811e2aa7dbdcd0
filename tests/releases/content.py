"""The data that record.py lets a release store, and the questions whose answers later releases have to repeat.

Each entry begins with the first format whose release accepts it. The data exists twice: the names that end in A are in a
checkpoint, and those that end in B only in the log.
"""

import neo4j

CLERK = ("clerkA", "the clerk's password")
PARAMETERS = {"bytes": b"ab", "long": "a long text, " * 1000}
HISTORY = "OPTIONS {history: {time: 'P36500D', size: '1GB'}}"
VALUES = (
    "true, -9223372036854775807, 0.25, '', 'Größe 木', $long, $bytes, [1, 2], [0.5], ['a'], date('2020-02-29'), "
    "localtime('01:02:03.004'), time('01:02:03+05:45'), localdatetime('1960-01-01T00:00'), "
    "datetime('2020-06-01T12:00[Europe/Oslo]'), duration('P1MT2S'), point({x: 1, y: 2}), point({latitude: 60, longitude: 10})"
)
WORDS = "['walking', 'Straße', 'the gardens', '図書館', 'bridges']"

STATEMENTS = [
    (1, f"WITH [{VALUES}] AS all UNWIND range(0, size(all) - 1) AS i CREATE (:Value# {{i: i, value: all[i]}})"),
    (1, "CREATE CONSTRAINT ids# FOR (n:Place#) REQUIRE n.id IS UNIQUE"),
    (1, "CREATE TEXT INDEX names# FOR (n:Place#) ON (n.name)"),
    (1, "CREATE POINT INDEX sites# FOR (n:Place#) ON (n.site)"),
    (
        1,
        (
            "CREATE FULLTEXT INDEX words# FOR (n:Place#) ON EACH [n.name] "
            "OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}"
        ),
    ),
    (
        1,
        (
            "CREATE VECTOR INDEX vectors# FOR (n:Place#) ON n.vector "
            "OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.similarity_function`: 'euclidean'}}"
        ),
    ),
    (
        1,
        (
            f"UNWIND range(0, 599) AS i CREATE (:Place# {{id: i, name: {WORDS}[i % 5] + ' number ' + toString(i), "
            "site: point({x: i, y: 0}), vector: [1.0 * i, 1.0], seen: datetime('2020-01-01T00:00Z') + duration({hours: i})})"
        ),
    ),
    (1, "MATCH (a:Place#) MATCH (b:Place# {id: a.id / 2}) CREATE (a)-[:ROAD {length: a.id}]->(b)"),
    (1, "MATCH (n:Place#) WHERE n.id % 17 = 16 DETACH DELETE n"),
    (1, "CALL db.createVertexLabel('Typed#', 'id', 'id', 'INT32', false, 'name', 'STRING', true)"),
    (1, "CREATE (:Typed# {id: 1, name: 'one'})"),
    (1, "CREATE CONSTRAINT keys# FOR (n:Key#) REQUIRE n.key IS UNIQUE"),
    (1, "CREATE (:Key# {key: $bytes})"),
    (2, f'CREATE USER clerk# SET PASSWORD "{CLERK[1]}" CHANGE NOT REQUIRED'),
    (2, "CREATE ROLE office#"),
    (2, "GRANT ROLE reader, office# TO clerk#"),
    (2, "DENY READ {name} ON GRAPH * NODES Place# TO office#"),
    (3, f"CREATE DATABASE shop# {HISTORY}"),
    (3, "CREATE ALIAS store# FOR DATABASE shop#"),
    (3, "USE shop# CREATE FULLTEXT INDEX notes FOR (n:Order) ON EACH [n.note]"),
    (3, f"USE shop# UNWIND range(0, 19) AS i CREATE (:Order {{id: i, note: {WORDS}[i % 5]}})"),
    (4, "USE shop# CALL db.snapshot.create('full')"),
    (4, "CREATE DATABASE twin# AS COPY OF shop#"),
    (3, "USE shop# MATCH (n:Order) WHERE n.id < 10 DELETE n"),
    (4, f"CREATE DATABASE gone# {HISTORY}"),
    (4, "USE gone# CREATE (:Gone)"),
    (4, "DROP DATABASE gone#"),
    (6, "USE shop# CALL apoc.trigger.add('mark', 'UNWIND $createdNodes AS n SET n.marked = true', {phase: 'before'})"),
    (6, "USE shop# CALL apoc.custom.declareFunction('half(x :: INTEGER) :: INTEGER', 'RETURN $x / 2')"),
    (9, "CREATE DATABASE nest# OPTIONS {nestedProperties: 'ON'}"),
    (9, "USE nest# CREATE (:Egg {shell: {layers: [[1], [], ['x', null]]}})"),
    (9, "CREATE COMPOSITE DATABASE farm#"),
    (9, "CREATE ALIAS farm#.nest FOR DATABASE nest#"),
]
# Only the releases before format 5 accept a byte array and its list of numbers under one constraint.
TWIN_KEY = "CREATE (:Key# {key: [97, 98]})"

HITS = "YIELD node RETURN count(*), sum(node.id)"
# About the default database, so these hold for a restore of that database alone too.
GRAPH_QUESTIONS = [
    "MATCH (n:Value#) RETURN n.value ORDER BY n.i",
    "MATCH (n:Key#) RETURN n.key ORDER BY id(n)",
    "MATCH (a:Place#)-[r]->(b) RETURN count(*), sum(r.length), sum(id(a)), sum(id(b)), sum(size(a.name)), max(a.seen)",
    "MATCH (n:Place# {id: 7}) RETURN n.name, n.site, n.vector",
    "MATCH (n:Place#) WHERE n.name ENDS WITH 'r 123' RETURN n.id",
    "MATCH (n:Place#) WHERE point.distance(n.site, point({x: 9, y: 0})) < 2 RETURN sum(n.id)",
    *(f"CALL db.index.fulltext.queryNodes('words#', '{text}') {HITS}" for text in ("walk", "strasse", "the", "図書館")),
    "CALL db.index.vector.queryNodes('vectors#', 10, [100.1, 1.0]) YIELD node RETURN node.id LIMIT 1",
    "MATCH (n:Typed#) RETURN n.id, n.name",
    "MATCH (n:Place# {id: 1}) SET n.id = 2",
]
QUESTIONS = [
    *((1, text) for text in GRAPH_QUESTIONS),
    (
        1,
        "SHOW INDEXES YIELD name, type, properties WHERE name ENDS WITH '#' RETURN name, type, properties ORDER BY name",
    ),
    (2, "SHOW USERS YIELD user, roles WHERE user = 'clerk#' RETURN roles"),
    (3, "USE store# MATCH (n:Order) RETURN count(*)"),
    (3, "USE shop# AT 2 MATCH (n:Order) RETURN count(*)"),
    (3, f"USE shop# CALL db.index.fulltext.queryNodes('notes', 'strasse') {HITS}"),
    (4, f"USE shop# AT 'full' CALL db.index.fulltext.queryNodes('notes', 'strasse OR bridges') {HITS}"),
    (4, "USE twin# MATCH (n:Order) RETURN count(*)"),
    (4, "SHOW DROPPED DATABASES gone# YIELD name"),
    (6, "USE shop# CALL apoc.trigger.list() YIELD name, query RETURN name, query"),
    (6, "USE shop# RETURN custom.half(8)"),
    (9, "USE farm#.nest MATCH (n:Egg) RETURN n.shell"),
]
CLERKS_QUESTION = "MATCH (n:PlaceA) RETURN count(n), count(n.name)"


def both_halves(texts):
    return [text.replace("#", half) for text in texts for half in "AB"]


def statements(format_number, half):
    texts = [text for first, text in STATEMENTS if first <= format_number] + [TWIN_KEY] * (format_number < 5)
    return [text.replace("#", half) for text in texts]


def questions(format_number):
    return both_halves(text for first, text in QUESTIONS if first <= format_number)


def answers(driver, texts, database="default"):
    """Maps each question to its rows as text, or to the code of its error."""

    def answer(session, text):
        try:
            return [[f"{type(value).__name__} {value}" for value in row] for row in session.run(text).values()]
        except neo4j.exceptions.ClientError as error:
            return error.code

    with driver.session(database=database) as session:
        return {text: answer(session, text) for text in texts}
