"""scripts/in-copy, which gives each long run its own copy of the tree."""

import shutil
import subprocess

import pytest
from test_tree import ROOT


@pytest.fixture
def tree(tmp_path):
    (tmp_path / "scripts").mkdir()
    shutil.copy(ROOT / "scripts/in-copy", tmp_path / "scripts")
    return tmp_path


def in_copy(tree, script):
    command = [tree / "scripts/in-copy", "run", "sh", "-c", script]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_a_run_sees_no_later_edit_and_keeps_a_second_run_out(tree):
    (tree / "source").write_text("first")
    done = in_copy(tree, f"echo second >{tree}/source; cat source; {tree}/scripts/in-copy run true")
    assert done.returncode == 1 and done.stdout.endswith("first") and "another run" in done.stderr


def test_the_next_run_keeps_the_build_and_takes_only_the_changes(tree):
    for name in "same", "changed", "removed":
        (tree / name).write_text("1")
    assert in_copy(tree, "mkdir build; touch build/object; touch -d @0 same changed").returncode == 0
    (tree / "changed").write_text("2")
    (tree / "removed").unlink()
    assert in_copy(tree, "true").returncode == 0
    copy = tree / "build/copies/run"
    assert (copy / "build/object").exists() and not (copy / "removed").exists()
    assert (copy / "same").stat().st_mtime == 0 and (copy / "changed").stat().st_mtime > 0
