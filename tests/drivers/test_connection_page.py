"""The programs of docs/develop/connecting.md write while their first member is down and their second one follows."""

import re
import sys

import pytest
from harness import ROOT, Cluster
from test_examples import run_in_example

# The file for each language's program within its example, and the commands that run the program.
LANGUAGES = {
    "python": ("connect.py", [[sys.executable, "connect.py"]]),
    "javascript": ("connect.mjs", [["npm", "install", "--silent", "--no-audit", "--no-fund"], ["node", "connect.mjs"]]),
    "java": ("src/main/java/Connect.java", [["mvn", "-q", "compile", "exec:java", "-Dexec.mainClass=Connect"]]),
    "go": ("main.go", [["go", "run", "."]]),
}


@pytest.fixture(scope="module")
def last_member(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("members")) as cluster:
        cluster.wait_applied()
        cluster.servers[1].stop()
        if (leader := cluster.leader()).node_id != 3:
            leader.write("CALL db.bolt.transferRaftLeader(3)")
        yield cluster.servers[3]


@pytest.mark.timeout(600)  # a fresh machine downloads the drivers first
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_program(language, last_member, tmp_path):
    (text,) = re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/develop/connecting.md").read_text(), re.DOTALL)
    program = tmp_path / "program"
    program.write_text(re.sub(r"(?<!graft:)7687", str(last_member.config["bolt_port"]), text))
    file, commands = LANGUAGES[language]
    assert "Oslo" in run_in_example(language, commands, last_member.bolt_uri, tmp_path, [(program, file)])
