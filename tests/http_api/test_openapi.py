"""The HTTP port against its own description: requests made up by schemathesis, valid ones and others."""

import pathlib

import schemathesis
from harness import AUTH
from hypothesis import HealthCheck, settings
from schemathesis.specs.openapi import checks
from test_tugraph_rest import log_in

FILE = pathlib.Path(__file__).resolve().parents[2] / "src" / "server" / "http" / "openapi.json"
# Wrong passwords are answered ever later by design, so none is made up: test_query_api.py has them.
config = schemathesis.Config.from_dict(
    {
        "seed": 1,
        "generation": {"with-security-parameters": False},
        "checks": {
            "ignored_auth": {"enabled": False},
            "positive_data_acceptance": {"enabled": False},  # no schema can say which texts are Cypher, or bookmarks
        },
        # The transactional API reports a malformed body in its list `errors`, with the status 200.
        "operations": [
            {"include-path-regex": r"^/db/\{database\}/tx", "checks": {"negative_data_rejection": {"enabled": False}}}
        ],
    }
)
schema = schemathesis.openapi.from_path(FILE, config=config)


@schema.exclude(tag="TuGraph").parametrize()
@settings(max_examples=10, deadline=None, derandomize=True, database=None, suppress_health_check=list(HealthCheck))
def test_answers_are_as_described(case, standalone):
    case.call_and_validate(base_url=f"http://{standalone.host}:{standalone.config['port']}", auth=AUTH, timeout=30)


# TuGraph's clients need the status 400 for every bad request, so the checks that demand 401 or 405 do not apply.
@schema.include(tag="TuGraph").exclude(path="/login").parametrize()
@settings(max_examples=10, deadline=None, derandomize=True, database=None, suppress_health_check=list(HealthCheck))
def test_the_rest_calls_of_tugraph_are_as_described(case, standalone):
    case.call_and_validate(
        base_url=f"http://{standalone.host}:{standalone.config['port']}",
        headers={"Authorization": f"Bearer {log_in(standalone)}"},
        checks=[
            schemathesis.checks.not_a_server_error,
            checks.status_code_conformance,
            checks.response_schema_conformance,
        ],
        timeout=30,
    )
