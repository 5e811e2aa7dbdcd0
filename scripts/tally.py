"""Counts the passed, failed and skipped tests in the output of a test program."""

import re
from dataclasses import dataclass

# The last line of pytest, vitest and the TCK's runner, and Cargo's line for each of its test programs.
SUMMARY = re.compile(r"^(?:=* ?| +Tests +)\d+ (?:passed|failed|skipped|errors?|deselected)\b.*$", re.MULTILINE)
CARGO_SUMMARY = re.compile(r"^test result: .*$", re.MULTILINE)
SIMULATOR_SUMMARY = re.compile(r"^(\d+) of (\d+) seeds with violations$", re.MULTILINE)


@dataclass(frozen=True)
class Tally:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: Tally) -> Tally:
        return Tally(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped"


def count_tests(output: str) -> Tally:
    if started := output.count("[ RUN      ] "):  # GoogleTest prints no totals after a crash
        passed = output.count("[       OK ] ")
        skipped = len(re.findall(r"\[  SKIPPED \] .* \(\d+ ms\)", output))
        return Tally(passed, started - passed - skipped, skipped)
    if seeds := SIMULATOR_SUMMARY.search(output):
        return Tally(int(seeds[2]) - int(seeds[1]), int(seeds[1]))
    summary = "\n".join(CARGO_SUMMARY.findall(output) or SUMMARY.findall(output)[-1:])

    def total(words: str) -> int:
        return sum(map(int, re.findall(rf"(\d+) (?:{words})\b", summary)))

    return Tally(total("passed|xpassed"), total("failed|errors?"), total("skipped|ignored|xfailed"))
