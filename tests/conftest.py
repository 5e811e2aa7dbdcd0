"""Set-up for all pytest suites: their helper modules, shared servers, the order of a parallel run, GRAFT_SLOWDOWN and
GRAFT_NO_SKIPS."""

import gc
import os
import pathlib
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parent
MODULES = [*TESTS.glob("*/test_*.py"), *TESTS.glob("cluster/*/test_*.py")]
sys.path[:0] = sorted({str(module.parent) for module in MODULES} | {str(TESTS / "cluster")})

from harness import Cluster, Server, tls_keys

# At its default threshold, the garbage collector takes an eighth of the time that Python needs for these tests.
gc.set_threshold(50_000)

# The servers that the tests start check every plan that they make.
os.environ.setdefault("GRAFT_VERIFY_PLANS", "1")

# The slowest modules start first, so that no worker begins a slow module near the end of the run.
LONGEST = [
    "cluster/operations/test_tutorial.py",
    "cluster/failover/test_failover.py",
    "limits/test_statements.py",
    "cluster/transactions/test_acid.py",
    "tools/test_backup.py",
    "tools/test_backup_cluster.py",
    "cluster/members/test_upgrade.py",
    "cluster/members/test_story.py",
    "generator/test_law_of_cost.py",
    "cluster/transactions/test_large.py",
    "cluster/operations/test_manual.py",
    "cluster/members/test_disks.py",
    "cluster/failover/test_cut_off.py",
    "limits/test_one_client.py",
    "tools/test_backup_databases.py",
    "tools/test_backup_moments.py",
    "tools/test_backup_s3.py",
]


@pytest.fixture(scope="session")
def certificate(tmp_path_factory):
    return tls_keys(tmp_path_factory.mktemp("tls"))


# The tests of a module share these two. In tests/cluster, whose tests stop servers, each test gets its own,
# unless it asks for `shared_server` or `shared_cluster`.
@pytest.fixture(scope="module")
def standalone(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("standalone")) as server:
        yield server.wait_serving()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as started:
        yield started


def lengthen_time_limit(item, factor):
    own = item.get_closest_marker("timeout")
    if seconds := own.args[0] if own else item.config.getoption("timeout"):
        item.add_marker(pytest.mark.timeout(seconds * factor), append=False)


def pytest_collection_modifyitems(items):
    # pytest gives all operations of a Schemathesis test the same id, of which a parallel run would take only the first.
    for item in items:
        if not item.nodeid.endswith(item.name):
            item._id = item.parent.id.child(item.name)
    if slowdown := os.environ.get("GRAFT_SLOWDOWN"):
        for item in items:
            lengthen_time_limit(item, int(slowdown))
    if "PYTEST_XDIST_WORKER" in os.environ:
        rank = {TESTS / module: position for position, module in enumerate(LONGEST)}
        items.sort(key=lambda item: rank.get(item.path, len(rank)))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    """On machines that are meant to run everything, such as CI's, a skipped test fails."""
    report = yield
    if os.environ.get("GRAFT_NO_SKIPS") and report.skipped and not hasattr(report, "wasxfail"):
        report.outcome = "failed"
        report.longrepr = f"GRAFT_NO_SKIPS is set. {report.longrepr[2]}"
    return report
