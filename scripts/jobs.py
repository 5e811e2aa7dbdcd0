"""Runs commands side by side, prints each one's output when it ends, and then a summary.

A job belongs to a pool, which limits how many run at once and sets their priority. Within a pool, jobs start in the
order given. Nothing that a job has started outlives the run.

A job that names its inputs is not repeated once it has passed with the same command, variables and inputs.
"""

import contextlib
import ctypes
import hashlib
import json
import os
import re
import shlex
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from functools import cache, partial
from pathlib import Path

from tally import Tally, count_tests

POLL_S = 0.1
GRACE_S = 20  # for an interrupted job to stop its servers and to say where it was
PR_SET_CHILD_SUBREAPER = 36
INTERRUPTED = 130  # the exit code
DEAREST_TESTS = 20  # in the summary

# ctest puts the number of its entry before each line of output.
CTEST_PREFIX = re.compile(r"^\d+: ", re.MULTILINE)
# The whole output of a GoogleTest test that has passed or was skipped. Such output would bury a failure.
PASSED_TEST = re.compile(r"^\[ RUN +\] .*\n(?:(?!\[ RUN ).*\n)*?\[ +(?:OK|SKIPPED) \] .*\n", re.MULTILINE)
# The name of a failed test, for GoogleTest, pytest and vitest. A GoogleTest test that crashed has only its first line.
FAILED_TEST = re.compile(r"^(?:\[ RUN +\]|FAILED|ERROR(?= tests/)| FAIL ) (.+)$", re.MULTILINE)
# src/testing/test_main.cc and tests/cpu_time.py print this line for each test that takes a second or more.
CPU_TIME = re.compile(r"^CPU time ([\d.]+) s: (.+)\n", re.MULTILINE)


@dataclass(eq=False)
class Pool:
    size: int
    niceness: int = 0


@dataclass(eq=False)
class Job:
    name: str
    command: list[str]
    pool: Pool
    needs: Job | None = None  # has to pass first
    env: dict[str, str] = field(default_factory=dict)
    quiet: bool = False  # its output is shown only if it fails
    limit_s: float = 3600
    stage: int = 0  # the job starts only after all jobs of lower stages have ended
    inputs: list[str] = field(default_factory=list)  # globs of the programs and files that decide the result


# The command by which a person runs a job that was skipped.
CommandFor = Callable[[Job], list[str]]


@dataclass
class Outcome:
    verdict: str
    seconds: float = 0
    cpu_seconds: float = 0
    tally: Tally = field(default_factory=Tally)
    failures: list[str] = field(default_factory=list)
    skip_reason: str = ""
    cpu_seconds_of_tests: list[tuple[float, str]] = field(default_factory=list)

    @property
    def ok(self) -> bool:
        return self.verdict in ("passed", "remembered", "skipped")


def not_run(reason: str) -> Outcome:
    return Outcome("not run", tally=Tally(skipped=1), skip_reason=reason)


def failures_in(output: str) -> list[str]:
    """The names of the failed tests. A build or a linter has no tests, so its first error stands for the failure."""
    lines = output.strip().splitlines() or ["no output"]
    return FAILED_TEST.findall(output) or [next((line for line in lines if "error" in line), lines[0])[:200]]


@cache
def content_hash(path: Path, _modified_ns: int) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def fingerprint(job: Job) -> str:
    files = sorted(path for pattern in job.inputs for path in Path().glob(pattern) if path.is_file())
    contents = {str(path): content_hash(path, path.stat().st_mtime_ns) for path in files}
    # These variables choose the tests and their sizes.
    inherited = {name: value for name, value in os.environ.items() if name.startswith(("GRAFT_", "GTEST_", "PYTEST_"))}
    return hashlib.sha256(json.dumps([job.command, inherited | job.env, contents], sort_keys=True).encode()).hexdigest()


def lower_priority(niceness: int) -> None:
    """For the first process of a session. Linux may share processors between sessions first, and servers have their own."""
    os.nice(niceness)
    for _ in range(10):
        try:
            Path("/proc/self/autogroup").write_text(str(niceness))
        except BlockingIOError:  # only root may do this more than ten times a second
            time.sleep(0.1)
            continue
        except OSError:  # this kernel does not group by session
            pass
        return


class RunningJob:
    def __init__(self, job: Job, log: Path) -> None:
        self.job, self.log, self.started = job, log, time.monotonic()
        self.stopped_because = ""
        self.deadline = self.started + job.limit_s
        with log.open("wb") as output:
            self.process = subprocess.Popen(
                ["env", *(f"{name}={value}" for name, value in job.env.items()), *job.command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
                preexec_fn=partial(lower_priority, job.pool.niceness),  # noqa: PLW1509 (there is one thread)
            )

    def stop(self, reason: str) -> None:
        if not self.stopped_because:
            self.stopped_because, self.deadline = reason, time.monotonic() + GRACE_S
            os.killpg(self.process.pid, signal.SIGINT)

    def enforce_deadline(self) -> None:
        if time.monotonic() < self.deadline:
            return
        if self.stopped_because:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.stop("TIMED OUT")

    def finish(self, status: int, cpu_seconds: float) -> Outcome:
        self.process.returncode = os.waitstatus_to_exitcode(status)
        verdict = self.stopped_because or ("FAILED" if status else "passed")
        output = CTEST_PREFIX.sub("", self.log.read_text(errors="replace"))
        tests = [(float(seconds), name) for seconds, name in CPU_TIME.findall(output)]
        output = CPU_TIME.sub("", output)
        tally = count_tests(output)
        skip_reason = ""
        if verdict != "passed" and not tally.failed:  # a build, a linter or a crash must show in the last line too
            tally += Tally(failed=1)
        elif verdict == "passed" and tally.skipped and not tally.passed:
            verdict, skip_reason = "skipped", f"all its tests were skipped, and {self.log} has their reasons"
        output = PASSED_TEST.sub("", output)
        failures = failures_in(output) if status and verdict != "interrupted" else []
        outcome = Outcome(verdict, time.monotonic() - self.started, cpu_seconds, tally, failures, skip_reason, tests)
        print(f"== {self.job.name}: {verdict}, {outcome.seconds:.0f} s", flush=True)
        if output.strip() and verdict != "interrupted" and not (self.job.quiet and outcome.ok):
            print(output.rstrip(), flush=True)
        return outcome


def children() -> list[int]:
    found = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):  # it has ended meanwhile
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(stat.parent.name))
    return found


def kill_descendants() -> None:
    """A subreaper inherits the children of each child that it kills."""
    while left := children():
        for pid in left:
            os.kill(pid, signal.SIGKILL)
        os.waitpid(-1, 0)


class Scheduler:
    def __init__(self, jobs: list[Job], logs: Path) -> None:
        self.jobs, self.logs = jobs, logs
        self.waiting = list(jobs)
        self.running: dict[int, RunningJob] = {}
        self.outcomes: dict[Job, Outcome] = {}
        self.stamps: dict[Job, Path] = {}  # the file exists once the job has passed, and holds its tally
        self.interrupted = False

    def may_start(self, job: Job) -> bool:
        if job.needs and job.needs not in self.outcomes:
            return False
        if any(other.stage < job.stage and other not in self.outcomes for other in self.jobs):
            return False
        return sum(other.job.pool is job.pool for other in self.running.values()) < job.pool.size

    def start_jobs(self) -> None:
        for job in filter(self.may_start, list(self.waiting)):
            self.waiting.remove(job)
            if job.needs and not self.outcomes[job.needs].ok:
                self.outcomes[job] = not_run(f"it needs the job '{job.needs.name}', which has failed")
                continue
            if job.inputs:  # only now have the programs been built
                stamp = self.stamps[job] = self.logs / "passed" / fingerprint(job)
                with contextlib.suppress(FileNotFoundError, json.JSONDecodeError):
                    self.outcomes[job] = Outcome("remembered", tally=Tally(**json.loads(stamp.read_text())))
                    continue
            started = RunningJob(job, self.logs / (re.sub(r"\W+", "-", job.name) + ".log"))
            self.running[started.process.pid] = started

    def reap(self) -> None:
        """Inherited processes too: a test may wait for a daemon to be gone."""
        while self.running:
            pid, status, usage = os.wait4(-1, os.WNOHANG)
            if pid == 0:
                return
            if ended := self.running.pop(pid, None):
                outcome = self.outcomes[ended.job] = ended.finish(status, usage.ru_utime + usage.ru_stime)
                if outcome.verdict == "passed" and (stamp := self.stamps.get(ended.job)):
                    stamp.parent.mkdir(exist_ok=True)
                    stamp.write_text(json.dumps(asdict(outcome.tally)))

    def run(self) -> None:
        while self.waiting or self.running:
            if self.interrupted:
                self.waiting.clear()
            self.start_jobs()
            for running in self.running.values():
                if self.interrupted:
                    running.stop("interrupted")
                running.enforce_deadline()
            time.sleep(POLL_S)
            self.reap()

    def print_dearest_tests(self) -> None:
        tests = [(*test, job.name) for job, outcome in self.outcomes.items() for test in outcome.cpu_seconds_of_tests]
        if tests:
            print("\nThe dearest tests, with the servers and tools that they start:")
        for seconds, name, job in sorted(tests, reverse=True)[:DEAREST_TESTS]:
            print(f"{seconds:6.0f} CPU s  {name} ({job})")

    def summarize(self, seconds: float, command_for: CommandFor) -> bool:
        """Returns whether all jobs have passed or were skipped."""
        rows = [(job.name, self.outcomes.get(job, not_run("the run was interrupted"))) for job in self.jobs]
        failures = sum(not outcome.ok for _, outcome in rows)
        cpu_seconds = sum(outcome.cpu_seconds for _, outcome in rows)
        rows.append(("all", Outcome("FAILED" if failures else "passed", seconds, cpu_seconds)))
        width = max(len(name) for name, _ in rows)
        self.print_dearest_tests()
        print(f"\n{'':{width}}  {'result':11} seconds  CPU s")
        for name, o in rows:
            counts = "" if o.tally == Tally() else o.tally
            print(f"{name:{width}}  {o.verdict:11} {o.seconds:7.0f} {o.cpu_seconds:6.0f}  {counts}".rstrip())
        for job, (name, o) in zip(self.jobs, rows, strict=False):
            if o.skip_reason and not self.interrupted:
                print(f"Skipped {name}: {o.skip_reason}. To run it: {shlex.join(command_for(job))}")
        for name, o in rows[:-1]:
            for failure in o.failures[:20]:
                print(f"Failed in {name}: {failure}")
        print(sum((outcome.tally for _, outcome in rows), Tally()))
        return not failures


def run(jobs: list[Job], logs: Path, command_for: CommandFor = lambda job: job.command) -> int:
    """Returns the exit code: 0 if no job has failed. A job is listed after the one that it needs."""
    logs.mkdir(parents=True, exist_ok=True)
    print(f"{len(jobs)} jobs; {logs} has their output while they run", flush=True)
    scheduler, started = Scheduler(jobs, logs), time.monotonic()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: setattr(scheduler, "interrupted", True))
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    try:
        scheduler.run()
    finally:
        kill_descendants()
    passed = scheduler.summarize(time.monotonic() - started, command_for)
    return INTERRUPTED if scheduler.interrupted else int(not passed)
