"""The way of a request stays short: its allocations and locks stay near their records in bench/counts/counts.py."""

import sys

import pytest
from harness import ROOT, wait_for

sys.path.append(str(ROOT / "bench/counts"))
from counts import RECORDS, counted_leader


@pytest.fixture(scope="module")
def leader(tmp_path_factory):
    with counted_leader(tmp_path_factory.mktemp("counts")) as counted:
        yield counted


@pytest.mark.parametrize("send", RECORDS)
def test_no_count_exceeds_its_record_by_a_fifth(leader, send):
    record, rounds = RECORDS[send], []

    # A busy machine adds the work of timers to a round. A longer way shows in every round.
    def is_near_record():
        rounds.append(counts := leader.count(send, 15))
        return counts.allocations <= 1.2 * record.allocations and counts.locks <= 1.2 * record.locks

    try:
        wait_for(is_near_record, "a round is near the record")
    except AssertionError:
        pytest.fail(f"{min(rounds)}, but the record is {record}: see bench/counts/counts.py --sites {send.__name__}")
    assert rounds[-1].allocations > 0 and rounds[-1].locks > 0, "the server does not call the counter"
