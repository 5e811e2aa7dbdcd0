"""Tells which files are the same as in a commit that has passed CI, so that the linters need not check them again.

.ci/passed-commit names that commit. The variable GRAFT_PASSED_COMMIT takes precedence, and an empty value names none.
Without such a commit, as in a tarball or a shallow clone, every file counts as changed.
"""

import os
import re
import subprocess
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def git(*arguments: str) -> str | None:
    """The output, or None if git fails or is missing."""
    try:
        done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return None
    return done.stdout if done.returncode == 0 else None


@cache
def commit() -> str | None:
    """The abbreviated hash."""
    name = os.environ.get("GRAFT_PASSED_COMMIT")
    if name is None and (record := ROOT / ".ci/passed-commit").exists():
        name = "".join(line for line in record.read_text().splitlines() if not line.startswith("#"))
        if not re.fullmatch(r"[0-9a-f]{7,64}", name.strip()):  # a branch would vouch for all its later commits
            return None
    if not name or not (ROOT / ".git").exists():
        return None
    return (git("rev-parse", "--verify", "--quiet", "--short", f"{name.strip()}^{{commit}}") or "").strip() or None


def paths(listing: str | None) -> set[Path]:
    return {ROOT / name for name in (listing or "").split("\0") if name}


@cache
def differing_files() -> set[Path] | None:
    """The files that were changed, added or removed since the commit, committed or not. None stands for all files."""
    if not (base := commit()):
        return None
    tracked = git("diff", "--name-only", "--no-renames", "-z", base, "--")
    untracked = git("ls-files", "--others", "--exclude-standard", "-z")
    return None if tracked is None or untracked is None else paths(tracked) | paths(untracked)


@cache
def unchanged_files() -> set[Path]:
    if (differing := differing_files()) is None:
        return set()
    return paths(git("ls-tree", "-r", "--name-only", "-z", str(commit()))) - differing


def text_of(name: str) -> str:
    """The content of a file in the commit, or "" if there is none."""
    return (git("show", f"{commit()}:{name}") or "") if commit() else ""
