"""Runs a newcomer's commands from README.md, examples/README.md and docs/start/tutorial.md, against the cluster that
`make cluster` starts, on its addresses. They run in a copy of the tree with this build's programs. test_manual.py tells
how to read a `console` block."""

import contextlib
import os
import pty
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
import termios
import time

import neo4j
import pytest
from harness import AUTH, BUILD, ROOT, wait_for
from test_manual import LOOKS, Step, as_shown, steps

ADDRESSES = [(f"127.0.0.{host}", port) for host in (2, 3, 4) for port in (7687, 7688, 7070)]
README, TUTORIAL = (ROOT / "README.md").read_text(), (ROOT / "docs/start/tutorial.md").read_text()
EXAMPLES = dict(re.findall(r"^\| (\w+)[^|]*\| `(.*)` \|$", (ROOT / "examples/README.md").read_text(), re.MULTILINE))
TOOLS = {"Python": "python3", "JavaScript": "npm", "Go": "go", "Java": "mvn"}
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("GRAFT_")}
PYTHON_BLOCK = re.compile(r"^```python\n(.*?)^```", re.MULTILINE | re.DOTALL)


def taken_addresses():
    def is_taken(address):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(address)
            except OSError:
                return True
        return False

    return list(filter(is_taken, ADDRESSES))


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    """A folder in which `make cluster` runs."""
    if taken := taken_addresses():
        pytest.skip(f"{taken[0]} is in use, perhaps by `make cluster`")
    home = tmp_path_factory.mktemp("clone") / "graft"
    for folder in ("examples", "scripts", "tests/cluster"):
        shutil.copytree(ROOT / folder, home / folder, ignore=shutil.ignore_patterns("node_modules", "target"))
    (home / "build").symlink_to(BUILD.resolve())
    (home / ".venv").symlink_to(ROOT / ".venv")
    start = re.search(r"^cluster:.*\n(?:\t.*\n)*\t@(.*)", (ROOT / "Makefile").read_text(), re.MULTILINE)[
        1
    ]  # after the build
    said = home / "said.txt"
    with said.open("w") as output:
        process = subprocess.Popen(start.split(), cwd=home, env=ENVIRONMENT, stdout=output, stderr=output)
    try:
        wait_for(lambda: "runs until Ctrl-C" in said.read_text() or process.poll() is not None, "the cluster", 180)
        assert process.poll() is None, said.read_text()
        yield home
    finally:
        process.terminate()
        process.wait(120)
    assert not taken_addresses(), "a node outlives `make cluster`"


class Terminal(contextlib.ExitStack):
    """Runs commands one by one. Exported variables and background jobs last until it is closed."""

    def __init__(self, home):
        super().__init__()
        self.home = home
        self.screen, self.device = pty.openpty()
        self.callback(os.close, self.screen)
        self.callback(os.close, self.device)
        termios.tcsetwinsize(self.device, (40, 120))
        (home / ".variables").write_text("")

    def run(self, command):
        script = f"trap '' HUP; set -o pipefail; . ./.variables\n{command}\ncode=$?; export >.variables; exit $code"
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), self.device)
        process = subprocess.Popen(
            ["bash", "-c", script], cwd=self.home, env=ENVIRONMENT, start_new_session=True, **streams
        )
        if " &\n" in command:
            self.callback(self.end_job, process.pid)
        output = b""
        while True:
            ended = process.poll() is not None
            if select.select([self.screen], [], [], 0.05)[0]:
                output += os.read(self.screen, 65536)
            elif ended:
                return process.returncode, as_shown(output.decode())

    @staticmethod
    def end_job(group):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)

    def follow(self, step):
        deadline = time.monotonic() + 60
        while not step.accepts(*(answer := self.run(step.command))):
            if not LOOKS.search(step.command) or time.monotonic() > deadline:
                code, output = answer
                pytest.fail(f"$ {step.command}\n{output}(exit status {code})\nThe document says:\n{step.output}", False)
            time.sleep(0.2)


def follow(text, home):
    assert any(steps(text))
    with Terminal(home) as terminal:
        for step in steps(text):
            terminal.follow(step)


@pytest.mark.heavy
def test_the_demonstration_leaves_the_default_database_alone(clone):
    advised = re.search(r"Try:\n(.*)", (clone / "said.txt").read_text())[1]
    with neo4j.GraphDatabase.driver("neo4j://127.0.0.2", auth=AUTH) as driver:
        assert not driver.execute_query("MATCH (n) RETURN n").records
        driver.execute_query("CREATE (a:user {name: 'Ada'}), (b:person {name: 'Ben'}) DELETE a, b")
        assert len(driver.execute_query(advised).records) == 5


def test_the_readme(clone):
    follow(README, clone)
    (program,) = (block for block in PYTHON_BLOCK.findall(README) if "GraphDatabase" in block)
    done = subprocess.run([ROOT / ".venv/bin/python", "-c", program], capture_output=True, text=True, check=False)
    assert done.stdout == re.search(r"print.*# (.*\n)", program)[1], done.stderr


@pytest.mark.heavy
@pytest.mark.parametrize("language", TOOLS)
def test_the_example(language, clone):
    if not shutil.which(TOOLS[language]):
        pytest.skip(f"{TOOLS[language]} is not installed")
    command = ["bash", "-c", EXAMPLES[language]]
    done = subprocess.run(command, cwd=clone, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "Ada knows Grace, Edsger\n" in done.stdout, done.stdout + done.stderr
    with neo4j.GraphDatabase.driver("neo4j://127.0.0.2", auth=AUTH) as driver:
        (newest,) = driver.execute_query("CALL db.history() YIELD metadata RETURN metadata LIMIT 1").records
    assert "graft.idempotencyKey" in newest["metadata"]


def test_the_guide_finds_its_file(clone):
    with neo4j.GraphDatabase.driver("neo4j://127.0.0.2", auth=AUTH) as driver:
        loaded = driver.execute_query("LOAD CSV WITH HEADERS FROM 'file:///orders.csv' AS row RETURN row.id")
    assert [row["row.id"] for row in loaded.records] == ["105", "106"]


def test_the_tutorial(clone):
    """Once all members are up, the commands run without pauses or repetitions, as if they were pasted together."""
    variables, members, *rest = steps(TUTORIAL)
    pasted = Step(1, "\n".join(step.command for step in rest), "".join(step.output for step in rest))
    with Terminal(clone) as terminal:
        terminal.follow(variables)
        terminal.follow(members)
        code, output = terminal.run(f"timeout --foreground 180 bash -ec {shlex.quote(pasted.command)}")
    assert pasted.accepts(code, output), f"{output}(exit status {code})"
    (excerpt,) = PYTHON_BLOCK.findall(TUTORIAL)
    assert excerpt in (ROOT / "examples/python/orders.py").read_text()


def test_the_targets_of_make_exist():
    targets = set(re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    named = set(re.findall(r"(?:^    |`)make ([\w-]+)", README + TUTORIAL, re.MULTILINE))
    assert {"cluster", "test"} <= named <= targets
