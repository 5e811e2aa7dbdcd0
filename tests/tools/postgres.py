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


class Postgres:
    def __init__(self, port: int, pid: int) -> None:
        self.port, self.pid = port, pid
        self.psql = [f"{PROGRAMS}/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.uri() + "?client_encoding=UTF8"]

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
def running_postgres() -> Iterator[Postgres]:
    user = "nobody" if os.getuid() == 0 else None  # PostgreSQL refuses to run as root
    with tempfile.TemporaryDirectory(prefix="graft-postgres-", dir="/tmp") as folder:
        if user:
            shutil.chown(folder, user)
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
        subprocess.run(create, cwd=folder, user=user, check=True, stdout=subprocess.DEVNULL)
        (port,) = free_ports("127.0.0.1", 1)
        serve = [
            f"{PROGRAMS}/postgres",
            "-Ddata",
            "-F",
            "-h127.0.0.1",
            f"-p{port}",
            "-k",
            "",
            "--log_min_messages=fatal",
        ]
        with subprocess.Popen(serve, cwd=folder, user=user) as process:
            try:
                server = Postgres(port, process.pid)
                wait_for(server.answers, "PostgreSQL answers", 60)
                yield server
            finally:
                process.send_signal(signal.SIGINT)
