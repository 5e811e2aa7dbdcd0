"""Writes docs/reference.md from a server's procedures and functions: .venv/bin/python scripts/reference.py

It starts build/bin/lgraph_server, or the one in $GRAFT_BUILD/bin.
"""

import re
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests" / "cluster"))
from harness import Server

PAGE = ROOT / "docs" / "reference.md"
HEAD = """\
# Procedures and functions

<!-- Made by `.venv/bin/python scripts/reference.py` from the server's own lists; a test compares them. -->

`SHOW PROCEDURES` and `SHOW FUNCTIONS` give the same lists, with each signature in full. Here `name = value` is an optional
argument, and a procedure's columns follow `) ::`. A name without a type has that of its default, or else `ANY`.

A procedure only reads unless it is marked: `WRITE` changes data, `SCHEMA` the schema, and `DBMS` concerns the server.
`admin` marks those that need `EXECUTE ADMIN PROCEDURES`; others may need [further privileges](users.md).

`datetime`, `localdatetime`, `localtime` and `time` have `.realtime`, `.statement`, `.transaction` and `.truncate` like
`date`, with results of their own types.
"""
ALGORITHMS = """\
Each [algorithm](algorithms.md) is called as `gds.NAME.MODE{arguments}`. `stats`,
`mutate` and `write` yield its summary, `configuration :: MAP` and, unless struck out, `preProcessingMillis`,
`computeMillis` and `postProcessingMillis`. `mutate` adds `mutateMillis`, and `write`, the only one that changes data,
`writeMillis`. Both add `nodePropertiesWritten` where the modes have an N, and `relationshipsWritten` for an R. These times
and counts are integers.

`gds.NAME.MODE.estimate(graphNameOrConfiguration, algoConfiguration)` gives the memory that a call needs, in the columns
of `gds.graph.project.estimate`.
"""
ALGORITHM_ARGUMENTS = "(graphName :: STRING?, configuration = {} :: MAP)"
MODES = ("stream", "stats", "mutate", "write")
USUAL_COLUMNS = [
    "configuration :: MAP",
    *(f"{step}Millis :: INTEGER" for step in ("preProcessing", "compute", "postProcessing")),
]
WRITTEN = {"nodePropertiesWritten :: INTEGER": "N", "relationshipsWritten :: INTEGER": "R"}
IMPLIED_TYPES = {r"\{\}": "MAP", "true|false": "BOOLEAN", r"-?\d+": "INTEGER", "'[^']*'": "STRING"}  # by the default
FEWEST_SHARED_COLUMNS = 4  # fewer are shorter than a reference to them

Row = dict[str, Any]


def table_row(*cells: str) -> str:
    return "| " + " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in cells) + " |"


def meaning(row: Row) -> str:
    description = row["description"] + (" Deprecated." if row["isDeprecated"] else "")
    parts = description.split("`")  # outside code, these characters would be markup
    parts[::2] = [re.sub(r"[<*\[\]]", r"\\\g<0>", part) for part in parts[::2]]
    marks = [mark for mark in (row.get("mode"), row.get("admin") and "admin") if mark and mark != "READ"]
    return (f"{code(marks)} " if marks else "") + "`".join(parts)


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
    """Without the types that the rule in HEAD implies."""
    signature = re.sub(r"((?:\(|, )\w+) :: ANY(?=[,)])", r"\1", signature)
    for default, implied in IMPLIED_TYPES.items():
        signature = re.sub(rf"( = (?:{default})) :: {implied}(?=[,)])", r"\1", signature)
    return signature


def signature_row(row: Row, first_with: dict[str, str]) -> str:
    """first_with: who has shown each list of columns first."""
    shown, listed = f"`{short(row['signature'])}`", code(columns(row))
    if len(columns(row)) >= FEWEST_SHARED_COLUMNS and first_with.setdefault(listed, row["name"]) != row["name"]:
        shown = f"`{short(row['name'] + arguments(row))}`, with the columns of `{first_with[listed]}`"
    return table_row(shown, meaning(row))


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


def summary(modes: dict[str, Row]) -> str:
    """Describes the columns of the modes other than stream, where the rule in ALGORITHMS does not cover them."""
    yielded = {mode: columns(row) for mode, row in modes.items() if mode != "stream"}
    ruled = {*USUAL_COLUMNS, *WRITTEN, "mutateMillis :: INTEGER", "writeMillis :: INTEGER"}
    own = defaultdict(list)  # by the modes that have them
    for column in dict.fromkeys(column for listed in yielded.values() for column in listed if column not in ruled):
        own[tuple(mode for mode in yielded if column in yielded[mode])].append(column)
    parts = [
        code(listed) + (f" in {', '.join(some)}" if len(some) < len(yielded) else "") for some, listed in own.items()
    ]
    for column in USUAL_COLUMNS:
        if lacking := [mode for mode in yielded if column not in yielded[mode]]:
            parts.append(
                f"~~{column.split()[0]}~~" + (f" in {', '.join(lacking)}" if len(lacking) < len(yielded) else "")
            )
    return "; ".join(parts)


def algorithm_section(algorithms: dict[str, dict[str, Row]]) -> list[str]:
    lines = ["## Algorithms", "", ALGORITHMS.format(arguments=short(ALGORITHM_ARGUMENTS))]
    lines += ["| NAME | modes | columns of `stream` | summary | meaning |", "|---" * 5 + "|"]
    first_with: dict[str, str] = {}
    for name, modes in sorted(algorithms.items(), key=lambda item: item[0].lower()):
        present = [mode for mode in MODES if mode in modes]
        written = sorted({WRITTEN[column] for row in modes.values() for column in columns(row) if column in WRITTEN})
        streamed = code(columns(modes["stream"])) if "stream" in modes else ""
        if streamed.count(", ") + 1 >= FEWEST_SHARED_COLUMNS and first_with.setdefault(streamed, name) != name:
            streamed = f"as `{first_with[streamed]}`"
        listed = ["all"] if len(present) == len(MODES) else present
        lines.append(
            table_row(f"`{name}`", ", ".join(listed + written), streamed, summary(modes), meaning(modes[present[0]]))
        )
    return [*lines, ""]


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
            continue  # HEAD has the rule
        groups["APOC" if row["name"].startswith("apoc.") else row["category"]].append(row)
    return groups


def section(kind: str, groups: dict[str, list[Row]]) -> list[str]:
    lines = [f"## {kind.capitalize()}s", ""]
    first_with: dict[str, str] = {}
    for name in sorted(groups, key=str.lower):
        rows = [signature_row(row, first_with) for row in without_aliases(groups[name])]
        lines += [f"### {name}", "", f"| {kind} | meaning |", "|---|---|", *rows, ""]
    return lines


def reference(server: Server) -> str:
    def listed(what: str) -> list[Row]:
        return sorted(server.query(f"SHOW {what} YIELD *"), key=lambda row: (row["name"].lower(), row["signature"]))

    algorithms, others = split_algorithms(listed("PROCEDURES"))
    procedures = section("procedure", procedure_groups(others))
    functions = section("function", function_groups(listed("FUNCTIONS")))
    return "\n".join([HEAD, *procedures, *algorithm_section(algorithms), *functions])


if __name__ == "__main__":
    with Server.standalone() as started:
        PAGE.write_text(reference(started.wait_serving()))
