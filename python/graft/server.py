"""One process of `lgraph_server --temporary`."""

from __future__ import annotations

import json
import os
import selectors
import socket
import subprocess
import tempfile
import weakref
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import IO, TYPE_CHECKING, Any

from .programs import program

if TYPE_CHECKING:
    from typing import Self

    import neo4j

HOST = "127.0.0.1"


class StartError(RuntimeError):
    """A server did not start. The message has its log."""


def connect(uri: str, **options: Any) -> neo4j.Driver:
    import neo4j  # takes longer than a server's start, and the programs' launchers do without it

    return neo4j.GraphDatabase.driver(uri, **options)


@contextmanager
def reserved_port() -> Iterator[int]:
    """A server can listen on it, and the kernel gives it to nobody else while that server is down."""
    with socket.socket() as holder:
        holder.bind((HOST, 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        yield holder.getsockname()[1]


class Server:
    """Runs inside `with`, or from start() to stop().

    directory: keeps the data; without one it is deleted when the server ends. timeout_s: for starting and stopping.
    keys: of the server's configuration, such as import_directory.
    """

    def __init__(self, directory: str | os.PathLike[str] | None = None, *, timeout_s: float = 60, **keys: object):
        self._keys = keys if directory is None else {**keys, "directory": os.path.abspath(directory)}
        self._timeout_s = timeout_s
        self._inherited: list[int] = []
        self._process: subprocess.Popen[str] | None = None
        self._log_file: IO[bytes] | None = None
        self._log = self._uri = ""

    @property
    def uri(self) -> str:
        """bolt://127.0.0.1:PORT. A restart keeps the port."""
        if not self._uri:
            raise RuntimeError("the server has not been started: use `with`, or call start()")
        return self._uri

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def log(self) -> str:
        """The server's output since its last start, which includes the address of the browser page."""
        if self._log_file is None:
            return self._log
        descriptor = self._log_file.fileno()
        return os.pread(descriptor, os.fstat(descriptor).st_size, 0).decode(errors="replace")

    def driver(self, **options: Any) -> neo4j.Driver:
        """A new driver, for the caller to close."""
        return connect(self.uri, **options)

    def start(self, *, wait: bool = True) -> None:
        """A member is ready only with a majority: to bring several back, wait for the last one alone."""
        if self.running:
            raise RuntimeError("the server runs already")
        self.kill()  # collects one that ended by itself
        if "bolt_port" not in self._keys:
            reservation = ExitStack()
            self._keys["bolt_port"] = reservation.enter_context(reserved_port())
            weakref.finalize(self, reservation.close)
        flags = [
            f"--{key}={os.fspath(value) if isinstance(value, (str, os.PathLike)) else json.dumps(value)}"
            for key, value in self._keys.items()
        ]
        self._log_file = tempfile.TemporaryFile()  # noqa: SIM115, closed by kill()
        self._process = subprocess.Popen(
            [program("lgraph_server"), "--temporary", *flags],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=self._log_file,
            text=True,
            pass_fds=self._inherited,
            start_new_session=True,  # Ctrl-C in a notebook or a debugger is not meant for the server
        )
        if wait:
            self._wait_until_ready()

    def _wait_until_ready(self) -> None:
        assert self._process and self._process.stdout
        try:
            with selectors.DefaultSelector() as selector:
                selector.register(self._process.stdout, selectors.EVENT_READ)
                if not selector.select(self._timeout_s):
                    raise StartError(f"the server was not ready within timeout_s={self._timeout_s}:\n{self.log}")
            if not (uri := self._process.stdout.readline().strip()):
                raise StartError(self.log.strip() or f"the server ended with code {self._process.wait()}")
            self._uri = uri
        except BaseException:
            self.kill()
            raise

    def stop(self) -> None:
        """Ends the server cleanly."""
        try:
            if self._process:
                self._process.terminate()
                self._process.wait(self._timeout_s)
        finally:
            self.kill()

    def kill(self) -> None:
        """Ends the server as a crash would."""
        if self._process:
            self._process.kill()
            self._process.communicate()  # its output closes when the temporary folder is gone
        if self._log_file:
            self._log = self.log
            self._log_file.close()
        self._process = self._log_file = None

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
