"""Four clients raise a counter once for each key. Prints each key with the value that it got, and "again" whenever the
driver has left a repetition to the program."""

import concurrent.futures
import os
import sys

import neo4j

RAISE = "MATCH (c:Counter) SET c.value = c.value + $by.step RETURN c.value"
AUTH = (os.environ["GRAFT_USER"], os.environ["GRAFT_PASSWORD"])


def count(driver, key):
    query = neo4j.Query(RAISE, metadata={"graft.idempotencyKey": key})
    while True:
        try:
            return f"{key} {driver.execute_query(query, by={'step': 1, 'key': key}).records[0][0]}"
        except neo4j.exceptions.IncompleteCommit:
            sys.stdout.write("again\n")


with (
    neo4j.GraphDatabase.driver(os.environ["GRAFT_URI"], auth=AUTH, initial_retry_delay=0.1) as driver,
    concurrent.futures.ThreadPoolExecutor(4) as pool,
):
    print(*pool.map(lambda number: count(driver, f"key-{number}"), range(int(sys.argv[1]))), sep="\n")
