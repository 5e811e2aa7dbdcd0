"""One process of `lgraph_server --open`."""

from __future__ import annotations

import os
import subprocess
from typing import TYPE_CHECKING, Any

from .programs import program
from .server import StartError, connect

if TYPE_CHECKING:
    from typing import Self

    import neo4j


class Directory:
    """Holds the server of a directory until close(), the end of `with`, or the end of this process.

    uri: bolt://127.0.0.1:PORT, which stays the same if the server is killed. browser_url: that of Graft Browser.
    """

    def __init__(self, directory: str | os.PathLike[str]):
        self._holder = subprocess.Popen(
            [program("lgraph_server"), f"--open={os.path.expanduser(directory)}"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",
            start_new_session=True,  # Ctrl-C in a notebook or a debugger is not meant for the holder
        )
        assert self._holder.stdout and self._holder.stderr
        try:
            with self._holder.stdout as output, self._holder.stderr as errors:
                self.uri: str = output.readline().strip()
                if not self.uri:
                    raise StartError(errors.read().strip() or f"lgraph_server ended with code {self._holder.wait()}")
                self.browser_url: str = errors.readline().split()[-1]
        except BaseException:
            self.close()
            raise

    def driver(self, **options: Any) -> neo4j.Driver:
        """A new driver, for the caller to close."""
        return connect(self.uri, **options)

    def close(self) -> None:
        """The server ends a few seconds after all programs have closed the directory."""
        self._holder.kill()  # a holder has nothing to save
        self._holder.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def open(directory: str | os.PathLike[str]) -> Directory:
    """Joins the server of a directory, or starts one. Creates a missing directory. Raises StartError if it cannot."""
    return Directory(directory)
