"""The steps of service.py: a social network is loaded, queried and kept up, in the statements that applications use."""

import hashlib
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any, Protocol

Row = dict[str, Any]
BATCH_ROWS = 2000
SCHEMA = [
    "CREATE CONSTRAINT FOR (n:User) REQUIRE n.key IS UNIQUE",
    "CREATE CONSTRAINT FOR (n:Post) REQUIRE n.key IS UNIQUE",
    "CREATE CONSTRAINT FOR (n:Tag) REQUIRE n.name IS UNIQUE",
    "CREATE INDEX FOR (n:Post) ON (n.at)",
    "CREATE INDEX FOR (n:Job) ON (n.due)",
    "CREATE FULLTEXT INDEX posts FOR (n:Post) ON EACH [n.text]",
    "CREATE FULLTEXT INDEX pages FOR (n:Page) ON EACH [n.text]",
    "CALL db.awaitIndexes(60)",
]
SMALL_WRITES = [
    "MATCH (u:User {key: $anyone}) SET u.visits = u.visits + 1",
    "CREATE (:User {key: randomUUID(), age: 30, country: 'c0', visits: 0})",
    "MATCH (a:User {key: $anyone}), (b:User {key: $star}) CREATE (a)-[:FOLLOWS {since: 0}]->(b)",
]


class Client(Protocol):
    """One of `clients` that share a step."""

    number: int
    clients: int

    def run(self, statement: str, **parameters: Any) -> list[list[Any]]:
        """In a managed transaction of its own."""


Work = Callable[[Client], None]


@dataclass
class Step:
    name: str
    work: Work
    clients: int = 1
    busy: bool = False  # small writes go on beside it
    loads: bool = False  # later steps need it


def key_of(number: int) -> str:
    return hashlib.md5(str(number).encode(), usedforsecurity=False).hexdigest()


class Data:
    """Random rows and parameters. The same seed gives the same ones."""

    def __init__(self, users: int, seed: int | None) -> None:
        self.users, self.random = users, random.Random(seed)

    def popular(self, count: int, skew: int = 3) -> int:
        return int(count * self.random.random() ** skew)

    def prose(self, words: int) -> str:
        """By Zipf's law."""
        return " ".join(f"w{int(50_000 ** self.random.random())}" for _ in range(words))

    def pair(self) -> Row:
        return {"anyone": key_of(self.random.randrange(self.users)), "star": key_of(self.popular(self.users))}

    def question(self) -> Row:
        return self.pair() | {"words": f"w{self.popular(3000)} w{self.popular(30_000)}", "prose": self.prose(8)}

    def user(self, number: int) -> Row:
        name, country = f"name{self.popular(20_000)}", f"c{self.popular(60)}"
        return {
            "key": key_of(number),
            "name": name,
            "age": self.random.randrange(18, 90),
            "country": country,
            "visits": 0,
        }

    def follow(self, number: int) -> Row:
        return self.pair() | {"since": number}

    def post(self, number: int) -> Row:
        return {
            "key": key_of(-1 - number),
            "author": key_of(self.popular(self.users, 2)),
            "at": number,
            "text": " ".join(f"w{self.popular(30_000, 4)}" for _ in range(30)),
            "tags": sorted({f"t{self.popular(5000)}", f"t{self.popular(5000)}"}),
        }

    def page(self, _: int) -> Row:
        return {"text": self.prose(250)}

    def item(self, _: int) -> Row:
        return {f"p{self.popular(2000, 2)}": f"v{self.random.randrange(1000)}" for _ in range(20)}


def each_once(*statements: str) -> Work:
    def work(client: Client) -> None:
        for statement in statements:
            client.run(statement)

    return work


def until_done(statement: str) -> Work:
    """The statement returns how much it has done."""

    def work(client: Client) -> None:
        while client.run(statement) != [[0]]:
            pass

    return work


def steps(users: int) -> Iterator[Step]:
    def in_batches(per_user: float, row: Callable[[Data, int], Row], statement: str) -> Work:
        def work(client: Client) -> None:
            count = int(users * per_user)
            for first in range(0, count, BATCH_ROWS)[client.number :: client.clients]:
                data = Data(users, first)
                rows = [row(data, number) for number in range(first, min(first + BATCH_ROWS, count))]
                client.run(f"UNWIND $rows AS row {statement}", rows=rows)

        return work

    def repeated(times: int, *statements: str) -> Work:
        def work(client: Client) -> None:
            data = Data(users, client.number)
            for i in range(min(times, users) // client.clients):
                client.run(statements[i % len(statements)], **data.question())

        return work

    merge_users = in_batches(1, Data.user, "MERGE (u:User {key: row.key}) SET u += row, u.synced = timestamp()")
    merge_follows = in_batches(
        4,
        Data.follow,
        "MATCH (a:User {key: row.anyone}), (b:User {key: row.star}) MERGE (a)-[f:FOLLOWS]->(b) "
        "SET f.since = row.since, f.synced = timestamp()",
    )
    merge_posts = in_batches(
        0.5,
        Data.post,
        "MATCH (u:User {key: row.author}) MERGE (p:Post {key: row.key}) SET p.at = row.at, p.text = row.text "
        "MERGE (u)-[:WROTE]->(p) FOREACH (name IN row.tags | MERGE (t:Tag {name: name}) MERGE (p)-[:TAGGED]->(t))",
    )
    yield Step("merge users", merge_users, 4, loads=True)
    yield Step("merge follows", merge_follows, loads=True)
    yield Step("merge posts, tags", merge_posts, 4, loads=True)
    yield Step("create jobs", each_once("UNWIND range(1, 20000) AS i CREATE (:Job {due: i})"), loads=True)
    yield Step("small writes", repeated(12_000, *SMALL_WRITES), 4)
    yield Step("sync users again", merge_users, 4, busy=True)
    yield Step("sync follows again", merge_follows, 4, busy=True)

    feed = "MATCH (:User {key: $anyone})-[:FOLLOWS]->(u)-[:WROTE]->(p) RETURN u.name, p ORDER BY p.at DESC LIMIT 10"
    suggest = (
        "MATCH (u:User {key: $anyone})-[:FOLLOWS]->()<-[:FOLLOWS]-(o) WHERE NOT (u)-[:FOLLOWS]->(o) "
        "RETURN o.key, count(*) AS n ORDER BY n DESC, o.key LIMIT 10"
    )
    search = "CALL db.index.fulltext.queryNodes('posts', $words) YIELD node, score RETURN node.key, score LIMIT 10"
    like = (
        "MATCH (a:User {key: $anyone}), (b:User {key: $star}) MERGE (a)-[:LIKES]->(b) "
        "SET b.likes = coalesce(b.likes, 0) + 1 RETURN b.likes"
    )
    take = "MATCH (j:Job) WHERE j.due > 0 WITH j ORDER BY j.due LIMIT 1 SET j.due = null RETURN elementId(j)"
    yield Step("feed", repeated(4000, feed), 4)
    yield Step("suggest", repeated(400, suggest), 4)
    yield Step("search", repeated(1000, search), 4)
    yield Step("like a star", repeated(4000, like), 8)
    yield Step("take a job", repeated(2000, take), 8)

    upkeep = {
        "report": each_once(
            "MATCH (a:User)-[:FOLLOWS]->(b:User) RETURN a.country, b.country, count(*) AS n ORDER BY n DESC LIMIT 20"
        ),
        "add a property": each_once("MATCH (u:User) SET u.adult = u.age > 20"),
        "reset counters": each_once("MATCH (u:User) WHERE u.visits >= 0 SET u.before = u.visits, u.visits = 0"),
        "store degrees": each_once("MATCH (u:User) SET u.followers = COUNT { (u)<-[:FOLLOWS]-() }"),
        "store a total": each_once(
            "MATCH (u:User)-[:FOLLOWS]->() WITH u.country AS c, sum(u.visits) AS n MERGE (t:Total {c: c}) SET t.n = n"
        ),
        "add an index": each_once("CREATE INDEX FOR (u:User) ON (u.country, u.name)", "CALL db.awaitIndexes(100)"),
        "delete the stars": each_once(f"MATCH (u:User) WHERE u.key IN {list(map(key_of, range(20)))} DETACH DELETE u"),
        "clean up follows": until_done(
            "MATCH ()-[f:FOLLOWS]->() WHERE f.since % 8 = 1 WITH f LIMIT 10000 DELETE f RETURN count(*)"
        ),
        "clean up users": until_done(
            "MATCH (u:User) WHERE u.age > 79 WITH u LIMIT 10000 DETACH DELETE u RETURN count(*)"
        ),
    }
    yield from (Step(name, work, busy=True) for name, work in upkeep.items())

    ask = "CALL db.index.fulltext.queryNodes('pages', $prose, {limit: 10}) YIELD node RETURN elementId(node)"
    yield Step("read all posts", each_once("MATCH (p:Post) RETURN p"))
    yield Step("delete posts", each_once("MATCH (p:Post) DETACH DELETE p"))
    yield Step("pages: load", in_batches(0.15, Data.page, "CREATE (:Page {text: row.text})"))
    yield Step("pages: search", repeated(2000, ask), 2)
    yield Step("pages: delete", until_done("MATCH (p:Page) WITH p LIMIT 2000 DELETE p RETURN count(*)"))
    yield Step("items: load", in_batches(0.25, Data.item, "CREATE (n:Item) SET n = row"))
    yield Step("items: read", each_once("MATCH (n:Item) RETURN n"))
    yield Step("items: delete", until_done("MATCH (n:Item) WITH n LIMIT 5000 DELETE n RETURN count(*)"))
