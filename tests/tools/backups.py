"""What the tests of lgraph_backup share."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import urllib.request

import pytest

from harness import AUTH, BUILD, Server


def tool(*arguments, fails=False, environment=None, before=(), programs=BUILD / "bin", **streams):
    """Runs lgraph_backup and returns the finished process. fails=None accepts any outcome."""
    done = subprocess.run(
        [*before, programs / "lgraph_backup", *map(str, arguments)],
        text=True,
        timeout=300,
        env={**os.environ, "GRAFT_PASSWORD": AUTH[1], **(environment or {})},
        **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **streams},
    )
    assert fails is None or done.returncode == int(fails), done.stderr
    return done


def create(server, repository, *options, **keys):
    return tool("create", "--uri", server.bolt_uri, "--to", repository, *options, **keys)


def listed(repository):
    return [json.loads(line) for line in tool("list", repository, "--json", fails=None).stdout.splitlines()]


def metric(server, name):
    with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as answer:
        return float(re.search(rf"^{name} (\S+)", answer.read().decode(), re.M)[1])


def killed_at(call, number):
    """Arguments of tool() that kill it just before that system call."""
    if subprocess.run(["strace", "true"], capture_output=True).returncode != 0:
        pytest.skip("this machine does not allow ptrace")
    return {
        "before": [
            "strace",
            "-E",
            "ASAN_OPTIONS=detect_leaks=0",
            "-o",
            os.devnull,
            "-e",
            f"inject=/^{call}:signal=KILL:when={number}",
        ],
        "fails": None,
        # The leak check needs ptrace itself.
        "environment": {"LSAN_OPTIONS": "detect_leaks=0"},
    }


def graph_sums(status):
    """The state sums but the last, which covers the members and the cluster's id."""
    before, _ = status["stateSums"].split("system")
    return before


def sums(server):
    return graph_sums(server.raft_status())


def index_of(bookmark):
    return int(bookmark.split(":")[-1])


def commit(server, statement):
    """Returns the bookmark."""
    with server.driver() as driver, driver.session() as session:
        session.run(statement).consume()
        return min(session.last_bookmarks().raw_values)


def fill(server, nodes=2000):
    server.write("CREATE INDEX FOR (p:person) ON (p.id)")
    server.write(
        "UNWIND range(1, $n) AS i CREATE (:person {id: i, name: randomUUID()})-[:OWNS {since: i}]->(:thing)",
        {"n": nodes},
    )


def content(server):
    """The sums are stored, so the data is read as well."""
    return sums(server), server.query(
        "MATCH (p:person) OPTIONAL MATCH (p)-[o]->() "
        "RETURN count(o), sum(o.since), sum(p.id), sum(size(p.name)), max(p.name)"
    )


def restored(repository, *options, read=content, **streams):
    """What a server has that starts on the restored directory."""
    with tempfile.TemporaryDirectory(prefix="graft-") as directory:
        tool("restore", repository, "--to", pathlib.Path(directory) / "data", *options, **streams)
        with Server.standalone(directory) as server:
            return read(server.wait_serving())
