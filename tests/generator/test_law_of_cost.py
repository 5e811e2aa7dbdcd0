"""The law of cost: no stored statement has many more hits or rows than its record, or more scans. See README.md."""

import cost_records
import pytest

RECORDS = cost_records.Records.read(cost_records.RECORDS)


@pytest.fixture(scope="module")
def meter():
    with cost_records.meter(RECORDS) as m:
        yield m


@pytest.mark.parametrize("kind", sorted({statement.kind for statement in RECORDS.statements}))
def test_no_statement_is_much_dearer_than_its_record(meter, kind):
    excesses = [
        line for statement in RECORDS.statements if statement.kind == kind for line in meter.excesses(statement)
    ]
    assert not excesses, "\n".join(excesses)
