"""The HTTP port against its own description: requests made up by schemathesis, valid ones and others."""

import pathlib

import schemathesis
from harness import AUTH
from hypothesis import HealthCheck, settings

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
    }
)
schema = schemathesis.openapi.from_path(FILE, config=config)


@schema.parametrize()
@settings(max_examples=10, deadline=None, derandomize=True, database=None, suppress_health_check=list(HealthCheck))
def test_answers_are_as_described(case, standalone):
    case.call_and_validate(base_url=f"http://{standalone.host}:{standalone.config['port']}", auth=AUTH, timeout=30)
