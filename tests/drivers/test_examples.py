"""Further programs with the official drivers, run inside the projects of examples/. Languages whose tools are missing
are skipped by name. tests/cluster/operations/test_tutorial.py runs the examples themselves."""

import os
import re
import shutil
import subprocess

import pytest
from harness import AUTH, ROOT, Server

PROGRAMS = ROOT / "tests" / "drivers" / "programs"
pytestmark = pytest.mark.timeout(600)  # a fresh machine downloads the drivers first


def run_in_example(language, commands, uri, tmp_path, added=()):
    """Runs the commands in a copy of the language's example; returns the lines that the last one printed. added: pairs
    of a further program and its folder there."""
    missing = [command[0] for command in commands if not shutil.which(command[0])]
    if missing:
        pytest.skip(f"{missing[0]} is not installed")
    home = tmp_path / language
    shutil.copytree(ROOT / "examples" / language, home, ignore=shutil.ignore_patterns("node_modules", "target"))
    for program, folder in added:
        shutil.copy(PROGRAMS / program, home / folder)
    environment = {
        **os.environ,
        "GRAFT_URI": uri.replace("bolt://", "neo4j://"),
        "GRAFT_USER": AUTH[0],
        "GRAFT_PASSWORD": AUTH[1],
    }
    for command in commands:
        done = subprocess.run(command, cwd=home, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, f"{command}\n{done.stdout}\n{done.stderr}"
    return re.sub(r"\x1b\[\d*m", "", done.stdout).splitlines()  # Maven colours its output


@pytest.mark.heavy
def test_a_busy_event_loop_does_not_make_javascript_write_twice(standalone, tmp_path):
    commands = [["npm", "install", "--silent", "--no-audit", "--no-fund"], ["node", "busy-event-loop.mjs"]]
    lines = run_in_example("javascript", commands, standalone.bolt_uri, tmp_path, [("busy-event-loop.mjs", ".")])
    assert lines == ["1 attempt, 1 order"]


@pytest.mark.slow
def test_all_of_javas_time_zones(tmp_path):
    commands = [["mvn", "-q", "compile", "exec:java", "-Dexec.mainClass=Zones"]]
    # The server reads six hundred files for this one request, which may take long on a busy machine.
    with Server.standalone(tmp_path / "server", receive_timeout_s=120) as server:
        lines = run_in_example(
            "java", commands, server.wait_serving().bolt_uri, tmp_path, [("Zones.java", "src/main/java")]
        )
    assert "0 differ; EST is -05:00" in lines, lines


@pytest.mark.slow
def test_javas_driver_over_http(standalone, tmp_path):
    commands = [["mvn", "-q", "-f", "http-pom.xml", "compile", "exec:java"]]
    added = [("http-pom.xml", "."), ("OverHttp.java", "src/main/java")]
    lines = run_in_example("java", commands, f"http://{standalone.host}:{standalone.config['port']}", tmp_path, added)
    assert lines[:2] == ["same values: true", "Neo.ClientError.Statement.ArithmeticError"], lines
