"""Runs each recipe of the manual that writes data beside another client and restricted users. The client's writes must
survive, the users must see nothing new, and the constraints must still hold.

A recipe is a section with a `cypher` block that writes. The test follows the section as a reader would: it runs the
statements that a recipe prints in the column `command`, and obeys the sentences that FIRST_SECTION and FIRST_DENY match.
"""

import contextlib
import re
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import AUTH, ROOT, Server, wait_for

DOCS = ROOT / "docs"
BLOCK = re.compile(r"```cypher\n(.*?)```", re.DOTALL)
FIRST_SECTION = re.compile(r"[Ff]irst\s+\[[^]]*\]\(#([\w-]+)\)\s+with\s+`(\{.*?\})`", re.DOTALL)
FIRST_DENY = re.compile(r"first\s+run\s+`(DENY [^`]*) TO role`")

REPLACES = "its purpose is to replace a whole database with an earlier state"
EXCUSED = {
    "cypher/README.md#the-shop": "it creates the graph on which all recipes run here",
    "cypher/types.md#nested-values": "it changes only the node that it has just created, in the guide's database",
    "develop/copies.md#undrop": REPLACES,
    "develop/copies.md#copies": REPLACES,
    "develop/copies.md#snapshots": REPLACES,
    "migrate/from-neo4j.md#a-real-database-called-neo4j": "it is for the time before the application starts",
    "reference/commands.md#create-a-database": "it only creates databases",
    "develop/retrieval.md#store-chunks": "it fills an empty database, and tests/cli/test_guide.py runs it",
    **{
        f"develop/tenants.md#{anchor}": "tests/cluster/databases/test_tenants.py follows the page"
        for anchor in ("make-a-template", "migrate-all-tenants", "run-a-nightly-job")
    },
    "develop/databases.md#databases": "it writes to a database that it has just created",
}
DELETES_ALL = "cypher/recipes.md#delete-all-data"  # also the other client's data, as its title says
# Statements that bring about the situation that a recipe is for. Their last row gives the recipe's parameters.
SITUATIONS = {
    "develop/several-graphs.md#bring-back-a-deleted-customer": [
        "MATCH (o:Order {id: 101}) CREATE (:Customer {id: 777, name: 'Gus', city: 'Bern'})-[:PLACED]->(o)",
        "CALL db.snapshot.create('monday')",
        "MATCH (c:Customer {id: 777}) DETACH DELETE c",
    ],
    "develop/history.md#undo-a-statement-in-batches": [
        "MATCH (s:Spare) CALL (s) { DETACH DELETE s } IN TRANSACTIONS OF 1 ROW RETURN apoc.text.repeat('x', 70000)"
    ],
    "operate/restore.md#bring-back-single-entities": [
        "MATCH (o:Order {id: 101}) CREATE (:Customer {id: 777, name: 'Gus', city: 'Bern'})-[:PLACED]->(o)",
        "CREATE OR REPLACE DATABASE before AS COPY OF sales WAIT",
        "MATCH (c:Customer {id: 777}) DETACH DELETE c",
    ],
    "secure/erasure.md#erasing-data-for-good": [
        "CREATE (:Person {email: 'ann@example.com'}) RETURN 'ann@example.com' AS email"
    ],
}

WORLD = [
    (ROOT / "examples/shop.cypher").read_text().rstrip("; \n"),
    "CREATE (:Person {name: 'Pia'})-[:KNOWS]->(:Person {name: 'Quentin'})",
    "UNWIND range(1, 6) AS i CREATE (:Spare)",
    "MATCH (p:Product) SET p.cost = p.price - 0.25, p.price = p.price + 0.5",
    "MATCH (n) SET n.serial = 'node ' + id(n)",
    "MATCH ()-[r]->() SET r.serial = 'relationship ' + id(r)",
    "CREATE CONSTRAINT one_name FOR (p:Product) REQUIRE p.name IS UNIQUE",
    *(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.serial IS UNIQUE" for label in ("Customer", "Product", "Order")),
    *(f"CREATE CONSTRAINT FOR ()-[r:{name}]-() REQUIRE r.serial IS UNIQUE" for name in ("REFERRED", "INCLUDES")),
]
# Each of these restricts one reader.
DENIALS = [
    *(f"TRAVERSE ON GRAPH * NODES {label}" for label in ("Customer", "Product", "Order")),
    *(f"TRAVERSE ON GRAPH * RELATIONSHIPS {name}" for name in ("REFERRED", "PLACED", "INCLUDES")),
    *(f"READ {{{key}}} ON GRAPH * NODES Product" for key in ("cost", "name", "price", "sku")),
    *(f"READ {{{key}}} ON GRAPH sales NODES Customer" for key in ("name", "city")),
    *(f"READ {{{key}}} ON GRAPH * ELEMENTS *" for key in ("name", "serial", "day", "quantity")),
    "READ {serial} ON GRAPH * RELATIONSHIPS REFERRED",
]
READERS = [f"reader{number}" for number in range(len(DENIALS))]
ENTITIES = "CALL () { MATCH (e) RETURN e UNION ALL MATCH ()-[e]->() RETURN e }"


def sections_of(page):
    """Maps the anchor of each section to its text."""
    parts = re.split(r"^#+ (.*)\n", page.read_text(), flags=re.MULTILINE)
    anchors = (re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in parts[1::2])
    return dict(zip(anchors, parts[2::2]))


def statements_of(section):
    for block in BLOCK.findall(section):
        text = re.sub(r" +// .*", "", re.sub(r"^(:param .*)$", r"\1;", block, flags=re.MULTILINE))
        yield from filter(None, (statement.strip() for statement in re.split(r";\n", text)))


def find_recipes():
    reference = "".join(page.read_text() for page in (DOCS / "reference/procedures").glob("*.md"))
    procedures = re.findall(r"^## (\S+)\n\n`.*\n\n`WRITE", reference, re.MULTILINE)
    assert "db.undo" in procedures
    writes = re.compile(
        r"\b(CREATE|INSERT) \w* ?=? ?\(|\b(MERGE|DELETE|REMOVE) [\w(]|\bSET \w+ ?[.:=+\[]|DATABASE \S+ AS COPY OF|"
        + "|".join(re.escape(name + "(") for name in procedures)
    )
    # The reference of procedures has single calls, which tests/procedures/test_documentation.py runs.
    pages = [page for page in sorted(DOCS.rglob("*.md")) if page.parent.name not in ("procedures", "internals")]
    return [
        f"{page.relative_to(DOCS)}#{anchor}"
        for page in pages
        for anchor, section in sections_of(page).items()
        if any(
            writes.search(text) and not re.match(r"(GRANT|DENY|REVOKE|CREATE ROLE) ", text)
            for text in statements_of(section)
        )
    ]


RECIPES = find_recipes()


class Shop:
    """The database `sales`, with the reader of the manual and the other client."""

    def __init__(self, driver, pool):
        self.driver, self.pool = driver, pool
        self.parameters = {}
        self.written, self.deleted = set(), set()  # see write_as_the_other_client
        self.commits = {}  # the txIds for which the manual's 41, 42 and 57 stand
        self.moves = []  # pairs of an old and a new property name

    def run(self, text, parameters=None, **keys):
        with self.driver.session(database="sales", **keys) as session:
            return session.run(text, parameters).data()

    def values(self, user=None):
        rows = self.run(
            f"{ENTITIES} UNWIND keys(e) AS key RETURN DISTINCT toStringOrNull(e[key]) AS value", impersonated_user=user
        )
        return {row["value"] for row in rows}

    def duplicates_refused(self):
        """Maps each value of an original entity to whether a second entity of the same kind may not have it."""
        refused = {}
        for row in self.run(
            f"{ENTITIES} WITH e WHERE e.serial IS NOT NULL RETURN properties(e) AS has, "
            "CASE WHEN e IS :: NODE THEN labels(e) END AS labels, CASE WHEN e IS :: RELATIONSHIP THEN type(e) END AS type"
        ):
            pattern = "(:$($labels) $has)" if row["labels"] else "()-[:$($type) $has]->()"
            for key, value in row["has"].items():
                if isinstance(value, str) and not value.startswith("other "):
                    refused[row["has"]["serial"], value] = self.is_duplicate(pattern, row | {"has": {key: value}})
        return refused

    def is_duplicate(self, pattern, parameters):
        with self.driver.session(database="sales") as session:
            transaction = session.begin_transaction()  # the session's end rolls it back
            try:
                transaction.run(f"CREATE {pattern}", parameters).consume()
            except neo4j.exceptions.ConstraintError as error:
                return "already exists" in error.message
            return False

    def write_as_the_other_client(self, transaction):
        """Inserts, updates and deletes. Returns the written values, and the trials that have lost their relationship."""
        number = len(self.written)
        updates = [
            "CREATE (:Payment {value: $value}) RETURN $value",
            (
                f"{ENTITIES} WITH e WHERE e.serial IS NOT NULL AND (e:Customer OR e:Product OR e:REFERRED) "
                f"SET e.note{number} = $value + e.serial RETURN e.note{number}"
            ),
            # A new version of the application uses the new name already.
            *(
                f"MATCH (p:Product) WHERE p.{old} IS NOT NULL WITH p LIMIT 1 SET p.{new} = $value + '{new}' "
                f"REMOVE p.{old} RETURN p.{new}"
                for old, new in self.moves
            ),
        ]
        deleted = transaction.run("MATCH (t:Trial)-[r:REFERRED]->() DELETE r RETURN t.number").value()
        transaction.run("CREATE (t:Trial {number: $number})-[:REFERRED]->(t)", number=number)
        return [value for text in updates for value in transaction.run(text, value=f"other {number} ").value()], deleted

    def commit_as_the_other_client(self, meanwhile=lambda: None):
        with self.driver.session(database="sales") as session, session.begin_transaction() as transaction:
            written, deleted = self.write_as_the_other_client(transaction)
            meanwhile()
            with contextlib.suppress(neo4j.exceptions.TransientError):  # only acknowledged writes count
                transaction.commit()
                self.written.update(written)
                self.deleted.update(deleted)

    def run_beside_the_other_client(self, text):
        """The other client commits after the statement has read the graph, and if possible before it has written."""
        running = []

        def start():
            running.append(self.pool.submit(self.run, text, self.parameters))
            waiting = "SHOW TRANSACTIONS YIELD status WHERE status STARTS WITH 'Blocked'"
            wait_for(lambda: running[0].done() or self.run(waiting), "the statement ends or waits", interval=0.002)

        self.commit_as_the_other_client(start)
        return running[0].result()

    def last_commit(self):
        return self.run("CALL db.history.window()")[0]["lastTxId"]

    def prepare(self, statements):
        for text in statements:
            before = self.last_commit()
            with self.driver.session(database="sales", fetch_size=1) as session:
                for row in session.run(text):  # wide rows hold the batches back, so the commits alternate
                    self.parameters = row.data()
                    self.commit_as_the_other_client()
            self.commits = {"41": before, "42": before + 1, "57": self.last_commit()}

    def follow(self, page, anchor, parameters=None):
        section = sections_of(page)[anchor]
        for other_anchor, given in FIRST_SECTION.findall(section):
            self.follow(page, other_anchor, given)
        for denial in FIRST_DENY.findall(section):
            self.run(f"{denial} TO {', '.join(READERS)}")
        self.moves = [(old, new) for _, new, old in re.findall(r"SET (\w+)\.(\w+) = \1\.(\w+) REMOVE", section)]
        for text in statements_of(section):
            if text.startswith(":param"):
                entries = parameters or re.sub(r"^(\w+) => (.*)", r"{\1: \2}", text.removeprefix(":param "))
                self.parameters |= self.run(f"RETURN {entries} AS entries")[0]["entries"]
                continue
            if text.endswith("DELETE n") and "db.undo(42)" in section:  # the mistake is part of the example
                before = self.last_commit()
                self.run(text)
                self.commits = {"41": before, "42": before + 1}
                continue
            if "SET OPTION history" in text:  # the reader notes the last commit next
                self.commits = {"41": self.last_commit()}
            text = re.sub(r"\b(41|42|57)\b", lambda number: str(self.commits.get(number[0], number[0])), text)
            for row in self.run_beside_the_other_client(text.replace("USE default", "USE sales")):
                self.parameters |= row
                if "command" in row:
                    self.run(row["command"])


@pytest.fixture(scope="module")
def driver():
    with (
        Server.standalone(import_directory=str(ROOT / "examples/import")) as server,
        server.wait_serving().driver() as connected,
    ):
        for name in READERS:
            connected.execute_query(f"CREATE USER {name} SET PASSWORD $word CHANGE NOT REQUIRED", word=AUTH[1])
        yield connected


@pytest.fixture
def shop(driver):
    driver.execute_query("CREATE OR REPLACE DATABASE sales WAIT")
    with ThreadPoolExecutor() as pool:
        made = Shop(driver, pool)
        for text in WORLD:
            made.run(text)
        for name, denial in zip(READERS, DENIALS):
            made.run(f"CREATE OR REPLACE ROLE {name} AS COPY OF reader")
            made.run(f"DENY {denial} TO {name}")
            made.run(f"GRANT ROLE {name} TO {name}")
        yield made


def test_each_exception_names_a_recipe():
    assert {*EXCUSED, *SITUATIONS, DELETES_ALL} <= set(RECIPES)


@pytest.mark.parametrize("recipe", [recipe for recipe in RECIPES if recipe not in EXCUSED])
def test_a_recipe_is_safe_beside_another_client_and_restricted_users(shop, recipe):
    path, anchor = recipe.split("#")
    everything = shop.values()
    # An integer says nothing about its source, and neither does a value that the recipe itself spells out.
    telling = {value for value in everything if not value.isdigit() and value not in sections_of(DOCS / path)[anchor]}
    hidden = {denial: telling - shop.values(name) for name, denial in zip(READERS, DENIALS)}
    refused = shop.duplicates_refused()
    assert any(refused.values()) and hidden[DENIALS[0]]
    shop.commit_as_the_other_client()
    shop.prepare(SITUATIONS.get(recipe, []))

    shop.follow(DOCS / path, anchor)

    everything = shop.values()
    assert shop.written
    faults = {
        "lost writes": set() if recipe == DELETES_ALL else shop.written - everything,
        "lost deletions": shop.deleted & {row["n"] for row in shop.run("MATCH (t:Trial)--() RETURN t.number AS n")},
        "accepted duplicates": {key for key, now in shop.duplicates_refused().items() if refused.get(key) and not now},
        **{f"seen despite DENY {denial}": hidden[denial] & shop.values(name) for name, denial in zip(READERS, DENIALS)},
    }
    assert not {kind: found for kind, found in faults.items() if found}


def test_the_recipe_for_a_deployment_shows_and_undoes_its_changes(shop):
    prices = "MATCH (p:Product) RETURN p.price ORDER BY p.sku"
    before = shop.run(prices)
    shop.follow(DOCS / "develop/undo-a-job.md", "tag-review-and-undo-a-deployment")
    assert shop.parameters["commitsUndone"] == 1 and shop.run(prices) == before
