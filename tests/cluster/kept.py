"""Helpers for the tests of dropped databases, copies, snapshots and huge transactions."""

import contextlib
import copy
import itertools
import json
import pathlib
import re

from bolt import BEGIN, COMMIT, ROLLBACK
from harness import AUTH, Cluster, files_below, wait_for
from test_idempotency import WORD, Client

NUMBERS = itertools.count()
NOT_FOUND, TAKEN, FULL = "DatabaseNotFound", "ExistingDatabaseFound", "DatabaseLimitReached"
SCHEMA = [
    "CREATE CONSTRAINT one FOR (p:Person) REQUIRE p.id IS UNIQUE",
    "CREATE CONSTRAINT named FOR (p:Person) REQUIRE p.name IS NOT NULL",
    "CREATE CONSTRAINT whole FOR ()-[o:OWNS]-() REQUIRE o.since IS :: INTEGER",
    "CREATE INDEX pair FOR (p:Person) ON (p.name, p.id)",
    "CREATE INDEX since FOR ()-[o:OWNS]-() ON (o.since)",
    "CREATE TEXT INDEX letters FOR (p:Person) ON (p.name)",
    "CREATE POINT INDEX places FOR (p:Person) ON (p.home)",
    "CREATE FULLTEXT INDEX words FOR (p:Person) ON EACH [p.name]",
    "CREATE VECTOR INDEX near FOR (p:Person) ON p.taste",
]
PEOPLE = (
    "UNWIND range($first, $last) AS i CREATE (:Person {id: i, name: 'person ' + i, home: point({x: i, y: 1}),"
    " taste: [1.0, i / 10.0]})-[:OWNS {since: i}]->(:Thing)"
)
QUESTIONS = [
    "MATCH (n) RETURN id(n), labels(n), n.id, n.name, n.taste, n.home.x, size(keys(n)) ORDER BY id(n)",
    "MATCH (a)-[r]->(b) RETURN id(r), id(a), id(b), type(r), r.since ORDER BY id(r)",
    "MATCH (t:Thing) RETURN id(t), [(t)<--(p) | id(p)] ORDER BY id(t)",
    "SHOW INDEXES YIELD name, type, state, labelsOrTypes, properties RETURN * ORDER BY name",
    "SHOW CONSTRAINTS YIELD name, type, labelsOrTypes, properties RETURN * ORDER BY name",
    "MATCH (p:Person) USING INDEX p:Person(id) WHERE p.id > 3 RETURN p.id ORDER BY p.id",
    "MATCH (p:Person {name: 'person 7', id: 7}) USING INDEX p:Person(name, id) RETURN id(p)",
    "MATCH ()-[o:OWNS]->() USING INDEX o:OWNS(since) WHERE o.since < 9 RETURN o.since ORDER BY o.since",
    "MATCH (p:Person) USING TEXT INDEX p:Person(name) WHERE p.name CONTAINS 'son 1' RETURN p.id ORDER BY p.id",
    (
        "MATCH (p:Person) USING POINT INDEX p:Person(home) WHERE point.distance(p.home, point({x: 5, y: 1})) < 3"
        " RETURN p.id ORDER BY p.id"
    ),
    "CALL db.index.fulltext.queryNodes('words', 'person') YIELD node RETURN node.id ORDER BY node.id",
    "CALL db.index.vector.queryNodes('near', 3, [1.0, 0.4]) YIELD node RETURN node.id ORDER BY node.id",
]
# Changes the answer to each question about data.
UPHEAVAL = [
    "MATCH (p:Person) WHERE p.id IN [4, 7] DETACH DELETE p",
    "MATCH (p:Person) WHERE p.id % 2 = 1 SET p.name = 'other', p.taste = [-1.0, 1.0], p:Odd",
    "CREATE (:Person {id: 1000, name: 'person 1000'})-[:LIKES {much: true}]->(:Thing)",
]
# Values of 1 KB that neither pages nor backups can pack.
BULK = "UNWIND range(1, $n) AS i CREATE (:Bulk {i: i, noise: [k IN range(1, 126) | rand()]})"


class Graph(Client):
    def at(self, database):
        """Another database through the same connection."""
        other = copy.copy(self)
        other.database, other.extra = database, self.extra | {"db": database}
        return other

    def admin(self, text, **parameters):
        """Runs in `system`, with this database's name in place of DB."""
        return self.at("system").plain(re.sub("DB(?!MS)", self.database, text), **parameters)

    def each(self, *texts):
        for text in texts:
            self.plain(text)

    def value(self, text, **parameters):
        [[value]] = self.plain(text, **parameters)
        return value

    def column(self, text, **parameters):
        return [value for (value,) in self.plain(text, **parameters)]

    def nodes(self):
        return self.value("MATCH (n) RETURN count(n)")

    def last_commit(self):
        return self.value("CALL db.history.window() YIELD lastTxId")

    def element_ids(self):
        return self.column("MATCH (n) RETURN elementId(n) ORDER BY id(n)")

    def furnish(self):
        """Twenty people, under indexes and constraints of all kinds. Returns the content."""
        self.each(*SCHEMA)
        self.plain(PEOPLE, first=1, last=20)
        return self.content()

    def content(self):
        return [self.plain(text) for text in QUESTIONS]

    def enforces_constraints(self):
        for text in ("(:Person {id: 2, name: ''})", "(:Person {id: -1})", "()-[:OWNS {since: 'ever'}]->()"):
            with self.refused("ConstraintValidationFailed"):
                self.plain(f"CREATE {text}")

    def dropped(self, column="nodes"):
        return [value for (value,) in self.admin(f"SHOW DROPPED DATABASES `DB` YIELD {column}")]

    def snapshots(self, column="name"):
        return self.column(f"CALL db.snapshot.list() YIELD {column} RETURN {column}")

    def option(self, key):
        return self.admin(f"SHOW DATABASE DB YIELD options RETURN options.{key}")[0][0]

    def status(self):
        return json.loads(self.value("CALL db.bolt.getRaftStatus()"))

    def sums(self):
        return dict(part.split("=") for part in self.status()["stateSums"].split())

    def roots(self):
        """A sum over all graphs but the first, hidden ones too: it tells whether one has been left behind."""
        return self.at("system").sums().get("databases")

    @contextlib.contextmanager
    def begun(self, end=COMMIT):
        """Yields a function that runs a statement in the transaction."""
        self.ask(BEGIN, self.extra)
        yield lambda text, **parameters: self.run(text, parameters)[0]
        self.ask(end)

    def rolled_back(self):
        return self.begun(ROLLBACK)

    def write(self, text, explicit, **parameters):
        if not explicit:
            return self.plain(text, **parameters)
        with self.begun() as run:
            return run(text, **parameters)


def reader(server, database="default", auth=AUTH):
    """Reads on that very member."""
    return Graph(server, database, auth, mode="r")


def new_database(connection, rest=""):
    graph = connection.at(f"kept{next(NUMBERS)}")
    graph.admin(f"CREATE DATABASE DB {rest}")
    return graph


def user_with(server, graph, *privileges):
    """A connection of a new user, who may open the database and its past. The role has the user's name, .user."""
    user = f"user{next(NUMBERS)}"
    graph.admin(f"CREATE USER {user} SET PASSWORD '{WORD}' CHANGE NOT REQUIRED")
    graph.admin(f"CREATE ROLE {user}")
    graph.admin(f"GRANT ROLE {user} TO {user}")
    for privilege in ("GRANT ACCESS ON DATABASE DB", "GRANT READ HISTORY ON DATABASE DB", *privileges):
        graph.admin(f"{privilege} TO {user}")
    connection = Graph(server, graph.database, (user, WORD))
    connection.user = user
    return connection


def assert_equal_members(cluster):
    """The sums cover all databases, snapshots and dropped databases."""
    with contextlib.ExitStack() as stack:
        members = [stack.enter_context(reader(server, "system")) for server in cluster.alive()]
        wait_for(lambda: len({member.status()["stateSums"] for member in members}) == 1, "equal state sums", 60)
    assert not list(cluster.directory.glob("*/data/damaged-*"))


@contextlib.contextmanager
def steady(directory, **keys):
    """A cluster whose members have to be equal at the end."""
    with Cluster(directory, **keys) as cluster:
        yield cluster
        assert len(cluster.alive()) == len(cluster.servers)
        assert_equal_members(cluster)


def restart(cluster, end):
    for server in cluster.alive():
        end(server)
    cluster.start().wait_serving()


def join(cluster, node):
    server = cluster.add(node).start()
    cluster.leader().write(f"CALL db.bolt.addRaftNode({node}, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(node))
    wait_for(
        lambda: cluster.leader().raft_status()["progress"].get(str(node), {}).get("voter"), f"node {node} votes", 60
    )
    cluster.wait_applied()
    return server


def bytes_in(directory):
    total = 0
    for path in files_below(directory):
        with contextlib.suppress(FileNotFoundError):  # a running server has removed it
            total += path.stat().st_blocks * 512
    return total


def store_bytes(server):
    return bytes_in(pathlib.Path(server.config["directory"]) / "store")
