"""Several members on this machine, for tests of failover."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Any

from .server import HOST, Server, connect, reserved_port

if TYPE_CHECKING:
    from typing import Self

    import neo4j

OWN_ROLE = "CALL db.bolt.listRaftHealth() YIELD is_self, role WHERE is_self RETURN role"


@contextmanager
def temporary_folder() -> Iterator[tuple[str, int]]:
    """A folder and a descriptor. If this process is killed, the folder goes when all who hold that have ended."""
    folder = tempfile.mkdtemp(prefix="graft-")
    command = ["/bin/sh", "-c", 'read -r _; rm -rf "$0"', folder]
    with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as remover:
        assert remover.stdin
        try:
            yield folder, remover.stdin.fileno()
        finally:
            remover.kill()  # a fork of this process may still hold the descriptor
            shutil.rmtree(folder)


class Cluster:
    """Runs inside `with`, or from start() to stop(). The arguments are those of Server.

    A member keeps its data and its address from its kill() to its start().
    """

    def __init__(self, size: int = 3, *, timeout_s: float = 60, **keys: object):
        if size < 1:
            raise ValueError(f"size is {size}: a cluster needs at least one member")
        self.members: list[Server] = []
        self._size, self._timeout_s, self._keys = size, timeout_s, keys
        self._resources = ExitStack()

    @property
    def uri(self) -> str:
        """neo4j://127.0.0.1:PORT, of a member that runs."""
        return self._running()[0].uri.replace("bolt", "neo4j", 1)

    def driver(self, **options: Any) -> neo4j.Driver:
        """A new routing driver that knows all members, for the caller to close."""
        addresses = [(HOST, int(member.uri.rpartition(":")[2])) for member in self.members]
        # The driver also resolves the addresses of its routing table, so a name has to stand for the whole cluster.
        options.setdefault("resolver", lambda address: addresses if address[0] == "localhost" else [address])
        return connect(self.uri.replace(HOST, "localhost"), **options)

    def leader(self, **options: Any) -> Server:
        """Waits until a member leads. options: for the driver that asks."""
        from neo4j.exceptions import DriverError, TransientError

        deadline, failure = time.monotonic() + self._timeout_s, None
        while time.monotonic() < deadline:
            for member in self._running():
                try:
                    with member.driver(**options) as driver, driver.session(default_access_mode="READ") as session:
                        if session.run(OWN_ROLE).value() == ["leader"]:
                            return member
                except (DriverError, TransientError) as error:
                    failure = error
            time.sleep(0.02)
        raise TimeoutError(f"no member leads; {len(self._running())} of {self._size} run") from failure

    def _running(self) -> list[Server]:
        if running := [member for member in self.members if member.running]:
            return running
        raise RuntimeError("no member runs: use `with`, or call start()")

    def start(self) -> None:
        """Starts new, empty members, and waits until all are ready."""
        if any(member.running for member in self.members):
            raise RuntimeError("the cluster runs already")
        self.stop()
        with ExitStack() as resources:
            folder, in_use = resources.enter_context(temporary_folder())
            nodes = [
                {"bolt_raft_node_id": number}
                | {key: resources.enter_context(reserved_port()) for key in ("bolt_port", "bolt_raft_port")}
                for number in range(1, self._size + 1)
            ]
            peers = [{"ip": HOST, **node} for node in nodes]
            keys = {"cluster_secret": os.urandom(16).hex(), "bolt_raft_init_peers": peers, **self._keys}
            self.members = [
                Server(f"{folder}/{node['bolt_raft_node_id']}", timeout_s=self._timeout_s, **node, **keys)
                for node in nodes
            ]
            for member in self.members:
                member._inherited = [in_use]
                resources.callback(member.kill)
                member.start(wait=False)
            for member in self.members:
                member._wait_until_ready()
            self._resources = resources.pop_all()

    def stop(self) -> None:
        """Ends all members and deletes their data."""
        self._resources.close()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
