"""What the tests of lgraph_import and lgraph_export share. The programs run in the directory that they are given."""

import contextlib
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
from harness import AUTH, BUILD, Cluster, Server, wait_for  # noqa: E402, F401


def run(program, directory, arguments, code=0, password=AUTH[1], stdin=""):
    done = subprocess.run(
        [BUILD / "bin" / program, *(arguments.split() if isinstance(arguments, str) else arguments)],
        cwd=directory,
        capture_output=True,
        text=True,
        input=stdin,
        env={**os.environ, "GRAFT_PASSWORD": password},
    )
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def load(directory, arguments, files=None, code=0):
    """Writes the files and imports; returns the output."""
    for name, content in (files or {}).items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return run("lgraph_import", directory, arguments, code)


@contextlib.contextmanager
def serving(directory):
    """A server on directory/data."""
    with Server.standalone(directory) as server:
        yield server.wait_serving(60)


def rows(server, statement):
    return [tuple(row.values()) for row in server.query(statement)]


def graph_of(server):
    """A sorted line for each relationship, and for each node without any."""

    def value(one):
        return repr(one) if isinstance(one, (str, list)) else str(one)

    def entity(names, properties):
        members = ", ".join(f"{key}: {value(properties[key])}" for key in sorted(properties))
        return ("".join(f":{name}" for name in sorted(names)) + (f" {{{members}}}" if members else "")).strip()

    with server.driver() as driver, driver.session() as session:
        lone = session.run("MATCH (n) WHERE NOT (n)--() RETURN n").value()
        paths = session.run("MATCH (a)-[r]->(b) RETURN a, r, b").values()
    lines = [f"({entity(a.labels, a)})-[{entity([r.type], r)}]->({entity(b.labels, b)})" for a, r, b in paths]
    return sorted(lines + [f"({entity(n.labels, n)})" for n in lone])


def load_online(server, directory, arguments, files=None, code=0):
    """Into a server that is emptied first, of its schema too."""
    server.write("CALL db.dropDB()")
    return load(directory, f"--online --uri {server.bolt_uri} {arguments}", files, code)


def both_ways(server, directory, arguments, files):
    """The graph of an import, which is the same offline and online."""
    load(directory, "--to data " + arguments, files)
    with serving(directory) as offline:
        graph = graph_of(offline)
    load_online(server, directory, arguments)
    assert graph_of(server) == graph
    return graph
