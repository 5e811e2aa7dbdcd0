"""Takes a backup through a relay on loopback that flips a bit in a Bolt message."""

import contextlib
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from backups import create, listed, tool
from harness import Server

# The bit is in the last byte of the match: in a page, or in the first page number of a request for a pack.
DAMAGES = {"answer": rb"MarkedLabel", "request": rb"\x87request(?:\xcc.|\xcd..)(?:.\x05\x07default)?[\x01\x02]\x03.."}


def write_marked_pages(server: Server) -> None:
    server.write("CREATE (:MarkedLabel)")
    server.write("CREATE ()")  # A backup reads the last log entry too, but can do without it.


def relay(source: socket.socket, target: socket.socket, handshake_bytes: int, pattern: bytes) -> None:
    with contextlib.suppress(OSError), source.makefile("rb") as stream:
        target.sendall(stream.read(handshake_bytes))
        while size := stream.read(2):
            chunk = bytearray(stream.read(int.from_bytes(size, "big")))
            if found := re.search(pattern, chunk, re.DOTALL):
                chunk[found.end() - 1] ^= 1
            target.sendall(size + chunk)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def check_refused(server: Server, repository: Path, damage: str, *options: str) -> str:
    """Checks that the backup fails and does not spoil the next one. Returns the error message."""
    with ThreadPoolExecutor(2) as threads, socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        uri = f"bolt://127.0.0.1:{listener.getsockname()[1]}"
        backup = threads.submit(tool, "create", "--uri", uri, "--to", repository, *options, fails=True)
        with (
            listener.accept()[0] as client,
            socket.create_connection((server.host, server.config["bolt_port"])) as member,
        ):
            requests = threads.submit(relay, client, member, 20, DAMAGES[damage])
            relay(member, client, 4, DAMAGES[damage])
            requests.result()
    message = backup.result().stderr
    assert listed(repository) == []
    create(server, repository, *options)
    tool("verify", repository)
    return message
