"""Controls the virtual machine, and keeps a record outside it of the writes that Graft has acknowledged."""

import contextlib
import itertools
import os
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import neo4j
from harness import BUILD, free_ports, wait_for

HERE = Path(__file__).resolve().parent
FOLDER = Path(os.environ.get("VM", BUILD / "machine"))
PASSWORD = "choose-one"
DEADLINE_S = 900  # programs run many times slower under emulation


def call(*command: str | Path, stdin: str = "") -> str:
    env = os.environ | {"VM": str(FOLDER), "KUBECONFIG": str(FOLDER / "share/kube/config")}
    return subprocess.check_output(command, env=env, input=stdin, text=True).strip()


def vm(*words: str) -> str:
    return call(HERE / "vm", *words)


def connect(host: str) -> neo4j.Driver:
    """Returns a driver for an address inside the machine. The driver works until the next power cut."""
    address = f"127.0.0.1:{free_ports('127.0.0.1', 1)[0]}"
    vm("forward", f"-L{address}:{host}:7687")
    return neo4j.GraphDatabase.driver(f"bolt://{address}", auth=("admin", PASSWORD), notifications_min_severity="OFF")


def query(driver: neo4j.Driver, statement: str) -> list[list[Any]]:
    """Reads on the connected member, and tries again until that member answers."""
    result = wait_for(lambda: driver.execute_query(statement, routing_="r"), statement, DEADLINE_S, 3)
    return [record.values() for record in result.records]


class Ledger:
    """Each write creates several nodes in one transaction, so that a torn transaction shows."""

    NODES = 20
    WRITE = f"UNWIND range(1, {NODES}) AS i CREATE (:Write {{id: $id, padding: $padding + i}})"

    def __init__(self) -> None:
        self.acknowledged: set[int] = set()
        self.ids = itertools.count()

    def write_until(self, ended: threading.Event, driver: neo4j.Driver, pause_s: float, padding: int) -> None:
        while not ended.wait(pause_s):
            write = next(self.ids)
            try:
                with driver.session() as session:
                    session.run(self.WRITE, id=write, padding=os.urandom(padding // 2).hex()).consume()
                self.acknowledged.add(write)
            except neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError, OSError:
                ended.wait(2)

    @contextlib.contextmanager
    def load(self, drivers: list[neo4j.Driver], pause_s: float, padding: int = 20) -> Iterator[None]:
        ended = threading.Event()
        writers = [threading.Thread(target=self.write_until, args=(ended, one, pause_s, padding)) for one in drivers]
        for writer in writers:
            writer.start()
        try:
            yield
        finally:
            ended.set()
            for writer in writers:
                writer.join()

    def wait_for_more(self, writes: int) -> None:
        goal = len(self.acknowledged) + writes
        wait_for(lambda: len(self.acknowledged) >= goal, f"{writes} more writes succeed", DEADLINE_S)

    def verify(self, driver: neo4j.Driver) -> None:
        # The bookmark of this write makes the member catch up before the read.
        wait_for(lambda: driver.execute_query("CREATE (:Mark)"), "the cluster takes a write", DEADLINE_S, 3)
        found = dict(query(driver, "MATCH (w:Write) RETURN w.id, count(w.padding)"))
        print(f"{len(self.acknowledged)} writes were acknowledged, and the member has {len(found)}")
        assert self.acknowledged <= found.keys(), "acknowledged writes are lost"
        assert set(found.values()) == {self.NODES}, "a transaction is torn or repeated"
