"""Writes docs/reference/procedures/ from a server's own lists: .venv/bin/python scripts/reference.py

It starts build/bin/lgraph_server, or the one in $GRAFT_BUILD/bin.
"""

import html
import re
import runpy
import sys
from collections import defaultdict
from collections.abc import Collection
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests" / "cluster"))
from harness import Server

FOLDER = ROOT / "docs" / "reference" / "procedures"
GENERATED = "<!-- Made by `.venv/bin/python scripts/reference.py` from the server's own lists and src/*/help.ini. -->"
NOTATION = "[The index](README.md#notation) explains the notation."
INDEX = """\
| page | content |
|---|---|
| [Database procedures](database.md) | the schema, indexes, search, changes, history and snapshots |
| [Server procedures](server.md) | members, monitoring, settings and backups |
| [TuGraph's procedures](tugraph.md) | typed schemas, upserts, users and graphs |
| [APOC procedures](apoc.md) | `apoc.*` |
| [Graph algorithms and projections](gds.md) | `gds.*` |
| [Functions](functions.md) | the functions of Cypher and of all libraries |

In the shell and in Graft Browser, `:help NAME` shows one entry with all its keys, and `:help apoc.path` lists the names
that contain that text. Other clients can run `CALL dbms.help('NAME')`, `SHOW PROCEDURES` and `SHOW FUNCTIONS`.

## Notation

`name = value` is an optional argument, and a procedure's columns follow `) ::`. A name without a type has that of its
default, or else `ANY`. In a table of keys, `*` stands for keys that you choose. In an example, `$name` is a parameter that
you supply.

A procedure only reads unless it is marked: `WRITE` changes data, `SCHEMA` the schema, and `DBMS` concerns the server.
`admin` marks those that need `EXECUTE ADMIN PROCEDURES`; others may need [further privileges](../../secure/users.md).
"""
TEMPORAL = """\
`datetime`, `localdatetime`, `localtime` and `time` have `.realtime`, `.statement`, `.transaction` and `.truncate` like
`date`, with results of their own types.
"""
ALGORITHMS = """\
Call an [algorithm](../../develop/algorithms.md) as `gds.NAME.MODE{arguments}`. Its entry lists the
columns of each mode that it has. The examples use the projection that `:help gds.graph.project` shows.

`gds.NAME.MODE.estimate(graphNameOrConfiguration, algoConfiguration)` gives the memory that a call needs, in the columns
of `gds.graph.project.estimate`.
"""
ALGORITHM_ARGUMENTS = "(graphName :: STRING?, configuration = {} :: MAP)"
MODES = ("stream", "stats", "mutate", "write")
IMPLIED_TYPES = {r"\{\}": "MAP", "true|false": "BOOLEAN", r"-?\d+": "INTEGER", "'[^']*'": "STRING"}  # by the default
FEWEST_SHARED_COLUMNS = 4  # fewer are shorter than a reference to them

Row = dict[str, Any]


def table_row(*cells: str) -> str:
    # Renderers disagree about an escaped bar inside backticks, but all of them understand the entity inside <code>.
    def without_bars(cell: str) -> str:
        cell = re.sub("`([^`]*)`", lambda m: f"<code>{html.escape(m[1], False)}</code>" if "|" in m[1] else m[0], cell)
        return " ".join(cell.split()).replace("|", "&#124;")

    return "| " + " | ".join(map(without_bars, cells)) + " |"


def prose(text: str) -> str:
    parts = text.split("`")  # outside code, these characters would be markup
    parts[::2] = [re.sub(r"[*\[\]]", r"\\\g<0>", part).replace("<", "&lt;") for part in parts[::2]]
    return "`".join(parts)


def meaning(row: Row) -> str:
    description = row["description"] + (" Deprecated." if row["isDeprecated"] else "")
    marks = [mark for mark in (row.get("mode"), row.get("admin") and "admin") if mark and mark != "READ"]
    return (f"{code(marks)} " if marks else "") + prose(description)


def key_table(keys: list[Row]) -> list[str]:
    """Each key is listed once, with the names that its argument has in the procedures."""
    maps: dict[tuple[str, str, str], list[str]] = defaultdict(list)
    for key in keys:
        default = "required" if key["default"] == "required" else code([key["default"]] if key["default"] else [])
        maps[code([key["key"]]), default, prose(key["meaning"])].append(key["argument"])
    rows = [table_row(code(sorted(set(names))), *cells) for cells, names in maps.items()]
    return ["| argument | key | default | meaning |", "|---" * 4 + "|", *rows, ""] if rows else []


def group_title(key: Row) -> str:
    return str(key["group"]).rstrip(".*")


def key_links(rows: list[Row], without: Collection[str] = ()) -> str:
    titles = dict.fromkeys(group_title(key) for row in rows for key in row.get("keys", []))
    links = [f"[{t}](#keys-{re.sub('[.:]', '', t.lower()).replace(' ', '-')})" for t in titles if t not in without]
    return f" Keys: {', '.join(links)}." if links else ""


def key_sections(rows: list[Row]) -> list[str]:
    groups = defaultdict(list)
    for row in rows:
        for key in row["keys"]:
            groups[group_title(key)].append(key)
    lines = ["## Keys of maps", ""]
    for title in sorted(groups, key=str.lower):
        lines += [f"### Keys: {title}", "", *key_table(groups[title])]
    return lines


def entries(rows: list[Row], level: str = "##") -> list[str]:
    """The long form, for procedures with examples."""
    lines = []
    for row in rows:
        lines += [f"{level} {row['name']}", "", code([short(row["signature"])]), "", meaning(row), ""]
        lines += [*key_table(row["keys"]), "```cypher", row["example"] or "", "```", ""]
    return lines


def arguments(row: Row) -> str:
    return str(row["signature"].removeprefix(row["name"]).split(") :: ")[0].removesuffix(")")) + ")"


def columns(row: Row) -> list[str]:
    found = re.search(r"\) :: \((.*)\)$", row["signature"])
    return found[1].split(", ") if found else []


def code(items: list[str]) -> str:
    return f"`{', '.join(items)}`" if items else ""


def without_short_forms(rows: list[Row]) -> list[Row]:
    """Leaves out a function's form that only lacks optional arguments of its next one."""

    def is_part_of(row: Row, longer: Row) -> bool:
        begin, _, end = row["signature"].rpartition(") :: ")
        further = re.fullmatch(rf"{re.escape(begin)}, \w+ = [^,]*\) :: {re.escape(end)}", longer["signature"])
        return bool(further) and meaning(row) == meaning(longer)

    return [row for row, following in zip(rows, [*rows[1:], rows[-1]], strict=True) if not is_part_of(row, following)]


def without_aliases(rows: list[Row]) -> list[Row]:
    """A name that says it is another's, with the same signature, moves into that one's description."""
    kept = {row["signature"]: dict(row) for row in rows}
    for row in rows:
        alias = re.fullmatch(r"(?:As|The same as) ([\w.]+?)(?:\(\))?\.", row["description"])
        original = alias and kept.get(alias[1] + row["signature"].removeprefix(row["name"]))
        if original and meaning(original | {"description": row["description"]}) == meaning(row):
            original["description"] += f" Also `{row['name']}`."
            del kept[row["signature"]]
    return list(kept.values())


def short(signature: str) -> str:
    """Without the types that the rule in INDEX implies."""
    signature = re.sub(r"((?:\(|, )\w+) :: ANY(?=[,)])", r"\1", signature)
    for default, implied in IMPLIED_TYPES.items():
        signature = re.sub(rf"( = (?:{default})) :: {implied}(?=[,)])", r"\1", signature)
    return signature


def signature_row(row: Row, first_with: dict[str, str]) -> str:
    """first_with: who has shown each list of columns first."""
    shown, listed = f"`{short(row['signature'])}`", code(columns(row))
    if len(columns(row)) >= FEWEST_SHARED_COLUMNS and first_with.setdefault(listed, row["name"]) != row["name"]:
        shown = f"`{short(row['name'] + arguments(row))}`, with the columns of `{first_with[listed]}`"
    return table_row(shown, meaning(row) + key_links([row]))


def split_algorithms(rows: list[Row]) -> tuple[dict[str, dict[str, Row]], list[Row]]:
    """The modes of each algorithm, and all other procedures."""
    algorithms: dict[str, dict[str, Row]] = defaultdict(dict)
    others = []
    for row in rows:
        name, _, mode = row["name"].rpartition(".")
        if name.startswith("gds.") and mode in MODES and arguments(row) == ALGORITHM_ARGUMENTS:
            algorithms[name.removeprefix("gds.")][mode] = row
        elif ".estimate(graphNameOrConfiguration " not in row["signature"]:
            others.append(row)
    return algorithms, others


def algorithm_entry(name: str, modes: dict[str, Row], common_keys: Collection[str]) -> list[str]:
    rows = [modes[mode] for mode in MODES if mode in modes]
    lines = [f"### gds.{name}", "", meaning(rows[0]) + key_links(rows, without=common_keys), ""]
    lines += ["| mode | columns |", "|---|---|"]
    lines += [table_row(f"`{mode}`", code(columns(modes[mode]))) for mode in MODES if mode in modes]
    example = next((row["example"] for row in rows if row["example"]), None)
    return [*lines, "", *(["```cypher", example, "```", ""] if example else [])]


def algorithm_section(algorithms: dict[str, dict[str, Row]]) -> list[str]:
    lines = ["## Algorithms", "", ALGORITHMS.format(arguments=short(ALGORITHM_ARGUMENTS))]
    every_mode = [row for modes in algorithms.values() for row in modes.values()]
    common = set.intersection(*({group_title(key) for key in row["keys"]} for row in every_mode))
    shared = key_links([{"keys": [key for key in every_mode[0]["keys"] if group_title(key) in common]}])
    lines += [
        f"All algorithms share some configuration.{shared} The keys for mutating and writing need those modes.",
        "",
    ]
    for name in sorted(algorithms, key=str.lower):
        lines += algorithm_entry(name, algorithms[name], common)
    return lines


def procedure_groups(rows: list[Row]) -> dict[str, list[Row]]:
    """By the first part of the name, or the first two where many procedures share them."""
    prefixes = [".".join(row["name"].split(".")[:-1][:2]) for row in rows]
    groups = defaultdict(list)
    for row, prefix in zip(rows, prefixes, strict=True):
        groups[prefix if prefixes.count(prefix) >= 5 else prefix.split(".")[0]].append(row)
    return groups


def function_groups(rows: list[Row]) -> dict[str, list[Row]]:
    groups = defaultdict(list)
    for row in without_short_forms(rows):
        if row["name"].startswith("gds.linkprediction."):  # aliases, which algorithms.md names
            continue
        if re.fullmatch(
            r"(datetime|localdatetime|localtime|time)\.(realtime|statement|transaction|truncate)", row["name"]
        ):
            continue  # TEMPORAL has the rule
        groups["APOC" if row["name"].startswith("apoc.") else row["category"]].append(row)
    return groups


def section(kind: str, groups: dict[str, list[Row]]) -> list[str]:
    lines = []
    first_with: dict[str, str] = {}
    for name in sorted(groups, key=str.lower):
        rows = [signature_row(row, first_with) for row in without_aliases(groups[name])]
        lines += [f"## {name}", "", f"| {kind} | meaning |", "|---|---|", *rows, ""]
    return lines


def by_page(procedures: list[Row]) -> dict[str, list[Row]]:
    read_sections = runpy.run_path(str(ROOT / "cmake" / "procedure_help.py"))["read_sections"]
    tugraph = read_sections(ROOT / "src" / "tugraph" / "help.ini")
    pages = defaultdict(list)
    for row in procedures:
        name = row["name"]
        if name.startswith(("apoc.", "gds.")):
            page = name.split(".")[0]
        elif name in tugraph:
            page = "tugraph"
        else:
            page = "server" if name.startswith(("dbms.", "db.bolt.")) else "database"
        pages[page].append(row)
    return pages


def reference(server: Server) -> dict[str, str]:
    """The text of each page, by its file's name."""

    def listed(what: str) -> list[Row]:
        return sorted(server.query(f"SHOW {what} YIELD *"), key=lambda row: (row["name"].lower(), row["signature"]))

    def page(title: str, *lines: str) -> str:
        return "\n".join([f"# {title}", "", GENERATED, "", *lines])

    procedures = listed("PROCEDURES")
    question = "UNWIND $names AS n CALL dbms.help(n) YIELD kind, example, keys WHERE kind = 'procedure' RETURN *"
    helps = {row["n"]: row for row in server.query(question, {"names": [row["name"] for row in procedures]})}
    rows = by_page([row | helps[row["name"]] for row in procedures])
    algorithms, others = split_algorithms(rows["gds"])
    apoc = section("procedure", procedure_groups([row for row in rows["apoc"] if not row["example"]]))
    apoc += ["## Additions in Graft", "", *entries([row for row in rows["apoc"] if row["example"]], "###")]
    gds = algorithm_section(algorithms) + section("procedure", procedure_groups(others))
    gds += key_sections([row for row in rows["gds"] if "algoConfiguration" not in row["signature"]])
    pages = {
        "database.md": ("Database procedures", entries(rows["database"])),
        "server.md": ("Server procedures", entries(rows["server"])),
        "tugraph.md": ("TuGraph's procedures", entries(rows["tugraph"])),
        "apoc.md": ("APOC procedures", apoc + key_sections(rows["apoc"])),
        "gds.md": ("Graph algorithms and projections", gds),
        "functions.md": ("Functions", [TEMPORAL, *section("function", function_groups(listed("FUNCTIONS")))]),
    }
    index = {"README.md": page("Procedures and functions", INDEX)}
    return index | {file: page(title, NOTATION, "", *lines) for file, (title, lines) in pages.items()}


if __name__ == "__main__":
    with Server.standalone() as started:
        for file, made in reference(started.wait_serving()).items():
            (FOLDER / file).write_text(made)
