"""docs/configuration.md and docs/reference.md match the program's own tables."""

import pathlib
import runpy
import subprocess

from harness import PROGRAM, ROOT


def test_configuration_page_is_the_programs():
    made = subprocess.run([PROGRAM, "--help-markdown"], capture_output=True, text=True, check=True).stdout
    assert made == pathlib.Path(ROOT / "docs" / "configuration.md").read_text(), (
        "run: lgraph_server --help-markdown > docs/configuration.md"
    )


def test_reference_page_is_the_servers(standalone):
    made = runpy.run_path(str(ROOT / "scripts" / "reference.py"))["reference"](standalone)
    assert "| `db.labels() :: (label :: STRING)` | READ |" in made and "| `abs(" in made
    assert made == (ROOT / "docs" / "reference.md").read_text(), "run: .venv/bin/python scripts/reference.py"
