"""The manual's statements that bring single entities back from a restored database."""

import re

from harness import ROOT


def test_a_deleted_customer_returns_beside_later_writes(standalone):
    section = (ROOT / "docs/operate/restore.md").read_text().split("## Bring back single entities")[1]
    read, write = re.search(r"```cypher\n(.*?);\n\n(.*?);\n```", section, re.DOTALL).groups()
    standalone.write("CREATE (c:Customer {id: 777, name: 'Ada'})-[:PLACED]->(:Order {id: 1}), (:Order {id: 2})")
    standalone.write("CREATE DATABASE before AS COPY OF default WAIT")
    standalone.write("MATCH (c:Customer) DETACH DELETE c CREATE (:Order {id: 3})")

    [parameters] = standalone.query(read)
    standalone.write(write, parameters)

    placed = "MATCH (o:Order) OPTIONAL MATCH (c)-[:PLACED]->(o) RETURN o.id AS id, c.name AS name ORDER BY id"
    assert [(row["id"], row["name"]) for row in standalone.query(placed)] == [(1, "Ada"), (2, None), (3, None)]
