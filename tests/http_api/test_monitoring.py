"""The metrics, and what monitoring/ makes of them."""

import json
import pathlib
import re
import time

import neo4j
import promql_parser
import pytest
import yaml
from harness import Server, wait_for
from test_http import get

MONITORING = pathlib.Path(__file__).resolve().parents[2] / "monitoring"
ALERTS = [
    rule for group in yaml.safe_load((MONITORING / "alerts.yml").read_text())["groups"] for rule in group["rules"]
]
PANELS = json.loads((MONITORING / "grafana-dashboard.json").read_text())["panels"]
EXPRESSIONS = [rule["expr"] for rule in ALERTS] + [target["expr"] for panel in PANELS for target in panel["targets"]]


def samples(server):
    """The value of each sample by its name with labels."""
    lines = get(server, "/metrics")[2].decode().splitlines()
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))}


def test_metrics_tell_what_happens(cluster):
    leader = cluster.leader()
    before = samples(leader)
    with leader.driver() as driver:
        driver.execute_query("CREATE (:Measured)")
        driver.execute_query("MATCH (n:Measured) RETURN count(n)")
        driver.execute_query("MATCH (n:Measured) RETURN count(n)")
        with pytest.raises(neo4j.exceptions.CypherSyntaxError):
            driver.execute_query("RETURN nothing")
    now = samples(leader)

    def grown(name):
        return now[name] - before.get(name, 0)

    assert grown('graft_statement_seconds_count{kind="write"}') == 1
    assert grown('graft_statement_seconds_count{kind="read"}') == 2
    assert grown('graft_failures_total{code="Neo.ClientError.Statement.SyntaxError"}') == 1
    assert grown("graft_plan_cache_hits_total") >= 1 and grown("graft_plans_made_total") >= 2
    assert grown("graft_log_sync_seconds_count") >= 1
    assert now["graft_raft_elections_total"] >= 1 and now["graft_leader_known"] == 1
    wait_for(
        lambda: samples(leader)["graft_disk_free_bytes"] > 0 and samples(leader)["graft_log_bytes"] > 0, "measured"
    )


def test_what_alerts_and_panels_name_exists(cluster, tmp_path, certificate):
    leader = cluster.leader()
    wait_for(
        lambda: any(name.startswith("graft_member_lag") for name in samples(leader)), "the leader reports its members"
    )
    known = {name.split("{")[0] for name in samples(leader)} | {"up"}
    known.add("graft_problem_start_timestamp_seconds")  # it has samples only during a problem: see test_problems.py
    with Server.standalone(
        tmp_path, **certificate, client_ca=certificate["server_cert"], client_cert_required=False
    ) as encrypted:
        encrypted.wait_serving()
        for expiry in ("graft_certificate_expiry_timestamp_seconds", "graft_client_ca_expiry_timestamp_seconds"):
            assert samples(encrypted)[expiry] > time.time()
            known.add(expiry)
    for expression in EXPRESSIONS:
        named = set(re.findall(r"\b(?:graft|process)_\w+|\bup\b", expression))
        assert named and named <= known, expression


@pytest.mark.parametrize("expression", EXPRESSIONS)
def test_expressions_are_promql(expression):
    promql_parser.parse(expression.replace("$__rate_interval", "1m"))


def test_alerts_are_complete():
    for rule in ALERTS:
        assert set(rule) <= {"alert", "expr", "for", "labels", "annotations"}
        assert rule["labels"]["severity"] in ("critical", "warning") and rule["annotations"]["summary"]


def test_alerts_keep_the_jobs_of_several_clusters_apart():
    for rule in ALERTS:
        assert all("job" in labels for labels in re.findall(r"\b(?:by|on) \((.*?)\)", rule["expr"])), rule["alert"]
        for operator, pattern in re.findall(r'job(=~?)"(.*?)"', rule["expr"]):
            assert operator == "=~" and re.fullmatch(pattern, "graft") and re.fullmatch(pattern, "graft-staging")
