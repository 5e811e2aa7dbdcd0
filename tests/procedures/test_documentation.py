"""docs/reference/configuration.md and docs/reference/procedures match the program's own tables."""

import pathlib
import re
import runpy
import subprocess

from harness import PROGRAM, ROOT

REFERENCE = ROOT / "docs/reference/procedures"


def test_configuration_page_is_the_programs():
    made = subprocess.run([PROGRAM, "--help-markdown"], capture_output=True, text=True, check=True).stdout
    assert made == pathlib.Path(ROOT / "docs/reference/configuration.md").read_text(), (
        "run: lgraph_server --help-markdown > docs/reference/configuration.md"
    )


def test_reference_page_is_the_servers(standalone):
    made = runpy.run_path(str(ROOT / "scripts" / "reference.py"))["reference"](standalone)
    assert (
        "`db.labels() :: (label :: STRING)`\n\nThe labels in use.\n\n```cypher\nCALL db.labels()" in made["database.md"]
    )
    assert "`db.dropDB()`\n\n`SCHEMA` " in made["tugraph.md"] and "| `abs(" in made["functions.md"]
    page_rank = made["gds.md"].split("### gds.pageRank\n")[1].split("###")[0]
    assert "| `stream` | `nodeId :: INTEGER, score :: FLOAT` |" in page_rank and "CALL gds.pageRank" in page_rank
    assert "| `config` | `maxLevel` | `-1` |" in made["apoc.md"]
    stored = {file.name: file.read_text() for file in REFERENCE.glob("*.md")}
    assert made == stored, "run: .venv/bin/python scripts/reference.py"


def test_the_reference_shortens_rows_but_leaves_no_name_out(standalone):
    page = "".join(file.read_text() for file in REFERENCE.glob("*.md")).replace("<code>", "`")
    names = [row["name"] for what in ("PROCEDURES", "FUNCTIONS") for row in standalone.query(f"SHOW {what} YIELD name")]

    def is_there(name):
        name = name.removesuffix(".estimate").replace("gds.linkprediction", "gds.alpha.linkprediction")
        name = re.sub(r"^(local)?(date)?time\.(?!from)", "date.", name)
        algorithm = re.fullmatch(r"gds\.(.*)\.(stream|stats|mutate|write)", name)
        by_rule = algorithm and re.search(
            rf"# gds\.{re.escape(algorithm[1])}\n\n.*\n\n(\|.*\n)+\| `{algorithm[2]}`", page
        )
        return by_rule or f"| `{name}(" in page or f"# {name}\n" in page or f"Also `{name}`." in page

    assert len(names) > 500 and [name for name in names if not is_there(name)] == []
