"""A real PostgreSQL from Debian's package or from conda-forge, on loopback and in a temporary directory."""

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
CACHE = pathlib.Path("/var/cache" if USER else os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
PROGRAMS_18 = next((path.parent / "bin" for path in CACHE.glob("graft/postgresql-18/installed.txt")), None)


class Postgres:
    def __init__(self, folder: pathlib.Path, settings: dict[str, str], programs: pathlib.Path | None) -> None:
        self.folder, self.settings, self.programs = folder, settings, programs
        (self.port,) = free_ports("127.0.0.1", 1)
        self.psql = [f"{programs}/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.uri() + "?client_encoding=UTF8"]

    def start(self) -> None:
        options = [f"--{name}={value}" for name, value in {"log_min_messages": "fatal", **self.settings}.items()]
        serve = [f"{self.programs}/postgres", "-Ddata", "-F", "-h127.0.0.1", f"-p{self.port}", "-k", "", *options]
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

    @contextlib.contextmanager
    def transaction(self, first: str, last: str = "") -> Iterator[None]:
        """Runs `first`, and keeps that transaction open until it runs `last` and commits."""
        with subprocess.Popen(self.psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
            assert session.stdin and session.stdout
            print(f"BEGIN; {first}; SELECT 'begun';", file=session.stdin, flush=True)
            assert "begun\n" in session.stdout
            yield
            session.communicate(f"{last}; COMMIT;")
            assert session.returncode == 0

    def replace(self, script: str) -> str:
        """Replaces the schemas `public` and `other` by the script's tables, and returns the URI."""
        self.run("DROP SCHEMA IF EXISTS public, other CASCADE; CREATE SCHEMA public; CREATE SCHEMA other;" + script)
        return self.uri()


@contextlib.contextmanager
def running_postgres(
    programs: pathlib.Path | None = PROGRAMS, encoding: str = "UTF8", **settings: str
) -> Iterator[Postgres]:
    with tempfile.TemporaryDirectory(prefix="graft-postgres-", dir="/tmp") as folder:
        if USER:
            shutil.chown(folder, USER)
        pathlib.Path(folder, "password").write_text(PASSWORD)
        pathlib.Path(folder, "password").chmod(0o644)
        create = [
            f"{programs}/initdb",
            "-N",
            "-Upostgres",
            "-Amd5",
            f"-E{encoding}",
            "--no-locale",
            "--pwfile=password",
            "data",
        ]
        subprocess.run(create, cwd=folder, user=USER, check=True, stdout=subprocess.DEVNULL)
        server = Postgres(pathlib.Path(folder), settings, programs)
        try:
            server.start()
            yield server
        finally:
            server.stop(crash=True)
