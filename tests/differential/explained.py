"""Differences from Neo4j that are intended or Neo4j's own bugs, each with its reason; docs/reference/neo4j-differences.md
lists them too.

EXPLAINED: (name, reason, test); the test is called with the query's text, the peer's answer and Graft's.
OF_UNTYPED: the same with a type in front, for queries in which an expression of that type may have another one
(Query.untyped).
REWRITTEN: (name, reason, rewriting). The query is rewritten into an equivalent one: the difference is explained if the
peer's answer to that is Graft's answer to the original, and Graft gives the same answer to both. Such a rule cannot
hide another bug in the same query.
"""

import re

import values


def _only_peer_fails(pattern):
    return lambda text, peer, graft: peer.failed and not graft.failed and re.search(pattern, peer.message)


def _only_graft_fails(pattern):
    return lambda text, peer, graft: graft.failed and not peer.failed and re.search(pattern, graft.message)


def _rows_that_are_not_kept(text, peer, graft):
    """An expression that fails only on rows that are dropped: Cypher leaves open whether it is evaluated before
    that."""
    if peer.failed and not graft.failed and not graft.rows and "(line " not in peer.message:
        return "LIMIT 0" in text
    return graft.failed and not peer.failed and not peer.rows and "(line " not in graft.message


def _without_nanoseconds(answer):
    def rounded(match):
        hours, minutes, seconds, of_duration = match.groups()
        return (
            f"{float(of_duration):.5f}S"
            if of_duration
            else str(round(int(hours) * 3600 + int(minutes) * 60 + float(seconds), 5))
        )

    texts = (" | ".join(values.show(v, 10) for v in row) for row in answer.rows)
    return sorted(re.sub(r"(\d\d):(\d\d):(\d\d(?:\.\d+)?)|(-?\d+\.\d+)S\b", rounded, text) for text in texts)


def _nanoseconds_apart(text, peer, graft):
    return (
        not peer.failed
        and not graft.failed
        and re.search(r"duration|\.u\b", text)
        and _without_nanoseconds(peer) == _without_nanoseconds(graft)
    )


def _one_apart(text, peer, graft):
    """A component of a multiplied or divided duration is one less where Neo4j's floats end just below a whole
    number."""
    if (
        peer.failed
        or graft.failed
        or not re.search(r"(duration|\.u\b).*[*/].*\.(days|\w*seconds)", text)
        or len(peer.rows) != len(graft.rows)
    ):
        return False
    pairs = [(a, b) for x, y in zip(peer.rows, graft.rows) for a, b in zip(x, y)]
    return all(
        values.show(a, 10) == values.show(b, 10) or (isinstance(a, int) and isinstance(b, int) and abs(a - b) == 1)
        for a, b in pairs
    )


def _epoch_seconds(text, peer, graft):
    """In rows that differ, each number before 1970 may be one less in Graft; the query uses epochSeconds."""
    if peer.failed or graft.failed or "epochSeconds" not in text or len(peer.rows) != len(graft.rows):
        return False

    def equal(a, b):
        if isinstance(a, list) and isinstance(b, list):
            return len(a) == len(b) and all(equal(x, y) for x, y in zip(a, b))
        return values.show(a, 10) == values.show(b, 10) or (
            isinstance(a, int) and isinstance(b, int) and b < 0 and a == b + 1
        )

    return equal(peer.rows, graft.rows)


def _last_digit_in_a_string(text, peer, graft):
    """Compares floats in strings to ten digits, like other floats: log10() and others may differ in the last digit."""

    def texts(answer):
        rows = (" | ".join(values.show(v, 10) for v in row) for row in answer.rows)
        return sorted(re.sub(r"\d+\.\d{10,}", lambda match: f"{float(match[0]):.10g}", row) for row in rows)

    return not peer.failed and not graft.failed and "toString" in text and texts(peer) == texts(graft)


def _extreme_entity(text, peer, graft):
    """The answers differ only in columns that hold min() or max() of nodes or relationships."""
    extremes = re.findall(r"\b(?:min|max)\([nr]\d+\) AS (\w+)", text)

    def other_columns(answer):
        return sorted(
            [values.show(v, 10) for c, v in zip(answer.columns, row) if c not in extremes] for row in answer.rows
        )

    return extremes and not peer.failed and not graft.failed and other_columns(peer) == other_columns(graft)


def _end_of_group(text, begin):
    """The position after the bracket that closes the one at begin."""
    depth = 0
    for match in re.compile(r"'(?:[^'\\]|\\.)*'|[()\[\]{}]").finditer(text, begin):
        depth += {"(": 1, "[": 1, "{": 1, ")": -1, "]": -1, "}": -1}.get(match[0], 0)
        if depth == 0:
            return match.end()
    return len(text)


def _each_group(pattern, text, rewrite):
    """Replaces each match of pattern, which ends in an opening bracket, from the last to the first: (text before the
    bracket, group, text after it) -> new text."""
    for match in reversed(list(re.finditer(pattern, text))):
        begin = match.end() - 1
        end = _end_of_group(text, begin)
        text = text[: match.start()] + rewrite(text[match.start() : begin], text[begin:end], text[end:])
    return text


def _collect_through_a_list(text):
    return _each_group(
        r"COLLECT \{",
        text,
        lambda before, group, after: (
            f"[z IN {before}{group} | z]{after}" if re.match(r" ?\[", after) else before + group + after
        ),
    )


def _not_of_equality(text):
    """NOT (x) becomes NOT (true = (x)), which Neo4j does not simplify, if x compares durations or points. The same
    goes for XOR (x), which Neo4j expands into AND, OR and NOT."""
    if not re.search(r"duration|point|\.u\b|\.p\b", text):
        return text
    return _each_group(
        r"\b(NOT|XOR) ?\(",
        text,
        lambda before, group, after: (
            f"{before}(true = {group}){after}"
            if re.search(r"duration|point|\.u\b|\.p\b|\be\d+\b", group)
            else before + group + after
        ),
    )


def _eager_after_set(text):
    """Makes a SET that reads relationships finish all rows before the next update begins. Batches have no such SET."""
    if (
        not re.search(r"\bSET .*(COUNT \{|EXISTS \{|-->|<--|-\[|--\().* (CREATE|MERGE|DELETE) ", text)
        or " AS e " in text
    ):
        return text
    return re.sub(
        r"((?<!CREATE )(?<!MATCH )\bSET .*?) (CREATE|MERGE|FOREACH|CALL|DETACH|DELETE|REMOVE|SET) ",
        r"\1 WITH *, count(*) AS z UNWIND range(1, z) AS z1 \2 ",
        text,
        count=1,
    )


EXPLAINED = [
    ("fractions of durations", "exact here, where Neo4j loses a nanosecond", _nanoseconds_apart),
    (
        "reverse() of a stored list",
        "Neo4j refuses lists that come from a property",
        _only_peer_fails(r"function 'reverse\(\)'"),
    ),
    (
        "a failing expression beside a false predicate",
        "Cypher leaves open which of them is evaluated first",
        _rows_that_are_not_kept,
    ),
    (
        "integer overflow",
        "an error in Graft; a float or a wrapped number in Neo4j",
        _only_graft_fails(r"integer overflow|does not fit into 64 bits"),
    ),
    (
        "null in a temporal map",
        "null in Graft where the field has no default; Neo4j fails",
        _only_peer_fails(
            r"was a NoValue|Cannot construct|At least one temporal unit|NO_VALUE|50N42|Builder state empty|"
            r"must be specified|Cannot assign"
        ),
    ),
    (
        "a variable of another type in a pattern",
        "matches nothing in Graft; Neo4j refuses it where it knows the type",
        _only_peer_fails(r"defined with conflicting type"),
    ),
    (
        "a date as a date and time",
        "midnight in Graft, refused by Neo4j",
        _only_peer_fails(r"^Cannot (select datetime from|get the time of)"),
    ),
    (
        "strings joined with temporals",
        "a string in Graft, as for numbers",
        _only_peer_fails(
            r"^Type mismatch: expected (Float, Integer, String or List<T> but was|"
            r"Duration or List<T> but was String)"
        ),
    ),
    (
        "CALL right behind an update",
        "Graft requires no WITH between them",
        _only_peer_fails(r"^WITH is required between"),
    ),
    (
        "a path of one bound node in OPTIONAL MATCH",
        "null in Graft when the predicate is not true, like all variables of the pattern; Neo4j keeps the path",
        lambda text, peer, graft: (
            not peer.failed and not graft.failed and re.search(r"OPTIONAL MATCH p\d+ = \(n\d+\) WHERE", text)
        ),
    ),
    ("components of fractions of durations", "as above", _one_apart),
    (
        "a path beside an aggregation",
        "Neo4j inlines the path into a later WHERE, and then misses its own variable for an unnamed node",
        _only_peer_fails(r"declared before the WITH/RETURN: +UNNAMED"),
    ),
    ("min() or max() of entities", "entities are ordered by their ids, which each product chooses", _extreme_entity),
    (
        "null minus a temporal value",
        "null in Graft; Neo4j refuses the operand's type",
        lambda text, peer, graft: (
            "(null - " in text
            and _only_peer_fails(r"^Type mismatch: expected Float, Integer or Duration but")(text, peer, graft)
        ),
    ),
    ("three signs", "accepted by Graft", _only_peer_fails(r"expected a number")),
    ("n['']", "null in Graft: there is no such property", _only_peer_fails(r"^'' is not a valid token name")),
    ("epochSeconds before 1970", "rounded down by Graft; Neo4j rounds towards 1970", _epoch_seconds),
    (
        "the last digit of a float in a string",
        "sin(), log10() and others are correct to one unit in the last place on both sides",
        _last_digit_in_a_string,
    ),
    (
        "names of a comprehension in a subquery",
        "may repeat outer names, as in any other comprehension",
        _only_peer_fails(r"^The variable `(e|acc)` is shadowing"),
    ),
    (
        "an element of a stored list",
        "Neo4j knows at compile time that it is not a list, and refuses it next to ||; Graft checks at run time",
        _only_peer_fails(
            r"^Type mismatch: expected List<T> but was (Any or String|"
            r"Boolean, Float, Integer, Number, Point, String, Duration, Date)"
        ),
    ),
    (
        "a property of a number",
        "null in Graft where the number is null: whether null - 1 is a number is only known at run time",
        _only_peer_fails(
            r"^Type mismatch: expected Map, Node, Relationship, Point, .* but was Float(, Integer, String or "
            r"List<Float>| or Integer)"
        ),
    ),
    (
        "a number as a relationship",
        "a type error in Graft, as for nodes; in Neo4j it matches nothing",
        _only_graft_fails(r"^Type mismatch: expected Relationship but was"),
    ),
    (
        "mixed path syntax",
        "Graft allows variable length and quantified paths together",
        _only_peer_fails(r"^Mixing variable-length relationships"),
    ),
    (
        "types checked at compile time",
        "the arguments of duration.between() and truncate() are checked before a row is read",
        _only_graft_fails(r"^Type mismatch: expected (Date, LocalTime|String or|String but|Map but)"),
    ),
]

OF_UNTYPED = [
    (
        "bool",
        "a non-boolean in a predicate",
        "an error in Graft; Neo4j treats it as true next to AND, OR and XOR, and evaluates it only once the "
        "pattern is found",
        lambda text, peer, graft: (
            "(line " not in graft.message
            and re.search(r"\b(AND|X?OR)\b|WHERE c\d+\b", text)
            and _only_graft_fails(r"^Type mismatch: expected Boolean but was")(text, peer, graft)
        ),
    ),
    (
        "bool",
        "a non-boolean predicate of a pattern without matches",
        "Cypher leaves open whether the predicate is evaluated before the pattern",
        lambda text, peer, graft: (
            re.search(r"MATCH .* WHERE c\d+\b", text)
            and all(value is None for row in graft.rows for value in row)
            and _only_peer_fails(r"^Don't know how to treat that as a predicate")(text, peer, graft)
        ),
    ),
]

REWRITTEN = [
    (
        "properties() of a deleted node",
        "an empty map, but Neo4j fails if it has cached one of the node's properties",
        lambda text: re.sub(r"(DELETE .*)\bproperties\(([ab])\)", r"\1properties(coalesce(\2))", text),
    ),
    (
        "NOT of a comparison",
        "Neo4j turns NOT a >= b into a < b, which for points and durations is null instead of false",
        _not_of_equality,
    ),
    (
        "COLLECT { }[..-1]",
        "on a list made by COLLECT, Neo4j returns [] for negative ends and null for negative indexes",
        _collect_through_a_list,
    ),
    (
        "a stored list as PROPERTY VALUE",
        "true in Graft; in Neo4j false for a stored list and true for the same list as a literal",
        lambda text: re.sub(r"(\.m (?:IS (?:NOT )?)?:: PROPERTY VALUE)", r"\1 | LIST<ANY>", text),
    ),
    (
        "elements of value + list",
        "Neo4j assumes that all elements have the type of the value, and refuses true + [1] in a comprehension that "
        "adds to its elements",
        lambda text: re.sub(r"\be \+ ", "{v: e}.v + ", text),
    ),
    (
        "updates that a SET before them sees",
        "in Neo4j the value in a later row sees what the following CREATE did for an earlier one: COUNT { (n)-->() }",
        _eager_after_set,
    ),
    (
        "a fraction beside a degree",
        "Graft compares exactly; Neo4j rounds it down to limit the count: 0.5 > COUNT { (n)-->() } is false for a "
        "node without relationships",
        lambda text: re.sub(r"([<>=]) (COUNT \{ \( ?\w+ ?\)(?:-->|<-\[:R\]-)\(\) \})", r"\1 abs(\2)", text),
    ),
]

# The same for queries that fail only in Graft: the peer must refuse the rewritten query too.
REWRITTEN_ERRORS = [
    (
        "a failing expression before WHERE false",
        "Neo4j skips the clauses before a false predicate; without the predicate it fails too",
        lambda text: text.replace(" WHERE false ", " "),
    ),
    (
        "a failing expression beside ORDER BY",
        "Neo4j sorts by some keys, and applies LIMIT or adds the row of OPTIONAL MATCH, "
        "before it evaluates the others; without ORDER BY it fails too",
        lambda text: re.sub(r" ORDER BY [^{}]*$", "", text),
    ),
]


def explanation(text, peer, graft, untyped, alike):
    """The name of the rule that explains the difference, or None. untyped: as Query.untyped.
    alike(other): whether the peer answers the other query as Graft answered this one, and Graft answers both alike.
    """
    for name, _, test in EXPLAINED + [rule[1:] for rule in OF_UNTYPED if rule[0] in untyped]:
        if test(text, peer, graft):
            return name
    for name, _, rewriting in REWRITTEN_ERRORS if graft.failed else REWRITTEN:
        other = rewriting(text)
        if other != text and alike(other):
            return name
    return None
