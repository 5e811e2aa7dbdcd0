"""The law of opening: while servers and programs are killed, every `--open` succeeds, its URI leads to its own
directory for as long as it is held, no acknowledged write is lost, and in the end no process is left.

GRAFT_OPEN_SEED, GRAFT_OPEN_PROGRAMS and GRAFT_OPEN_ROUNDS choose the seed, and the programs with their rounds.
"""

import concurrent.futures
import os
import random
import signal
import subprocess
import threading
import time

import neo4j
from harness import PROGRAM, SHELL, wait_for
from opened import ask, graft, processes_in, signal_servers

SEED = int(os.environ.get("GRAFT_OPEN_SEED", "1"))
PROGRAMS = int(os.environ.get("GRAFT_OPEN_PROGRAMS", "20"))
ROUNDS = int(os.environ.get("GRAFT_OPEN_ROUNDS", "6"))
WRITE = "MERGE (:Write {directory: $directory, id: $id})"
LOST_SERVER = (neo4j.exceptions.ServiceUnavailable, neo4j.exceptions.SessionExpired, neo4j.exceptions.TransientError)


class Run:
    def __init__(self, folder):
        self.directories = [folder / "a", folder / "b"]
        self.acknowledged = {directory: [] for directory in self.directories}
        self.ended_servers = []
        self.turn = threading.Lock()

    def end_server(self, chance, directory):
        """Sometimes also hits its successor, which is starting. One program at a time, so that some start succeeds."""
        if not self.turn.acquire(blocking=False):
            return
        for _ in range(chance.choice([1, 1, 2, 3])):
            number = chance.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM])
            self.ended_servers += [number] * signal_servers(directory, number)
            time.sleep(chance.uniform(0, 0.05))
        with graft.open(directory):
            self.turn.release()

    def write_in_python(self, chance, directory, key):
        with graft.open(directory) as opened:
            if chance.random() < 0.5:
                self.end_server(chance, directory)

            def write():
                assert opened._holder.poll() is None, f"seed {SEED}: the holder has ended"
                try:
                    return ask(opened, WRITE + " RETURN 1", directory=directory.name, id=key)
                except LOST_SERVER:
                    raise  # wait_for tries again
                except neo4j.exceptions.Neo4jError as error:  # which it would tolerate too
                    raise AssertionError(f"seed {SEED}") from error

            return wait_for(write, f"seed {SEED}: {opened.uri} goes on working")

    def write_in_shell(self, chance, directory, key):
        command = [SHELL, "--open", directory, "-P", f"directory => '{directory.name}'", "-P", f"id => '{key}'", WRITE]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as shell:
            if chance.random() < 0.4:
                time.sleep(chance.uniform(0, 0.1))
                shell.kill()
            complaint = shell.communicate()[1]
        assert "open" not in complaint, f"seed {SEED}"  # a statement may fail with its server
        return shell.returncode == 0

    def program(self, number):
        chance = random.Random(f"{SEED} {number}")
        for turn in range(ROUNDS):
            directory, key = chance.choice(self.directories), f"{number}.{turn}"
            if chance.choice([self.write_in_python, self.write_in_shell])(chance, directory, key):
                self.acknowledged[directory].append(key)


def test_no_race_shows(tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_BIN", str(PROGRAM.parent))
    run = Run(tmp_path)
    with concurrent.futures.ThreadPoolExecutor(PROGRAMS) as pool:
        list(pool.map(run.program, range(PROGRAMS)))
    print(f"{len(run.ended_servers)} servers ended, {sum(map(len, run.acknowledged.values()))} writes acknowledged")
    assert run.ended_servers
    for directory, keys in run.acknowledged.items():
        with graft.open(directory) as opened:
            assert ask(opened, "MATCH (w) RETURN DISTINCT w.directory") == [directory.name], f"seed {SEED}"
            assert set(keys) <= set(ask(opened, "MATCH (w) RETURN w.id")), f"seed {SEED}"
    wait_for(lambda: not processes_in(tmp_path), "the servers end by themselves", seconds=60, interval=0.2)
    assert all((directory / "clean-stop").exists() for directory in run.directories)
