"""Composite databases, and statements with parts on other databases and in the past."""

import concurrent.futures
import re

import neo4j
import pytest
from harness import AUTH, ROOT, Cluster, Server, wait_for

CLERK = ("clerk", "long enough")
ENDLESS = "UNWIND range(1, 100000) AS i UNWIND range(1, 1000000) AS j RETURN sum(i % j) AS s"


def run(driver, database, text, **parameters):
    with driver.session(database=database) as session:
        return session.run(text, parameters).values()


def refusal(driver, database, text, **parameters):
    with pytest.raises(neo4j.exceptions.Neo4jError) as error:
        run(driver, database, text, **parameters)
    return error.value


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("graphs")) as server:
        yield server.wait_serving()


@pytest.fixture
def admin(server):
    with server.driver(notifications_min_severity="OFF") as driver:
        run(driver, "system", "DROP COMPOSITE DATABASE shops IF EXISTS CASCADE ALIASES")
        run(driver, "system", "CREATE COMPOSITE DATABASE shops")
        for name, price in ("north", 1), ("south", 2):
            run(driver, "system", f"DROP DATABASE {name} IF EXISTS DESTROY DATA")
            run(driver, "system", f"CREATE DATABASE {name}")
            run(driver, "system", f"CREATE ALIAS shops.{name} FOR DATABASE {name} PROPERTIES {{tags: ['{name}']}}")
            run(driver, name, "UNWIND range(1, 5) AS i CREATE (:Product {sku: i, price: $p})-[:IN]->(:Shelf)", p=price)
            run(driver, name, "CALL db.snapshot.create('monday')")
        yield driver


def test_a_composite_database_lists_its_constituents(admin):
    shown = run(admin, "system", "SHOW DATABASE shops YIELD type, access, constituents")
    assert shown == [["composite", "read-only", ["shops.north", "shops.south"]]]
    run(admin, "shops", "ALTER ALIAS shops.south SET DATABASE PROPERTIES {open: true}")
    shown = run(admin, "system", "SHOW ALIAS shops.south FOR DATABASE YIELD composite, database, properties")
    assert shown == [["shops", "south", {"open": True}]]
    tagged = "UNWIND graph.names() AS g WITH g WHERE 'north' IN graph.propertiesByName(g).tags RETURN g"
    assert run(admin, "shops", tagged) == [["shops.north"]]
    assert run(admin, "north", "RETURN graph.names()") == [[["default", "north", "south"]]]
    [[element]] = run(admin, "south", "MATCH (p:Product {sku: 1}) RETURN elementId(p)")
    by_id = "USE graph.byElementId($e) MATCH (p) WHERE elementId(p) = $e RETURN p.price, db.nameFromElementId($e)"
    assert run(admin, "shops", by_id, e=element) == [[2, "south"]]
    chain = "USE shops.north MATCH (p {sku: 1}) RETURN p.price AS a NEXT USE shops.south MATCH (p {sku: a}) RETURN a + p.price"
    assert run(admin, "shops", chain) == [[3]]
    run(admin, "shops", "CALL () { USE shops.south CREATE (:Product {sku: 6}) }")
    run(admin, "shops", "USE shops.south CREATE (:Product {sku: 7})")
    assert run(admin, "south", "MATCH (p:Product) RETURN count(p)") == [[7]]


@pytest.mark.parametrize(
    "database, text, words",
    [
        ("shops", "MATCH (n) RETURN n", "no graph of its own"),
        ("shops", "CREATE ()", "no graph of its own"),
        ("shops", "CREATE INDEX FOR (n:A) ON (n.x)", "no graph of its own"),
        ("shops", "CALL () { USE shops CREATE () }", "no graph of its own"),
        ("shops", "CALL db.history()", "no graph of its own"),
        ("shops", "CALL () { USE shops MATCH (n) RETURN n } RETURN n", "no graph of its own"),
        ("north", "CALL () { USE shops MATCH (n) RETURN n } RETURN n", "no graph of its own"),
        ("system", "CREATE DATABASE twin AS COPY OF shops", "no graph of its own"),
        ("system", "ALTER DATABASE shops SET ACCESS READ WRITE", "no graph of its own"),
        ("system", "CREATE DATABASE `shops.west`", "belong to the aliases"),
        ("system", "CREATE OR REPLACE DATABASE shops", "cannot replace each other"),
        ("system", "CREATE ALIAS everything FOR DATABASE shops", "cannot stand for"),
        ("system", "CREATE ALIAS shops.far FOR DATABASE far AT 'neo4j+s://example.com'", "Remote aliases"),
        ("system", "DROP DATABASE shops", "CASCADE ALIASES"),
        ("system", "DROP COMPOSITE DATABASE north", "no composite database"),
        ("north", "CALL () { USE south MATCH (p) RETURN p.sku AS s } CREATE (:A {s: s})", "cannot write"),
        ("north", "MATCH (p) CALL (p) { USE south CREATE () }", "not the database of this query"),
        ("shops", "UNWIND graph.names() AS g CALL () { USE graph.byName(g) CREATE () }", "can compute its graph"),
        ("north", "MATCH (p) CALL (p) { USE south RETURN p.sku AS s } RETURN s", "cannot import"),
        ("north", "CALL () { USE south MATCH (p) RETURN p } MATCH (p)-->(s) RETURN s", "can only be read"),
        ("north", "CALL () { USE south MATCH (p) RETURN p } RETURN COUNT { (p)--() }", "can only be read"),
        ("north", "CALL () { USE south MATCH (p) RETURN p } RETURN apoc.node.degree(p)", "cannot take a node"),
        ("north", "CALL () { USE north AT 'monday' MATCH (p) RETURN p } SET p.x = 1", "can only be read"),
        ("north", "CALL () { USE north AT 'monday' MATCH (p) RETURN p } DETACH DELETE p", "can only be read"),
        ("north", "CALL () { USE north AT 'monday' MATCH (p) RETURN p } CREATE (p)-[:T]->()", "can only be read"),
        ("north", "CALL () { USE south CALL () { USE north RETURN 1 AS x } RETURN x } RETURN x", "Graph not found"),
        ("north", "CALL apoc.cypher.run('CALL () { USE south RETURN 1 AS x } RETURN x', {})", "Graph not found"),
        ("north", "CALL () { USE system RETURN 1 AS x } RETURN x", "has no graph"),
        ("north", "CALL () { USE graph.byName(null) RETURN 1 AS x } RETURN x", "name of a graph"),
    ],
)
def test_a_refusal_says_why(admin, database, text, words):
    assert words in refusal(admin, database, text).message


def test_a_use_of_the_own_database_shares_the_transaction(admin):
    with admin.session(database="north") as session, session.begin_transaction() as transaction:
        transaction.run("CREATE (:Product {sku: 6})-[:IN]->(:Shelf)")
        text = "MATCH (s:Shelf) CALL (s) { USE north MATCH (s)<--(p) RETURN p } SET p.price = 9 RETURN count(p)"
        assert transaction.run(text).values() == [[6]]
    assert run(admin, "north", "MATCH (p:Product) RETURN DISTINCT p.price") == [[9]]


def test_past_and_present_entities_stay_apart(admin):
    run(admin, "north", "MATCH (p:Product) SET p.price = 9")
    [[old, now, same, same_id]] = run(
        admin,
        "north",
        "CALL () { USE north AT 'monday' MATCH (old:Product {sku: 1}) RETURN old } MATCH (now:Product {sku: 1}) "
        "RETURN old, now, old = now, elementId(old) = elementId(now)",
    )
    assert (old["price"], now["price"], same, same_id) == (1, 9, False, True)
    [[node]] = run(admin, "north", "CALL () { USE south RETURN apoc.create.vNode(['V'], {k: 1}) AS n } RETURN n")
    assert node.labels == {"V"} and node["k"] == 1


@pytest.mark.parametrize("read", ["USE south MATCH (p) RETURN p", "CALL () { USE south MATCH (p) RETURN p } RETURN p"])
def test_a_transaction_either_writes_or_reads_other_databases(admin, read):
    for statements in ["RETURN 1", read, "CREATE ()"], ["CREATE ()", read]:
        with admin.session(database="north") as session, session.begin_transaction() as transaction:
            for text in statements[:-1]:
                transaction.run(text).consume()
            with pytest.raises(neo4j.exceptions.ClientError, match="present of another database"):
                transaction.run(statements[-1]).consume()
            transaction.close()
    with admin.session(database="north") as session, session.begin_transaction() as transaction:
        transaction.run("MATCH (p) RETURN p").consume()
        run(admin, "south", "CREATE ()")
        assert len(transaction.run(read).values()) == 10


def test_all_batches_read_one_moment(admin):
    run(
        admin,
        "north",
        "UNWIND range(1, 5) AS i CALL () { "
        "  CALL () { USE north AT '-PT0S' MATCH (p:Product) RETURN sum(p.price) AS total } "
        "  CREATE (:Product {price: total}) } IN TRANSACTIONS OF 1 ROW",
    )
    assert run(admin, "north", "MATCH (p:Product) WHERE p.sku IS NULL RETURN p.price, count(*)") == [[5, 5]]
    run(admin, "north", "MATCH (p:Product) SET p.price = 0")
    run(
        admin,
        "north",
        "CALL () { USE north AT 'monday' MATCH (old:Product) RETURN old } "
        "CALL (old) { MATCH (p:Product {sku: old.sku}) SET p.price = old.price } IN TRANSACTIONS OF 2 ROWS",
    )
    assert run(admin, "north", "MATCH (p:Product) RETURN sum(p.price)") == [[5]]


def test_each_part_has_the_privileges_of_its_database(server, admin):
    for text in [
        "CREATE OR REPLACE ROLE clerk",
        f"CREATE OR REPLACE USER clerk SET PASSWORD '{CLERK[1]}' CHANGE NOT REQUIRED",
        "GRANT ROLE clerk TO clerk",
        "GRANT ACCESS ON DATABASE north TO clerk",
        "GRANT READ HISTORY ON DATABASE north TO clerk",
        "GRANT MATCH {sku} ON GRAPH north TO clerk",
    ]:
        run(admin, "system", text)
    part = "CALL () { USE graph.byName($name) MATCH (p:Product {sku: 1}) RETURN p } RETURN properties(p)"
    with server.driver(CLERK) as clerk:
        names = ["south", "south@monday", "missing", "shops.south", "shops.missing"]
        assert len({(e.code, e.message) for e in (refusal(clerk, "north", part, name=name) for name in names)}) == 1
        run(admin, "system", "GRANT ACCESS ON DATABASE shops TO clerk")
        assert run(clerk, "shops", "RETURN graph.names()") == [[["shops.north"]]]
        assert run(clerk, "system", "SHOW DATABASE shops YIELD constituents") == [[["shops.north"]]]
        for name in "shops.north", "north@monday":
            assert run(clerk, "shops", part, name=name) == [[{"sku": 1}]]
        assert refusal(clerk, "shops", part, name="shops.south").code.endswith("Forbidden")
        assert "Graph not found" in refusal(clerk, "shops", "RETURN graph.propertiesByName('shops.south')").message


def test_each_part_has_the_limits_of_its_database(admin):
    endless = f"CALL () {{ USE south {ENDLESS} }} RETURN s"
    assert "TransactionTimedOut" in refusal(admin, "north", neo4j.Query(endless, timeout=0.1)).code
    run(admin, "system", "ALTER DATABASE south SET OPTION maxConcurrentTransactions 1")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(refusal, admin, "north", endless)
        wait_for(lambda: run(admin, "system", "SHOW DATABASE south YIELD currentTransactions") == [[1]], "the part")
        assert "limit of 1" in refusal(admin, "north", "CALL () { USE south RETURN 1 AS x } RETURN x").message
        [[name]] = run(admin, "system", "SHOW TRANSACTIONS YIELD transactionId, database WHERE database = 'north' RETURN transactionId")  # fmt: skip
        run(admin, "system", "TERMINATE TRANSACTION $name", name=name)
        assert "Terminated" in running.result().code
    run(admin, "system", "ALTER DATABASE south SET OPTION transactionTimeout '100ms' REMOVE OPTION maxConcurrentTransactions")  # fmt: skip
    assert "transactionTimeout" in refusal(admin, "north", endless).message
    run(admin, "system", "STOP DATABASE south")
    assert "stopped" in refusal(admin, "north", endless).message


def test_rows_stream_out_of_a_part(admin):
    for name in "north", "south":
        run(admin, "system", f"ALTER DATABASE {name} SET OPTION queryMemory '8MB'")
    rows = "MATCH (p:Product) UNWIND range(1, 50000) AS i RETURN p, apoc.text.repeat('x', 200) + i AS text"
    assert run(admin, "north", f"CALL () {{ USE south {rows} }} RETURN sum(p.price), count(text)") == [
        [500_000, 250_000]
    ]
    too_much = f"CALL () {{ USE south CALL () {{ {rows} }} RETURN size(collect(text)) AS n }} RETURN n"
    assert "queryMemory" in refusal(admin, "default", too_much).message


def test_plans_show_the_parts(admin):
    def operators(plan):
        return [plan, *(operator for child in plan.get("children", []) for operator in operators(child))]

    text = "UNWIND graph.names() AS g CALL () { USE graph.byName(g) MATCH (p:Product) RETURN p } RETURN p"
    with admin.session(database="shops") as session:
        profiled = operators(session.run(f"PROFILE {text}").consume().profile)
        explained = operators(session.run(f"EXPLAIN {text}").consume().plan)
    assert [operator["rows"] for operator in profiled if "LabelScan" in operator["operatorType"]] == [10]
    assert len({operator["args"]["Id"] for operator in profiled}) == len(profiled)
    assert any("LabelScan" in operator["operatorType"] for operator in explained)


def test_the_recipes_work_across_a_failover(tmp_path):
    page = (ROOT / "docs/develop/several-graphs.md").read_text()
    report, composite, bring_back = re.findall(r"```cypher\n(.*?);\n```", page, re.DOTALL)
    links = "MATCH (c:Customer {id: 777})-[r]-(o) RETURN labels(c), c.name, type(r), r.n, startNode(r) = c, o.sku ORDER BY r.n"
    with Cluster(tmp_path) as cluster, cluster.driver(auth=AUTH) as driver:

        def query(text, database="sales"):
            return [record.values() for record in driver.execute_query(text, database_=database).records]

        for text in ["CREATE DATABASE sales", *composite.split(";\n")]:
            query(text, "system")
        query(
            "CREATE (c:Customer:Vip {id: 777, name: 'Gus'})-[:LIKES {n: 1}]->(:Product {sku: 1, price: 1}), (:Order), "
            "(c)<-[:SUITS {n: 2}]-(:Product {sku: 2}), (c)-[:KNOWS {n: 3}]->(c), (c)-[:LIKES {n: 4}]->(:Product {sku: 3})"
        )
        before = query(links)
        query("CALL db.snapshot.create('monday')")
        query("MATCH (n) WHERE n.id = 777 OR n.sku = 3 DETACH DELETE n")
        cluster.leader().kill()
        assert query(report) == [["sales", 1], ["default", 0]]
        assert query(report, "shops") == [["shops.north", 1]]
        for _ in range(2):
            query(bring_back)
            assert query(links) == before[:3]


@pytest.mark.parametrize(
    "graph", ["north", "south", "north AT 'monday'", "graph.byName($own)", "graph.byName($own + '')"]
)
@pytest.mark.parametrize(
    "text",
    [
        "UNWIND [1, 2, 2] AS x RETURN x NEXT {use} RETURN count(x), count(DISTINCT x)",
        "UNWIND [] AS x RETURN x NEXT {use} RETURN count(*)",
        "UNWIND [2, 3, 1] AS k RETURN k, -k AS m NEXT {use} MATCH (p {{sku: k}}) RETURN p.sku, m ORDER BY m LIMIT 2",
        "UNWIND [1, 1] AS x RETURN x NEXT {use} RETURN DISTINCT x AS n UNION ALL {use} RETURN sum(x) AS n",
        "UNWIND [1, 2] AS a CALL (a) {{ UNWIND [a, 5] AS x RETURN x NEXT {use} RETURN a + sum(x) AS n }} RETURN a, n",
    ],
)
def test_a_step_after_next_gets_the_whole_table(admin, graph, text):
    assert run(admin, "north", text.format(use=f"USE {graph}"), own="north") == run(admin, "north", text.format(use=""))


def test_the_name_of_the_own_database_makes_no_part(admin):
    deleted = "CREATE (n)-[r:X]->(n) DELETE r WITH r CALL (r) { USE north RETURN type(r) AS t } RETURN t"
    assert run(admin, "north", deleted) == [["X"]]
    by_parameter = deleted.replace("USE north", "USE graph.byName($db)")
    assert run(admin, "north", by_parameter, db="north") == [["X"]]
    nested = "CALL apoc.cypher.doIt($inner, {db: 'north'}) YIELD value RETURN value.t"
    assert run(admin, "north", nested, inner=by_parameter) == [["X"]]
    price = "MATCH (a {sku: 1}) CALL () { USE graph.byName($db) MATCH (b {sku: 1}) RETURN b.price AS b } RETURN b"
    assert [run(admin, "north", price, db=name) for name in ["north", "south"] * 2] == [[[1]], [[2]]] * 2
    prices = "MATCH (a {sku: 1}) CALL () { USE shops.north MATCH (b {sku: 1}) RETURN b.price AS b } RETURN a.price, b"
    for _ in range(2):  # the two databases have equal catalogs, but cannot share this plan
        assert [run(admin, name, prices) for name in ("north", "south")] == [[[1, 1]], [[2, 1]]]
    run(admin, "system", "ALTER ALIAS shops.north SET DATABASE TARGET south")
    assert [run(admin, name, prices) for name in ("north", "south")] == [[[1, 2]], [[2, 2]]]
    with admin.session(database="shops") as session, session.begin_transaction() as tx:
        tx.run("USE shops.south CREATE (:Z)")
        assert tx.run("CALL () { USE shops.south MATCH (n:Z) RETURN count(n) AS c } RETURN c").value() == [1]


def test_a_computed_first_use_and_foreign_relationships_are_not_silently_misread(admin):
    steps = "USE graph.byName('sou' + 'th') MATCH (n) RETURN count(n) AS c NEXT MATCH (n) RETURN c, count(n)"
    assert "covers only its own query" in refusal(admin, "north", steps).message
    by_column = "RETURN 'south' AS g NEXT USE graph.byName(coalesce(g, 'north')) MATCH (p {sku: 1}) RETURN p.price"
    assert "for each row" in refusal(admin, "north", by_column).message
    hiding = f"WITH 'north' AS g CALL () {{ {by_column} AS price }} RETURN price"
    assert "for each row" in refusal(admin, "north", hiding).message
    inner = "RETURN 1 AS k NEXT USE graph.byName(coalesce(g, 'north')) MATCH (p {sku: k}) RETURN p.price AS price"
    for imports in "g", "":
        assert run(admin, "north", f"WITH 'south' AS g CALL ({imports}) {{ {inner} }} RETURN price") == [[2]]
    walk = "CALL () { USE south MATCH ()-[r]->() RETURN r } WITH [r] AS rs MATCH (x)-[rs*]->(y) RETURN x"
    assert "another graph" in refusal(admin, "north", walk).message


def test_a_part_calls_the_stored_routines_of_its_own_database(admin):
    for name in "north", "south":
        run(
            admin,
            "system",
            "CALL apoc.custom.installFunction('place() :: STRING', $t, $db)",
            t=f"RETURN '{name}'",
            db=name,
        )
    text = "UNWIND ['south', 'north'] AS g CALL () { USE graph.byName(g) RETURN custom.place() AS p } RETURN p"
    assert run(admin, "north", text) == [["south"], ["north"]]
    assert "Unknown function" in refusal(admin, "north", text.replace("'south'", "'default'")).message


def test_no_routine_fails_a_check_on_an_entity_of_another_graph(admin):
    """Each routine gets foreign entities, both as they are and behind a virtual relationship."""
    start = (
        "CALL () { USE south MATCH p = (n {sku: 1})-[r]->() "
        "RETURN n, r, p, apoc.create.vRelationship(n, 'V', {n: n, r: r}, n) AS v } "
    )
    plain = {"STRING": "'n'", "INTEGER": "1", "FLOAT": "1.0", "NUMBER": "1", "BOOLEAN": "true"}
    holders = [
        {"NODE": "n", "RELATIONSHIP": "r", "PATH": "p", "MAP": "{n: n}", "LIST": "[n]", "ANY": "n"},
        {"NODE": "n", "RELATIONSHIP": "v", "PATH": "p", "MAP": "v", "LIST": "[v]", "ANY": "v"},
    ]
    functions = run(admin, "north", "SHOW FUNCTIONS YIELD name, argumentDescription")
    procedures = run(admin, "north", "SHOW PROCEDURES YIELD name, argumentDescription, returnDescription")
    calls = [(f"RETURN {name}(@) AS x", inputs) for name, inputs in functions] + [
        (f"CALL {name}(@) YIELD `{outputs[0]['name']}` AS x RETURN x", inputs)
        for name, inputs, outputs in procedures
        if outputs
    ]
    answered = 0
    for call, inputs in calls:
        types = [re.match(r"\w+", argument["type"])[0] for argument in inputs]
        for holder in holders if set(types) & (holders[0].keys() - {"MAP"}) else []:
            arguments = ", ".join((plain | holder).get(name, "null") for name in types)
            try:
                run(admin, "north", start + call.replace("@", arguments))
                answered += 1
            except neo4j.exceptions.Neo4jError as error:
                assert "UnknownError" not in error.code, (call, arguments, error.message)
    assert answered > 100


@pytest.mark.parametrize(
    "text",
    [
        "RETURN n IN [n], [n, r] = [n, r], count(DISTINCT n), collect(DISTINCT r)",
        "RETURN [x IN [n] | COUNT { (x)--() }]",
        "MATCH (m) WHERE m = n RETURN m",
        "MATCH (m) WHERE m IN [n] RETURN m",
        "MATCH q = (n)-[r]->() RETURN q",
        "MATCH ()-[r]->(), ()-[*1..2]->() RETURN 1",
        "MATCH (m:Product) RETURN COUNT { (m)-->()<--(n) }",
        "MATCH q = shortestPath((n)-[*]-(:Shelf)) RETURN q",
        "SET n.x = 1",
        "DELETE r",
        "DETACH DELETE n",
        "MERGE (n)-[:X]->()",
    ],
)
def test_no_clause_fails_a_check_on_an_entity_of_another_graph(admin, text):
    try:
        run(admin, "north", "CALL () { USE north AT 'monday' MATCH (n {sku: 1})-[r]->() RETURN n, r } " + text)
    except neo4j.exceptions.Neo4jError as error:
        assert "can only be read" in error.message
