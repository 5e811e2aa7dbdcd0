"""Generates small relational schemas whose true graph is known. All keys are small numbers, so a wrong key finds nodes too."""

import dataclasses
import random

NOUNS = {"customer": "customers", "book": "books", "tag": "tags", "shelf": "shelves", "person": "people"}
ID_NAMES = ["id", "id", "{}_id", "{}Id", "{}_no"]
ALTERNATE_KEY_NAMES = ["shop_{}_id", "legacy_{}_id", "{}_code", "{}_id"]


@dataclasses.dataclass
class Table:
    noun: str
    file: str
    rows: list[dict]
    id: str = ""
    alternate_key: str = ""

    @property
    def label(self):
        return self.noun.capitalize()

    def text(self):
        lines = [self.rows[0].keys(), *(row.values() for row in self.rows)]
        return "".join(",".join("" if field is None else str(field) for field in line) + "\n" for line in lines)


@dataclasses.dataclass
class End:
    column: str
    table: Table
    key: str

    def node(self, row):
        """Returns the name of the node to which the row refers, or None."""
        names = [other["name"] for other in self.table.rows if other[self.key] == row[self.column] is not None]
        return names[0] if names else None

    def has_two_readings(self):
        """Whether the column's name fits the alternate key, and that key's name or values speak for the id as well."""
        table = self.table
        if not table.alternate_key or not self.column.endswith(table.alternate_key):
            return False
        values = {row[table.alternate_key] for row in table.rows}
        may_be_reference = table.alternate_key.endswith("_id") and values <= {row[table.id] for row in table.rows}
        return table.alternate_key == f"{table.noun}_id" or None in values or may_be_reference


@dataclasses.dataclass
class Link:
    """A foreign key of `table`, or a join table."""

    type: str
    table: Table
    ends: tuple[End, End]

    def is_join(self):
        return not self.table.id

    def pairs(self):
        pairs = [(self.ends[0].node(row), self.ends[1].node(row)) for row in self.table.rows]
        return [pair for pair in pairs if None not in pair]

    def has_two_readings(self):
        return any(end.has_two_readings() for end in self.ends)


@dataclasses.dataclass
class Schema:
    tables: list[Table]
    links: list[Link]

    def files(self):
        return {table.file: table.text() for table in [*self.tables, *(link.table for link in self.links)]}

    def graph(self):
        """Returns the names of the nodes, and the names of each relationship's ends."""
        names = [row["name"] for table in self.tables for row in table.rows]
        return sorted(names), sorted(pair for link in self.links for pair in link.pairs())


def random_table(draw: random.Random, noun):
    count = draw.randint(3, 5)
    table = Table(noun, f"f/{NOUNS[noun]}.csv", [], draw.choice(ID_NAMES).format(noun))
    first = draw.choice([1, 1, 1, 101])
    columns = {table.id: draw.sample(range(first, first + count), count), "name": [f"{noun}{i}" for i in range(count)]}
    alternate_key = draw.choice(ALTERNATE_KEY_NAMES).format(noun)
    if draw.random() < 0.5 and (table.id == "id" or alternate_key != f"{noun}_id"):
        table.alternate_key = alternate_key
        first = draw.choice([1, 1, 2, 201])
        columns[alternate_key] = draw.sample(range(first, first + count), count)
        if draw.random() < 0.2:
            columns[alternate_key][-1] = None
    table.rows = [dict(zip(columns, values, strict=True)) for values in zip(*columns.values(), strict=True)]
    return table


def random_end(draw, table):
    key = table.alternate_key if table.alternate_key and draw.random() < 0.6 else table.id
    return End(draw.choice(["", "", "", "main_"]) + (f"{table.noun}_id" if key == "id" else key), table, key)


def random_value(draw, end):
    return draw.choice([row[end.key] for row in end.table.rows if row[end.key] is not None])


def random_foreign_key(draw, name, child, parent):
    end = End("parent_id", parent, parent.id) if parent is child else random_end(draw, parent)
    for row in child.rows:
        row[end.column] = None if row is child.rows[-1] and draw.random() < 0.4 else random_value(draw, end)
    return Link(name, child, (End(child.id, child, child.id), end))


def random_join_table(draw, name, start, end):
    ends = random_end(draw, start), random_end(draw, end)
    rows = [{end.column: random_value(draw, end) for end in ends} for _ in range(draw.randint(2, 5))]
    if draw.random() < 0.3:
        rows = [row | {"stars": draw.randint(1, 3)} for row in rows]
    return Link(name, Table("", f"f/{start.noun}_{NOUNS[end.noun]}.csv", rows), ends)


def random_schema(draw: random.Random):
    """Each table refers only to itself and to earlier tables."""
    tables = [random_table(draw, noun) for noun in draw.sample(list(NOUNS), draw.randint(2, 3))]
    links = []
    for i, table in enumerate(tables):
        if table.id.lower().endswith("id") and not table.alternate_key and draw.random() < 0.25:
            links.append(random_foreign_key(draw, f"R{len(links)}", table, table))
        for earlier in draw.sample(tables[:i], draw.randint(min(i, 1), i)):
            make = draw.choice([random_foreign_key, random_join_table])
            links.append(make(draw, f"R{len(links)}", table, earlier))
    return Schema(tables, links)
