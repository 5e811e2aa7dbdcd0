"""The script behind `make cluster`, in a directory and on ports of its own."""

import contextlib
import importlib.util
import os
import pty
import signal
import socket
import subprocess
import sys
from unittest import mock

import pytest
from harness import AUTH, ROOT, Cluster, free_ports


@pytest.fixture
def script(tmp_path):
    spec = importlib.util.spec_from_file_location("make_cluster", ROOT / "scripts/cluster.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    module.HOME, module.PORTS = tmp_path, free_ports("127.0.0.1", 3)
    module.signal = mock.Mock()  # the script ends by ignoring SIGTERM, which the programs of later tests would inherit
    return module


@pytest.mark.heavy
def test_later_runs_start_whatever_the_user_has_done(script, capsys):
    def run(*statements, login=AUTH):
        """Sends the statements while the script waits for Ctrl-C, and returns the script's output."""

        def send():
            with Cluster(script.HOME / "addresses", 3, *script.PORTS).driver(auth=login) as driver:
                for text in statements:
                    with driver.session(database="system") as session:
                        session.run(text).consume()

        script.wait_for_interrupt = send
        assert script.main() == 0
        output = capsys.readouterr().out
        assert "lgraph_cli" in output and "does not serve" not in output
        return output

    first = run("STOP DATABASE default", f"ALTER CURRENT USER SET PASSWORD FROM '{AUTH[1]}' TO 'a new password'")
    assert "The data of the last run" not in first and "ended early" not in first and AUTH[1] in first
    second = run(
        "CREATE USER ann SET PASSWORD 'a new password' CHANGE NOT REQUIRED",
        "GRANT ROLE admin TO ann",
        login=(AUTH[0], "a new password"),
    )
    assert "The data of the last run" in second and AUTH[1] not in second
    script.OWN_PASSWORD = "a new password"
    assert "a new password" not in run("DROP USER admin", login=("ann", "a new password"))
    assert "the login that you have set" in run()


def test_a_port_that_is_in_use_is_named(script, capsys):
    with contextlib.ExitStack() as stack:
        for host in "127.0.0.2", "127.0.0.3", "127.0.0.4":
            stack.enter_context(socket.create_server((host, script.PORTS[0])))
        assert script.main() == 1
    output = capsys.readouterr().out
    assert f":{script.PORTS[0]}" in output and "No member serves" in output


def test_a_second_run_leaves_the_running_cluster_alone(script, capsys):
    def start_again():
        script.wait_for_interrupt = None  # the second run must end before it waits for Ctrl-C
        assert script.main() == 1
        with Cluster(script.HOME / "addresses", 3, *script.PORTS).driver() as driver:
            driver.execute_query("CREATE ()")

    script.wait_for_interrupt = start_again
    assert script.main() == 0
    assert "No member serves" in capsys.readouterr().out


@pytest.mark.heavy
@pytest.mark.parametrize("last_line", ["The client example", "The tutorial goes on"])
def test_closing_the_terminal_stops_the_members(script, last_line):
    program = (
        "import cluster, pathlib, signal; signal.signal(signal.SIGHUP, signal.SIG_DFL);"
        f"cluster.HOME, cluster.PORTS = pathlib.Path('{script.HOME}'), {script.PORTS}; cluster.main()"
    )
    screen, device = pty.openpty()
    with subprocess.Popen([sys.executable, "-c", program], cwd=ROOT / "scripts", stdout=device) as process:
        os.close(device)
        with open(screen) as lines:
            assert any(last_line in line for line in lines)
        process.send_signal(signal.SIGHUP)
    script.wait_for_interrupt = lambda: None
    assert script.main() == 0
