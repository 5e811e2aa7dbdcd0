"""The suites: each function writes its data into a folder, and returns its Workload."""

import datetime
import itertools
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import ldbc
import numpy as np
import social_network
from workload import DAY, Array, Parameters, Query, Workload, between, distinct_pairs, weighted

WRITES = 300  # calls of each writing statement
COUNTS = "MATCH (n) RETURN count(n) AS n UNION ALL MATCH ()-[r]->() RETURN count(r) AS n"


def draw(text: str, count: int, makers: dict[str, Any]) -> list[Parameters]:
    """Draws `count` sets of the parameters that the text names. A maker is a function or a constant."""

    def make(name: str) -> Any:
        value = makers[name]() if callable(makers[name]) else makers[name]
        return value.tolist() if hasattr(value, "tolist") else value

    names = sorted(set(re.findall(r"\$(\w+)", text)))
    return [{name: make(name) for name in names} for _ in range(count)]


def random_choice(rng: np.random.Generator, values: Any) -> Callable[[], Any]:
    return lambda: rng.choice(values)


def common_choices(g: social_network.Network) -> tuple[Callable[[], Any], Array, Array]:
    """As in LDBC's curated parameters, chooses persons and tags that are busy, but not the busiest.

    Returns a maker of person ids, the tags, and the names of all countries by descending population.
    """
    tags = np.argsort(-np.bincount(g.topic), kind="stable")[150:400]
    countries = g.place_name[np.argsort(-np.bincount(g.country), kind="stable")]
    return random_choice(g.rng, g.person[between(g.friends.sizes, 0.55, 0.85)]), tags, countries


def midnight(milliseconds: int) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(milliseconds // DAY * 86400, datetime.UTC)


def bi_query(name: str) -> str:
    return ldbc.BI.read(f"neo4j/queries/bi-{name}.cypher")


def interactive(folder: Path, scale: float) -> Workload:
    out = Workload(folder)
    g = social_network.generate(out, int(3500 * scale))
    out.schema = [
        f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE"
        for label in ["City", "Comment", "Country", "Forum", "Message", "Organisation", "Person", "Post", "Tag"]
    ]
    out.schema += [
        "CREATE INDEX FOR (n:{}) ON (n.{})".format(*key.split("."))
        for key in [
            "Country.name",
            "Message.creationDate",
            "Person.firstName",
            "Post.creationDate",
            "Tag.name",
            "TagClass.name",
        ]
    ]
    one = partial(random_choice, g.rng)
    person, tags, countries = common_choices(g)
    end, fresh = social_network.END, itertools.count(1 << 50).__next__
    makers = {
        "personId": person,
        "person1Id": person,
        "person2Id": one(g.person[between(g.friends.sizes, 0.3, 0.55)]),
        "firstName": one(g.first_name),
        "maxDate": one(end - np.arange(30, 400) * DAY),
        "minDate": one(end - np.arange(30, 90) * DAY),
        "startDate": end - 100 * DAY,
        "endDate": end - 60 * DAY,
        "countryXName": one(countries[5:20]),
        "countryYName": one(countries[20:40]),
        "tagName": one(g.tag_name[tags]),
        "month": one(range(1, 13)),
        "countryName": one(countries[2:20]),
        "workFromYear": one(range(2005, 2012)),
        "tagClassName": one(["Monarch", "MusicalArtist", "OfficeHolder", "Writer"]),
        "messageId": one(g.message[g.parent[g.comments]]),
        "cityId": one(g.cities),
        "countryId": one(g.countries),
        "forumId": one(g.forum),
        "postId": one(g.message[g.posts]),
        "commentId": one(g.message[g.comments]),
        "replyToPostId": one(g.message[g.posts]),
        "replyToCommentId": -1,
        "authorPersonId": person,
        "moderatorPersonId": person,
        "tagIds": lambda: g.rng.choice(tags, 3, replace=False),
        "personFirstName": "Ada",
        "personLastName": "Berg",
        "gender": "female",
        "birthday": 0,
        "creationDate": end,
        "joinDate": end,
        "locationIP": "192.0.2.1",
        "browserUsed": "Firefox",
        "language": "en",
        "languages": ["en"],
        "emails": ["ada@example.com"],
        "studyAt": [[2000, 2005]],
        "workAt": [[10, 2008], [11, 2010]],
        "forumTitle": "Group for walkers",
        "content": "About walking " * 6,
        "imageFile": "",
        "length": 84,
    }
    for kind, last, sets in (("complex", 14, 5), ("short", 7, 100), ("update", 8, WRITES)):
        for i in range(1, last + 1):
            name = f"I{kind[0].upper()}{i}"
            text = ldbc.INTERACTIVE.read(f"cypher/queries/interactive-{kind}-{i}.cypher")
            new_id = {"IU1": "personId", "IU4": "forumId", "IU6": "postId", "IU7": "commentId"}.get(name)
            parameters = draw(
                text, 2 if name in ("IC5", "IC14") else sets, makers | ({new_id: fresh} if new_id else {})
            )
            out.queries.append(Query(name, text, parameters, writes=kind == "update"))
    # Runs between the updates, so that their effects are compared too.
    out.queries.append(Query("counts", COUNTS, [{}] * WRITES, writes=True))
    return out


def bi(folder: Path, scale: float) -> Workload:
    out = Workload(folder, temporal=True)
    g = social_network.generate(out, int(3500 * scale))
    out.schema = re.findall(r"CREATE [^;]+", ldbc.BI.read("neo4j/ddl/indices.cypher"))
    out.views = [  # LDBC computes the last two beforehand; here they are a part of their queries, as in Cypher
        "Post_View AS SELECT MessageId AS id, * FROM Message WHERE ParentMessageId IS NULL",
        """Top100PopularForumsQ04 AS SELECT id, creationDate, max(n) AS maxNumberOfMembers FROM Forum JOIN (
           SELECT ForumId, count(*) AS n FROM Forum_hasMember_Person
           JOIN Person p ON p.id = PersonId JOIN City c ON c.id = LocationCityId
           GROUP BY ForumId, PartOfCountryId) ON id = ForumId GROUP BY ALL""",
        """PopularityScoreQ06 AS SELECT CreatorPersonId AS person2id, count(*) AS popularityScore
           FROM Message JOIN Person_likes_Message USING (MessageId) GROUP BY ALL""",
    ]
    one = partial(random_choice, g.rng)
    person, tags, countries = common_choices(g)

    def ago(days: int) -> Callable[[], datetime.datetime]:
        return lambda: midnight(social_network.END - (days + int(g.rng.integers(5))) * DAY)

    uses = np.flatnonzero(np.isin(g.topic, tags))
    a, b = uses[g.creator[g.tagged[uses]] == np.bincount(g.creator).argmax()][
        [0, -1]
    ]  # two uses of a tag by one person
    cities, local = np.argsort(-np.bincount(g.city), kind="stable"), g.place_name[g.country] == countries[0]
    makers = {
        "datetime": ago(300),
        "date": ago(400),
        "startDate": ago(200),
        "endDate": ago(100),
        "tag": one(g.tag_name[tags]),
        "country": one(countries[:2]),
        "tagClass": one(["MusicalArtist", "OfficeHolder", "Writer"]),
        "personId": person,
        "person1Id": person,
        "person2Id": person,
        "minPathDistance": 3,
        "maxPathDistance": 4,
        "lengthThreshold": one(range(20, 120)),
        "languages": ["ar", "es"],
        "delta": one(range(8, 16)),
        "country1": one(countries[:2]),
        "country2": one(countries[2:6]),
        "maxKnowsLimit": 4,
        "tagA": g.tag_name[g.topic[a]],
        "tagB": g.tag_name[g.topic[b]],
        "dateA": midnight(g.written[g.tagged[a]]),
        "dateB": midnight(g.written[g.tagged[b]]),
        "city1Id": one(cities[:10]),
        "city2Id": one(cities[10:20]),
        "company": one(g.organisation_name[g.employer[local[g.worker]]]),
    }
    students = g.person[local & g.student & (g.friends.sizes > 30)]  # a small graph may have none
    special: dict[int, Parameters] = {
        11: {"startDate": ago(500)},
        12: {"startDate": ago(500)},
        20: {"person2Id": one(students if len(students) else g.person)},
    }
    for i in range(1, 21):
        if i >= 19:
            # The YIELD keeps the projection's timings out of the answer.
            text = bi_query(f"{i}-create-graph") + " YIELD nodeCount, relationshipCount"
            out.queries.append(Query(f"BI{i}-graph", text, [{}], before=bi_query(f"{i}-drop-graph")))
        text = bi_query(str(i))
        parameters = draw(text, 1 if i in (1, 4, 12, 15, 16) else 2, makers | special.get(i, {}))
        spellings = {} if i in (15, 19, 20) else {"duckdb": ldbc.BI.read(f"umbra/queries/bi-{i}.sql")}
        out.queries.append(Query(f"BI{i}", text, parameters, spellings=spellings))
    return out


def pokec(folder: Path, scale: float) -> Workload:
    """The kinds of statement in Memgraph's and FalkorDB's benchmarks, on a graph as large as their medium Pokec."""
    out, rng, n = Workload(folder), np.random.default_rng(2), int(100_000 * scale)
    out.nodes(
        "User",
        np.arange(n),
        age=np.where(rng.random(n) < 0.3, 0, 12 + rng.gamma(3, 4, n).astype(int)),
        gender=rng.integers(0, 2, n),
        completion=rng.integers(0, 101, n),
    )
    activity = rng.lognormal(0, 1.1, n)
    a = weighted(rng, activity, int(11.6 * n))
    b = np.where(
        rng.random(len(a)) < 0.6, (a + rng.laplace(0, 60, len(a)).astype(int)) % n, weighted(rng, activity, len(a))
    )
    order = rng.permutation(n)
    a, b = order[a[a != b]], order[b[a != b]]
    mutual = rng.random(len(a)) < 0.6
    a, b = distinct_pairs(np.r_[a, b[mutual]], np.r_[b, a[mutual]])
    out.relationships("User", "Friend", "User", a, b)
    out.schema = ["CREATE INDEX FOR (u:User) ON (u.id)"]
    makers = {"a": lambda: rng.integers(n), "b": lambda: rng.integers(n), "new": itertools.count(n).__next__}
    one, two, adult = (
        "MATCH (a:User {id: $a})",
        "MATCH (a:User {id: $a}), (b:User {id: $b}) WITH a, b",
        "WHERE b.age >= 18",
    )
    reads = [
        ("node", 100, f"{one} RETURN a"),
        ("node-no-label", 2, "MATCH (a {id: $a}) RETURN a"),
        ("hop-1", 100, f"{one}-->(b:User) RETURN b.id"),
        ("hop-1-filter", 100, f"{one}-->(b:User) {adult} RETURN b.id"),
        ("hop-2", 20, f"{one}-->()-->(b:User) RETURN DISTINCT b.id"),
        ("hop-3", 3, f"{one}-->()-->()-->(b:User) RETURN DISTINCT b.id"),
        ("hop-4-filter", 1, f"{one}-->()-->()-->()-->(b:User) {adult} RETURN DISTINCT b.id"),
        ("within-2", 20, f"{one}-[*1..2]->(b:User) RETURN DISTINCT b.id"),
        ("within-2-nodes", 10, f"{one}-[*1..2]->(b:User) {adult} RETURN DISTINCT b.id, b"),
        ("paths-of-4", 2, f"{one}-[:Friend*4..4]->(b:User) RETURN count(b)"),
        ("cycle-2", 100, f"{one}-->(b)-->(a) RETURN b"),
        ("cycle-3", 20, f"{one}-->(b:User)-->(c:User)-->(a) RETURN b.id, c.id"),
        ("first-long-path", 50, f"{one}-->()-->()-->()<--(b) RETURN b.id >= 0 LIMIT 1"),
        ("shortest", 10, f"{two} MATCH p = shortestPath((a)-[*..15]->(b)) RETURN length(p)"),
        ("all-shortest", 10, f"{two} MATCH p = allShortestPaths((a)-[:Friend*1..4]->(b)) RETURN length(p)"),
        ("group", 1, "MATCH (b:User) RETURN b.age, count(*)"),
        ("count-distinct", 1, "MATCH (b:User) RETURN count(DISTINCT b.age)"),
        ("min-max-avg", 1, f"MATCH (b:User) {adult} RETURN min(b.age), max(b.age), avg(b.age)"),
        ("join-by-value", 2, f"{one}, (b:User) WHERE b.age = a.age RETURN count(b)"),
    ]
    properties = "{a: true, b: i, c: 'a line of text of a middling length', d: 'brief', e: 1.5, f: 2.5, g: false}"
    writes = [
        ("create-node", "CREATE (a:User {id: $new}) RETURN a"),
        ("create-edge", f"{two} CREATE (a)-[:Visited]->(b)"),
        ("create-100", f"UNWIND range(1, 100) AS i CREATE (:A:B:C:D:E:F:G {properties})"),
        ("set", f"{one} SET a.credit = $b RETURN a"),
        ("merge-node", "MERGE (a:User {id: $a}) ON MATCH SET a.seen = $b RETURN a.id"),
        ("merge-edge", f"{two} MERGE (a)-[f:Friend]->(b) ON CREATE SET f.weight = 1"),
        ("detach-delete", f"{one} DETACH DELETE a"),
    ]
    spellings = {
        "shortest": {"falkordb": f"{two} WITH shortestPath((a)-[*..15]->(b)) AS p WHERE p IS NOT NULL RETURN length(p)"}
    }
    for name, sets, text in reads:
        out.queries.append(Query(name, text, draw(text, sets, makers), spellings=spellings.get(name, {})))
    for name, text in writes:
        out.queries.append(Query(name, text, draw(text, WRITES, makers), writes=True))
    return out


@dataclass
class Suite:
    generate: Callable[[Path, float], Workload]
    peers: list[str]  # the first peer that answers a query gives the reference answer
    repositories: list[ldbc.Repository]


SUITES = {
    "interactive": Suite(interactive, ["neo4j"], [ldbc.INTERACTIVE]),
    "bi": Suite(bi, ["neo4j", "duckdb"], [ldbc.INTERACTIVE, ldbc.BI]),
    "pokec": Suite(pokec, ["neo4j", "falkordb"], []),
}
