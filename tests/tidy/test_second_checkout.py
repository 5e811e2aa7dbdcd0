"""A second checkout on a machine takes its objects and crates from the caches."""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile

import pytest
from harness import ROOT

PRESETS = [preset["name"] for preset in json.loads((ROOT / "CMakePresets.json").read_text())["configurePresets"]]
# ccache makes the paths in these arguments relative, or leaves them out of its hash.
PORTABLE_ARGUMENT = re.compile(r"(-I|-ffile-prefix-map=)?/")


def run(*command, cwd, **variables):
    done = subprocess.run(command, cwd=cwd, env=os.environ | variables, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return str(path)


@pytest.mark.parametrize("preset", PRESETS)
def test_no_option_of_the_compiler_names_the_checkout(preset):
    (ROOT / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=ROOT / "build") as folder:
        run("cmake", "--preset", preset, "-B", folder, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", cwd=ROOT)
        entries = json.loads(pathlib.Path(folder, "compile_commands.json").read_text())
    arguments = {argument for entry in entries for argument in entry["command"].split()}
    assert arguments and not [a for a in arguments if f"{ROOT}" in a and not PORTABLE_ARGUMENT.match(a)]


def test_a_compiler_behind_a_script_compiles_nothing_again(tmp_path):
    compiler = script(tmp_path / "c++", f'exec {shlex.quote(shutil.which("c++"))} "$@"')
    cache = {"CCACHE_DIR": str(tmp_path / "cache")}
    generated = shutil.ignore_patterns("build", ".*", "node_modules", "target", "__pycache__")
    misses = []
    for checkout in (tmp_path / "first", tmp_path / "deeper/second"):
        checkout.mkdir(parents=True)
        shutil.copy(ROOT / "CMakeLists.txt", checkout)
        for folder in ("bench", "cli", "cmake", "src", "tests"):
            shutil.copytree(ROOT / folder, checkout / folder, ignore=generated)
        options = ["-DCMAKE_BUILD_TYPE=Quick", "-DCMAKE_UNITY_BUILD=ON", f"-DCMAKE_CXX_COMPILER={compiler}"]
        run("cmake", "-G", "Ninja", "-B", "build", *options, cwd=checkout, **cache)
        run("cmake", "--build", "build", "--target", "graft_base", cwd=checkout, **cache)
        counters = dict(map(str.split, run("ccache", "--print-stats", cwd=checkout, **cache).splitlines()))
        misses.append(int(counters["cache_miss"]))
    assert misses[0] >= 2  # the precompiled header and a unit
    assert misses[1] == misses[0]


def test_a_crate_is_built_once_for_each_content(tmp_path):
    builds = tmp_path / "builds"
    cargo = script(tmp_path / "cargo", f'[ "$1" != build ] || echo >>{builds}; exec {shutil.which("cargo")} "$@"')

    def build(checkout, word):
        crate = tmp_path / checkout
        (crate / "src").mkdir(parents=True)
        (crate / "Cargo.toml").write_text('[package]\nname = "word"\nedition = "2024"\n')
        (crate / "src/main.rs").write_text('#[path = "../word.rs"]\nmod word;\nfn main() { print!("{}", word::WORD); }')
        (crate / "word.rs").write_text(f'pub const WORD: &str = "{word}";')
        os.utime(crate / "word.rs", (0, 0))  # older than what another checkout has built
        run("cargo", "generate-lockfile", "--offline", cwd=crate)
        settings = [f"-DCARGO={cargo}", "-DPACKAGE=word", f"-DSOURCE={crate}", f"-DTARGET_DIR={tmp_path}/target"]
        run("cmake", *settings, f"-DOUTPUT={crate}/word", "-P", ROOT / "cmake/BuildCrate.cmake", cwd=crate)
        return run(crate / "word", cwd=crate), len(builds.read_text())

    assert [build("first", "old"), build("second", "new"), build("third", "old")] == [
        ("old", 1),
        ("new", 2),
        ("old", 2),
    ]
