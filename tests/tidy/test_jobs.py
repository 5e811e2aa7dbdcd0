"""scripts/jobs.py, which runs the suites: no failure is lost, and nothing outlives it."""

import pathlib
import signal
import subprocess
import sys

import pytest
from harness import ROOT, wait_for

PROGRAM = """
import pathlib, sys, time
import jobs
jobs.GRACE_S = 0.2
one, two = jobs.Pool(1), jobs.Pool(2, niceness=1)
def job(name, script, pool=two, **options):
    return jobs.Job(name, ["sh", "-c", script], pool, **options)
sys.exit(jobs.run([{}], pathlib.Path("logs")))
"""
# Ignores Ctrl-C, and has a child in a session of its own, like a server.
STUBBORN = "trap '' INT; setsid sleep 600 & echo $! >new; mv new child; sleep 600"
NOTES = ("Failed in ", "Skipped ")  # the lines below the summary's table


def start(folder, jobs):
    command = [sys.executable, "-c", PROGRAM.format(jobs)]
    environment = {"PYTHONPATH": str(ROOT / "scripts"), "PATH": "/usr/bin:/bin"}
    return subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True)


def finish(runner):
    """The exit code, the output, and the summary's results by job."""
    output = runner.communicate()[0]
    rows = [row for row in output.rpartition("CPU s\n")[2].splitlines()[:-1] if not row.startswith(NOTES)]
    return runner.returncode, output, {row.split()[0]: row.split(maxsplit=1)[1][:11].strip() for row in rows}


def test_jobs_run_side_by_side_within_their_pools(tmp_path):
    jobs = """
        job("a", "touch a; until [ -e b ]; do sleep 0.01; done"), job("b", "touch b; echo 7 passed in 1s"),
        job("first", "mkdir turn && sleep 0.3 && rmdir turn", one), job("second", "mkdir turn", one),
        job("last", "test -e turn -a $WORD = yes", one, env={"WORD": "yes"})"""
    code, output, results = finish(start(tmp_path, jobs))
    assert code == 0 and set(results.values()) == {"passed"}, output
    assert output.endswith("\n7 passed, 0 failed, 0 skipped\n")


def test_a_failure_stops_only_what_needs_it(tmp_path):
    jobs = """
        build := job("build", "echo the reason; false", quiet=True), job("test", "true", needs=build),
        job("other", "echo chatter", quiet=True), jobs.Job("missing", ["./missing"], one)"""
    code, output, results = finish(start(tmp_path, jobs))
    assert code == 1 and "Failed in build: the reason" in output and "chatter" not in output
    assert results == {"build": "FAILED", "test": "not run", "other": "passed", "missing": "FAILED", "all": "FAILED"}


def test_the_summary_names_failed_tests_and_the_output_omits_passed_ones(tmp_path):
    (tmp_path / "unit").write_text(
        "[ RUN      ] A.Passes\nchatter\n[       OK ] A.Passes (1 ms)\n"
        "[ RUN      ] A.Fails\nthe reason\n[  FAILED  ] A.Fails (1 ms)\n"
        "[ RUN      ] A.Skips\n[  SKIPPED ] A.Skips (0 ms)\n"
        "[ RUN      ] A.Crashes\n"
    )
    jobs = 'job("unit", "cat unit; false"), job("servers", "echo FAILED tests/test_a.py::test_b; false")'
    code, output, _ = finish(start(tmp_path, jobs))
    assert code == 1 and "the reason" in output and "chatter" not in output
    assert output.splitlines()[-4:] == [
        "Failed in unit: A.Fails",
        "Failed in unit: A.Crashes",
        "Failed in servers: tests/test_a.py::test_b",
        "1 passed, 3 failed, 1 skipped",
    ]


def test_the_last_line_counts_the_tests_of_every_kind_of_suite(tmp_path):
    outputs = {
        "ctest": "4: [ RUN      ] A.B\n4: [       OK ] A.B (1 ms)\n100% tests passed, 0 tests failed out of 1",
        "cargo": "9: test result: ok. 20 passed; 0 failed; 1 ignored\n9: test result: ok. 0 passed; 0 failed",
        "pytest": "300 passed, 20 skipped, 5 deselected in 1.00s",
        "vitest": " Test Files  2 passed (2)\n      Tests  4000 passed | 300 skipped (4300)",
        "simulator": "0 of 50000 seeds with violations",
        "kit": "4000 skipped: the kit is missing",
        "linter": "",
    }
    for name, text in outputs.items():
        (tmp_path / name).write_text(text + "\n")
    code, output, results = finish(start(tmp_path, ", ".join(f'job("{name}", "cat {name}")' for name in outputs)))
    assert code == 0 and output.endswith("\n54321 passed, 0 failed, 4321 skipped\n")
    assert {name: result for name, result in results.items() if result != "passed"} == {"kit": "skipped"}


def test_a_later_stage_waits_for_an_earlier_one_and_runs_after_its_failure(tmp_path):
    jobs = 'job("late", "test -e early", stage=1), job("early", "sleep 0.3; touch early; false")'
    code, _, results = finish(start(tmp_path, jobs))
    assert code == 1 and results == {"late": "passed", "early": "FAILED", "all": "FAILED"}


def test_a_job_that_has_passed_runs_again_only_with_other_inputs(tmp_path):
    def run(source, size):
        jobs = f"""
            build := job("build", "echo {source} >program"), job("bad", "false", needs=build, inputs=["program"]),
            job("good", "echo >>runs; echo 7 passed", needs=build, inputs=["program"], env={{"SIZE": "{size}"}})"""
        code, output, results = finish(start(tmp_path, jobs))
        assert (code, results["build"], results["bad"]) == (1, "passed", "FAILED")
        assert output.endswith("\n7 passed, 1 failed, 0 skipped\n")
        return results["good"], len((tmp_path / "runs").read_text())

    assert run("old", 1) == ("passed", 1)
    assert run("old", 1) == ("remembered", 1)
    assert run("new", 1) == ("passed", 2)
    assert run("new", 2) == ("passed", 3)


def test_the_summary_names_each_skipped_job_with_its_reason_and_its_command(tmp_path):
    jobs = """
        job("kit", "echo 3 skipped"), build := job("build", "false"), job("test", "touch ran", needs=build)"""
    _, output, _ = finish(start(tmp_path, jobs))
    assert [line for line in output.splitlines() if line.startswith("Skipped ")] == [
        "Skipped kit: all its tests were skipped, and logs/kit.log has their reasons. To run it: sh -c 'echo 3 skipped'",
        "Skipped test: it needs the job 'build', which has failed. To run it: sh -c 'touch ran'",
    ]
    assert not (tmp_path / "ran").exists()


def test_the_summary_lists_the_twenty_dearest_tests_of_all_jobs(tmp_path):
    for job, times in {"odd": range(1, 30, 2), "even": range(2, 30, 2)}.items():
        (tmp_path / job).write_text("".join(f"CPU time {seconds}.0 s: T.n{seconds}\n" for seconds in times))
    _, output, _ = finish(start(tmp_path, 'job("odd", "cat odd"), job("even", "cat even")'))
    listed = [line.split() for line in output.splitlines() if "T.n" in line]
    assert listed == [[str(n), "CPU", "s", f"T.n{n}", "(odd)" if n % 2 else "(even)"] for n in range(29, 9, -1)]


def test_a_hanging_job_is_ended(tmp_path):
    code, _, results = finish(start(tmp_path, f'job("hangs", "{STUBBORN}", one, limit_s=1), job("next", "true", one)'))
    assert code == 1 and results == {"hangs": "TIMED OUT", "next": "passed", "all": "FAILED"}


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_everything(tmp_path, number):
    runner = start(tmp_path, f'job("hangs", "{STUBBORN}", one), job("next", "true", one)')
    child = pathlib.Path("/proc", wait_for(lambda: (tmp_path / "child").read_text().strip(), "it has a child", 300))
    assert child.exists()
    runner.send_signal(number)
    code, _, results = finish(runner)
    assert code == 130 and results == {"hangs": "interrupted", "next": "not run", "all": "FAILED"}
    assert not child.exists()
