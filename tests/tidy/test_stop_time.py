"""Every package gives a stopping server the time that docs/operate/restarts.md asks for."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
STOP_TIMES = [
    ("compose.yaml", r"stop_grace_period: (\d+)s"),
    ("packaging/debian/graft.service", r"^TimeoutStopSec=(\d+)$"),
    ("packaging/helm/graft/files/member.sh", r"GRACE_PERIOD_SECONDS - (\d+)"),
    ("packaging/helm/graft/values.yaml", r"The last (\d+) s are for the stop"),
    ("docs/start/install.md", r"--stop-timeout (\d+)"),
    ("docs/operate/kubernetes.md", r"gives\s+up\s+(\d+)\s+seconds"),
    ("docs/operate/restarts.md", r"docker stop -t (\d+)"),
]


def seconds(path: str, pattern: str) -> int:
    found = set(re.findall(pattern, (ROOT / path).read_text(), re.MULTILINE))
    assert len(found) == 1, f"{path} should have one value for {pattern}"
    return int(found.pop())


def documented_stop_time() -> int:
    return seconds("docs/operate/restarts.md", r"supervisor\s+wait\s+(\d+)\s+s")


@pytest.mark.parametrize(("path", "pattern"), STOP_TIMES)
def test_the_stop_time_is_the_documented_one(path: str, pattern: str) -> None:
    assert seconds(path, pattern) == documented_stop_time()


def test_the_charts_grace_period_leaves_time_to_wait_for_the_majority() -> None:
    grace_period = seconds("packaging/helm/graft/values.yaml", r"^terminationGracePeriodSeconds: (\d+)")
    assert grace_period > documented_stop_time()
