"""Draws a shop's graph and the statements that applications send to it, for the law of cost (cost_records.py)."""

import random
from collections.abc import Callable
from dataclasses import dataclass, field

VARIABLES = {"Buyer": "b", "Order": "o", "Shop": "s", "Product": "i", "Post": "p", "Town": "t", "Airport": "a"}
RELATIONSHIPS = [
    ("Buyer", "PLACED", "Order"),
    ("Order", "AT", "Shop"),
    ("Order", "HAS", "Product"),
    ("Buyer", "KNOWS", "Buyer"),
    ("Buyer", "IN", "Town"),
    ("Buyer", "WROTE", "Post"),
    ("Post", "REPLY_TO", "Post"),
]
# Each of these conditions singles out a node, with or without an index.
KEYS = {
    "Buyer": ["id: $buyer", "id: $buyer", "mail: $mail", "name: $name"],
    "Order": ["id: $order", "ref: $ref"],
    "Shop": ["id: $shop", "name: 's' + $shop"],
    "Product": ["id: $product", "name: 'i' + $product"],
    "Post": ["id: $post"],
    "Town": ["id: $town", "name: 't' + $town"],
    "Airport": ["code: $origin"],
}
# In a condition, @ stands for the variable.
FILTERS = {
    "Buyer": [
        "@.age = $age",
        "@.age >= $least_age",
        "@.age >= $adult",
        "@.age < 25",
        "@.tier = $tier",
        "@.id IN $ids",
        "@.mail STARTS WITH $prefix",
        "@.name ENDS WITH '77'",
        "@:Staff",
        "(@.id = $buyer OR @.mail = $mail)",
    ],
    "Order": [
        "@.state = $state",
        "@.state = 'open'",
        "@.state IN ['open', 'held']",
        "@.day >= $day",
        "@.day >= $early_day",
        "@.day > $late_day",
        "@.day = $late_day",
        "@.day >= $day AND @.day < $day + 7",
        "@.total > $total",
        "@.region = $region",
        "@.id IN $ids",
        "@.coupon IS NOT NULL",
    ],
    "Shop": ["@.id < 10", "@.id IN $ids", "@.rating >= $rating"],
    "Product": ["@.price < $price", "@.price >= $least_price", "@.kind = $kind", "@.name CONTAINS '99'"],
    "Post": ["@.lang = $lang", "@.at < $before", "@.at >= $since AND @.at < $since + 5000", "@.likes > $likes"],
    "Town": ["@.id < 5", "@.name <> 't1'"],
}
SORT_KEYS = {
    "Buyer": ["id", "age", "mail", "name"],
    "Order": ["id", "day", "ref", "total"],
    "Shop": ["id", "rating"],
    "Product": ["id", "price"],
    "Post": ["id", "at", "likes"],
    "Town": ["id", "name"],
}
RECENT = {"Order": ["x.ref >= $ref", "x.day >= $day"], "Post": ["x.at >= $since"], "Buyer": ["x.id > $last"]}
GROUP_KEYS = {
    "Buyer": ["age", "tier", "id"],
    "Order": ["state", "day", "region"],
    "Shop": ["id", "rating"],
    "Product": ["kind", "id"],
    "Post": ["lang", "id"],
    "Town": ["name"],
}
CURSORS = {"Buyer": ["id"], "Order": ["id", "ref"], "Product": ["id"], "Post": ["id", "at"]}
# The row of a batch has a number `n`, and some rows are placeholders on which a computed key fails.
ROW_KEYS = ["id: row.n", "id: row.n", "id: toInteger(row.text)", "id: row.total / row.parts"]


@dataclass
class Shape:
    """The sizes of a graph with about 200,000 relationships, and the share of them that its hubs have."""

    buyers: int
    orders: int
    products: int
    posts: int
    airports: int
    shops: int
    days: int
    hub: int  # every so-manieth relationship belongs to a hub
    friends: int
    optional_indexes: list[str]

    @classmethod
    def drawn(cls, rng: random.Random) -> Shape:
        indexes = ["Order(day, id)", "Order(region, ref)", "Buyer(tier)", "Post(lang)", "Product(price)", "Post(likes)"]
        return cls(
            buyers=rng.choice([5000, 8000, 10000]),
            orders=rng.choice([25000, 30000]),
            products=rng.choice([1000, 4000]),
            posts=rng.choice([10000, 20000]),
            airports=rng.choice([1000, 2000]),
            shops=rng.choice([30, 100, 300]),
            days=rng.choice([20, 300]),
            hub=rng.choice([2, 3, 10]),
            friends=rng.choice([3, 4, 5]),
            optional_indexes=[indexes[0], *rng.sample(indexes[1:], 3)],
        )


def graph(s: Shape) -> list[str]:
    def skewed(number: str, size: int) -> str:
        return f"toInteger({size} * (({number}) * 7919 % 10007 / 10007.0) ^ 3)"

    def index(on: str) -> str:
        label, keys = on.rstrip(")").split("(")
        return f"CREATE INDEX FOR (n:{label}) ON ({', '.join('n.' + key for key in keys.split(', '))})"

    def each(size: int) -> str:
        return f"UNWIND range(0, {size - 1}) AS i"

    always = ["Order(day)", "Order(state)", "Order(ref)", "Buyer(age)", "Buyer(mail)", "Post(at)"]
    return [
        *(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE" for label in SORT_KEYS),
        *map(index, always + s.optional_indexes),
        "CREATE INDEX FOR ()-[k:KNOWS]-() ON (k.since)",
        f"{each(50)} CREATE (:Town {{id: i, name: 't' + i}})",
        f"{each(s.shops)} CREATE (:Shop {{id: i, name: 's' + i, rating: i * 7 % 10}})",
        f"{each(s.products)} CREATE (:Product {{id: i, name: 'i' + i, price: i * 37 % 500, kind: {skewed('i', 20)}}})",
        (
            f"{each(s.buyers)} MATCH (t:Town {{id: {skewed('i', 50)}}}) CREATE (t)<-[:IN]-(:Buyer {{id: i, name: 'b' + i, "
            "mail: 'm' + i, age: 18 + i * 7 % 60, tier: CASE WHEN i % 97 = 0 THEN 'gold' ELSE 'basic' END})"
        ),
        "MATCH (b:Buyer) WHERE b.id % 200 = 3 SET b:Staff",
        (
            f"{each(s.orders)} MATCH (s:Shop {{id: CASE WHEN i % {s.hub} = 0 THEN 0 ELSE i / 3 % {s.shops} END}}), "
            f"(b:Buyer {{id: CASE WHEN i % 23 = 0 THEN 0 ELSE i * 31 % {s.buyers} END}}) "
            f"CREATE (s)<-[:AT]-(:Order {{id: i, ref: i * 7919 % {s.orders}, day: i * {s.days} / {s.orders}, "
            f"state: CASE WHEN i >= {s.orders * 9 // 10} THEN 'open' WHEN i % 500 = 0 THEN 'held' ELSE 'done' END, "
            f"total: i * 13 % 1000, region: {skewed('i', 12)}, coupon: CASE WHEN i % 300 = 0 THEN 'c' END}})<-[:PLACED]-(b)"
        ),
        (
            f"MATCH (o:Order) UNWIND range(0, o.id % 3) AS j MATCH (p:Product {{id: {skewed('o.id * 3 + j', s.products)}}}) "
            "CREATE (o)-[:HAS {amount: 1 + (o.id + j) % 9}]->(p)"
        ),
        (
            f"{each(s.buyers)} UNWIND [i + 1, i * i % 100, 7 * i + 3, 37 * i + 11, 11 * i + 5][..{s.friends}] AS j "
            f"MATCH (a:Buyer {{id: i}}), (b:Buyer {{id: j % {s.buyers}}}) CREATE (a)-[:KNOWS {{since: (i + j) % 400}}]->(b)"
        ),
        (
            f"{each(s.posts)} MATCH (b:Buyer {{id: {skewed('i', s.buyers)}}}) CREATE (b)-[:WROTE]->(:Post {{id: i, "
            f"at: i * 10 + i * 7 % 10, likes: {skewed('i + 5', 100)}, lang: CASE WHEN i % 50 = 0 THEN 'no' ELSE 'en' END}})"
        ),
        (
            "MATCH (p:Post) WHERE p.id % 5 > 0 MATCH (q:Post {id: CASE WHEN p.id % 7 = 0 THEN p.id % 3 * 5 ELSE p.id / 3 END}) "
            "WHERE q.id < p.id CREATE (p)-[:REPLY_TO]->(q)"
        ),
        f"{each(s.airports)} CREATE (:Airport {{code: 'A' + i, country: i % 120}})",
        (
            f"MATCH (a:Airport) WITH collect(a) AS airports {each(4 * s.airports)} "
            f"WITH airports[{skewed('i', s.airports)}] AS a, airports[{skewed('i * i + 1', s.airports)}] AS b WHERE a <> b "
            "CREATE (a)-[:ROUTE]->(b), (b)-[:ROUTE]->(a)"
        ),
        "CALL db.awaitIndexes()",
    ]


def parameters(s: Shape) -> dict[str, str]:
    """For each name, a Cypher list of the selective and the unselective value."""

    def rows(count: int) -> str:
        row = "{n: n, text: toString(n), total: 2 * n, parts: 2, buyer: n, name: 'b' + n}"
        return f"[n IN range(21, {20 + count}) | {row}]"

    placeholder = "{n: -1, text: '', total: 0, parts: 0, buyer: -1, name: 'nobody'}"
    values = {
        "buyer": (1234, 0),
        "other": (2345, 1),
        "mail": ("'m1234'", "'m0'"),
        "name": ("'nobody'", "'b1'"),
        "order": (4321, 0),
        "ref": (77, 0),
        "shop": (7, 0),
        "product": (900, 0),
        "post": (2001, 0),
        "reply": (6003, 6006),
        "town": (45, 0),
        "origin": ("'A700'", "'A9'"),
        "destination": ("'A800'", "'A30'"),
        "country": (119, 60),
        "age": (17, 30),
        "least_age": (77, 18),
        "adult": (21, 18),
        "tier": ("'gold'", "'basic'"),
        "prefix": ("'m123'", "'m'"),
        "ids": ("[3, 500, 901]", "range(0, 600, 3)"),
        "state": ("'held'", "'done'"),
        "day": (s.days - 1, 0),
        "early_day": (s.days // 10, 0),
        "late_day": (s.days - 2, s.days * 9 // 10),
        "total": (995, 10),
        "region": (11, 0),
        "rating": (9, 0),
        "price": (3, 450),
        "least_price": (497, 5),
        "kind": (19, 0),
        "lang": ("'no'", "'en'"),
        "before": (500, 90000),
        "since": (s.posts * 10 - 300, 0),
        "likes": (97, 0),
        "last": (900, -1),
        "middle_day": (s.days // 2, 0),
        "middle_id": (s.orders // 2 + s.orders // s.days - 30, -1),
        "size": (10, 100),
        "rows": (rows(5), rows(60)),
        "mixed_rows": (rows(5) + f" + [{placeholder}]", f"[{placeholder}] + {rows(18)} + [{placeholder}]"),
        "cursors": ("[{n: 7, last: 900}]", "[n IN range(0, 4) | {n: n, last: 10 * n}]"),
    }
    return {name: f"[{selective}, {unselective}]" for name, (selective, unselective) in values.items()}


@dataclass
class Node:
    variable: str
    label: str
    key: str = ""
    conditions: list[str] = field(default_factory=list)


class Pattern:
    """A random tree of nodes, which is spelled as one clause or as several."""

    def __init__(self, rng: random.Random, relationships: int, first: str = "") -> None:
        self.rng = rng
        self.nodes: list[Node] = []
        self.steps: list[tuple[Node, str, Node]] = []
        self.add_node(first or rng.choice(["Buyer", "Buyer", "Order", "Order", "Post", "Product", "Shop", "Town"]))
        for _ in range(relationships):
            near = self.nodes[-1] if rng.random() < 0.7 else rng.choice(self.nodes)
            arrow, label = step_from(rng, near.label)
            self.steps.append((near, arrow, self.add_node(label)))

    def add_node(self, label: str) -> Node:
        earlier = sum(node.label == label for node in self.nodes)
        self.nodes.append(Node(VARIABLES[label] + (str(earlier + 1) if earlier else ""), label))
        return self.nodes[-1]

    def any_node(self) -> Node:
        return self.rng.choice(self.nodes)

    def with_key(self) -> Pattern:
        node = self.nodes[0] if self.rng.random() < 0.6 else self.any_node()
        node.key = self.rng.choice(KEYS[node.label])
        return self

    def with_filters(self, least: int, most: int) -> Pattern:
        for _ in range(self.rng.randint(least, most)):
            node = self.any_node()
            condition = self.rng.choice(FILTERS[node.label]).replace("@", node.variable)
            if not node.key and condition not in node.conditions:
                node.conditions.append(condition)
        return self

    def text(self) -> str:
        written: list[str] = []
        conditions: list[str] = []

        def spell(node: Node) -> str:
            if node.variable in written:
                return f"({node.variable})"
            written.append(node.variable)
            conditions.extend(node.conditions)
            return f"({node.variable}:{node.label}{' {' + node.key + '}' if node.key else ''})"

        def where() -> str:
            text = " WHERE " + " AND ".join(conditions) if conditions else ""
            conditions.clear()
            return text

        splits = self.rng.choice([0, 0, 0.5, 1])
        text, end = "MATCH " + spell(self.nodes[0]), self.nodes[0]
        for near, arrow, far in self.steps:
            if self.rng.random() < splits:
                text += where() + self.rng.choice(["", "", " WITH *"]) + " MATCH " + spell(near)
            elif near is not end:
                text += ", " + spell(near)
            text, end = text + arrow + spell(far), far
        return text + where()


def step_from(rng: random.Random, label: str) -> tuple[str, str]:
    """A relationship or a short path, and the label at its far end."""
    steps = [("-[:{}]->", kind, end) for start, kind, end in RELATIONSHIPS if start == label]
    steps += [("<-[:{}]-", kind, start) for start, kind, end in RELATIONSHIPS if end == label]
    arrow, kind, far = rng.choice(steps)
    if far == label:
        kind += rng.choice(["", "", "", "*1..2", "*0..3" if kind == "KNOWS" else "*"])
        arrow = "-[:{}]-" if kind in ("KNOWS", "KNOWS*1..2") and rng.random() < 0.3 else arrow
    return arrow.format(kind), far


def property_of(rng: random.Random, node: Node, keys: dict[str, list[str]]) -> str:
    return f"{node.variable}.{rng.choice(keys[node.label])}"


def summary(rng: random.Random, pattern: Pattern) -> str:
    """A RETURN clause with few rows, which needs all matches."""
    node = pattern.any_node()
    group, value = property_of(rng, pattern.any_node(), GROUP_KEYS), property_of(rng, node, SORT_KEYS)
    return rng.choice(
        [
            "RETURN count(*)",
            f"RETURN count(DISTINCT {node.variable})",
            f"RETURN max({value})",
            f"RETURN size(collect({value}))",
            f"RETURN {group}, count(*) AS n ORDER BY n DESC LIMIT 5",
            f"RETURN {group}, count(DISTINCT {node.variable}) AS n ORDER BY n DESC LIMIT 5",
        ]
    )


def lookup(rng: random.Random) -> str:
    pattern = Pattern(rng, rng.randint(0, 3)).with_key().with_filters(0, 2)
    if rng.random() < 0.25:
        pattern.with_key()
    return f"{pattern.text()} {summary(rng, pattern)}"


def first_rows(rng: random.Random) -> str:
    pattern = Pattern(rng, rng.randint(0, 3))
    (pattern.with_key() if rng.random() < 0.4 else pattern).with_filters(1, 3)
    distinct = rng.choice(["", "", "", "DISTINCT "])
    return f"{pattern.text()} RETURN {distinct}{pattern.any_node().variable}.id LIMIT {rng.choice([1, 10, 10, 25])}"


def sorted_page(rng: random.Random) -> str:
    pattern = Pattern(rng, rng.randint(0, 2))
    (pattern.with_key() if rng.random() < 0.4 else pattern).with_filters(0, 2)
    node = pattern.any_node()
    v = node.variable
    order = property_of(rng, node, SORT_KEYS) + rng.choice(["", " DESC"])
    if node.label == "Order" and not node.key and rng.random() < 0.5:
        sign, direction = rng.choice([(">", ""), (">", ""), ("<", " DESC")])
        after = [
            f"({v}.day {sign} $middle_day OR ({v}.day = $middle_day AND {v}.id {sign} $middle_id))",
            f"[{v}.day, {v}.id] {sign} [$middle_day, $middle_id]",
            f"{v}.day {sign}= $middle_day AND ({v}.day {sign} $middle_day OR {v}.id {sign} $middle_id)",
        ]
        node.conditions.append(rng.choice(after))
        order = f"{v}.day{direction}, {v}.id{direction}"
    elif node.label in CURSORS and not node.key and rng.random() < 0.5:
        order = property_of(rng, node, CURSORS)
        node.conditions.append(f"{order} > $last")
    return f"{pattern.text()} RETURN {v}.id ORDER BY {order} {rng.choice(['', '', '', 'SKIP 40 '])}LIMIT 20"


def unsorted_page(rng: random.Random) -> str:
    pattern = Pattern(rng, rng.randint(0, 2), rng.choice(list(CURSORS)))
    key = property_of(rng, pattern.nodes[0], CURSORS)
    if pattern.steps and rng.random() < 0.4:
        pattern.nodes[-1].key = rng.choice(KEYS[pattern.nodes[-1].label])
    head, bound = rng.choice([("", "> $last")] * 4 + [("", ">= $last + 1"), ("UNWIND $cursors AS c ", "> c.last")])
    pattern.nodes[0].conditions.append(f"{key} {bound}")
    return f"{head}{pattern.with_filters(0, 2).text()} WITH {key} AS k LIMIT $size RETURN max(k)"


def recent_rows(rng: random.Random) -> str:
    """A filter on a returned key before a LIMIT looks like a page, although no loop follows."""
    outer = Pattern(rng, rng.randint(0, 2)).with_key()
    v, label, steps = outer.nodes[-1].variable, outer.nodes[-1].label, ""
    while not steps or label not in RECENT:
        arrow, label = step_from(rng, label)
        steps += f"{arrow}(:{label})"
        if steps.count("(") > 2:
            label, steps = outer.nodes[-1].label, ""
    inner = f"({v}){steps.removesuffix(f'(:{label})')}(x:{label}) WHERE {rng.choice(RECENT[label])}"
    return f"{outer.text()} WITH {rng.choice(['DISTINCT ', ''])}{v} MATCH {inner} RETURN x LIMIT 10"


def best_below_key(rng: random.Random) -> str:
    """The greatest value among the entities that belong to one key. Others write below other keys meanwhile."""
    pattern, values = rng.choice(
        [
            ("(:Shop {id: $shop})<-[:AT]-(x:Order)", ["x.ref", "x.day", "x.id"]),
            ("(:Town {id: $town})<-[:IN]-(x:Buyer)", ["x.age", "x.id"]),
            ("(x:Order {region: $region})", ["x.day", "x.id"]),
            ("(:Post {id: $post})<-[:REPLY_TO*]-(x:Post)", ["x.likes", "x.at"]),
            ("(:Buyer {id: $buyer})-[:KNOWS*1..4]->(x:Buyer)", ["x.age", "x.name"]),
        ]
    )
    value = rng.choice(values)
    ends = [f"RETURN max({value})", f"WITH max({value}) AS last CREATE (:Note {{n: last}})"]
    return f"MATCH {pattern} {rng.choice([*ends, f'WITH x ORDER BY {value} DESC LIMIT 1 SET x.best = true'])}"


def queue(rng: random.Random) -> str:
    pattern = Pattern(rng, rng.choice([0, 0, 1, 1, 2]), "Order")
    pattern.nodes[0].key = rng.choice(["state: 'open'", "state: 'open'", "state: $state"])
    pattern.nodes[0].conditions += rng.sample(["o.day >= $day", "o.day >= $early_day", "o.total > $total"], 1)
    if pattern.steps and rng.random() < 0.5:
        pattern.nodes[-1].key = rng.choice(KEYS[pattern.nodes[-1].label])
    order = rng.choice(["", "", "ORDER BY o.id ", "ORDER BY o.day ", "ORDER BY o.total DESC "])
    change = rng.choice(["SET o.state = 'taken'", "SET o.worker = 7", "CREATE (o)<-[:FOR]-(:Lease)", "DETACH DELETE o"])
    return f"{pattern.with_filters(0, 1).text()} WITH o {order}LIMIT {rng.choice([1, 1, 5])} {change} RETURN count(*)"


def batch(rng: random.Random) -> str:
    by_buyer = rng.random() < 0.6
    pattern = Pattern(rng, rng.randint(1 if by_buyer else 0, 2), "Buyer" if by_buyer else "")
    first, last = pattern.nodes[0], pattern.nodes[-1]
    first.key = rng.choice(["id: row.buyer", "id: row.buyer", "name: row.name"] if by_buyer else ROW_KEYS)
    if last is not first and rng.random() < 0.7:
        last.key = rng.choice(ROW_KEYS + KEYS[last.label])
    if not by_buyer and last.key.count("row") and last is not first:
        first.key = ""
    text = pattern.with_filters(0, 1).text()
    v = pattern.any_node().variable
    ends = [f"SET {v}.seen = row.n RETURN count(*)", f"MERGE ({v})-[:NOTED]->(:Note {{n: row.n}}) RETURN count(*)"]
    end = rng.choice(ends) if last.key and rng.random() < 0.4 else summary(rng, pattern)
    # A placeholder is an error unless an earlier clause drops its row.
    drops = by_buyer and ("parts" not in text or text.rfind("MATCH", 0, text.find("parts")) > 0)
    return f"UNWIND ${'mixed_rows' if drops and rng.random() < 0.7 else 'rows'} AS row {text} {end}"


def paths(rng: random.Random) -> str:
    label, kind, starts, ends = rng.choice(
        [
            ("Airport", "ROUTE", ["code: $origin"], ["code: $destination", "code: $destination", "country: $country"]),
            ("Buyer", "KNOWS", ["id: $buyer", "name: 'b' + $buyer"], ["id: $other", "name: 'b' + $other", "age: $age"]),
            ("Post", "REPLY_TO", ["id: $reply", "likes: $likes"], ["id: $post", "at: $post * 10"]),
        ]
    )
    head, start = "", rng.choice(starts)
    if label != "Post" and rng.random() < 0.15:
        head, start = "UNWIND $rows[..5] AS row ", "code: 'A' + row.n" if label == "Airport" else "name: row.name"
    a, b = f"(a:{label} {{{start}}})", f"(b:{label} {{{rng.choice(ends)}}})"
    length = rng.choice(["1..2", "1..3", "1..3", "3", "1..4", "2..4"])
    arrow = rng.choice([f"-[:{kind}*{length}]->"] * 3 + [f"-[:{kind}*{length}]-", f"-[:{kind}]->{{1,3}}"])
    path = "p = {}" + arrow.replace("{", "{{").replace("}", "}}") + "{}"
    if rng.random() < 0.3:
        path = "p = " + rng.choice(["shortestPath", "allShortestPaths"]) + f"({{}}-[:{kind}*..8]-{{}})"
    bound = path.format("(a)", "(b)")
    spellings = [path.format(a, b), f"{a}, {b} MATCH {bound}", f"{a} MATCH {b} MATCH {bound}"]
    spellings += [f"{a} MATCH {path.format('(a)', b)}", f"{a}, {b} WITH a, b MATCH {bound}"]
    where = (
        " WHERE a <> b" if "hortest" in path else rng.choice(["", "", " WHERE all(n IN nodes(p) WHERE NOT n:Staff)"])
    )
    results = ["count(p)", "count(p)", "min(length(p))", "length(p) LIMIT 5", "length(p) AS n ORDER BY n LIMIT 3"]
    return f"{head}MATCH {rng.choice(spellings)}{where} RETURN {rng.choice(results)}"


def report(rng: random.Random) -> str:
    if rng.random() < 0.04:
        first, second = (kind for _, kind, _ in rng.sample(RELATIONSHIPS, 2))
        test = rng.choice([f"r:{first} OR r:{second}", f"type(r) IN ['{first}', '{second}']", f"type(r) = '{first}'"])
        return f"MATCH ()-[r]->(n) WHERE {test} RETURN count(DISTINCT n)"
    pattern = Pattern(rng, rng.randint(1, 3)).with_filters(0, 3)
    return f"{pattern.text()} {summary(rng, pattern)}"


def subquery(rng: random.Random) -> str:
    outer = Pattern(rng, rng.randint(0, 1))
    outer.with_key().with_filters(0, 1) if rng.random() < 0.5 else outer.with_filters(1, 2)
    node = outer.nodes[-1]
    v = node.variable
    arrow, label = step_from(rng, node.label)
    inner = f"({v}){arrow}(x:{label})"
    if rng.random() < 0.4:
        arrow, label = step_from(rng, label)
        inner = inner.replace("(x:", "(:") + f"{arrow}(x:{label})"
    if rng.random() < 0.6:
        inner += " WHERE " + rng.choice(FILTERS[label]).replace("@", "x")
    key = "x." + rng.choice(SORT_KEYS[label])
    return f"{outer.text()} " + rng.choice(
        [
            f"WITH {v} WHERE {rng.choice(['', 'NOT '])}EXISTS {{ {inner} }} RETURN count(*)",
            f"WITH {v} WHERE {rng.choice(['', 'NOT '])}EXISTS {{ {inner} }} RETURN {v}.id LIMIT 10",
            f"RETURN {v}.id, COUNT {{ {inner} }} AS n ORDER BY n DESC LIMIT 5",
            f"OPTIONAL MATCH {inner} RETURN {v}.id, count(x) AS n ORDER BY n DESC LIMIT 5",
            f"WITH DISTINCT {v} MATCH {inner} RETURN count(*)",
            f"WITH {v} ORDER BY {v}.id LIMIT 20 OPTIONAL MATCH {inner} RETURN {v}.id, count(x)",
            f"CALL ({v}) {{ MATCH {inner} RETURN x ORDER BY {key} DESC LIMIT 3 }} RETURN count(*)",
            f"CALL ({v}) {{ MATCH {inner} RETURN x LIMIT 3 }} RETURN count(*)",
        ]
    )


# Each kind of statement, with its share in percent.
KINDS: dict[str, tuple[Callable[[random.Random], str], int]] = {
    "lookups": (lookup, 11),
    "first rows": (first_rows, 11),
    "sorted pages": (sorted_page, 13),
    "unsorted pages": (unsorted_page, 8),
    "recent rows": (recent_rows, 4),
    "best below a key": (best_below_key, 2),
    "queues": (queue, 7),
    "batches": (batch, 12),
    "paths": (paths, 10),
    "reports": (report, 11),
    "subqueries": (subquery, 11),
}


def statements(rng: random.Random, count: int) -> dict[str, list[str]]:
    return {kind: sorted({draw(rng) for _ in range(count * percent // 100)}) for kind, (draw, percent) in KINDS.items()}
