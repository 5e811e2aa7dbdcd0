"""lgraph_server's -d status, --check and GRAFT_PASSWORD."""

import signal
import socket
import subprocess

import neo4j
import pytest
from harness import Cluster, Server, wait_for


def status(server):
    done = server.command("-d", "status")
    return done.returncode, done.stdout.splitlines()[0].removeprefix("state:").strip()


def wait_ready(server):
    wait_for(lambda: status(server) == (0, "ready"), "the server is ready", 60, 0.1)


def test_status_needs_no_certificate(tmp_path, certificate):
    keys = certificate | {"ssl_auth": "required", "client_ca": certificate["server_cert"]}
    server = Server.standalone(tmp_path, **keys)
    assert status(server) == (3, "stopped")
    with server:
        wait_ready(server)
        server.signal(signal.SIGSTOP)
        wait_for(lambda: status(server) == (4, "unknown"), "no answer")
        server.kill()
        assert status(server) == (3, "stopped")


def test_status_says_what_a_founder_waits_for(tmp_path):
    with Cluster(tmp_path).servers[1] as server:
        wait_for(lambda: "node 3" in server.command("-d", "status").stdout, "the reason", 60, 0.1)
        assert status(server) == (1, "waiting for peers")


def test_check_explains_and_writes_nothing(tmp_path):
    server = Cluster(tmp_path, size=2, enable_rpc=True, cluster_secret="never shown to anybody").servers[1]
    done = server.command("--check", "-d", "start")
    assert done.returncode == 0 and "never shown" not in done.stdout
    for expected in ("founds one when all 2", "a cluster of two", "enable_rpc"):
        assert expected in done.stdout
    with socket.create_server(server.address):
        assert "'bolt_port' is" in server.command("--check").stderr
    assert list(server.directory.iterdir()) == [server.config_path]


def test_check_beside_a_running_server(standalone):
    wait_ready(standalone)
    assert standalone.command("--check").returncode == 0
    for flags, expected in [
        ("--bolt_raft_node_id 2", "is node 1's"),
        ("--log_dir /dev/null/log", "'log_dir'"),
        ("--ssl_auth true --server_cert /none --server_key /none", "'server_cert'"),
    ]:
        done = standalone.command("--check", *flags.split())
        assert done.returncode == 1 and expected in done.stderr


def test_the_environment_gives_the_first_password_only(tmp_path, monkeypatch):
    server = Server.standalone(tmp_path)
    for password in ("the first", "ignored"):
        monkeypatch.setenv("GRAFT_PASSWORD", password)
        with server, neo4j.GraphDatabase.driver(server.bolt_uri, auth=("admin", "the first")) as driver:
            wait_ready(server)
            driver.execute_query("RETURN 1")
            with pytest.raises(neo4j.exceptions.AuthError):
                server.query("RETURN 1")


def test_an_error_of_the_surroundings_never_ends_the_attempts_of_systemd(tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_START_RECORD", str(tmp_path / "starts"))
    server = Server.standalone(tmp_path)
    (tmp_path / "file").touch()
    for _ in range(6):
        assert server.command("-d", "run", "--log_dir", str(tmp_path / "file/log")).returncode == 1
    server.config_path.write_text("{")
    assert subprocess.run([server.program, "-c", server.config_path, "-d", "run"], check=False).returncode == 78
