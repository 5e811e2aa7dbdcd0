"""Runs the examples of docs/cypher in the shell. With GRAFT_REWRITE_GUIDE=1, the test stores their output instead."""

import os
import re
import subprocess

import pytest
from harness import AUTH, ROOT, SHELL, Server

GUIDE = ROOT / "docs/cypher"
EXAMPLE = re.compile(r"```cypher\n([^`]*)```\n```text\n([^`]*)```")
DURATION = re.compile(r", (under )?[\d.]+ m?s$", re.MULTILINE)


@pytest.fixture(scope="module")
def guided(tmp_path_factory):
    files = tmp_path_factory.mktemp("import")
    (files / "orders.csv").write_text(re.search(r"```csv\n([^`]*)", (GUIDE / "writing.md").read_text())[1])
    with Server.standalone(import_directory=str(files)) as server:
        yield server.wait_serving()


def output_of(server, script):
    command = [SHELL, "--uri", server.bolt_uri, "--format", "table"]
    streams = {"input": script, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(command, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]}, text=True, check=False, **streams)
    assert done.returncode == 0, script + done.stdout
    return DURATION.sub("", done.stdout)


@pytest.mark.parametrize("page", sorted(GUIDE.glob("*.md")), ids=lambda page: page.stem)
def test_the_examples_give_their_output(guided, page):
    def run(example):
        output = output_of(guided, ":use guide\n" + example[1])
        return f"```cypher\n{example[1]}```\n```text\n{output}```"

    output_of(guided, "CREATE OR REPLACE DATABASE guide;")
    if page.name != "README.md":
        run(EXAMPLE.search((GUIDE / "README.md").read_text()))
    actual, examples = EXAMPLE.subn(run, page.read_text())
    assert examples == actual.count("```cypher") > 0
    if os.environ.get("GRAFT_REWRITE_GUIDE"):
        page.write_text(actual)
    assert actual == page.read_text()


def test_help_has_the_guides_clauses_and_examples_of_functions(guided):
    match = output_of(guided, ":help MATCH")
    assert match.startswith("MATCH pattern, ...") and "Example\n  MATCH (c:Customer" in match
    assert "docs/cypher/reading.md" in match and "fuzzyMatch" not in match
    assert "Example\n  CREATE INDEX customer_name" in output_of(guided, ":help create  index")
    assert "\n  DROP INDEX " in output_of(guided, ":help index")
    assert "\n  LOAD CSV " in output_of(guided, ":help clauses")
    for name in ("count", "collect", "sum", "size", "coalesce", "toInteger", "toLower", "date", "labels", "nodes"):
        entry = guided.query("CALL dbms.help($name)", {"name": name})[0]
        assert entry["kind"] == "function" and f"{name}(" in entry["example"]
