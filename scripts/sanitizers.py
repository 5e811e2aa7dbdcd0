"""The sanitizers' settings, and their short tier. scripts/run-sanitizers has the long run."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import suites
from jobs import Job, Pool
from suites import COMPUTING, SERVERS, Layer

ROOT = Path(__file__).resolve().parents[1]

# These tests are skipped, because they only repeat code that other tests run.
REPETITIONS = [
    "Respelling.OfTheScripts",
    "Limits.LongValuesDoNotPileUp",
    "KnownSeeds.*",
    "*TheSameSeedGivesTheSameSums*",
    "PlannerTest.StatementsOfThousandsOfClauses",
]

# Only the long run has these tests.
NOT_SHORT = [
    "Fiber.*",  # with the short tier's build, these tests crash TSan's own runtime
    # Each of the rest takes about 20 s.
    "ChangeTargets.WheneverTheForkTakesAnEarlierChangeFollowersGetTheSameState",
    "ReplayGrouping.EveryGroupingGivesTheLeadersState",
    "WriteBatch.GivesTheAnswersAndTheStateOfWritesRowByRow",
]

SHORT_UNIT_LIMIT_S = 20 * 60  # several times the normal duration


@dataclass
class Half:
    preset: str
    env: dict[str, str]
    # The GoogleTest filter of each layer, with "*" as the default. A layer without a filter is skipped.
    filters: dict[str, str]
    short_layers: list[str]  # their unit tests belong to the short tier
    marker: str  # of the modules with real servers that the long run takes
    slowdown: int = 1  # the long run multiplies the deadlines and time limits of real-server tests by this factor

    @property
    def folder(self) -> str:
        return f"build/{self.preset}"

    def filter(self, layer: Layer) -> str | None:
        return self.filters.get(layer.name, self.filters.get("*"))

    @property
    def short_folder(self) -> str:
        return f"build/short-{self.preset}"  # see cmake/ShortSanitizers.cmake

    def build_short(self, program: str) -> Job:
        return suites.build(f"{self.preset}: build {program}", "build", f"short_{self.preset}_{program}")

    def real_servers(self, name: str, pool: Pool, modules: list[str], markers: str, built: Job, folder: str) -> Job:
        job = suites.pytest(f"{self.preset}: {name}", pool, modules, markers)
        job.needs = built
        # Each server has to exit by itself with code 0, after the leak check.
        job.env |= self.env | {"GRAFT_BUILD": str(ROOT / folder), "GRAFT_CLEAN_EXIT": "1"}
        return job

    def short_unit_tests(self, pool: Pool) -> Iterator[Job]:
        for layer in self.short_layers:
            yield (built := self.build_short(f"{layer}_test"))
            chosen = self.filters.get(layer, "*") + "-" + ":".join(NOT_SHORT)
            command = [f"{self.short_folder}/bin/{layer}_test", f"--gtest_filter={chosen}"]
            yield Job(
                f"{self.preset}: unit {layer}", command, pool, built, self.env, quiet=True, limit_s=SHORT_UNIT_LIMIT_S
            )


ASAN = Half(
    "asan",
    env={
        # With the default exit code of 1, a report would pass for a tool's refusal.
        # Some tests preload a library, which then comes before ASan's own.
        "ASAN_OPTIONS": "detect_leaks=1:strict_string_checks=1:exitcode=66:verify_asan_link_order=0",
        "UBSAN_OPTIONS": "print_stacktrace=1:abort_on_error=1",  # on an abort, the generator prints its statement
        # Wrong answers are for `make check` to find. Here, fewer random cases reach the same code.
        "GRAFT_BARRIER_STATEMENTS": "900",
        "GRAFT_ACCESS_QUERIES": "500",
        "GRAFT_EXECUTION_QUERIES": "300",
        "GRAFT_OPTIMISATION_STATEMENTS": "150",
        "GRAFT_PAGING_ROUNDS": "2",
    },
    filters={"*": "-" + ":".join(REPETITIONS)},
    short_layers=["graph", "storage"],
    marker="sanitized",
    slowdown=3,  # an index's build shortens its slices on a slow server, and can then take minutes
)
TSAN = Half(
    "tsan",
    env={
        "TSAN_OPTIONS": f"halt_on_error=1 second_deadlock_stack=1 suppressions={ROOT}/tests/tsan.supp",
        "GRAFT_EXECUTION_QUERIES": "500",
    },
    # The tests that have several threads.
    filters={
        **dict.fromkeys(("env", "raft", "algorithms", "server"), "*"),
        "replication": "Real*:PeerTransport.*",  # the others run on the simulator's one thread
        "storage": "Stress.*:Checkpoint.WritersAndReadersGoOnMeanwhile",
        "cypher": "RandomExecution.*:Vectors.SearchesGoOnBesideTheSync:Vectors.TheGraphDoesNotDepend*",
    },
    short_layers=["replication", "env"],
    marker="concurrent",
    slowdown=10,  # TSan slows a program down 5 to 15 times
)
HALVES = {half.preset: half for half in (ASAN, TSAN)}


def short_tier(waiting: Pool) -> list[Job]:
    """waiting: the pool for unit tests with real timeouts."""
    server = TSAN.build_short("lgraph_server")
    modules = suites.modules_with("races")
    return [
        server,
        TSAN.real_servers("real servers", SERVERS, modules, "races and not slow", server, TSAN.short_folder),
        *TSAN.short_unit_tests(waiting),
        *ASAN.short_unit_tests(COMPUTING),
    ]
