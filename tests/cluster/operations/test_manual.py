"""Runs the commands in the operators' documents, and compares their output with the documents'.

In a block of the language `console`, "node2$ COMMAND" runs on a terminal of the machine 192.0.2.2, and "$ COMMAND" on
node1. The lines below it are its output, where "..." stands for any text; on a line by itself, for any lines. A command
has to succeed unless its output shows a failure. "<!-- node2$ COMMAND -->" prepares something that the text assumes.
The pages of one entry of GUIDES run in order, on the cluster that the page SETUP starts.
"""

import contextlib
import dataclasses
import re
import shlex
import time

import pytest
from containers import Container, Network, require_containers
from harness import BUILD, ROOT

SETUP = "operate/setup.md"
GUIDES = {
    "operations": ["operate/members.md", "operate/restarts.md", "secure/checklist.md", "operate/monitoring.md"],
    "upgrade": ["operate/upgrade.md"],
    "backup": ["operate/backup.md", "operate/restore.md", "operate/disaster-recovery.md"],
    "import": ["migrate/import.md", "reference/import-formats.md", "migrate/export.md"],
    "from-sql": ["migrate/from-sql.md"],
    "single-server": ["operate/single-server.md", "secure/tls.md"],
}
STEP = re.compile(r"^(?:node(\d))?\$ (.*<<'?EOF'?\n(?s:.*?)\nEOF|(?:.*\\\n)*.*)\n((?:(?!(?:node\d)?\$ ).*\n)*)", re.M)
# These only look. Like an operator, the test repeats them until the cluster has caught up.
LOOKS = re.compile(r"-d status|listRaft|getRaft|:cluster|^curl |^grep |^tail ")
FAILURE = re.compile(r"^(lgraph_\w+:|error:|state: +(?! |ready))", re.M)


@dataclasses.dataclass
class Step:
    node: int
    command: str
    output: str

    def accepts(self, code, output):
        pattern = "".join(
            r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
            for line in self.output.splitlines()
        )
        return (code != 0) == bool(FAILURE.search(self.output)) and bool(re.fullmatch(pattern, output))


def steps(text):
    for block, hidden in re.findall(r"^```console\n(.*?)^```|^<!-- (\w*\$ .*?) -->", text, re.M | re.S):
        assert hidden or STEP.match(block), f"a block begins without a prompt: {block}"
        for node, command, output in STEP.findall(block or f"{hidden}\n...\n"):
            yield Step(int(node or 1), command, output)


def as_shown(output):
    """What stays on the screen: no colours, no overwritten progress. Nor the shell's notes while it retries."""
    lines = re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", output).split("\n")
    return "\n".join(line.rstrip().split("\r")[-1] for line in lines if not line.startswith("waiting: "))


class Machines(contextlib.ExitStack):
    """Copies of this machine with Graft installed. They share /backups."""

    def __init__(self, folder):
        super().__init__()
        self.network, self.folder, self.machines = self.enter_context(Network()), folder, {}

    def machine(self, node):
        if node not in self.machines:
            made = self.machines[node] = self.enter_context(
                Container(
                    ["/"],
                    network=self.network.host(f"192.0.2.{node}"),
                    env={"SHELL": "/bin/bash"},
                    mounts={"/opt/graft": BUILD / "bin", "/backups": self.folder},
                )
            )
            made.exec("""rm -rf /var/lib/lgraph /var/log/lgraph_log && mkdir -p /operator/{old,new} && cd /operator &&
                         ln -sf /opt/graft/lgraph_* /usr/local/bin && ln -s /opt/graft/lgraph_server old &&
                         ln -s /opt/graft/next_lgraph_server new/lgraph_server && touch .variables""")
        return self.machines[node]

    def follow(self, step):
        script = f"set -o pipefail; . ./.variables\n{step.command}\ncode=$?; export >.variables; exit $code"
        machine, deadline = self.machine(step.node), time.monotonic() + 60
        while True:
            done = machine.exec(f"cd /operator && script -qec {shlex.quote(script)} /dev/null >.screen", check=False)
            output = as_shown(machine.path("/operator/.screen").read_bytes().decode())
            if step.accepts(done.returncode, output):
                return
            if not LOOKS.search(step.command) or time.monotonic() > deadline:
                pytest.fail(
                    f"node{step.node}$ {step.command}\n{output}(exit status {done.returncode})\n"
                    f"The document says:\n{step.output}",
                    pytrace=False,
                )
            time.sleep(0.2)


@pytest.mark.parametrize("guide", GUIDES)
def test_it_works_as_written(guide, tmp_path):
    require_containers()
    with Machines(tmp_path) as machines:
        for page in [SETUP, *GUIDES[guide]]:
            text = (ROOT / "docs" / page).read_text()
            assert any(steps(text)), page
            for step in steps(text):
                machines.follow(step)


def test_every_page_with_commands_for_members_is_run():
    docs = ROOT / "docs"
    pages = {str(page.relative_to(docs)) for page in docs.rglob("*.md") if "\nnode1$ " in page.read_text()}
    assert {SETUP} == pages.difference(*GUIDES.values())


@pytest.mark.parametrize("page", [SETUP, *GUIDES["operations"]])
def test_no_command_for_operators_is_outside_the_blocks(page):
    prose = re.sub(r"^```console\n.*?^```", "", (ROOT / "docs" / page).read_text(), flags=re.M | re.S)
    assert not re.findall(r"^ *(?:\$ |lgraph_\w+ |CALL |SHOW |curl ).*", prose, re.M)


def test_another_output_is_noticed():
    (step,) = steps("```console\nnode2$ ask \\\n  it\nterm ...\n...\nend\n```")
    assert step.node == 2 and step.accepts(0, "term 7\nmore\nend\n")
    assert not step.accepts(1, "term 7\nend\n") and not step.accepts(0, "term 7\nend\nmore\n")
