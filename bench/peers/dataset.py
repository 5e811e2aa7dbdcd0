"""The graph of a comparison, as CSV files that every side reads alike: generated, or converted from a folder."""

import csv
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np


@dataclass
class Table:
    """One file. Nodes have the property `id` first; relationships have the ids of their ends before the properties."""

    name: str  # a label or a type
    ends: tuple[str, str] | None  # the labels at the ends of a relationship
    properties: dict[str, str]  # "long", "double" or "string", by name
    path: Path


def write_table(
    folder: Path, name: str, ends: tuple[str, str] | None, properties: dict[str, str], rows: Iterable[Sequence[object]]
) -> Table:
    table = Table(name, ends, properties, folder / ("-".join((name, *(ends or ()))) + ".csv"))
    typed = [key if key == "id" and not ends else f"{key}:{kind}" for key, kind in properties.items()]
    with table.path.open("w", newline="", encoding="utf-8") as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow((["from", "to"] if ends else []) + typed)
        writer.writerows(rows)
    return table


def generate(folder: Path, persons: int) -> list[Table]:
    """Persons who know one another, live in towns and rate films. The same size gives the same graph.

    Towns, films and a part of the acquaintances are drawn by a power law. The other acquaintances lie within circles
    of 32 persons, which makes triangles. Ids say nothing about circles, and relationships come in random order.
    """
    random = np.random.default_rng(2026)
    towns, films = max(20, persons // 400), max(50, persons // 25)

    def popular(choices: int, count: int) -> np.ndarray:
        return (random.power(0.55, count) * choices).astype(np.int64) % choices

    def words(prefix: str, numbers: np.ndarray) -> np.ndarray:
        return np.char.add(prefix, numbers.astype(str))

    def distinct_pairs(starts: np.ndarray, ends: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        base = int(ends.max()) + 1
        return np.divmod(random.permutation(np.unique(starts * base + ends)), base)

    def table(name: str, ends: tuple[str, str] | None, /, *ids: np.ndarray, **columns: np.ndarray) -> Table:
        kinds = {key: {"i": "long", "f": "double", "U": "string"}[values.dtype.kind] for key, values in columns.items()}
        rows = zip(*(values.tolist() for values in (*ids, *columns.values())), strict=True)
        return write_table(folder, name, ends, kinds, rows)

    everyone = np.arange(persons)
    who = random.integers(persons, size=6 * persons)
    in_circle = np.minimum(who // 32 * 32 + random.integers(32, size=who.size), persons - 1)
    whom = np.where(random.random(who.size) < 0.6, in_circle, popular(persons, who.size))
    scattered = random.permutation(persons)
    knows = distinct_pairs(scattered[who[who != whom]], scattered[whom[who != whom]])
    rated = distinct_pairs(random.integers(persons, size=3 * persons), popular(films, 3 * persons))
    return [
        table(
            "Person",
            None,
            id=everyone,
            surname=words("surname", popular(max(100, persons // 40), persons)),
            born=random.integers(1940, 2008, persons),
            tariff=random.choice(["free", "basic", "plus", "staff"], persons, p=[0.7, 0.22, 0.075, 0.005]),
            credit=np.round(random.exponential(40, persons) + 0.01, 2),
            homepage=np.char.add(words("site", popular(500, persons)), words(".example/~", everyone)),
        ),
        table(
            "Town",
            None,
            id=np.arange(towns),
            name=words("town", np.arange(towns)),
            region=words("region", random.permutation(towns) % 20),
        ),
        table(
            "Film",
            None,
            id=np.arange(films),
            genre=words("genre", random.permutation(films) % 25),
            minutes=random.integers(60, 200, films),
            budget=np.round(random.lognormal(2, 1, films) + 0.01, 2),
        ),
        table("KNOWS", ("Person", "Person"), *knows, met=random.integers(1995, 2026, knows[0].size)),
        table("RATED", ("Person", "Film"), *rated, stars=random.integers(1, 6, rated[0].size)),
        table("BASED_IN", ("Person", "Town"), everyone, popular(towns, persons)),
    ]


def read_rows(path: Path) -> Iterable[list[str]]:
    with path.open(newline="", encoding="utf-8") as file:
        bars = "|" in file.readline()
        file.seek(0)
        yield from csv.reader(file, delimiter="|", quoting=csv.QUOTE_NONE) if bars else csv.reader(file)


def column_kinds(path: Path, header: list[str]) -> list[str]:
    """For each column the narrowest type that all of its values have."""
    patterns = {"long": re.compile(r"-?\d{1,18}"), "double": re.compile(r"-?\d+(\.\d+)?([eE][-+]?\d+)?")}
    kinds = ["long"] * len(header)
    rows = iter(read_rows(path))
    next(rows)
    for row in rows:
        for i, value in enumerate(row[: len(header)]):
            while value and kinds[i] != "string" and not patterns[kinds[i]].fullmatch(value):
                kinds[i] = "double" if kinds[i] == "long" else "string"
    return kinds


def convert(source: Path, folder: Path) -> list[Table]:
    """Reads the CSV files below `source`, named and headed as LDBC's generators do. Other files are left out.

    person.csv, or person_0_0.csv, with the first column `id` holds the nodes with the label Person.
    person_worksAt_company.csv, with the first columns `Person.id` and `Company.id`, or `:START_ID(Person)` and
    `:END_ID(Company)`, holds relationships of the type WORKS_AT.
    """
    end_column = re.compile(r"(\w+)\.id|:(?:START|END)_ID\((\w+)\)")
    files = []
    for path in sorted(source.rglob("*.csv")):
        header = next(iter(read_rows(path)), [""])
        ends = [found[1] or found[2] for column in header[:2] if (found := end_column.fullmatch(column))]
        parts = re.sub(r"(_\d+)+$", "", path.stem).split("_")
        if (len(ends), len(parts)) == (2, 3) or (header[0].split(":")[0] == "id" and len(parts) == 1):
            files.append((path, header, ends, parts))
    if not files:
        raise SystemExit(f"{source} has no CSV file of nodes or relationships: see bench/README.md")
    spelling = {label.lower(): label for _, _, ends, _ in files for label in ends}
    tables: list[Table] = []
    for path, header, ends, parts in files:
        name = re.sub(r"(?<=[a-z])(?=[A-Z])", "_", parts[1]).upper() if ends else spelling.get(parts[0].lower())
        columns = zip((column.split(":")[0] for column in header), column_kinds(path, header), strict=True)
        rows = iter(read_rows(path))
        next(rows)
        properties = dict(list(columns)[len(ends) :])
        labels = (ends[0], ends[1]) if ends else None
        table = write_table(folder, name or parts[0].capitalize(), labels, properties, rows)
        if any(table.path == other.path for other in tables):
            raise SystemExit(f"{path} is a second file of {table.name}: join them into one")
        tables.append(table)
    return sorted(tables, key=lambda table: table.ends is not None)
