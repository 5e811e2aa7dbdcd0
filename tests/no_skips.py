"""A pytest plugin for machines that are meant to run everything, such as CI's: a skipped test fails."""

import pytest


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    report = yield
    if report.skipped and not hasattr(report, "wasxfail"):
        report.outcome = "failed"
        report.longrepr = f"GRAFT_NO_SKIPS is set. {report.longrepr[2]}"
    return report
