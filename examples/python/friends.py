"""Writes a few people and reads whom Ada knows."""

import os

from neo4j import GraphDatabase

URI = os.environ.get("GRAFT_URI", "neo4j://127.0.0.2:7687")
AUTH = (os.environ.get("GRAFT_USER", "admin"), os.environ.get("GRAFT_PASSWORD", "73@TuGraph"))


def add_friends(tx, name, friends):
    tx.run(
        "MERGE (p:Person {name: $name}) "
        "WITH p UNWIND $friends AS friend "
        "MERGE (f:Person {name: friend}) MERGE (p)-[:KNOWS]->(f)",
        name=name,
        friends=friends,
    ).consume()


def friends_of(tx, name):
    result = tx.run(
        "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC", name=name
    )
    return [record["friend"] for record in result]


with GraphDatabase.driver(URI, auth=AUTH) as driver, driver.session(database="default") as session:
    session.execute_write(add_friends, "Ada", ["Grace", "Edsger"])
    print("Ada knows", ", ".join(session.execute_read(friends_of, "Ada")))
