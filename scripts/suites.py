"""The kinds of jobs that scripts/run-tests and scripts/run-sanitizers share. Paths are relative to the tree's root.

Tests with real servers and real timeouts keep the normal priority. What only computes takes the processor time that
they leave while they wait.
"""

import json
import os
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from jobs import Job, Pool

PYTHON = ".venv/bin/python"
PROCESSORS = len(os.sched_getaffinity(0))

SERVERS = Pool(1)  # each of these suites keeps several processes busy
COMPUTING = Pool(PROCESSORS, niceness=10)
BUILDS = Pool(1, niceness=15)  # two runs of Ninja cannot share a folder

UNIT_TEST_DATA = ["tests/cypher/**/*", "tests/generator/*.txt", "tests/sim_seeds.txt"]


@dataclass
class Layer:
    """A test program, as cmake/GraftLayer.cmake declares it to ctest."""

    name: str
    compute_only: bool
    shards: list[str] = field(default_factory=list)


def ctest_labels(folder: str) -> dict[str, list[str]]:
    listing = json.loads(subprocess.check_output(["ctest", "--test-dir", folder, "--show-only=json-v1"]))
    return {
        test["name"]: next((p["value"] for p in test.get("properties", []) if p["name"] == "LABELS"), [])
        for test in listing["tests"]
    }


def layers(folder: str) -> list[Layer]:
    """The highest first: their tests take longest."""
    found: dict[str, Layer] = {}
    for test, labels in ctest_labels(folder).items():
        for name in (label.removeprefix("layer=") for label in labels if label.startswith("layer=")):
            found.setdefault(name, Layer(name, "compute_only" in labels)).shards.append(test)
    return list(reversed(found.values()))


def build(name: str, folder: str, *targets: str) -> Job:
    parallel = os.environ.get("JOBS") or str(PROCESSORS)
    return Job(name, ["cmake", "--build", folder, "-j", parallel, "--target", *targets], BUILDS, quiet=True)


def ctest(folder: str, test: str, timeout_s: int) -> list[str]:
    options = ["--verbose", "--no-tests=error", "--timeout", str(timeout_s)]  # only the verbose output lists each test
    return ["ctest", "--test-dir", folder, *options, "-R", f"^{re.escape(test)}$"]


def unit_tests(folder: str, layer: Layer, waiting: Pool, timeout_s: int, prefix: str = "") -> list[Job]:
    """The build of a layer's test program, then its shards. waiting: the pool for tests with real timeouts."""
    built = build(f"{prefix}build {layer.name}_test", folder, f"{layer.name}_test")
    pool = COMPUTING if layer.compute_only else waiting
    shards = [
        Job(f"{prefix}unit {shard}", ctest(folder, shard, timeout_s), pool, needs=built, quiet=True)
        for shard in layer.shards
    ]
    return [built, *shards]


def modules_with(marker: str) -> list[str]:
    return sorted(str(path) for path in Path("tests").rglob("test_*.py") if f"mark.{marker}" in path.read_text("utf-8"))


def pytest(name: str, pool: Pool, tests: list[str], markers: str = "", workers: int = 0, timeout_s: int = 600) -> Job:
    options = ["-q", "-rfEs", f"--timeout={timeout_s}", "-m", markers, "-n", str(workers)]  # -rs explains skips
    same_order = {"PYTHONHASHSEED": "0"}  # all workers have to collect the same list, also from a set
    return Job(name, [PYTHON, "-m", "pytest", "-p", "tests.cpu_time", *options, *tests], pool, env=same_order)
