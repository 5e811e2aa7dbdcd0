"""The sides of a comparison. Each is a process of its own, so that its processor time can be read from outside."""

import ctypes
import importlib
import multiprocessing
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, Protocol

import neo4j
from dataset import Table

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/cluster"))
from harness import BUILD, Server, wait_for

Rows = list[list[Any]]


class NoAnswer(Exception):
    """The side refused the query, ended, or exceeded the time limit."""


@dataclass
class Run:
    rows: Rows
    seconds: float
    cpu_seconds: float


class Side(Protocol):
    name: str

    def run(self, text: str) -> Run: ...
    def close(self) -> None: ...


def cpu_seconds(pid: int | None) -> float:
    """The processor time of all threads of a process."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise NoAnswer("its process has ended")
    return time.clock_gettime(clock.value)


class Graft:
    """A server on loopback, asked through the official driver. threads: query_threads, or None for the default."""

    def __init__(self, name: str, tables: list[Table], folder: Path, limit_s: float, threads: int | None) -> None:
        self.name, self.limit_s = name, limit_s
        self.server = Server.standalone(folder, **({} if threads is None else {"query_threads": threads}))
        files = [
            f"--relationships={':'.join((t.name, *t.ends))}={t.path}" if t.ends else f"--nodes={t.name}={t.path}"
            for t in tables
        ]
        command = [BUILD / "bin/lgraph_import", "--to", self.server.config["directory"], *files]
        imported = subprocess.run(command, capture_output=True, text=True, check=False)
        if imported.returncode != 0:
            raise SystemExit(f"lgraph_import failed: {imported.stderr}")
        self.server.start()
        try:
            wait_for(lambda: not self.server.running() or self.server.query("RETURN 1"), "the server answers")
            if not self.server.running():
                raise SystemExit(f"lgraph_server has ended: {self.server.console()}")
        except BaseException:
            self.server.kill()
            raise
        self.driver = self.server.driver(notifications_min_severity="OFF")
        self.session = self.driver.session(fetch_size=-1, default_access_mode=neo4j.READ_ACCESS)

    def run(self, text: str) -> Run:
        used, begun = cpu_seconds(self.server.process.pid), time.perf_counter()
        try:
            rows = self.session.run(neo4j.Query(text, timeout=self.limit_s)).values()
        except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError) as error:
            raise NoAnswer(str(error)) from error
        return Run(rows, time.perf_counter() - begun, cpu_seconds(self.server.process.pid) - used)

    def close(self) -> None:
        self.driver.close()
        self.server.kill()


def loading_statements(tables: list[Table], csv_options: str) -> list[str]:
    """The peers want a schema. A type may connect several pairs of labels."""
    kinds = {"long": "INT64", "double": "DOUBLE", "string": "STRING"}
    schema, copies = {}, []
    for table in tables:
        columns = [f"`{key}` {kinds[kind]}" for key, kind in table.properties.items()]
        pairs = [other.ends for other in tables if other.name == table.name and other.ends]
        if table.ends:
            parts = [f"FROM `{start}` TO `{end}`" for start, end in pairs] + columns
            schema[table.name] = f"CREATE REL TABLE `{table.name}`({', '.join(parts)})"
        else:
            schema[table.name] = f"CREATE NODE TABLE `{table.name}`({', '.join(columns)}, PRIMARY KEY(id))"
        pair = f", from='{table.ends[0]}', to='{table.ends[1]}'" if table.ends and len(pairs) > 1 else ""
        copies.append(f"COPY `{table.name}` FROM '{table.path}' ({csv_options}{pair})")
    return [*schema.values(), *copies]


def peer_main(name: str, tables: list[Table], folder: Path, requests: Connection) -> None:
    """Answers each text with (rows, seconds), or with the message of an error. The first answer is that of loading."""
    with (folder / "output.txt").open("wb") as output:
        for stream in (sys.stdout, sys.stderr):
            os.dup2(output.fileno(), stream.fileno())
    library = importlib.import_module(name)
    database = library.Database(str(folder / "data"))
    ask: Callable[[str], Rows]
    if name == "neug":
        connection = database.connect()
        ask, options = lambda text: [list(row) for row in connection.execute(text)], "header=true, delimiter=','"
    else:
        connection = library.Connection(database)
        ask, options = lambda text: connection.execute(text).get_all(), "header=true, escape='\"', auto_detect=false"
    texts = loading_statements(tables, options)
    while True:
        begun = time.perf_counter()
        try:
            rows = [ask(text) for text in texts][-1]
        except Exception as error:  # noqa: BLE001 - each library has exceptions of its own
            requests.send(str(error))
        else:
            requests.send((rows, time.perf_counter() - begun))
        texts = [requests.recv()]


class Peer:
    """An embedded database with its default settings. After a crash or a time-out it is loaded anew."""

    def __init__(self, name: str, tables: list[Table], folder: Path, limit_s: float) -> None:
        self.name, self.tables, self.folder, self.limit_s = name, tables, folder, limit_s
        self.load()

    def load(self) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()
        processes = multiprocessing.get_context("spawn")
        self.requests, theirs = processes.Pipe()
        self.process = processes.Process(
            target=peer_main, args=(self.name, self.tables, self.folder, theirs), daemon=True
        )
        self.process.start()
        theirs.close()
        try:
            self.receive(None)
        except NoAnswer:
            self.close()
            raise

    def receive(self, limit_s: float | None) -> tuple[Rows, float]:
        try:
            answer = self.requests.recv() if self.requests.poll(limit_s) else None
        except EOFError:
            answer = None
        if answer is None:
            self.close()
            raise NoAnswer("its process has ended, or exceeded the time limit")
        if isinstance(answer, str):
            raise NoAnswer(answer)
        return answer

    def run(self, text: str) -> Run:
        if not self.process.is_alive():
            self.load()
        used = cpu_seconds(self.process.pid)
        self.requests.send(text)
        rows, seconds = self.receive(self.limit_s)
        return Run(rows, seconds, cpu_seconds(self.process.pid) - used)

    def close(self) -> None:
        self.process.kill()
        self.process.join()
