"""The programs of docs/develop/connecting.md write while their first member is down and their second one follows."""

import re
import socket
import sys

import neo4j
import pytest
from harness import AUTH, ROOT, Cluster, Server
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


@pytest.mark.heavy
@pytest.mark.timeout(600)  # a fresh machine downloads the drivers first
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_program(language, last_member, tmp_path):
    (text,) = re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/develop/connecting.md").read_text(), re.DOTALL)
    program = tmp_path / "program"
    program.write_text(re.sub(r"(?<!graft:)7687", str(last_member.config["bolt_port"]), text))
    file, commands = LANGUAGES[language]
    assert "Oslo" in run_in_example(language, commands, last_member.bolt_uri, tmp_path, [(program, file)])


def test_a_dns_name_of_all_members_replaces_the_resolver(last_member: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    look_up = socket.getaddrinfo

    def with_members(host: str, *arguments: int, **options: int) -> list[object]:
        hosts = ["127.0.0.2", "127.0.0.3", "127.0.0.4"] if host == "graft" else [host]
        return [found for one in hosts for found in look_up(one, *arguments, **options)]

    monkeypatch.setattr(socket, "getaddrinfo", with_members)
    uri = f"neo4j://graft:{last_member.config['bolt_port']}"
    with neo4j.GraphDatabase.driver(uri, auth=AUTH, connection_timeout=3) as driver:
        assert driver.execute_query("CREATE (:Town)", database_="default").summary.counters.nodes_created == 1
