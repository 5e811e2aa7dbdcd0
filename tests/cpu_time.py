"""A pytest plugin that prints each test's processor time, for the summary of scripts/jobs.py.

The time includes the test's fixtures, and all servers and tools that are descendants of the test's process.
"""

import contextlib
import os
from collections import Counter
from pathlib import Path

import pytest

seconds_by_test = Counter()
measured_until_s = 0.0


def ticks_of_tree(pid):
    """A child that has ended and was awaited counts in the fields of its parent."""
    ticks = 0
    with contextlib.suppress(OSError):  # the process has ended meanwhile
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        ticks = sum(map(int, fields[11:15]))  # utime, stime, cutime, cstime
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):
                children = Path(f"/proc/{pid}/task/{thread}/children").read_text().split()
                ticks += sum(map(ticks_of_tree, children))
    return ticks


def seconds_since_last_call():
    global measured_until_s
    earlier, measured_until_s = measured_until_s, ticks_of_tree(os.getpid()) / os.sysconf("SC_CLK_TCK")
    return measured_until_s - earlier


def pytest_collection_finish():
    seconds_since_last_call()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call):
    report = yield
    if call.when == "teardown":
        report.cpu_seconds = seconds_since_last_call()  # a worker sends its reports to the main process
    return report


def pytest_runtest_logreport(report):
    seconds_by_test[report.nodeid] += getattr(report, "cpu_seconds", 0)


def pytest_terminal_summary(terminalreporter):
    for test, seconds in seconds_by_test.items():
        if seconds >= 1:
            terminalreporter.write_line(f"CPU time {seconds:.1f} s: {test}")
