"""scripts/lint finds the files that are not exempt, and each of its tools fails on a bad one."""

import os
import shutil
import subprocess

import pytest
from test_tree import ROOT

EXEMPT_AT_FIRST = 1265
CARGO_TOML = '[package]\nname = "sample"\nversion = "0.1.0"\nedition = "2021"\n'
BAD_CPP = "inline double half(int n) { return 1.0 * (n / 2); }\n"
BAD_RUST = "pub fn none(list: &[u8]) -> bool {\n    list.len() == 0\n}\n"
BAD_SHELL = "#!/bin/sh\nrm $1\n"
TOOLS = ["scripts/lint", "scripts/passed_commit.py", "scripts/npm-install"]


@pytest.fixture
def tree(tmp_path, monkeypatch):
    """A source tree without git, with the project's lint settings and tools."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / ".cache"))
    monkeypatch.delenv("GRAFT_PASSED_COMMIT", raising=False)
    (tmp_path / "scripts").mkdir()
    for name in ("scripts/lint", "scripts/passed_commit.py", ".clang-tidy", ".ruff.toml"):
        shutil.copy(ROOT / name, tmp_path / name)
    for name in (".venv", "scripts/eslint", "scripts/npm-install"):
        (tmp_path / name).symlink_to(ROOT / name)
    return tmp_path


def write(tree, files, exempt):
    for name, text in files.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    (tree / "scripts/lint-exempt.txt").write_text("\n".join([*TOOLS, *exempt]))


def lint(tree, files, exempt=(), arguments=()):
    write(tree, files, exempt)
    done = subprocess.run([tree / "scripts/lint", *arguments], cwd=tree, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"src/base/a_test.cc": BAD_CPP}, ["bugprone-integer-division"]),
        ({"src/base/included_nowhere.h": BAD_CPP}, ["bugprone-integer-division"]),
        ({"bench/a.cc": BAD_CPP + "int main() {}\n"}, ["bugprone-integer-division"]),
        ({"src/base/a.cc": "int broken = ;\n", "src/base/b.cc": ""}, ["expected expression"]),
        ({"cli/Cargo.toml": CARGO_TOML, "cli/src/lib.rs": BAD_RUST}, ["len_zero"]),
        ({"tests/test_a.py": "import os\n"}, ["imported but unused"]),
        ({"scripts/a.py": "def name() -> str:\n    return 1\n"}, ["[return-value]"]),
        ({"web/a.ts": "export const n: number = 'one';\ndebugger;\n"}, ["no-debugger", "TS2322"]),
        ({"tests/a.mjs": "missing();\n"}, ["no-undef"]),
        ({"scripts/clean": BAD_SHELL}, ["SC2086"]),
    ],
    ids=lambda value: "+".join(value),
)
def test_a_bad_file_fails(tree, files, expected):
    code, output = lint(tree, files)
    assert code == 1 and all(text in output for text in expected), output


def test_exempt_files_are_not_reported_through_others(tree):
    exempt = {"src/base/old.h": BAD_CPP, "cli/src/lib.rs": "pub mod new;\n" + BAD_RUST, "scripts/old": BAD_SHELL}
    others = {"src/base/new.cc": '#include "base/old.h"\n', "cli/Cargo.toml": CARGO_TOML, "cli/src/new.rs": ""}
    assert lint(tree, exempt | others, exempt) == (0, "")


def test_an_exempt_file_is_checked_when_it_is_named(tree):
    code, output = lint(tree, {"scripts/old": BAD_SHELL}, ["scripts/old"], ["scripts/old"])
    assert code == 1 and "SC2086" in output


def test_files_may_have_the_same_local_names(tree):
    helper = "namespace {\nint helper = 0;\n}\n"
    code, output = lint(tree, {"src/base/a_test.cc": helper, "src/base/b_test.cc": helper + BAD_CPP})
    assert code == 1 and "bugprone-integer-division" in output and "redefinition" not in output


def test_a_file_is_checked_again_when_a_header_behind_it_changes(tree):
    headers = {"src/base/a.h": '#include "base/b.h"\n', "src/base/b.h": "using Number = double;\n"}
    source = {"src/base/a.cc": '#include "base/a.h"\ndouble half(Number n) { return 1.0 * (n / 2); }\n'}
    assert lint(tree, headers | source, headers) == (0, "")
    for _ in range(2):  # a failure is not remembered
        code, output = lint(tree, {"src/base/b.h": "using Number = int;\n"}, headers)
        assert code == 1 and "bugprone-integer-division" in output


def test_a_file_that_has_passed_is_not_checked_again(tree):
    assert lint(tree, {"scripts/good": "#!/bin/sh\ntrue\n"}) == (0, "")
    (stamp,) = (tree / ".cache/graft/lint").iterdir()
    os.utime(stamp, (0, 0))
    assert lint(tree, {}) == (0, "") and stamp.stat().st_mtime == 0


def commit_as_passed(tree, files, exempt=()):
    write(tree, files | {".gitignore": "__pycache__\nignored\n"}, exempt)
    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
    for command in ["init", "--quiet"], ["add", "."], ["commit", "--quiet", "--message=Passed"]:
        subprocess.run([*git, *command], cwd=tree, check=True)
    head = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=tree, text=True)
    write(tree, {".ci/passed-commit": "# A comment\n" + head}, exempt)


# The commit's only fault is in `scripts/old`, so a finding there shows that a run has not relied on the commit.
PASSED_FILES = {
    "scripts/old": BAD_SHELL,
    "src/base/a.h": "using Number = double;\n",
    "src/base/a.cc": '#include "base/a.h"\ndouble third(Number n) { return 1.0 * (n / 3); }\n',
    "src/base/a_test.cc": "",
}


@pytest.mark.parametrize(
    ("change", "reported"),
    [
        ({"src/base/a.h": "using Number = double;\n" + BAD_CPP}, "src/base/a.h"),
        ({"src/base/a.h": "using Number = int;\n"}, "src/base/a.cc"),
        ({"src/base/a_test.cc": BAD_CPP}, "src/base/a_test.cc"),
        ({"scripts/new": BAD_SHELL}, "scripts/new"),
        ({"scripts/ignored": BAD_SHELL}, "scripts/ignored"),
    ],
    ids=["header", "includer", "test", "untracked", "ignored"],
)
def test_only_what_differs_from_a_passed_commit_is_checked(tree, change, reported):
    commit_as_passed(tree, PASSED_FILES)
    assert lint(tree, {}) == (0, "")
    code, output = lint(tree, change)
    assert code == 1 and f"{reported}:" in output and "scripts/old" not in output, output


@pytest.mark.parametrize("cause", ["--all", "unknown commit", "no hash", "was exempt", "other rules"])
def test_a_file_is_checked_unless_the_commit_vouches_for_it(tree, cause):
    commit_as_passed(tree, {"scripts/old": BAD_SHELL}, ["scripts/old"] if cause == "was exempt" else [])
    changes = {
        "unknown commit": {".ci/passed-commit": "0123abcd"},
        "no hash": {".ci/passed-commit": "HEAD"},
        "other rules": {"scripts/lint": (ROOT / "scripts/lint").read_text() + "\n"},
    }
    code, output = lint(tree, changes.get(cause, {}), arguments=["--all"] if cause == "--all" else [])
    assert code == 1 and "SC2086" in output


def test_the_list_of_exempt_files_only_shrinks():
    exempt = {line for line in (ROOT / "scripts/lint-exempt.txt").read_text().splitlines() if not line.startswith("#")}
    assert len(exempt) <= EXEMPT_AT_FIRST
    command = ["git", "ls-tree", "-r", "--name-only", "a8cc8bd"]
    history = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if history.returncode == 0:  # a shallow clone has only the count to go by
        command = ["git", "log", "--reverse", "--format=", "--name-status", "--diff-filter=R", "-M", "a8cc8bd.."]
        old = set(history.stdout.splitlines())
        for line in subprocess.check_output(command, cwd=ROOT, text=True).splitlines():
            _, before, after = line.split("\t")
            if before in old:  # a moved file keeps its exemption
                old.add(after)
        assert exempt <= old
