"""The measured systems. Each loads a workload once into a store, and then runs on a copy of that store, on loopback."""

import datetime
import os
import re
import shutil
import subprocess
import sys
import time
from abc import ABC, abstractmethod
from argparse import Namespace
from collections.abc import Callable, Sequence
from importlib.util import find_spec
from pathlib import Path
from typing import Any, Self

import neo4j
import numpy as np
from workload import Parameters, Query, Workload

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/cluster"))
sys.path.append(str(Path(__file__).resolve().parents[1] / "peers"))
from harness import BUILD, free_ports, wait_for
from sides import cpu_seconds

HOST = "127.0.0.1"
Rows = Sequence[Sequence[Any]]


class System(ABC):
    name: str
    warm_up_calls = 0  # of short statements, for a JIT compiler

    def __init__(self, workload: Workload, options: Namespace) -> None:
        self.workload, self.options = workload, options
        self.store = workload.folder / f"{self.name}.store"
        self.home = workload.folder / f"{self.name}.run"

    def __enter__(self) -> Self:
        try:
            shutil.rmtree(self.home, ignore_errors=True)
            if not self.is_loaded():
                shutil.rmtree(self.store, ignore_errors=True)
                self.home.mkdir()
                self.load()
                self.stop()
                self.home.rename(self.store)
            shutil.copytree(self.store, self.home)
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        shutil.rmtree(self.home)

    def missing(self) -> str | None:
        """Says how to get the system, if it is not installed."""
        return None

    def is_loaded(self) -> bool:
        return self.store.exists()

    def text_of(self, query: Query) -> str:
        """Returns an empty text if the system has no version of the query."""
        return query.spellings.get(self.name, query.text)

    @abstractmethod
    def load(self) -> None: ...
    @abstractmethod
    def start(self) -> None: ...
    @abstractmethod
    def stop(self) -> None: ...
    @abstractmethod
    def ask(self, text: str, parameters: Parameters) -> Rows: ...
    @abstractmethod
    def cpu_seconds(self) -> float: ...
    @abstractmethod
    def interrupt(self) -> None:
        """Cancels the running statement. Called from another thread."""


class Server(System):
    """A system in a process of its own."""

    process: subprocess.Popen[bytes]

    def spawn(self, command: Sequence[object], is_ready: Callable[[], object] | None = None) -> None:
        """Starts a server and waits until it is ready. Without `is_ready`, runs a tool to its end."""
        log = self.workload.folder / f"{self.name}.log"
        with log.open("wb") as output:
            self.process = subprocess.Popen(list(map(str, command)), stdout=output, stderr=output, cwd=self.home)
        if is_ready:
            wait_for(lambda: self.process.poll() is not None or is_ready(), f"{self.name} answers", 600, 0.3)
        failed = self.process.poll() is not None if is_ready else self.process.wait() != 0
        if failed:
            raise SystemExit(f"{self.name} has failed:\n{log.read_text(errors='replace')[-4000:]}")

    def stop(self) -> None:
        if hasattr(self, "process"):
            self.process.terminate()
            self.process.wait()

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.process.pid)


class BoltServer(Server):
    database: str

    @abstractmethod
    def importer(self) -> Sequence[object]: ...

    def serve(self, command: Sequence[object], port: int) -> None:
        self.driver = neo4j.GraphDatabase.driver(f"bolt://{HOST}:{port}", notifications_min_severity="OFF")
        self.session = self.driver.session(database=self.database, fetch_size=-1)
        self.spawn(command, lambda: self.ask("RETURN 1", {}))

    def load(self) -> None:
        self.spawn([*self.importer(), *self.workload.import_options()])
        self.start()
        for statement in (*self.workload.schema, "CALL db.awaitIndexes(3000)"):
            self.ask(statement, {})

    def ask(self, text: str, parameters: Parameters) -> Rows:
        return list(self.session.run(text, parameters))

    def interrupt(self) -> None:
        show = "SHOW TRANSACTIONS YIELD transactionId, currentQuery WHERE NOT currentQuery STARTS WITH 'SHOW'"
        with self.driver.session(database=self.database) as session:
            if running := session.run(show).value():
                session.run("TERMINATE TRANSACTIONS $ids", ids=running).consume()


class Graft(BoltServer):
    name, database = "graft", "default"
    programs = BUILD.resolve() / "bin"

    def __init__(self, workload: Workload, options: Namespace) -> None:
        super().__init__(workload, options)
        # Another build may store the graph differently, so each build loads its own store.
        self.build = str((self.programs / "lgraph_import").stat().st_mtime_ns)

    def is_loaded(self) -> bool:
        return (self.store / self.build).exists()

    def importer(self) -> Sequence[object]:
        (self.home / self.build).touch()
        return [self.programs / "lgraph_import", "--to", self.home / "data"]

    def start(self) -> None:
        [port] = free_ports(HOST, 1)
        command = [self.programs / "lgraph_server", "--temporary", "--directory", self.home / "data"]
        limits = ["--memory_limit_mb", 4096, "--query_memory_mb", 1024, "--receive_timeout_s", 120]
        self.serve([*command, "--bolt_port", port, *limits], port)


class Neo4j(BoltServer):
    """Uses only the jar files of an installation. The installation's data and settings are not touched."""

    name = database = "neo4j"
    warm_up_calls = 12_000

    def missing(self) -> str | None:
        if self.options.neo4j_home and (self.options.neo4j_home / "lib").is_dir() and shutil.which("java"):
            return None
        return "install Java, unpack Neo4j 5 Community with APOC and GDS in plugins/, and pass --neo4j-home FOLDER"

    def java(self, *folders: str) -> list[str]:
        packages = ("java.nio", "java.io", "java.lang", "sun.nio.ch", "java.util.concurrent")
        command = ["env", f"NEO4J_HOME={self.home}", f"NEO4J_CONF={self.home}", "java", "-Xms1500m", "-Xmx1500m"]
        command += ["-XX:+UseSerialGC", "-XX:-UseDynamicNumberOfCompilerThreads"]
        command += [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in packages]
        return [*command, "-cp", os.pathsep.join(f"{self.options.neo4j_home}/{folder}/*" for folder in folders)]

    def importer(self) -> Sequence[object]:
        (self.home / "neo4j.conf").write_text("db.tx_log.preallocate=false\n")
        admin = [*self.java("lib"), "-XX:TieredStopAtLevel=1", "org.neo4j.cli.AdminTool"]
        return [*admin, "database", "import", "full", "neo4j", "--max-off-heap-memory=500m"]

    def start(self) -> None:
        [port] = free_ports(HOST, 1)
        settings = {
            "server.bolt.enabled": "true",
            "server.bolt.listen_address": f"{HOST}:{port}",
            "server.http.enabled": "false",
            "server.memory.pagecache.size": f"{int(900 * max(self.options.scale, 1))}m",
            "db.tx_log.preallocate": "false",
            "dbms.usage_report.enabled": "false",
            "dbms.security.auth_enabled": "false",
            "server.config.strict_validation.enabled": "false",
        }
        folders = ["lib"]
        if self.is_loaded() and any(re.search(r"\b(apoc|gds)\.", query.text) for query in self.workload.queries):
            settings["server.directories.plugins"] = f"{self.options.neo4j_home}/plugins"
            settings["dbms.security.procedures.unrestricted"] = "apoc.*,gds.*"
            folders.append("plugins")
        (self.home / "neo4j.conf").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        main = ["org.neo4j.server.CommunityEntryPoint", f"--home-dir={self.home}", f"--config-dir={self.home}"]
        self.serve([*self.java(*folders), *main], port)
        threads = subprocess.check_output(["ps", "-T", "-o", "tid=,comm=", "-p", str(self.process.pid)], text=True)
        self.compiler_threads = re.findall(r"(\d+) C\d Compiler", threads)

    def compiler_seconds(self) -> float:
        files = (Path(f"/proc/{self.process.pid}/task/{thread}/schedstat") for thread in self.compiler_threads)
        return sum(int(file.read_text().split()[0]) for file in files) / 1e9

    def cpu_seconds(self) -> float:
        """Leaves out the JIT compiler's threads, which would be idle in a server that has run for long."""
        while True:
            compiling, total = self.compiler_seconds(), super().cpu_seconds()
            if self.compiler_seconds() == compiling:
                return total - compiling


class FalkorDB(Server):
    """Calls fsync for each write, as Graft and Neo4j do."""

    name = "falkordb"
    module = "falkordblite/redislite/bin/falkordb.so"

    def missing(self) -> str | None:
        if find_spec("falkordb") and (self.options.falkordb / self.module).exists():
            return None
        return "`make bench` installs it, with bench/standard/install-falkordb"

    def connect(self, port: int) -> bool:
        import falkordb
        import redis

        try:
            self.client: Any = falkordb.FalkorDB(host=HOST, port=port, socket_timeout=3000)
            self.graph = self.client.select_graph("g")
            return bool(self.ask("RETURN 1", {}))
        except redis.RedisError:
            return False

    def start(self, durable: bool = True) -> None:
        [port] = free_ports(HOST, 1)
        command = [self.options.falkordb / "bin/redis-server", "--bind", HOST, "--port", port, "--dir", self.home]
        command += ["--save", "", "--appendfsync", "always", "--loadmodule", self.options.falkordb / self.module]
        command += ["RESULTSET_SIZE", -1, "TIMEOUT", 120_000, "OMP_THREAD_COUNT", 1]
        self.spawn(command, lambda: self.connect(port))
        redis = self.client.connection
        redis.config_set("appendonly", "yes" if durable else "no")
        wait_for(lambda: not redis.info("persistence")["aof_rewrite_in_progress"], "the log is written", 3000, 0.2)

    def load(self) -> None:
        """Supports one label with integer properties and ids from 0, and one relationship type without properties."""

        def header(name: str, keys: list[str]) -> bytes:
            return f"{name}\0".encode() + len(keys).to_bytes(4, "little") + "".join(f"{key}\0" for key in keys).encode()

        self.start(durable=False)
        (_, label, node_file), (_, kind, edge_file) = self.workload.files
        with node_file.open() as lines:
            keys = [column.split(":")[0] for column in lines.readline().split("|")]
        nodes, edges = (np.loadtxt(path, np.int64, delimiter="|", skiprows=1) for path in (node_file, edge_file))
        cells = np.empty(nodes.shape, [("type", "u1"), ("value", "<i8")])
        cells["type"], cells["value"] = 4, nodes  # 4 is GRAPH.BULK's tag for an integer
        blobs = header(label, keys) + cells.tobytes(), header(kind, []) + edges.tobytes()
        self.graph.delete()
        self.client.connection.execute_command("GRAPH.BULK", "g", "BEGIN", len(nodes), len(edges), 1, 1, *blobs)
        for statement in self.workload.schema:
            self.ask(statement, {})
        building = "CALL db.indexes() YIELD status WHERE status <> 'OPERATIONAL' RETURN status"
        wait_for(lambda: not self.ask(building, {}), "the indexes are built", 3000, 0.2)
        self.client.connection.save()

    def ask(self, text: str, parameters: Parameters) -> Rows:
        return self.graph.query(text, parameters or None).result_set or []

    def interrupt(self) -> None:
        """FalkorDB cannot cancel a statement. Its TIMEOUT setting ends the statement instead."""


def sql_literal(value: object) -> str:
    if isinstance(value, datetime.datetime):
        return f"TIMESTAMP '{value:%F %T}'"
    if isinstance(value, list):
        return f"({', '.join(map(sql_literal, value))})"
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else str(value)


class DuckDB(System):
    """Runs in this process, on one thread, and plans each call anew."""

    name = "duckdb"
    connection: Any = None

    def missing(self) -> str | None:
        return None if find_spec("duckdb") else "`make bench` installs it, from bench/peers/requirements.txt"

    def start(self) -> None:
        import duckdb

        config: dict[str, Any] = {"threads": 1, "memory_limit": "2GB", "autoinstall_known_extensions": False}
        self.connection = duckdb.connect(self.home / "db", config=config)

    def load(self) -> None:
        self.start()
        for path in self.workload.folder.glob("*.parquet"):
            self.connection.execute(f"CREATE TABLE {path.stem} AS FROM {sql_literal(str(path))}")
        for view in self.workload.views:
            self.connection.execute(f"CREATE VIEW {view}")

    def text_of(self, query: Query) -> str:
        return query.spellings.get(self.name, "")

    def ask(self, text: str, parameters: Parameters) -> Rows:
        text = re.sub(r"(?<!:):(\w+)", lambda m: sql_literal(parameters[m[1]]) if m[1] in parameters else m[0], text)
        return self.connection.execute(text).fetchall()

    def cpu_seconds(self) -> float:
        return time.process_time()

    def interrupt(self) -> None:
        self.connection.interrupt()

    def stop(self) -> None:
        if self.connection:
            self.connection.close()


SYSTEMS: dict[str, type[System]] = {"graft": Graft, "neo4j": Neo4j, "falkordb": FalkorDB, "duckdb": DuckDB}
