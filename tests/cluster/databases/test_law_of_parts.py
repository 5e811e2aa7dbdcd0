"""The law of parts: a statement over several graphs gives the rows of its parts, run separately at one moment, and
no two of its entities share an id.

The databases of a round have different tokens, a snapshot and a history. A writer changes them while the statements run.
GRAFT_PARTS_SEED and GRAFT_PARTS_ROUNDS choose the rounds."""

import concurrent.futures
import contextlib
import os
import random
import threading

import neo4j
import pytest
from harness import AUTH, Server

FIRST_SEED = int(os.environ.get("GRAFT_PARTS_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_PARTS_ROUNDS", "3"))
STATEMENTS = 150
LOGINS = [AUTH, ("clerk", "long enough")]

# Each query binds `e`, and may read the integer `x`. The queries never see the writer's nodes.
NODES = [
    "MATCH (e:A|B|C)",
    "MATCH (e:A) WHERE e.n > x",
    "MATCH (e:B {n: x})",
    "OPTIONAL MATCH (e:C {n: x})",
    "MATCH (:A)-[:R*1..2]->(e) WITH DISTINCT e",
    "MATCH (a:A) WITH a WHERE a.n <= x CALL (a) { MATCH (a)--(e) RETURN e }",
    "MATCH (e:A|B) WHERE EXISTS { (e)-->(:C) } WITH e ORDER BY e.id LIMIT $limit",
]
RELATIONSHIPS = ["MATCH ()-[e]->()", "MATCH (:A)-[e:R]-() WHERE e.n <> x", "OPTIONAL MATCH (:C)-[e:S {n: x}]->()"]
PATHS = ["MATCH e = (:A {n: x})-[*0..2]-()", "MATCH e = ANY SHORTEST (:A {id: 0})-[:R]->{0,1}(:A {id: 0})"]
OF_ENTITIES = [
    "e",
    "[e, {inner: e}]",
    "e.n",
    "e.secret",
    "e.address.town",
    "e['n']",
    "e.name = 'name 1'",
    "e.secret IS NULL",
    "e{.*, id: id(e) % toInteger(2 ^ 48)}",
    "e{.name}",
    "[elementId(e), size(keys(e))]",
    "coalesce(e, 0)",
    "CASE WHEN e:A|R THEN 1 WHEN e:!B&% THEN 2 WHEN e:$('B') THEN 3 END",
]
READS = [
    (NODES, [*OF_ENTITIES, "labels(e)"]),
    (RELATIONSHIPS, [*OF_ENTITIES, "type(e)", "startNode(e)", "[endNode(e).name, labels(endNode(e))]"]),
    (PATHS, ["e", "length(e)", "[n IN nodes(e) | n.name]", "[r IN relationships(e) | [type(r), startNode(r).id]]"]),
]
# What the statement does with all rows. The first form of each is for `e`, before the expression is evaluated.
OUTSIDE = [
    "",
    "WITH e, x ORDER BY e",
    "WITH x, collect(e) AS all, count(*) - count(e) AS nulls UNWIND all + [i IN range(1, nulls) | null] AS e",
    "WITH x, e, count(*) AS times UNWIND range(1, times) AS i",
]


def plain(value):
    """A comparable form. The element id of an entity from the past has a suffix only outside its part."""
    if isinstance(value, neo4j.graph.Node):
        return "node", value.element_id.split("@")[0], sorted(value.labels), plain(dict(value))
    if isinstance(value, neo4j.graph.Relationship):
        ends = [node.element_id.split("@")[0] for node in value.nodes]
        return "relationship", value.element_id.split("@")[0], value.type, ends, plain(dict(value))
    if isinstance(value, neo4j.graph.Path):
        return "path", plain(list(value.nodes)), plain(list(value.relationships))
    if isinstance(value, dict):
        return sorted((key, plain(item)) for key, item in value.items())
    return [plain(item) for item in value] if isinstance(value, list) else value


def rows_of(session, text, **parameters):
    return sorted(repr(plain(row)) for row in session.run(text, parameters, limit=3).values())


@pytest.fixture(scope="module")
def drivers(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("parts")) as server, contextlib.ExitStack() as stack:
        server.wait_serving()
        for text in [
            "CREATE ROLE clerk AS COPY OF reader",
            f"CREATE USER clerk SET PASSWORD '{LOGINS[1][1]}' CHANGE NOT REQUIRED",
            "GRANT READ HISTORY ON DATABASE * TO clerk",
            "GRANT ROLE clerk TO clerk",
        ]:
            server.write(text)
        yield [stack.enter_context(server.driver(login, notifications_min_severity="OFF")) for login in LOGINS]


def fill(admin, database, rng):
    """Returns the USE clauses of the database's present, of a snapshot and of a past state."""

    def run(text, **parameters):
        return admin.execute_query(text, parameters, database_=database).records

    def change():
        for number in rng.sample(range(12), 8):
            node = {"id": number, "n": rng.randrange(3), "secret": rng.random(), "name": f"name {rng.randrange(3)}"}
            node["address"] = {"town": rng.choice(["Oslo", "Bern"])}
            node = dict(rng.sample(sorted(node.items()), rng.randint(4, 5))) | {"id": number}
            run("MATCH (n {id: $id}) DETACH DELETE n", id=number)
            run("CREATE (n:$($labels) $node)", labels=rng.sample("ABC", rng.randint(1, 2)), node=node)
        for _ in range(12):
            text = "MATCH (a {id: $a}), (b {id: $b}) CREATE (a)-[:$($type) {n: $n, secret: 1}]->(b)"
            run(text, a=rng.randrange(12), b=rng.randrange(12), type=rng.choice("RS"), n=rng.randrange(3))

    admin.execute_query(f"CREATE DATABASE {database} OPTIONS {{nestedProperties: 'ON'}} WAIT")
    denial = rng.choice(
        ["READ {secret} ON GRAPH @", "TRAVERSE ON GRAPH @ NODES C", "TRAVERSE ON GRAPH @ RELATIONSHIPS S"]
    )
    admin.execute_query(f"DENY {denial.replace('@', database)} TO clerk")
    change()
    run("CALL db.snapshot.create('monday')")
    change()
    moment = run("CALL db.history() YIELD txId RETURN max(txId)")[0][0]
    change()
    run("CREATE (:Counter {count: 0})")
    return [database, f"{database} AT 'monday'", f"{database} AT {moment}"]


def generate(rng, graphs):
    """Returns a statement, and the statements whose rows it must give."""
    queries, expressions = rng.choice(READS)
    query, expression, outside = rng.choice(queries), rng.choice(expressions), rng.choice(OUTSIDE)
    used = rng.choices(graphs, k=rng.randint(1, 3))
    numbers = "UNWIND [0, 1, 2] AS x"
    alone = [f"USE {graph} {numbers} CALL (x) {{ {query} RETURN e }} RETURN x, {expression} AS v" for graph in used]
    form = rng.randrange(5)
    if form == 0:
        return " UNION ALL ".join(alone), alone
    if form == 1:
        names = [graph.replace(" AT ", "@").replace("'", "") for graph in used]
        call = f"UNWIND {names} AS name CALL (x) {{ USE graph.byName(name) {query} RETURN e }}"
    elif form == 2:
        call = "CALL (*) { " + " UNION ALL ".join(f"USE {graph} {query} RETURN e" for graph in used) + " }"
    else:
        start = "USE {} WITH x" if form == 3 else "WITH x USE {}"
        call = "CALL { " + " UNION ALL ".join(f"{start.format(graph)} {query} RETURN e" for graph in used) + " }"
    return f"{numbers} {call} {outside} RETURN x, {expression} AS v", alone


def generate_entities(rng, graphs):
    """Returns a statement whose rows have a graph's name, and an entity of that graph with its properties and its id."""
    query = rng.choice(NODES[:1] + RELATIONSHIPS[:1])
    arms = [f'USE {graph} {query} RETURN "{graph}" AS graph, e' for graph in rng.sample(graphs, 3)]
    if rng.random() < 0.5:
        return " UNION ALL ".join(f"{arm}, properties(e) AS has, null AS id" for arm in arms)
    return f"CALL () {{ {' UNION ALL '.join(arms)} }} RETURN graph, e, properties(e) AS has, id(e) AS id"


def check_identities(rows, about):
    """Drivers merge the entities that share an id, and users group by id()."""
    assert [dict(row["e"]) for row in rows] == [row["has"] for row in rows], about
    for key in (lambda row: row["e"].element_id, lambda row: row["e"]._id):
        assert len(set(map(key, rows))) == len(rows), about
    databases = {}
    for row in rows:
        database = row["graph"].split()[0]
        assert row["id"] is None or databases.setdefault(row["id"], database) == database, about


def count_in_turn(admin, databases, stop):
    while not stop.wait(0.01):
        for database in databases:
            admin.execute_query("MATCH (c:Counter) SET c.count = c.count + 1", database_=database)


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_a_statement_gives_the_rows_of_its_parts(drivers, seed):
    rng, admin, stop = random.Random(seed), drivers[0], threading.Event()
    databases = [f"part{seed}{letter}" for letter in "abc"]
    graphs = [graph for database in databases for graph in fill(admin, database, rng)]
    composite = f"all{seed}"
    admin.execute_query(f"CREATE COMPOSITE DATABASE {composite}")
    for database in databases:
        admin.execute_query(f"CREATE ALIAS {composite}.{database} FOR DATABASE {database}")
        graphs.append(f"{composite}.{database}")
    counts = "UNWIND $names AS name CALL () { USE graph.byName(name) MATCH (c:Counter) RETURN c } RETURN name, c.count"

    with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.ExitStack() as stack:
        writer = pool.submit(count_in_turn, admin, databases, stop)
        stack.callback(stop.set)
        for _ in range(STATEMENTS):
            user, own, mode = rng.randrange(2), rng.choice([composite, *databases]), rng.choice(["READ", "WRITE"])
            text, alone = generate(rng, graphs)
            about = f"GRAFT_PARTS_SEED={seed}, as {LOGINS[user][0]} in {own}: {text}"
            with drivers[user].session(database=own, default_access_mode=mode) as session:
                expected = sorted(row for part in alone for row in rows_of(session, part))
                with session.begin_transaction() if rng.random() < 0.5 else contextlib.nullcontext(session) as runner:
                    assert rows_of(runner, text) == expected, about
                    seen = dict(runner.run(counts, names=rng.sample(databases, 3)).values())
                text = generate_entities(rng, graphs[:9])
                check_identities(list(session.run(text)), f"GRAFT_PARTS_SEED={seed}, in {own}: {text}")
            first, second, third = (seen[database] for database in databases)
            assert first >= second >= third >= first - 1, about
    writer.result()
    assert third > 0
