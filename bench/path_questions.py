"""The questions of paths.py. Each has a statement, and a plain loop that returns the same rows."""

import operator
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

from path_graphs import Graph, Link, behind, fewest_hops_in_time, least, propagate, reachable

Rows = list[tuple[Any, ...]]


class Question(NamedTuple):
    name: str
    label: str  # of the graph
    statement: str
    loop: Callable[[Graph], Rows]


def under(g: Graph) -> set[int]:
    return reachable(g.forward, [g.parameters["product"]])


def above(g: Graph, part: str = "screw") -> set[int]:
    return reachable(g.backward, [g.parameters[part]])


def from_product(
    g: Graph, value: int, step: Callable[[int, Link], int], merge: Callable[[int, int], int]
) -> dict[int, int]:
    return propagate(g.forward, g.parameters["product"], value, step, merge)


def depths(g: Graph) -> dict[int, int]:
    return from_product(g, 0, lambda depth, _: depth + 1, max)


def links_between(g: Graph) -> Rows:
    inside = under(g) & above(g)
    return [(sum(link.end in inside for part in inside for link in g.forward[part]),)]


def modules_and_recalls(g: Graph) -> Rows:
    recalled = g.labelled["Recalled"] & above(g)
    return [(m, r) for m in under(g) & g.labelled["Module"] for r in behind(g.forward, m) & recalled]


def products_by_module(g: Graph) -> Rows:
    counts = ((m, len(behind(g.backward, m) & g.labelled["Product"])) for m in above(g) & g.labelled["Module"])
    return [row for row in counts if row[1]]


def raw_materials(g: Graph) -> Rows:
    amounts = from_product(g, 1, lambda amount, link: amount * link.first, operator.add)
    return [row for row in amounts.items() if not g.forward[row[0]]]


def shares(g: Graph) -> Rows:
    totals = propagate(g.backward, g.parameters["screw"], 1.0, lambda s, link: s * link.second, operator.add)
    return [row for row in totals.items() if row[0] in g.labelled["Product"]]


def has_cycle(g: Graph) -> Rows:
    users = Counter(link.end for link in g.links)
    unused = [part for part in range(g.size) if not users[part]]
    removed = 0
    while unused:
        removed += 1
        for link in g.forward[unused.pop()]:
            users[link.end] -= 1
            if not users[link.end]:
                unused.append(link.end)
    return [(removed < g.size,)]


def money_trail(g: Graph) -> Rows:
    suspect = g.parameters["suspect"]
    arrivals = least(g.forward, suspect, -1, lambda minute, link: link.first if link.first > minute else None)
    del arrivals[suspect]
    comes_back = any(link.end in arrivals and arrivals[link.end] < link.first for link in g.backward[suspect])
    return [(len(arrivals) + comes_back,)]


def rings(g: Graph) -> Rows:
    dealer = g.parameters["dealer"]
    last, found = g.forward[dealer], []
    for length in range(2, 6):
        last = [
            after
            for link in last
            for after in g.forward[link.end]
            if link.first < after.first and 0.8 * link.second <= after.second <= link.second
        ]
        found += [length for link in last if link.end == dealer]
    return list(Counter(found).items())


def from_depot(g: Graph, value: int, step: Callable[[int, Link], int]) -> int:
    customer = g.parameters["customer"]
    return least(g.both, g.parameters["depot"], value, step, customer)[customer]


def within_range(g: Graph) -> Rows:
    most = g.parameters["range"]
    towns = least(
        g.both, g.parameters["depot"], 0, lambda km, link: km + link.first if km + link.first <= most else None
    )
    return [(len(towns) - 1,)]


PRODUCT, SCREW = "(:Part {id: $product})", "(:Part {id: $screw})"
SUSPECT = "(a:Account {id: $suspect})"
ROUTE = "MATCH p = (:Town {id: $depot})-[:ROAD*]-(:Town {id: $customer})"
KM = "reduce(km = 0, r IN relationships(p) | km + r.km)"
IN_TIME = "all(i IN range(1, size(ts) - 1) WHERE ts[i - 1].minute < ts[i].minute)"

QUESTIONS = [
    Question(
        "where used", "Part", f"MATCH (p)-[:USES*]->{SCREW} RETURN count(DISTINCT p)", lambda g: [(len(above(g)) - 1,)]
    ),
    Question(
        "parts between",
        "Part",
        f"MATCH {PRODUCT}-[:USES*0..]->(m)-[:USES*0..]->{SCREW} RETURN count(DISTINCT m)",
        lambda g: [(len(under(g) & above(g)),)],
    ),
    Question(
        "links between",
        "Part",
        f"MATCH {PRODUCT}-[:USES]->*()-[r:USES]->()-[:USES]->*{SCREW} RETURN count(DISTINCT r)",
        links_between,
    ),
    Question(
        "nodes of all paths",
        "Part",
        f"MATCH p = {PRODUCT}-[:USES]->+{SCREW} UNWIND nodes(p) AS n RETURN count(DISTINCT n)",
        lambda g: [(len(under(g) & above(g)),)],
    ),
    Question(
        "links of all paths",
        "Part",
        f"MATCH {PRODUCT}-[rs:USES*]->() UNWIND rs AS r RETURN count(DISTINCT r)",
        lambda g: [(sum(len(g.forward[part]) for part in under(g)),)],
    ),
    Question(
        "products by module",
        "Part",
        f"MATCH (p:Product)-[:USES*]->(m:Module)-[:USES*]->{SCREW} RETURN m.id, count(DISTINCT p)",
        products_by_module,
    ),
    Question(
        "modules and recalls",
        "Part",
        f"MATCH {PRODUCT}-[:USES*]->(m:Module)-[:USES*]->(r:Recalled)-[:USES*]->{SCREW} RETURN DISTINCT m.id, r.id",
        modules_and_recalls,
    ),
    Question(
        "common users",
        "Part",
        f"MATCH (p)-[:USES*]->{SCREW} MATCH (p)-[:USES*]->(:Part {{id: $bolt}}) RETURN count(DISTINCT p)",
        lambda g: [(len(above(g) & above(g, "bolt")),)],
    ),
    Question(
        "behind a recall",
        "Part",
        f"MATCH p = {PRODUCT}-[:USES*]->(b) WHERE any(n IN nodes(p) WHERE n:Recalled) RETURN count(DISTINCT b)",
        lambda g: [(len(reachable(g.forward, under(g) & g.labelled["Recalled"])),)],
    ),
    Question(
        "longest chain",
        "Part",
        f"MATCH p = {PRODUCT}-[:USES*]->() RETURN max(length(p))",
        lambda g: [(max(depths(g).values()),)],
    ),
    Question(
        "assembly stages",
        "Part",
        f"MATCH {PRODUCT}-[rs:USES*]->(b) WITH b, max(size(rs)) AS stage RETURN stage, count(*)",
        lambda g: list(Counter(depths(g).values()).items()),
    ),
    Question(
        "number of paths",
        "Part",
        f"MATCH {PRODUCT}-[:USES*]->() RETURN count(*)",
        lambda g: [(sum(from_product(g, 1, lambda paths, _: paths, operator.add).values()),)],
    ),
    Question(
        "bill of materials",
        "Part",
        f"MATCH {PRODUCT}-[rs:USES*]->(b) WHERE NOT (b)-[:USES]->() "
        "RETURN b.id, sum(reduce(n = 1, r IN rs | n * r.quantity))",
        raw_materials,
    ),
    Question(
        "shares",
        "Part",
        f"MATCH (p:Product)-[rs:USES*]->{SCREW} RETURN p.id, sum(reduce(s = 1.0, r IN rs | s * r.share))",
        shares,
    ),
    Question("a cycle", "Part", "RETURN EXISTS { (p:Part)-[:USES*]->(p) }", has_cycle),
    Question(
        "money trail",
        "Account",
        f"MATCH {SUSPECT}-[ts:SENT*]->(b) WHERE {IN_TIME} RETURN count(DISTINCT b)",
        money_trail,
    ),
    Question(
        "the same by allReduce",
        "Account",
        f"MATCH {SUSPECT}-[ts:SENT]->+(b) WHERE allReduce(at = -1, t IN ts | "
        "CASE WHEN at < t.minute THEN t.minute END, at IS NOT NULL) RETURN count(DISTINCT b)",
        money_trail,
    ),
    Question(
        "shortest in time",
        "Account",
        f"MATCH p = shortestPath({SUSPECT}-[ts:SENT*]->(:Account {{id: $receiver}})) WHERE {IN_TIME} RETURN length(p)",
        lambda g: [(fewest_hops_in_time(g.forward, g.parameters["suspect"])[g.parameters["receiver"]],)],
    ),
    Question(
        "rings",
        "Account",
        f"MATCH (a:Account {{id: $dealer}})-[ts:SENT*2..5]->(a) WHERE {IN_TIME} AND all(i IN range(1, size(ts) - 1) "
        "WHERE 0.8 * ts[i - 1].amount <= ts[i].amount <= ts[i - 1].amount) RETURN size(ts), count(*)",
        rings,
    ),
    Question(
        "cheapest route",
        "Town",
        f"{ROUTE} RETURN {KM} AS km ORDER BY km LIMIT 1",
        lambda g: [(from_depot(g, 0, lambda km, link: km + link.first),)],
    ),
    Question(
        "heaviest load",
        "Town",
        f"{ROUTE} RETURN max(reduce(t = 100, r IN relationships(p) | CASE WHEN r.tons < t THEN r.tons ELSE t END))",
        lambda g: [(-from_depot(g, -100, lambda tons, link: max(tons, -link.second)),)],
    ),
    Question(
        "within range",
        "Town",
        f"MATCH p = (a:Town {{id: $depot}})-[:ROAD*]-(b) WHERE a <> b AND {KM} <= $range RETURN count(DISTINCT b)",
        within_range,
    ),
]
