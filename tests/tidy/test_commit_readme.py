"""The explanation of a commit names only tests and files that exist."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "src/replication/commit"
QUOTED = re.findall(r"`([^`]+)`", (FOLDER / "README.md").read_text())


def test_the_named_tests_exist() -> None:
    units = "".join(path.read_text() for top in ("src", "tests") for path in (ROOT / top).rglob("*_test.cc"))
    scripts = "".join(path.read_text() for path in (ROOT / "tests/cluster").rglob("test_*.py"))
    known = {".".join(parts) for parts in re.findall(r"^TEST\w*\((\w+),\s*(\w+)\)", units, re.MULTILINE)}
    known.update(re.findall(r"^def (test_\w+)", scripts, re.MULTILINE))
    named = {name for name in QUOTED if re.fullmatch(r"test_\w+|[A-Z]\w+\.[A-Z]\w+", name)}
    assert named and named - known == set()


def test_the_named_files_exist() -> None:
    named = [name for name in QUOTED if name.endswith((".h", ".cc", "/"))]
    assert named and [name for name in named if not (FOLDER / name).exists() and not (ROOT / name).exists()] == []
