"""Random batches that write one entity from several rows and clauses, and that use deleted entities.

The rows come from UNWIND and each MATCH finds at most one entity, so both databases see the rows in the same order.
No UNWIND stands between the updates, because there Neo4j reads one row ahead (docs/reference/neo4j-differences.md).
"""

import random

# X and Y stand for nodes, # for the number of the clause.
SIMPLE_UPDATES = [
    "SET X.v = e.v + #",
    "SET X.v = #, Y.v = e.v",
    "SET X.v = null, X.w = e.v",
    "SET X += {v: e.v, w: #}",
    "REMOVE X.v",
    "SET X:On",
    "REMOVE X:On",
]
UPDATES = [
    *SIMPLE_UPDATES,
    *(f"FOREACH (x IN CASE WHEN e.v % 2 = # % 2 THEN [1] ELSE [] END | {update})" for update in SIMPLE_UPDATES),
    "WITH * CALL (X, e) { SET X.v = -e.v }",
    "WITH * CALL (X, e) { SET X.w = e.v RETURN 1 AS c# }",
    "WITH * MATCH (c# {id: e.v % 3}) SET c#.v = #",
    "WITH * WHERE e.v % 4 > 0 SET X.v = #",
    "MERGE (a)-[m#:W#]->(b) ON MATCH SET X.v = e.v, m#.v = 0 SET m#.v = e.v",
    "SET X.v = coalesce(X.v, 0) + 1",
    "SET X.w = Y.v",
    "SET r.v = e.v + #",
    "REMOVE r.v",
]
DELETIONS = ["DETACH DELETE X", "DELETE r", "FOREACH (x IN CASE e.v % 2 WHEN 0 THEN [1] ELSE [] END | DETACH DELETE X)"]
AFTER_DELETION = [
    "SET X.v = e.v",
    "SET X += {v: e.v}",
    "SET X = {v: e.v}",
    "REMOVE X.n",
    "SET r.v = e.v",
    "REMOVE r.n",
    "WITH * WHERE X:A RETURN count(*) AS c",
    "RETURN X:A AS l, Y:!B AS m",
    "RETURN properties(X) AS p, Y {.*} AS q, size(keys(X)) AS k",
]


def random_batch(rng: random.Random) -> str:
    rows = ", ".join(
        f"{{a: {rng.randrange(3)}, b: {rng.randrange(3)}, v: {rng.randrange(100)}}}" for _ in range(rng.randint(2, 6))
    )
    templates = rng.choices(UPDATES, k=rng.randint(2, 4))
    if rng.random() < 0.3:
        templates[1:] = [rng.choice(DELETIONS), rng.choice(AFTER_DELETION)]
    clauses = [
        template.replace("X", rng.choice("ab")).replace("Y", rng.choice("ab")).replace("#", str(number))
        for number, template in enumerate(templates)
    ]
    match = "MATCH (a {id: e.a}) MATCH (b {id: e.b}) OPTIONAL MATCH ()-[r {id: 100 + e.a}]->()"
    # Neo4j takes e.v for a read of the property v, and then runs the clauses one after another. Most rows avoid that.
    key = rng.choice("vkkk")
    return " ".join([f"UNWIND [{rows.replace('v', key)}] AS e", match, *clauses]).replace("e.v", f"e.{key}")
