"""When the restarter and systemd start a server again. The tests play the parts of systemd and of the kernel."""

import os
import pathlib
import re
import signal
import socket
import subprocess

import neo4j
import pytest
from harness import ROOT, Server, wait_for
from test_containment import FAULTY, log, pid, status_field, wait_ended, wait_ready

UNIT = (ROOT / "packaging/debian/graft.service").read_text()
HOPELESS = int(re.findall(r"^RestartPreventExitStatus=(\d+)$", UNIT, re.MULTILINE)[0])
VARIABLE = re.findall(r"^Environment=(\w+)=/run/graft/", UNIT, re.MULTILINE)[0]


@pytest.mark.parametrize("name", ["memory.events", "memory.oom_control"])
def test_sigkill_is_logged_and_only_an_oom_kill_leads_to_a_restart(tmp_path: pathlib.Path, name: str) -> None:
    groups = tmp_path / "groups"
    groups.mkdir()
    (groups / "memory").symlink_to(".")
    (groups / name).write_text("oom_kill_disable 0\noom_kill 3\n")
    with_mock_groups = ["unshare", "-Urm", "sh", "-c", 'mount --bind "$0" /sys/fs/cgroup && exec "$@"', groups]
    if subprocess.run([*with_mock_groups, "true"], check=False).returncode != 0:
        pytest.skip("the mock control group needs a mount namespace")
    server = Server.standalone(tmp_path)
    subprocess.run([*with_mock_groups, server.program, "-c", server.config_path, "-d", "start"], check=True)
    try:
        wait_ready(server)
        supervisor = status_field(pid(server), "PPid")
        (groups / name).write_text("oom_kill_disable 0\noom_kill 4\n")
        os.kill(pid(server), signal.SIGKILL)
        wait_for(lambda: "reports an out-of-memory kill" in log(server), "the cause is logged")
        wait_ready(server)
        last = pid(server)
        os.kill(last, signal.SIGKILL)
        wait_ended(supervisor)
        assert "killed by SIGKILL, and stays down" in log(server)
        assert pid(server) == last
    finally:
        server.command("-d", "stop")


def test_a_wrong_configuration_is_hopeless(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    server = Server.standalone(tmp_path, port="none")
    assert server.command("-d", "run").returncode == 1
    monkeypatch.setenv(VARIABLE, str(tmp_path / "starts"))
    assert server.command("-d", "run").returncode == HOPELESS
    assert server.command("-d", "start").returncode == 1


def die_early(server, times):
    for _ in range(times):
        with server:
            server.wait_serving()
            server.kill()


def exit_code_of_a_refused_start(server, tmp_path):
    (tmp_path / "file").touch()
    return server.command("-d", "run", "--directory", str(tmp_path / "file")).returncode


def test_five_early_deaths_are_hopeless(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(VARIABLE, str(tmp_path / "starts"))
    server = Server.standalone(tmp_path)
    die_early(server, 5)
    assert [exit_code_of_a_refused_start(server, tmp_path) for _ in range(2)] == [HOPELESS, 1]


def test_a_busy_port_is_not_hopeless(tmp_path, monkeypatch):
    monkeypatch.setenv(VARIABLE, str(tmp_path / "starts"))
    server = Server.standalone(tmp_path)
    with socket.create_server((server.host, server.config["port"])):
        assert [server.command("-d", "run").returncode for _ in range(7)] == [1] * 7


@pytest.mark.parametrize("end", ["stop", "statement", "kill"])
def test_which_ends_count_as_failed_starts(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, end: str) -> None:
    monkeypatch.setenv(VARIABLE, str(tmp_path / "starts"))
    server = Server.standalone(tmp_path)
    server.program = FAULTY
    die_early(server, 4)
    assert exit_code_of_a_refused_start(server, tmp_path) == 1  # which does not count
    with server:
        server.wait_serving()
        if end == "stop":
            assert server.stop() == 0
        elif end == "statement":
            with pytest.raises(neo4j.exceptions.DriverError):
                server.query("RETURN graft.test.fault('abort', '', 0)")
        server.kill()
    assert exit_code_of_a_refused_start(server, tmp_path) == (HOPELESS if end == "kill" else 1)
