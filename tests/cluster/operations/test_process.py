"""The server as a process of Linux: signals, its crash report, its sockets, and `-d stop` across namespaces."""

import contextlib
import ctypes
import datetime
import json
import pathlib
import re
import resource
import signal
import socket
import subprocess
import threading

import neo4j
import pytest
from containers import require_containers
from harness import Server, wait_for

ENDLESS = 'UNWIND range(1, $n) AS a\nUNWIND range(1, $n) AS b WITH a WHERE a * b < 0 RETURN "größe", $secret'


def test_a_hangup_is_ignored(standalone):
    standalone.signal(signal.SIGHUP)
    assert standalone.query("RETURN 1 AS one") == [{"one": 1}]
    assert standalone.stop() == 0


@pytest.mark.parametrize(("log_format", "number"), [("text", signal.SIGSEGV), ("json", signal.SIGABRT)])
def test_a_fatal_signal_is_reported_in_the_log(tmp_path, log_format, number):
    def run_until_the_end():
        with contextlib.suppress(neo4j.exceptions.DriverError):
            server.query(ENDLESS, {"n": 1_000_000, "secret": "not for the log"})

    def runs():
        rows = server.query("SHOW TRANSACTIONS YIELD currentQuery, elapsedTime")
        return any(row["currentQuery"] == ENDLESS and row["elapsedTime"].seconds >= 1 for row in rows)

    with Server.standalone(tmp_path, log_format=log_format) as server:
        resource.prlimit(server.wait_serving().process.pid, resource.RLIMIT_CORE, (0, 0))
        client = threading.Thread(target=run_until_the_end)
        client.start()
        wait_for(runs, "the statement runs", interval=0.2)
        # Signal the main thread. A thread that is just starting has no function of Graft on its stack to report.
        assert ctypes.CDLL(None).tgkill(server.process.pid, server.process.pid, number) == 0
        assert server.process.wait(30) == -number
        client.join()
    log = (tmp_path / "log/lgraph.log").read_text()
    if log_format == "json":
        lines = [(x["time"], x["message"]) for x in map(json.loads, log.splitlines()) if x["component"] == "crash"]
    else:
        lines = re.findall(r"^(\S+) E \[crash\] (.*)", log, re.MULTILINE)
    messages = [message for _, message in lines]
    assert f"ends with {number.name} in thread" in messages[0] and messages[0] in server.console()
    assert "statement of another thread: " + ENDLESS.replace("\n", " ") in messages
    assert any(re.match(r"#\d+ 0x\w+ graft::", message) for message in messages), messages
    assert "not for the log" not in log
    assert datetime.datetime.fromisoformat(lines[0][0]).year == datetime.datetime.now(datetime.UTC).year


def test_an_idle_connection_is_probed(standalone):
    def timer(client):
        ports = f":{standalone.address[1]:04X}", f":{client.getsockname()[1]:04X}"
        for _, local, remote, _, _, pending, *_ in map(
            str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()
        ):
            if (local[-5:], remote[-5:]) == ports:
                kind, ticks = pending.split(":")
                return kind == "02" and int(ticks, 16) / 100  # the keep-alive timer, in seconds
        return None

    with socket.create_connection(standalone.address) as client:
        assert wait_for(lambda: timer(client), "keep-alive is on") <= 60


@contextlib.contextmanager
def in_namespaces(directory, *kinds):
    """Yields a running server, and the `unshare` process that ends with it."""
    require_containers()
    server = Server.standalone(directory, host="0.0.0.0" if "--net" in kinds else "127.0.0.1")
    command = ["unshare", "--kill-child", *kinds, server.program, "-c", server.config_path, "-d", "run"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as outer:
        try:
            assert any("serves" in line for line in outer.stderr)
            yield server, outer
        finally:
            outer.kill()


@pytest.mark.parametrize("namespace", ["--pid", "--net"])
def test_stop_from_outside_a_namespace(tmp_path, namespace):
    with in_namespaces(tmp_path, namespace) as (server, outer):
        assert server.command("-d", "stop").returncode == 0
        assert outer.wait(60) == 0


def test_stop_signals_no_namesake_of_a_server_that_it_cannot_see(tmp_path):
    with in_namespaces(tmp_path, "--pid") as (server, outer):
        assert (tmp_path / "data/lgraph_server.pid").read_text() == "1\n"
        script = 'trap "echo signalled" TERM; "$@"'  # process 1 of another namespace
        command = ["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", script, "sh", server.program]
        done = subprocess.run(
            [*command, "-c", server.config_path, "-d", "stop"], capture_output=True, text=True, check=False
        )
        assert done.returncode == 1 and "runs in another container" in done.stderr and not done.stdout
        assert outer.poll() is None
