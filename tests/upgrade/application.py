"""An application that uses indexes, full text and constraints. Any error that its driver passes on fails the test."""

import concurrent.futures
import contextlib
import itertools
import threading

import neo4j
import pytest
from harness import wait_for

SCHEMA = [
    "CREATE CONSTRAINT item_key FOR (i:item) REQUIRE i.key IS UNIQUE",
    "CREATE CONSTRAINT item_text FOR (i:item) REQUIRE i.text IS NOT NULL",
    "CREATE INDEX item_client FOR (i:item) ON (i.client)",
    "CREATE TEXT INDEX item_name FOR (i:item) ON (i.name)",
    "CREATE FULLTEXT INDEX words FOR (i:item) ON EACH [i.text]",
    (
        "CREATE FULLTEXT INDEX stems FOR (i:item|stemmed) ON EACH [i.text] "
        "OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}"
    ),
    "CREATE FULLTEXT INDEX notes FOR ()-[r:AFTER]-() ON EACH [r.note]",
]
# Texts that analyzers of two versions may well split differently.
PHRASES = [
    "The runner's dogs aren't running",
    "Straße, café, İstanbul and ﬁsh",
    "東京都の図書館でカタカナ 한국어",
    "ann@example.org paid 3.14 for wi-fi_x at http://example.org/a?b=1",
    "U.S.A. 😀 l'été " + "x" * 300,
]
CREATE = """CREATE (i:item {key: $key, client: $client, name: 'item ' + toString($key) + '.', text: $text})
            WITH i MATCH (p:item {key: $previous}) CREATE (i)-[:AFTER {note: $text}]->(p)"""
SEARCH = "CALL db.index.fulltext.queryNodes($index, $word) YIELD node RETURN node.key AS key"


def text_of(key, edition):
    return f"{edition}{key} item {PHRASES[(key + len(edition)) % len(PHRASES)]}"


class Application(contextlib.ExitStack):
    """Each client creates items, rewrites them, deletes some, and reads its writes from the followers."""

    CLIENTS = 3

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.items = {}  # the text of each key, as acknowledged
        self.rounds = [0] * self.CLIENTS
        self.turns = [threading.Lock() for _ in range(self.CLIENTS)]
        self.going, self.ended = threading.Event(), threading.Event()
        self.workers = []

    def __enter__(self):
        for statement in SCHEMA:
            self.cluster.leader().write(statement)
        self.going.set()
        pool = self.enter_context(concurrent.futures.ThreadPoolExecutor(self.CLIENTS))
        self.workers = [pool.submit(self.work, client) for client in range(self.CLIENTS)]
        self.callback(self.end)
        return self

    def end(self):
        self.ended.set()
        self.going.set()
        for worker in self.workers:
            worker.result()

    def work(self, client):
        with self.cluster.driver(initial_retry_delay=0.1) as driver:
            for key in itertools.count(client, self.CLIENTS):
                self.going.wait()
                if self.ended.is_set():
                    return
                with self.turns[client]:
                    self.round(driver, client, key)
                    self.rounds[client] += 1

    def round(self, driver, client, key):
        def write(statement, **parameters):
            driver.execute_query(statement, parameters, database_="default")

        def keys(statement, **parameters):
            result = driver.execute_query(
                statement, parameters, database_="default", routing_=neo4j.RoutingControl.READ
            )
            return [record["key"] for record in result.records]

        previous = key - self.CLIENTS
        write(CREATE, key=key, client=client, previous=previous, text=text_of(key, "first"))
        self.items[key] = text_of(key, "first")
        assert keys(SEARCH, index="words", word=f"first{key}") == [key]
        assert keys("MATCH (i:item) WHERE i.name CONTAINS $part RETURN i.key AS key", part=f" {key}.") == [key]
        with pytest.raises(neo4j.exceptions.ConstraintError):
            write("CREATE (:item {key: $key, text: ''})", key=key)

        earlier = key // self.CLIENTS // 2 * self.CLIENTS + client  # often written under another version
        if earlier not in self.items:
            return
        if key % 4 == 0:
            write("MATCH (i:item {key: $key}) DETACH DELETE i", key=earlier)
            del self.items[earlier]
        else:
            write("MATCH (i:item {key: $key}) SET i.text = $text", key=earlier, text=text_of(earlier, "second"))
            self.items[earlier] = text_of(earlier, "second")
            assert keys(SEARCH, index="stems", word=f"second{earlier}") == [earlier]
        assert keys(SEARCH, index="words", word=f"first{earlier}") == []

    def wait_progress(self):
        goals = [rounds + 10 for rounds in self.rounds]

        def reached():
            return any(w.done() for w in self.workers) or all(r >= g for r, g in zip(self.rounds, goals, strict=True))

        wait_for(reached, "every client goes on", 120)
        for worker in self.workers:
            if worker.done():
                worker.result()

    def check_members(self):
        """Between two rounds, every member has exactly the acknowledged writes, in the graph and in its indexes."""
        self.going.clear()
        with contextlib.ExitStack() as held:
            for turn in self.turns:
                held.enter_context(turn)
            self.cluster.wait_applied()
            for server in self.cluster.alive():
                stored = server.query("MATCH (i:item) WHERE i.client >= 0 RETURN i.key AS key, i.text AS text")
                assert sorted((row["key"], row["text"]) for row in stored) == sorted(self.items.items())
                for index in ("words", "stems"):
                    found = server.query(SEARCH, {"index": index, "word": "item"})
                    assert sorted(row["key"] for row in found) == sorted(self.items)
            wait_for(lambda: len({s.raft_status()["stateSums"] for s in self.cluster.alive()}) == 1, "equal state sums")
        self.going.set()
