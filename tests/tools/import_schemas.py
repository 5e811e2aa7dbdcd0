"""Generates small relational schemas whose true graph is known. All keys are small numbers, so a wrong key finds nodes too."""

import dataclasses
import random

# No name may decide between two keys, so most of these words are unknown to the importer, and a few are usual ones.
NOUNS = {"customer": "customers", "partner": "partners", "shelf": "shelves", "person": "people", "kunde": "kundes"}
NOUNS |= {"libro": "libros", "navire": "navires"}
ROLES = ["deputy", "mentor", "vertreter", "padrino", "zastępca", "order", "target"]
ID_NAMES = ["id", "id", "{}_id", "{}Id", "{}_no"]
UNUSUAL_ID_NAMES = ["pk", "emp_no", "clave", "番号"]
ALTERNATE_KEY_NAMES = ["shop_{}_id", "legacy_{}_id", "{}_code", "{}_id", "{}_number"]


@dataclasses.dataclass
class Table:
    noun: str
    file: str
    rows: list[dict]
    id: str = ""
    alternate_key: str = ""
    has_header: bool = True

    @property
    def label(self):
        return self.noun.capitalize()

    def text(self):
        lines = [self.rows[0].keys()] * self.has_header + [row.values() for row in self.rows]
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

    def has_two_readings(self, rows, is_stored):
        """Whether another key is in question that finds some of the ends in `rows`, and gives another graph.

        A key that finds only some of the same nodes counts too, since the remaining ends could dangle.
        """
        table = self.table
        named = [key for key in table.rows[0] if self.column.endswith(key)] if table.has_header else []
        rivals = table.rows[0] if is_stored and table.id != "id" else [table.id, *named]
        if rows is table.rows:
            rivals = [key for key in rivals if key != self.column]
        readings = [list(map(End(self.column, table, key).node, rows)) for key in rivals]
        return any(any(nodes) and nodes != list(map(self.node, rows)) for nodes in readings)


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

    def has_two_readings(self, stored=()):
        """`stored` has the tables whose nodes an earlier command has imported."""
        return any(end.has_two_readings(self.table.rows, end.table in stored) for end in self.ends)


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


def random_schema_with_decoys(draw: random.Random):
    """One table whose other columns hold ids too, or nothing. An end has the name of such a column."""
    noun, role = draw.choice(list(NOUNS)), draw.choice(ROLES)
    count = draw.randint(3, 5)
    table = Table(noun, f"f/{NOUNS[noun]}.csv", [], draw.choice(["id", "id", *UNUSUAL_ID_NAMES]))
    ids = draw.sample(range(1, count + 1), count)
    decoy = draw.choice([role, role, f"{noun}_number"])
    table.rows = [{table.id: ids[i], decoy: ids[i - 1], "name": f"{noun}{i}"} for i in range(count)]
    if draw.random() < 0.5:
        table.rows = [row | {"fax": None} for row in table.rows]
    if decoy == role and draw.random() < 0.4:
        return Schema([table], [Link("R0", table, (End(table.id, table, table.id), End(role, table, table.id)))])
    columns = ["from_id", draw.choice(["to_id", decoy, f"work_{decoy}"])]
    ends = End(columns[0], table, table.id), End(columns[1], table, draw.choice([table.id, decoy]))
    if columns[1] == "to_id":
        ends[1].key = table.id
    rows = [dict(zip(columns, draw.sample(ids, 2), strict=True)) for _ in range(draw.randint(2, 4))]
    return Schema([table], [Link("R0", Table("", "f/links.csv", rows), ends)])


def random_schema_without_headers(draw: random.Random):
    """The importer calls the second column of both files column2. The third one has the names."""
    count = draw.randint(3, 5)
    ids = list(range(1, count + 1))
    seconds = draw.sample(draw.choice([ids, [*ids, 25, 40]]), count)
    rows = [{"id": ids[i], "second": seconds[i], "name": f"p{i}"} for i in range(count)]
    table = Table("p", "f/p.csv", rows, "id", has_header=False)
    pairs = [dict(zip("ab", draw.sample(ids, 2), strict=True)) for _ in range(3)]
    ends = End("a", table, "id"), End("b", table, "id")
    return Schema([table], [Link("R0", Table("", "f/links.csv", pairs, has_header=False), ends)])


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
