"""The programs in examples/, each with its language's official driver. Languages whose tools are missing are skipped by
name."""

import os
import re
import shutil
import subprocess

import pytest
from harness import AUTH, ROOT

EXAMPLES = {
    "python": [[ROOT / ".venv" / "bin" / "python", "friends.py"]],
    "javascript": [["npm", "install", "--silent", "--no-audit", "--no-fund"], ["node", "friends.mjs"]],
    "go": [["go", "run", "."]],
    "java": [["mvn", "-q", "compile", "exec:java"]],
}


@pytest.mark.timeout(600)  # a fresh machine downloads the drivers first
@pytest.mark.parametrize("language", EXAMPLES)
def test_example(language, standalone, tmp_path):
    commands = EXAMPLES[language]
    missing = [command[0] for command in commands if not shutil.which(command[0])]
    if missing:
        pytest.skip(f"{missing[0]} is not installed")
    home = tmp_path / language
    shutil.copytree(ROOT / "examples" / language, home, ignore=shutil.ignore_patterns("node_modules", "target"))
    uri = standalone.bolt_uri.replace("bolt://", "neo4j://")
    environment = {**os.environ, "GRAFT_URI": uri, "GRAFT_USER": AUTH[0], "GRAFT_PASSWORD": AUTH[1]}
    for command in commands:
        done = subprocess.run(command, cwd=home, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, f"{command}\n{done.stdout}\n{done.stderr}"
    assert "Ada knows Grace, Edsger" in re.sub(r"\x1b\[\d*m", "", done.stdout).splitlines()  # Maven colours its output
