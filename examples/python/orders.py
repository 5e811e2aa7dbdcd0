"""Writes ten orders a second until a second leader has taken twenty, then checks that all are there."""

import logging
import os
import time
import uuid

from neo4j import Driver, GraphDatabase, Query
from neo4j.exceptions import IncompleteCommit

URI = os.environ.get("GRAFT_URI", "neo4j://127.0.0.2:7687")
AUTH = (os.environ.get("GRAFT_USER", "admin"), os.environ.get("GRAFT_PASSWORD", "73@TuGraph"))


def store(driver: Driver, order: str) -> str:
    """Returns the address of the member that took the write."""
    create = Query("CREATE (:Order {id: $id})", metadata={"graft.idempotencyKey": order})
    while True:
        try:
            # The driver repeats this after any error that has left the graph unchanged.
            done = driver.execute_query(create, id=order, database_="default")
            return done.summary.server.address[0]
        except IncompleteCommit:
            continue  # The order may be stored or not. With the same key, a repetition is right in both cases.


logging.getLogger("neo4j").setLevel(logging.CRITICAL)  # the driver would report each retry
with GraphDatabase.driver(URI, auth=AUTH) as driver:
    orders: list[str] = []
    leaders: list[str] = []
    while len(leaders) <= 20 or leaders[-20] == leaders[0]:
        orders.append(str(uuid.uuid4()))
        leaders.append(store(driver, orders[-1]))
        if len(leaders) == 1 or leaders[-1] != leaders[-2]:
            print("Writing through", leaders[-1], flush=True)
        time.sleep(0.1)
    stored = driver.execute_query("MATCH (o:Order) WHERE o.id IN $ids RETURN o.id", ids=orders, database_="default")
    whole = sorted(record["o.id"] for record in stored.records) == sorted(orders)
    print(len(orders), "orders written:", "each is stored once" if whole else "SOME ARE LOST OR STORED TWICE")
