"""`lgraph_server --temporary`, and the Python package around it."""

import os
import re
import signal
import subprocess
import sys
import tempfile
import threading

import neo4j
import pytest
from harness import AUTH, PROGRAM, ROOT, SHELL, free_ports, wait_for

sys.path.append(str(ROOT / "python"))
import graft

CAPTURE = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, "start_new_session": True}


@pytest.fixture(autouse=True)
def scratch(tmp_path_factory, monkeypatch):
    """TMPDIR. No test may leave anything in it."""
    folder = tmp_path_factory.mktemp("scratch")
    monkeypatch.setenv("TMPDIR", str(folder))
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    monkeypatch.setenv("GRAFT_BIN", str(PROGRAM.parent))
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "python"))
    yield folder
    assert os.listdir(folder) == []


def ask(server, statement, **options):
    """Without retries."""
    with server.driver(**options) as driver, driver.session() as session:
        return session.run(statement).value()


def shell(uri, statement):
    return subprocess.run([SHELL, "--uri", uri, "--format", "csv", statement], check=False, **CAPTURE)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_it_prints_its_uri_and_leaves_nothing(scratch, number):
    server = subprocess.Popen([PROGRAM, "--temporary"], cwd=scratch, **CAPTURE)
    uri = server.stdout.readline().strip()
    assert re.fullmatch(r"bolt://127\.0\.0\.1:\d+", uri)
    assert shell(uri, "CREATE (n {a: 1}) RETURN n.a AS a").stdout.split() == ["a", "1"]
    assert len(os.listdir(scratch)) == 1
    os.killpg(server.pid, number)
    assert server.communicate(timeout=60)[0] == ""
    assert server.returncode == (-number if number == signal.SIGKILL else 0)


@pytest.mark.parametrize("flags", [["-c", "lgraph.json"], ["-d", "start"], ["--check"]])
def test_flags_of_lasting_servers_are_refused(flags):
    done = subprocess.run([PROGRAM, "--temporary", *flags], check=False, timeout=60, **CAPTURE)
    assert done.returncode == 1 and "--temporary" in done.stderr


def test_a_failed_start_says_why(tmp_path, monkeypatch):
    with pytest.raises(graft.StartError, match="the nearest known one is 'dialect'"):
        graft.Cluster(dialekt="cypher").__enter__()
    with graft.Server() as first, pytest.raises(graft.StartError, match="Give a free port"):
        graft.Server(bolt_port=first.uri.rpartition(":")[2]).start()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "missing"))
    with pytest.raises(graft.StartError, match="TMPDIR"):
        graft.Server().start()


def test_the_shell_wants_a_password_if_the_server_does():
    with graft.Server(disable_auth=False) as server:
        for _ in range(12):  # none counts as a failed login
            done = shell(server.uri, "RETURN 1")
            assert done.returncode == 2 and "GRAFT_PASSWORD" in done.stderr
        assert ask(server, "RETURN 1", auth=AUTH) == [1]


@pytest.mark.parametrize("kind", ["Server", "Cluster"])
def test_servers_end_with_a_killed_parent(scratch, kind):
    script = f"import graft\nwith graft.{kind}() as it: print(it.uri, flush=True); input()"
    with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, **CAPTURE) as parent:
        uri = parent.stdout.readline().strip()
        assert shell(uri, "CREATE ()").returncode == 0
        parent.kill()
        wait_for(lambda: not os.listdir(scratch), "the folder goes", 90)
    with neo4j.GraphDatabase.driver(uri) as driver, pytest.raises(neo4j.exceptions.ServiceUnavailable):
        driver.verify_connectivity()


@pytest.mark.parametrize("kind", ["Server", "Cluster"])
def test_a_created_user_has_only_her_own_rights(kind):
    with getattr(graft, kind)() as it:
        ask(it, "CREATE ({a: 1})")
        ask(it, "CREATE USER ann SET PASSWORD 'a long secret' CHANGE NOT REQUIRED")
        for server in getattr(it, "members", [it]):
            assert ask(server, "MATCH (n) RETURN n.a", auth=("ann", "a long secret")) == []
            assert ask(server, "MATCH (n) RETURN n.a", auth=("neo4j", "any password")) == [1]
            with pytest.raises(neo4j.exceptions.Forbidden):
                ask(server, "CREATE ()", auth=("ann", "a long secret"))
        with pytest.raises(neo4j.exceptions.AuthError):
            ask(it, "RETURN 1", auth=("ann", "any password"))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root to act as another account")
def test_another_account_is_refused():
    with graft.Server() as server:
        port = re.search(r"http://127\.0\.0\.1:(\d+)", server.log)[1]
        request = ["curl", "-s", "--noproxy", "*", "--json", '{"statement": "RETURN 41 + 1"}']
        request.append(f"http://127.0.0.1:{port}/db/neo4j/query/v2")
        assert "[[42]]" in subprocess.run(request, check=True, **CAPTURE).stdout
        assert "another account" in subprocess.run(request, user="nobody", check=True, **CAPTURE).stdout


def test_a_server_outlives_the_thread_that_started_it():
    server = graft.Server()
    thread = threading.Thread(target=server.start)
    thread.start()
    thread.join()
    assert ask(server, "CREATE () RETURN 1") == [1]
    server.stop()


def test_a_kept_directory_later_serves_a_cluster(tmp_path):
    for count in (1, 2):
        with graft.Server(tmp_path) as server:
            assert ask(server, "CREATE () WITH 1 AS one MATCH (n) RETURN count(n)") == [count]
            server.kill()
    ports = iter(free_ports("127.0.0.1", 4))
    nodes = [{"bolt_raft_node_id": n, "bolt_port": next(ports), "bolt_raft_port": next(ports)} for n in (1, 2)]
    keys = {"disable_auth": False, "cluster_secret": "sixteen or more characters"}
    with graft.Server(tmp_path, **nodes[0], **keys) as first:
        ask(
            first,
            "CALL db.bolt.addRaftNode(2, '127.0.0.1', {bolt_port}, {bolt_raft_port})".format(**nodes[1]),
            auth=AUTH,
        )
        peers = [{"ip": "127.0.0.1", **node} for node in nodes]
        with graft.Server(bolt_raft_init_peers=peers, **nodes[1], **keys) as second:
            assert ask(second, "MATCH (n) RETURN count(n)", auth=AUTH) == [2]


def test_members_are_killed_and_come_back():
    with graft.Cluster() as cluster, cluster.driver() as driver:
        first = cluster.leader()
        first.kill()
        driver.execute_query("CREATE ()")
        second = cluster.leader()
        assert second is not first
        second.kill()
        second.start(wait=False)
        first.start()
        assert ask(first, "MATCH (n) RETURN count(n)") == [1]


def test_a_driver_finds_a_restarted_server(tmp_path):
    with graft.Server(tmp_path) as server, server.driver(liveness_check_timeout=0) as driver:
        driver.execute_query("CREATE ()")
        server.kill()
        server.start()
        assert len(driver.execute_query("MATCH (n) RETURN n").records) == 1


def test_a_cluster_runs_from_start_to_stop():
    cluster = graft.Cluster(1)
    cluster.start()
    assert ask(cluster.leader(), "RETURN 1") == [1]
    cluster.stop()
    assert not cluster.members[0].running


def test_the_manuals_examples_pass_twice(tmp_path):
    """The second run of a test would see the data of the first, if they shared a database."""
    blocks = re.findall(
        r"^```python\n(.*?)^```", (ROOT / "docs/start/install.md").read_text(), re.MULTILINE | re.DOTALL
    )
    for name in ("test_a.py", "test_b.py"):
        (tmp_path / name).write_text("\n".join(blocks))
    command = [sys.executable, "-m", "pytest", "-p", "graft.pytest_plugin", "-W", "error", "--disable-plugin-autoload"]
    done = subprocess.run(command, cwd=tmp_path, check=False, **CAPTURE)
    assert done.returncode == 0 and "6 passed" in done.stdout, done.stdout + done.stderr


def test_the_wheels_script_does_not_start_itself(tmp_path, monkeypatch):
    script = tmp_path / "lgraph_server"
    script.touch()
    started = []
    monkeypatch.setenv("GRAFT_BIN", str(tmp_path))
    monkeypatch.setattr(sys, "argv", [str(script)])
    monkeypatch.setattr(os, "execv", lambda path, _: started.append(path))
    with monkeypatch.context() as patch:
        patch.setattr(signal, "signal", lambda *_: None)
        graft.programs.main()
    assert started == [ROOT / "python/graft/bundle/bin/lgraph_server"]
