"""A real PostgreSQL from Debian's package, on loopback and in a temporary directory."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator

from harness import free_ports, wait_for

PROGRAMS = max((path.parent for path in pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=None)
PASSWORD = "s3cr3t"
USER = "nobody" if os.getuid() == 0 else None  # PostgreSQL refuses to run as root


class Postgres:
    def __init__(self, folder: pathlib.Path, settings: dict[str, str]) -> None:
        self.folder, self.settings = folder, settings
        (self.port,) = free_ports("127.0.0.1", 1)
        self.psql = [f"{PROGRAMS}/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.uri() + "?client_encoding=UTF8"]

    def start(self) -> None:
        options = [f"--{name}={value}" for name, value in {"log_min_messages": "fatal", **self.settings}.items()]
        serve = [f"{PROGRAMS}/postgres", "-Ddata", "-F", "-h127.0.0.1", f"-p{self.port}", "-k", "", *options]
        self.process = subprocess.Popen(serve, cwd=self.folder, user=USER)
        self.pid = self.process.pid
        wait_for(self.answers, "PostgreSQL answers", 60, 0.1)

    def stop(self, crash: bool = False) -> None:
        self.process.send_signal(signal.SIGQUIT if crash else signal.SIGINT)
        self.process.wait(60)

    def uri(self, login: str = f"postgres:{PASSWORD}") -> str:
        return f"postgresql://{login}@127.0.0.1:{self.port}/postgres"

    def answers(self) -> bool:
        return subprocess.run(self.psql, input=b"", capture_output=True, check=False).returncode == 0

    def run(self, script: str) -> str:
        done = subprocess.run(self.psql, input=script, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def replace(self, script: str) -> str:
        """Replaces the schemas `public` and `other` by the script's tables, and returns the URI."""
        self.run("DROP SCHEMA IF EXISTS public, other CASCADE; CREATE SCHEMA public; CREATE SCHEMA other;" + script)
        return self.uri()


@contextlib.contextmanager
def running_postgres(**settings: str) -> Iterator[Postgres]:
    with tempfile.TemporaryDirectory(prefix="graft-postgres-", dir="/tmp") as folder:
        if USER:
            shutil.chown(folder, USER)
        pathlib.Path(folder, "password").write_text(PASSWORD)
        pathlib.Path(folder, "password").chmod(0o644)
        create = [
            f"{PROGRAMS}/initdb",
            "-N",
            "-Upostgres",
            "-Amd5",
            "-EUTF8",
            "--no-locale",
            "--pwfile=password",
            "data",
        ]
        subprocess.run(create, cwd=folder, user=USER, check=True, stdout=subprocess.DEVNULL)
        server = Postgres(pathlib.Path(folder), settings)
        try:
            server.start()
            yield server
        finally:
            server.stop(crash=True)
