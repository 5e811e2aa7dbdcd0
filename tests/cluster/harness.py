"""Real lgraph_server processes for tests and for `make cluster`: one Server per node, one Cluster per test.

Waits are for conditions with deadlines, never fixed sleeps. Only processes started here are ever signalled.
"""

import contextlib
import functools
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time

import neo4j

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("GRAFT_BUILD", ROOT / "build"))
# Sanitizers: servers still running at the end are stopped, not killed.
CLEAN_EXIT = bool(os.environ.get("GRAFT_CLEAN_EXIT"))
# The factor by which a sanitizer's run lengthens each deadline. tests/conftest.py applies it to the tests' time limits.
SLOWDOWN = int(os.environ.get("GRAFT_SLOWDOWN", "1"))
SANITIZER_REPORT = re.compile(
    # The server's own handler takes the fatal signals, so a sanitizer does not report those.
    r"(WARNING|ERROR|FATAL): \w+Sanitizer|Sanitizer: CHECK failed|\S+:\d+: runtime error: |\[crash\] .* ends with SIG"
)
PROGRAM = BUILD / "bin" / "lgraph_server"
SHELL = BUILD / "bin" / "lgraph_cli"
AUTH = ("admin", "73@TuGraph")
# Tests cover what crosses io threads on a machine of any size. Benchmarks and `make cluster` get the server's defaults.
TEST_KEYS = {"io_threads": 3} if "pytest" in sys.modules else {}
# With the server's default election timeout of 200 ms, a pause of a busy machine would cause an election.
STEADY_KEYS = {"bolt_raft_tick_interval": 20, "bolt_raft_election_tick": 100} if "pytest" in sys.modules else {}
CHEAP_HASHES = BUILD / "libcheap_hashes.so"  # see cheap_hashes.cc; `make check` builds it
os.environ.pop("GRAFT_PASSWORD", None)  # a developer's own would become that of the servers


def wait_for(condition, what, seconds=30.0, interval=0.02):
    """Calls condition until it returns something true, and returns that; AssertionError at the deadline."""
    seconds *= SLOWDOWN
    deadline = time.monotonic() + seconds
    last = None
    while time.monotonic() < deadline:
        try:
            last = condition()
            if last:
                return last
        except (neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError, OSError) as error:
            last = error
        time.sleep(interval)
    raise AssertionError(f"not within {seconds} s: {what} (last: {last!r})")


# Below the range from which the kernel takes the ports of outgoing connections: such a connection could take the port
# between our check that it is free and the server's listen. Unit tests and the page's tests use ports above these.
PORTS = range(10000, 20000)
PORTS_PER_PROCESS = 500


@functools.cache
def own_ports():
    """A block of ports that no other test process uses, as an endless sequence, and the socket that reserves it.

    A port that looks free may belong to a server that is stopped, not yet started, or on another loopback address.
    """
    blocks = PORTS[::PORTS_PER_PROCESS]
    for first in random.sample(blocks, len(blocks)):
        reservation = socket.socket()
        try:
            reservation.bind(("127.0.0.1", first))
        except OSError:
            reservation.close()
            continue
        others = range(first + 1, first + PORTS_PER_PROCESS)
        return itertools.cycle(random.sample(others, len(others))), reservation
    raise AssertionError(f"{len(blocks)} test processes have reserved all ports: run fewer at once")


def free_ports(host, count):
    """Free ports that this process has not returned recently."""
    candidates, _ = own_ports()
    ports = []
    while len(ports) < count:
        port = next(candidates)
        with socket.socket() as probe:
            try:
                probe.bind((host, port))
            except OSError:
                continue
        ports.append(port)
    return ports


def tls_keys(directory):
    """Makes a self-signed certificate for 127.0.0.1; returns the keys of lgraph.json that name it."""
    key, certificate = directory / "key.pem", directory / "cert.pem"
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-keyout",
            key,
            "-out",
            certificate,
            "-days",
            "2",
            "-subj",
            "/CN=localhost",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
        ],
        check=True,
        capture_output=True,
    )
    return {"ssl_auth": True, "server_key": str(key), "server_cert": str(certificate)}


def files_below(directory):
    """Skips the folders that a running server removes meanwhile, at which Path.rglob would fail."""
    return [pathlib.Path(parent, name) for parent, _, names in os.walk(directory) for name in names]


def wait_settled(servers, seconds=30):
    """Waits until a new cluster has made its own first writes, and each member has heard that the others are ready.

    Until then, such a write may meet a test's full disk first, and members warn of a stop.
    """

    def has_written(statuses):
        newest = min(status["newestFormat"] for status in statuses)
        has_format = all(status["formatHeld"] or status["format"] == newest for status in statuses)
        commit = max(status["commit"] for status in statuses)
        return has_format and all(server.logged_commit() >= commit for server in servers)

    def hears_all(server):
        return "would cost the majority" not in server.command("-d", "status").stdout

    wait_for(lambda: has_written([server.raft_status() for server in servers]), "the first writes are done", seconds)
    if len(servers) > 1:
        wait_for(lambda: all(map(hears_all, servers)), "all members have heard from each other", seconds)


class Server:
    """One lgraph_server process and its directory."""

    def __init__(self, directory, config, program=PROGRAM):
        self.directory = pathlib.Path(directory)
        self.config = config
        self.program = program
        self.process = None
        self.directory.mkdir(parents=True, exist_ok=True)
        self.config_path = self.directory / "lgraph.json"
        self.write_config()

    @classmethod
    def standalone(cls, directory=None, **keys):
        temporary = directory is None
        directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="graft-"))
        bolt, raft, http = free_ports("127.0.0.1", 3)
        server = cls(
            directory,
            {
                "directory": str(directory / "data"),
                "log_dir": str(directory / "log"),
                "host": "127.0.0.1",
                "port": http,
                "bolt_port": bolt,
                "bolt_raft_port": raft,
                "bolt_raft_node_id": 1,
                **TEST_KEYS,
                **keys,
            },
        )
        server.temporary = temporary
        return server

    temporary = False
    is_new = False  # the last start had no data directory
    # A test that is about the cost of a password's hash turns this off before the start.
    cheap_hashes = "pytest" in sys.modules and CHEAP_HASHES.exists()

    @property
    def host(self):
        return self.config["host"]

    @property
    def bolt_uri(self):
        return f"bolt://{self.host}:{self.config['bolt_port']}"

    @property
    def address(self):
        return self.host, self.config["bolt_port"]

    @property
    def node_id(self):
        return self.config["bolt_raft_node_id"]

    def write_config(self):
        self.config_path.write_text(json.dumps(self.config, indent=2) + "\n")

    def start(self):
        assert not self.running(), "already running"
        self.console_before_start = len(self.console())
        self.is_new = not pathlib.Path(self.config["directory"]).exists()
        output = open(self.directory / "console.txt", "ab")
        self.process = subprocess.Popen(
            [str(self.program), "-c", str(self.config_path), "-d", "run"],
            stdout=output,
            stderr=output,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            env=self.environment(),
        )
        output.close()
        return self

    def environment(self):
        if not self.cheap_hashes:
            return None
        return os.environ | {"LD_PRELOAD": f"{os.environ.get('LD_PRELOAD', '')} {CHEAP_HASHES}"}

    def command(self, *arguments):
        """Runs the program with this server's configuration until it ends."""
        return subprocess.run(
            [self.program, "-c", self.config_path, *arguments], capture_output=True, text=True, timeout=90
        )

    def running(self):
        return self.process is not None and self.process.poll() is None

    def signal(self, number):
        """SIGSTOP takes effect asynchronously, so this call waits until all threads have stopped."""
        self.process.send_signal(number)
        if number == signal.SIGSTOP and self.running():
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def kill(self):
        """kill -9, and waits for the process to end."""
        if self.running():
            self.process.kill()
        if self.process:
            self.process.wait()

    def stop(self, seconds=30):
        """SIGTERM: a clean stop. Returns the exit code."""
        if self.running():
            self.process.send_signal(signal.SIGCONT)
            self.process.terminate()
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"node {self.node_id} did not stop within {seconds} s")

    def end(self):
        """Ends a server that the test no longer needs."""
        code = self.stop(60) if CLEAN_EXIT and self.running() else 0
        self.kill()
        # A report may have ended the server earlier, while the other members kept the test going.
        if CLEAN_EXIT and (report := SANITIZER_REPORT.search(self.console())):
            raise AssertionError(f"node {self.node_id}: {report.string[report.start() :][:30000]}")
        assert code == 0, f"node {self.node_id} ended with {code}:\n{self.console()[-8000:]}"

    def console(self):
        path = self.directory / "console.txt"
        return path.read_text(errors="replace") if path.exists() else ""

    def logged_commit(self):
        """The commit index in the Raft log, which follows a commit by a tick. See docs/internals/file-formats.md."""
        segment = max(pathlib.Path(self.config["directory"], "log").glob("log-*[0-9]")).read_bytes()
        (commit,), at = struct.unpack_from("<Q", segment, 48), 72
        while at + 48 <= len(segment):
            length, kind, last_word = struct.unpack_from("<II32xQ", segment, at)
            if kind == 0:
                break
            commit = last_word if kind == 2 else commit
            at += 24 + (length + 7) // 8 * 8
        return commit

    def audit_entries(self):
        """The complete lines of the audit log. On a slow disk, a line can appear after the client has its answer."""
        lines = pathlib.Path(self.config["directory"], "audit/audit.log").read_bytes().split(b"\n")
        return [json.loads(line) for line in lines[:-1]]

    def wait_audited(self, statement="", **fields):
        """Waits for audit entries that have these fields and contain this part of a statement, and returns them."""

        def matches(entry):
            return statement in entry.get("statement", "") and fields.items() <= entry.items()

        return wait_for(lambda: list(filter(matches, self.audit_entries())), f"the audit entry {statement} {fields}")

    def write_when_auditable(self, text):
        """Runs a statement once the audit log has recovered from a disk error. Any other refusal fails the test."""

        def accepted():
            try:
                self.write(text)
            except neo4j.exceptions.Neo4jError as error:
                assert "audit log" in error.message, error
                raise
            return True

        wait_for(accepted, f"the audit log can record {text}")

    def driver(self, auth=AUTH, **keys):
        return neo4j.GraphDatabase.driver(self.bolt_uri, auth=auth, **keys)

    def query(self, text, parameters=None, access=neo4j.READ_ACCESS, **keys):
        """One autocommit statement over bolt://, as a list of dicts."""
        with (
            self.driver(connection_timeout=2.0) as driver,
            driver.session(default_access_mode=access, **keys) as session,
        ):
            return session.run(text, parameters or {}).data()

    def write(self, text, parameters=None):
        return self.query(text, parameters, access=neo4j.WRITE_ACCESS)

    def raft_nodes(self, **keys):
        return self.query("CALL db.bolt.listRaftNodes()", **keys)

    def raft_status(self, **keys):
        return json.loads(self.query("CALL db.bolt.getRaftStatus()", **keys)[0]["status"])

    def is_confirmed_leader(self, **keys):
        """Whether the server leads and has applied every acknowledged write.

        The status alone proves neither: a deposed leader may not have heard of its successor yet, and a new leader may
        still be applying its predecessor's entries. A linearizable read within the same term proves both.
        """

        def led_term():
            status = self.raft_status(**keys)
            return status["term"] if status["raftState"] == "StateLeader" else None

        if (term := led_term()) is None:
            return False
        self.query("RETURN 1", access=neo4j.WRITE_ACCESS, **keys)
        return led_term() == term

    def wait_listening(self):
        """Waits for the Bolt port. A connection proves nothing, since a starting server opens its ports for a trial."""
        wait_for(lambda: "[bolt] listening" in self.console()[self.console_before_start :], "the Bolt port is open")
        return self

    def wait_serving(self, seconds=20):
        def serving():
            if not self.running():
                raise AssertionError(
                    f"node {self.node_id} ended with {self.process.returncode}:\n{self.console()[-2000:]}"
                )
            return self.query("RETURN 1 AS one", access=neo4j.WRITE_ACCESS) == [{"one": 1}]

        wait_for(serving, f"node {self.node_id} serves", seconds)
        if self.is_new and "bolt_raft_init_peers" not in self.config:
            wait_settled([self], seconds)
        return self

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.end()
        if self.temporary:
            shutil.rmtree(self.directory, ignore_errors=True)


class Cluster:
    """Nodes 1..n on 127.0.0.2, .3, ... with the same ports."""

    def __init__(self, directory, size=3, bolt_port=None, raft_port=None, http_port=None, first_host=2, **keys):
        self.directory = pathlib.Path(directory)
        self.first_host = first_host
        self.ports = (bolt_port, raft_port, http_port) if bolt_port else free_ports("127.0.0.1", 3)
        self.keys = STEADY_KEYS | keys
        self.founders = [self.peer(i) for i in range(1, size + 1)]
        self.servers = {i: self.make(i, self.founders) for i in range(1, size + 1)}

    def host(self, node_id):
        return f"127.0.0.{self.first_host + node_id - 1}"

    def peer(self, node_id):
        bolt, raft, _ = self.ports
        return {"bolt_raft_node_id": node_id, "ip": self.host(node_id), "bolt_raft_port": raft, "bolt_port": bolt}

    def make(self, node_id, peers, name=None):
        bolt, raft, http = self.ports
        directory = self.directory / (name or f"node{node_id}")
        return Server(
            directory,
            {
                "directory": str(directory / "data"),
                "log_dir": str(directory / "log"),
                "host": self.host(node_id),
                "port": http,
                "bolt_port": bolt,
                "bolt_raft_port": raft,
                "bolt_raft_node_id": node_id,
                "bolt_raft_init_peers": peers,
                **TEST_KEYS,
                **self.keys,
            },
        )

    def add(self, node_id, peers=None):
        """Another server, configured with itself and the founders, not yet started."""
        self.servers[node_id] = self.make(node_id, peers or self.founders + [self.peer(node_id)])
        return self.servers[node_id]

    def start(self):
        for server in self.servers.values():
            server.start()
        return self

    def alive(self):
        return [s for s in self.servers.values() if s.running()]

    def leader(self, seconds=20, interval=0.02):
        """The leader, once a majority has confirmed it. Reads on that server see all writes acknowledged so far."""
        # A frozen member's kernel still accepts connections, and the driver would wait a minute for the handshake.
        impatient = {"connection_acquisition_timeout": 3.0}

        def find():
            for server in self.alive():
                try:
                    rows = server.raft_nodes(**impatient)
                except neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError, OSError:
                    continue
                for named in (self.servers[row["node_id"]] for row in rows if row["is_leader"]):
                    if named.running() and named.is_confirmed_leader(**impatient):
                        return named
            return None

        return wait_for(find, "a leader", seconds, interval)

    def depose_leader(self):
        """Pauses the leader until the others have elected a new one, which cuts off its work. Returns the new one."""
        leader, followers = self.leader(), self.followers()
        leader.signal(signal.SIGSTOP)
        try:
            wait_for(lambda: any(s.raft_status()["raftState"] == "StateLeader" for s in followers), "an election", 60)
        finally:
            leader.signal(signal.SIGCONT)
        wait_for(lambda: leader.raft_status()["lead"] not in (0, leader.node_id), "the former leader follows")
        return self.leader()

    def followers(self):
        leader = self.leader()
        return [s for s in self.alive() if s is not leader]

    def driver(self, first=None, auth=AUTH, **keys):
        """A routing driver with a resolver, as in an application; first: the server that the resolver names first."""
        addresses = [neo4j.Address(s.address) for s in sorted(self.servers.values(), key=lambda s: s is not first)]

        def resolve(address):  # the driver asks it for every address, including those of the routing table
            return addresses if address[0] == "mycluster.com" else [address]

        return neo4j.GraphDatabase.driver("neo4j://mycluster.com:9999", auth=auth, resolver=resolve, **keys)

    def wait_serving(self, seconds=30):
        def serving():
            for server in self.servers.values():
                if server.process is not None and not server.running():
                    raise AssertionError(
                        f"node {server.node_id} ended with {server.process.returncode}:\n{server.console()[-2000:]}"
                    )
            try:
                return self.leader(1, interval=0.05)
            except AssertionError:  # no leader yet
                return False

        wait_for(serving, "the cluster serves", seconds)
        return self

    def wait_applied(self, seconds=30):
        """Waits until all running members have applied everything the leader has committed by now."""
        commit = self.leader().raft_status()["commit"]
        for server in self.alive():
            wait_for(
                lambda s=server: s.raft_status()["applied"] >= commit,
                f"node {server.node_id} has applied {commit}",
                seconds,
            )
        return commit

    def __enter__(self):
        try:
            self.start().wait_serving()
            wait_settled(self.alive())
            return self
        except BaseException:
            self.__exit__()  # leave nothing behind
            raise

    def __exit__(self, *_):
        with contextlib.ExitStack() as ending:  # ends all servers, even if one of them has a report
            for server in reversed(self.servers.values()):
                if server.process is not None:
                    ending.callback(server.end)
