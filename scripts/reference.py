"""Writes docs/reference.md from what a server says of itself: .venv/bin/python scripts/reference.py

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

`SHOW PROCEDURES` and `SHOW FUNCTIONS` give the same lists. In a signature, `name = value` is an optional argument, and
a procedure's columns follow `) ::`. A procedure of mode `READ` changes nothing, `WRITE` changes data, `SCHEMA` the
schema, and `DBMS` concerns the server. `admin` marks those that need `EXECUTE ADMIN PROCEDURES`; others may need
[further privileges](users.md).

Each procedure of a [graph algorithm](algorithms.md) also has a form `NAME.estimate(graphNameOrConfiguration,
algoConfiguration)`. It gives the memory that the call needs, in the columns of `gds.graph.project.estimate`.
"""

Row = dict[str, Any]


def table_row(row: Row, *middle: str) -> str:
    description = row["description"] + (" Deprecated." if row["isDeprecated"] else "")
    parts = description.split("`")  # outside code, these characters would be markup
    parts[::2] = [re.sub(r"[<*\[\]]", r"\\\g<0>", part) for part in parts[::2]]
    cells = [f"`{row['signature']}`", *middle, "`".join(parts)]
    return "| " + " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in cells) + " |"


def procedure_groups(rows: list[Row]) -> dict[str, list[str]]:
    """By the first part of the name, or the first two where many procedures share them."""
    prefixes = [".".join(row["name"].split(".")[:-1][:2]) for row in rows]
    groups = defaultdict(list)
    for row, prefix in zip(rows, prefixes, strict=True):
        title = prefix if prefixes.count(prefix) >= 5 else prefix.split(".")[0]
        groups[title].append(table_row(row, row["mode"] + (", admin" if row["admin"] else "")))
    return groups


def function_groups(rows: list[Row]) -> dict[str, list[str]]:
    groups = defaultdict(list)
    for row in rows:
        if row["name"].startswith("gds.linkprediction."):  # aliases, which algorithms.md names
            continue
        groups["APOC" if row["name"].startswith("apoc.") else row["category"]].append(table_row(row))
    return groups


def section(title: str, columns: list[str], groups: dict[str, list[str]]) -> list[str]:
    lines = [f"## {title}", ""]
    for name in sorted(groups, key=str.lower):
        lines += [f"### {name}", "", f"| {' | '.join(columns)} |", "|---" * len(columns) + "|", *groups[name], ""]
    return lines


def reference(server: Server) -> str:
    def listed(what: str) -> list[Row]:
        return sorted(server.query(f"SHOW {what} YIELD *"), key=lambda row: (row["name"].lower(), row["signature"]))

    shown = [row for row in listed("PROCEDURES") if ".estimate(graphNameOrConfiguration " not in row["signature"]]
    procedures = section("Procedures", ["procedure", "mode", "meaning"], procedure_groups(shown))
    functions = section("Functions", ["function", "meaning"], function_groups(listed("FUNCTIONS")))
    return "\n".join([HEAD, *procedures, *functions])


if __name__ == "__main__":
    with Server.standalone() as started:
        PAGE.write_text(reference(started.wait_serving()))
