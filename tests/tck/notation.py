"""Values in the notation of the TCK's tables, and as Bolt delivers them. Both are compared by their `canonical` text."""

import dataclasses
import datetime
import re
import zoneinfo

from bolt import Structure


@dataclasses.dataclass
class Node:
    labels: list
    properties: dict
    id: str | None = None


@dataclasses.dataclass
class Relationship:
    type: str
    properties: dict
    id: str | None = None


@dataclasses.dataclass
class Path:
    start: Node
    hops: list  # of (relationship, whether it points forward, node)


def canonical(value, sort_lists=False):
    """The same text for equal values only: 1, 1.0, '1' and true all differ."""

    def text(inner):
        return canonical(inner, sort_lists)

    match value:
        case list():
            return f"[{', '.join(sorted(map(text, value)) if sort_lists else map(text, value))}]"
        case dict():
            return "{" + ", ".join(f"{key!r}: {text(value[key])}" for key in sorted(value)) + "}"
        case Node(labels, properties):
            return f"({''.join(f':{label!r}' for label in sorted(labels))} {text(properties)})"
        case Relationship(kind, properties):
            return f"[:{kind!r} {text(properties)}]"
        case Path(start, hops):
            arrows = (("-{}->{}" if forward else "<-{}-{}").format(text(r), text(n)) for r, forward, n in hops)
            return f"<{text(start)}{''.join(arrows)}>"
        case float():
            return repr(value + 0.0)  # the kit writes -0.0 as 0.0
    return repr(value)


# ---- from a table's cell

TOKEN = re.compile(r"'(?:\\.|[^\\'])*'|`[^`]*`|-Inf|-?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|\w+|<-|->|\S", re.DOTALL)
WORDS = {"null": None, "true": True, "false": False}


class Parser:
    def __init__(self, text):
        self.tokens = TOKEN.findall(text)[::-1]

    def take(self, token):
        return self.tokens[-1:] == [token] and bool(self.tokens.pop())

    def expect(self, token):
        if not self.take(token):
            raise ValueError(f"{token} is missing")

    def name(self):
        return self.tokens.pop().strip("`")

    def items(self, item, end):
        found = []
        while not self.take(end):
            if found:
                self.expect(",")
            found.append(item())
        return found

    def entry(self):
        key = self.name()
        self.expect(":")
        return key, self.value()

    def entity(self, end):
        names = []
        while self.take(":"):
            names.append(self.name())
        properties = dict(self.items(self.entry, "}")) if self.take("{") else {}
        self.expect(end)
        return names, properties

    def path(self):
        path = Path(self.value(), [])
        while not self.take(">"):
            forward = self.take("-")
            if not forward:
                self.expect("<-")
            relationship = self.value()
            self.expect("->" if forward else "-")
            path.hops.append((relationship, forward, self.value()))
        return path

    def value(self):
        token = self.tokens.pop()
        if token == "(":
            return Node(*self.entity(")"))
        if token == "[" and self.tokens[-1] == ":":
            (kind,), properties = self.entity("]")
            return Relationship(kind, properties)
        if token == "[":
            return self.items(self.value, "]")
        if token == "{":
            return dict(self.items(self.entry, "}"))
        if token == "<":
            return self.path()
        if token[0] == "'":
            return re.sub(r"\\([\\'])", r"\1", token[1:-1])
        if token in WORDS:
            return WORDS[token]
        return int(token) if token.lstrip("-").isdigit() else float(token)


def parse(text):
    parser = Parser(text)
    try:
        value = parser.value()
        if parser.tokens:
            raise ValueError("more follows")
    except (ValueError, IndexError) as error:
        raise ValueError(f"{text} is not a value: {error}") from None
    return value


# ---- from Bolt. The kit writes temporal values as strings, in the shortest form of ISO 8601.

BILLION = 10**9
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)


def date_text(days):
    cycles, days = divmod(days, 146097)  # the calendar repeats after 400 years, and Python's ends in 9999
    date = EPOCH + datetime.timedelta(days)
    year = date.year + 400 * cycles
    return (f"{year:04}" if 0 <= year <= 9999 else f"{year:+05}") + f"-{date:%m-%d}"


def time_text(nanos):
    seconds, fraction = divmod(nanos, BILLION)
    text = f"{seconds // 3600:02}:{seconds // 60 % 60:02}"
    if seconds % 60 or fraction:
        text += f":{seconds % 60:02}"
    return text + (re.sub("(000)+$", "", f".{fraction:09}") if fraction else "")


def offset_text(seconds):
    return "Z" if seconds == 0 else "+-"[seconds < 0] + time_text(abs(seconds) * BILLION)


def local_text(seconds, nanos):
    return f"{date_text(seconds // 86400)}T{time_text(seconds % 86400 * BILLION + nanos)}"


def date_time_text(seconds, nanos, zone):
    if isinstance(zone, int):
        return local_text(seconds + zone, nanos) + offset_text(zone)
    offset = (EPOCH + datetime.timedelta(seconds=seconds)).astimezone(zoneinfo.ZoneInfo(zone)).utcoffset()
    return f"{date_time_text(seconds, nanos, int(offset.total_seconds()))}[{zone}]"


def duration_text(months, days, seconds, nanos):
    def parts(amount, *units):
        text, rest = "", abs(amount)
        for size, letter in units:
            whole, rest = divmod(rest, size)
            fraction = f".{rest:09}".rstrip(".0") if letter == "S" else ""
            if whole or fraction:
                text += f"{'-' if amount < 0 else ''}{whole}{fraction}{letter}"
        return text

    date = parts(months, (12, "Y"), (1, "M")) + parts(days, (1, "D"))
    time = parts(seconds * BILLION + nanos, (3600 * BILLION, "H"), (60 * BILLION, "M"), (BILLION, "S"))
    return f"P{date}T{time}" if time else f"P{date or 'T0S'}"


def path_of(nodes, relationships, indexes):
    pairs = zip(indexes[::2], indexes[1::2], strict=True)
    return Path(nodes[0], [(relationships[abs(r) - 1], r > 0, nodes[n]) for r, n in pairs])


STRUCTURES = {  # by their tags in Bolt 5
    "N": lambda _, labels, properties, element_id: Node(labels, properties, element_id),
    "R": lambda *fields: Relationship(*fields[3:6]),
    "r": lambda *fields: Relationship(*fields[1:4]),
    "P": path_of,
    "D": date_text,
    "t": time_text,
    "T": lambda nanos, offset: time_text(nanos) + offset_text(offset),
    "d": local_text,
    "I": date_time_text,
    "i": date_time_text,
    "E": duration_text,
}


def from_bolt(value):
    match value:
        case list():
            return [from_bolt(item) for item in value]
        case dict():
            return {key: from_bolt(item) for key, item in value.items()}
        case Structure(tag, fields) if chr(tag) in STRUCTURES:
            return STRUCTURES[chr(tag)](*from_bolt(fields))
    return value
