"""Counts a meeting of Ada with her friends, exactly once, and reads whom she knows."""

import os
import uuid

from neo4j import GraphDatabase, unit_of_work
from neo4j.exceptions import IncompleteCommit

URI = os.environ.get("GRAFT_URI", "neo4j://127.0.0.2:7687")
AUTH = (os.environ.get("GRAFT_USER", "admin"), os.environ.get("GRAFT_PASSWORD", "73@TuGraph"))


def meet(tx, name, friends):
    tx.run(
        "MERGE (p:Person {name: $name}) "
        "WITH p UNWIND $friends AS friend "
        "MERGE (f:Person {name: friend}) MERGE (p)-[k:KNOWS]->(f) "
        "SET k.meetings = coalesce(k.meetings, 0) + 1",
        name=name,
        friends=friends,
    ).consume()


def friends_of(tx, name):
    result = tx.run(
        "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC", name=name
    )
    return [record["friend"] for record in result]


with GraphDatabase.driver(URI, auth=AUTH) as driver, driver.session(database="default") as session:
    meet_once = unit_of_work(metadata={"graft.idempotencyKey": str(uuid.uuid4())})(meet)
    while True:
        try:
            session.execute_write(meet_once, "Ada", ["Grace", "Edsger"])
            break
        except IncompleteCommit:
            continue  # The driver does not repeat a commit whose answer is lost. With the same key that is safe.
    print("Ada knows", ", ".join(session.execute_read(friends_of, "Ada")))
