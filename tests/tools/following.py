"""Runs `lgraph_import --follow` for tests and benchmarks."""

import itertools
import os
import pathlib
import subprocess
from collections.abc import Callable
from typing import Any, Self

import neo4j
from harness import AUTH, BUILD, Server, wait_for
from postgres import Postgres
from transfer import load_online

# A follower has caught up when the graph has the value that was written to this table last.
MARK_TABLE = "CREATE TABLE mark (id int PRIMARY KEY, n int); INSERT INTO mark VALUES (1, 0);"
MARKS = itertools.count(1)


def mapped_part(query: Callable[[str], list[dict[str, Any]]]) -> list[str]:
    """Describes the graph without the program's records and without the users' additions, which are all called `own`."""

    def entity(name: str) -> str:
        return f"COLLECT {{ UNWIND keys({name}) AS k WITH k WHERE k <> 'own' RETURN [k, {name}[k]] ORDER BY k }}"

    def node(name: str) -> str:
        return f"[l IN labels({name}) WHERE l <> 'own'] + {entity(name)}"

    statement = f"""MATCH (n:!_GraftFollow) RETURN {node("n")} AS line UNION ALL
                    MATCH (a)-[r:!own&!_GraftKept]->(b) RETURN [{node("a")}, type(r), {entity("r")}, {node("b")}] AS line"""
    return sorted(repr(row["line"]) for row in query(statement))


class Follower:
    def __init__(self, postgres: Postgres, uri: str, driver: neo4j.Driver, folder: pathlib.Path) -> None:
        self.postgres, self.uri, self.driver, self.folder = postgres, uri, driver, folder
        self.source = postgres.uri()
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def start(self, options: str = "", mode: str = "--follow", decimals: str | None = "float") -> Self:
        if decimals and mode == "--follow":
            options += f" --decimals {decimals}"
        arguments = f"--from {self.source} --online --uri {self.uri} {mode} {options}".split()
        self.log = self.folder / f"follower{len(self.processes)}.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [BUILD / "bin/lgraph_import", *arguments],
                cwd=self.folder,
                stdout=log,
                stderr=log,
                env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
            )
        self.processes.append(self.process)
        return self

    def output(self) -> str:
        return self.log.read_text()

    def ends_with(self, code: int) -> str:
        assert self.process.wait(60) == code, self.output()
        return self.output()

    def stop(self) -> None:
        self.process.terminate()
        self.ends_with(0)

    def query(self, statement: str) -> list[dict[str, Any]]:
        return [record.data() for record in self.driver.execute_query(statement).records]

    def values(self, statement: str) -> list[Any]:
        return [value for row in self.query(statement) for value in row.values()]

    def wait_until(self, condition: Callable[[], object], seconds: float = 90) -> None:
        try:
            wait_for(lambda: self.process.poll() is not None or condition(), "the follower gets there", seconds, 0.1)
            assert self.process.poll() is None
        except BaseException:
            print(self.output())
            raise

    def catch_up(self, script: str = "", seconds: float = 90) -> None:
        mark = next(MARKS)
        self.postgres.run(f"{script}; UPDATE mark SET n = {mark}")
        statement = "MATCH (m:mark), (p:_GraftFollow) WHERE p.slot <> '' RETURN m.n"
        self.wait_until(lambda: self.values(statement) == [mark], seconds)

    def fresh_import(self, server: Server, options: str = "") -> list[str]:
        load_online(server, self.folder, f"--from {self.postgres.uri()} {options}")
        return mapped_part(server.query)
