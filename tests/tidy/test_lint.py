"""clang-tidy on all sources, with the checks of .clang-tidy. Clang's analysis of locks is one of them."""

import itertools
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_tree import ROOT, SRC, is_test, sources

GCC = os.path.dirname(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True))  # the build's headers
FLAGS = [f"-I{SRC}", f"--gcc-install-dir={GCC}"]  # the others are in .clang-tidy
MOST_AT_ONCE = 40  # files, which share the time that the headers take


@pytest.mark.slow
def test_clang_tidy_finds_nothing(tmp_path):
    folders = {}
    for path in sources():
        if path.suffix == ".cc" and not is_test(path) and not path.name.endswith("_main.cc"):
            folders.setdefault(path.relative_to(SRC).parts[0], []).append(path)
    units = [files[at : at + MOST_AT_ONCE] for files in folders.values() for at in range(0, len(files), MOST_AT_ONCE)]
    numbers = itertools.count()

    def check(files):
        unit = tmp_path / f"{next(numbers)}.cc"
        unit.write_text("".join(f'#include "{path}"\n' for path in files))
        done = subprocess.run(
            [ROOT / ".venv/bin/clang-tidy", "--quiet", f"--config-file={ROOT}/.clang-tidy", unit, "--", *FLAGS],
            capture_output=True,
            text=True,
        )
        parents = sorted({path.parent for path in files})
        if "[clang-diagnostic-error]" in done.stdout and len(parents) > 1:  # local names differ only within a folder
            return "".join(check([path for path in files if path.parent == parent]) for parent in parents)
        return "" if done.returncode == 0 else done.stdout or done.stderr

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        wrong = [text for text in pool.map(check, units) if text]
    if wrong:
        pytest.fail("\n".join(wrong), pytrace=False)
