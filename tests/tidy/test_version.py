"""All files and programs have the version of CMakeLists.txt."""

import runpy
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from harness import BUILD, ROOT

script = SimpleNamespace(**runpy.run_path(str(ROOT / "scripts/version.py")))
VERSION = script.read_version()


def test_the_copies_are_current() -> None:
    for place in script.COPIES:
        assert script.read_version(place) == VERSION, f"{place[0]} differs: run python3 scripts/version.py {VERSION}"
    assert f"\n## {VERSION}" in (ROOT / "CHANGELOG.md").read_text()


def test_the_script_changes_only_the_version(tmp_path: Path) -> None:
    places = [script.DEFINITION, *script.COPIES]
    for file, _ in places:
        (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / file, tmp_path / file)
    script.set_version("98.76.54", tmp_path)
    for file, prefix in places:
        assert script.read_version((file, prefix), tmp_path) == "98.76.54"
        assert (tmp_path / file).read_text().replace("98.76.54", VERSION) == (ROOT / file).read_text()


@pytest.mark.parametrize("program", ["server", "cli", "backup", "import", "export"])
def test_a_program_reports_the_version(program: str) -> None:
    assert VERSION in subprocess.check_output([BUILD / f"bin/lgraph_{program}", "--version"], text=True).split()
