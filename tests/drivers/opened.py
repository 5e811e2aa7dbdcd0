"""What the tests of opened directories share."""

import contextlib
import os
import pathlib
import signal
import sys

from harness import ROOT, wait_for

sys.path.append(str(ROOT / "python"))
import graft

__all__ = ["ask", "end_servers", "graft", "processes_in", "servers_in", "signal_servers"]


def processes_in(folder):
    """The holders and servers of the directories in a test's folder, found by their working directories."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").readlink().is_relative_to(folder) and b"--open" in (process / "cmdline").read_bytes():
                found.append(int(process.name))
    return found


def servers_in(folder):
    """Also those that are still starting. Unlike a holder, a server has no pipe as its output."""
    found = []
    for pid in processes_in(folder):
        with contextlib.suppress(OSError):
            if os.readlink(f"/proc/{pid}/fd/1") == os.devnull:
                found.append(pid)
    return found


def signal_servers(folder, number):
    """Returns how many there were."""
    servers = servers_in(folder)
    for pid in servers:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    return len(servers)


def end_servers(folder):
    """Saves the seconds for which a server without holders stays."""
    wait_for(lambda: signal_servers(folder, signal.SIGTERM) == 0 and not processes_in(folder), "no process is left")


def ask(opened, statement, **parameters):
    """Without retries."""
    with opened.driver() as driver, driver.session() as session:
        return session.run(statement, parameters).value()
