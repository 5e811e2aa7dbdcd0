"""Generates small relational schemas whose true graph is known. All keys are small numbers, so a wrong key finds nodes too."""

import csv
import dataclasses
import io
import random

# No name may decide between two keys, so most of these words are unknown to the importer, and a few are usual ones.
NOUNS = {"customer": "customers", "partner": "partners", "shelf": "shelves", "person": "people", "kunde": "kundes"}
NOUNS |= {"libro": "libros", "navire": "navires"}
ROLES = ["deputy", "mentor", "vertreter", "padrino", "zastępca", "order", "target"]
ID_NAMES = ["id", "id", "{}_id", "{}Id", "{}_no", "subject_{}"]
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
        out = io.StringIO()
        csv.writer(out, lineterminator="\n").writerows(lines)
        return out.getvalue()


@dataclasses.dataclass
class End:
    column: str
    table: Table
    key: str

    def values(self, row):
        value = row[self.column]
        return value if isinstance(value, list) else [] if value is None else [value]

    def nodes(self, row):
        """Returns the names of the nodes to which the row refers."""
        return [other["name"] for value in self.values(row) for other in self.table.rows if other[self.key] == value]


@dataclasses.dataclass
class Link:
    """A foreign key of `table`, or a join table."""

    type: str
    table: Table
    ends: tuple[End, End]

    def is_join(self):
        return not self.table.id

    def pairs(self):
        start, end = self.ends
        return [(a, b) for row in self.table.rows for a in start.nodes(row) for b in end.nodes(row)]

    def dangles(self):
        return any(len(end.nodes(row)) != len(end.values(row)) for row in self.table.rows for end in self.ends)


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
    if draw.random() < 0.25:
        columns = {"row_id": list(range(1, count + 1))} | columns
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
    has_lists = draw.random() < 0.25
    for row in child.rows:
        values = list({random_value(draw, end) for _ in range(draw.randint(0, 2))})
        row[end.column] = values if has_lists else random_value(draw, end)
    if draw.random() < 0.5:
        child.rows[-1][end.column] = draw.choice([None, None, [777] if has_lists else 777])
    return Link(name, child, (End(child.id, child, child.id), end))


def change_foreign_keys(draw, schema):
    """Gives some rows other parents, fewer parents or a dangling reference. No cell becomes empty."""
    for link in schema.links:
        end = link.ends[1]
        for row in draw.sample(link.table.rows, 0 if link.is_join() else 2):
            values = list({random_value(draw, end) for _ in range(draw.randint(0, 2))})
            has_lists = any(isinstance(other[end.column], list) for other in link.table.rows)
            row[end.column] = values if has_lists else draw.choice([*values, 777])


def random_join_table(draw, name, start, end):
    ends = random_end(draw, start), random_end(draw, end)
    rows = [{end.column: random_value(draw, end) for end in ends} for _ in range(draw.randint(2, 5))]
    if draw.random() < 0.3:
        rows = [dict(reversed(row.items())) for row in rows]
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
