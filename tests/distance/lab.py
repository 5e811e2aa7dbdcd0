"""Hosts in network namespaces of their own, links and disks that can be changed at any time, and a cluster on them.

Host 0 is the application (this process), hosts 1 to 5 are members, and host 6 watches over links that never fail.
No packet can leave these namespaces. One Lab for each process: it moves the process into the application's namespace.
"""

import base64
import contextlib
import ctypes
import fcntl
import hashlib
import http.client
import itertools
import json
import logging
import mmap
import os
import pathlib
import re
import struct
import subprocess
import tempfile
import time

from neo4j import GraphDatabase

logging.getLogger("neo4j").setLevel(logging.CRITICAL)
HERE = pathlib.Path(__file__).resolve().parent
APP, MEMBERS, WATCHER, HOSTS = 0, (1, 2, 3, 4, 5), 6, 7
AUTH, DB = ("admin", "73@TuGraph"), "default"
SERVER = os.path.abspath(os.path.join(os.environ.get("GRAFT_BIN", "build/bin"), "lgraph_server"))
NEW_NETWORK, NEW_MOUNTS, TUNSETIFF, TUN_WITHOUT_HEADER = 0x40000000, 0x20000, 0x400454CA, 0x1001
now = time.monotonic


class Link(ctypes.Structure):
    _fields_ = [
        (name, ctypes.c_double) for name in ["delay_ms", "jitter_ms", "loss", "mbit", "queue_ms", "mtu", "bytes"]
    ]


class Disk(ctypes.Structure):
    _fields_ = [("sync_ms", ctypes.c_double), ("syncs", ctypes.c_double)]


class Board(ctypes.Structure):
    _fields_ = [("links", Link * HOSTS * HOSTS), ("disks", Disk * HOSTS), ("late_ms", ctypes.c_double)]


def ip(host):
    return f"10.200.0.{100 + host}"


def wait_for(condition, seconds):
    """The first true result of `condition`, or None after that time. An error counts as 'not yet'."""
    end = now() + seconds
    while now() < end:
        with contextlib.suppress(Exception):
            if result := condition():
                return result
        time.sleep(0.1)


def program(name):
    """Compiles name.cc, once."""
    digest = hashlib.sha1((HERE / f"{name}.cc").read_bytes() + (HERE / "board.h").read_bytes()).hexdigest()[:10]
    path = f"{tempfile.gettempdir()}/distance-{name}-{digest}"
    if not os.path.exists(path):
        subprocess.run(["c++", "-std=c++23", "-O2", "-o", f"{path}.{os.getpid()}", HERE / f"{name}.cc"], check=True)
        os.rename(f"{path}.{os.getpid()}", path)
    return path


def unshare(kind):
    if ctypes.CDLL(None, use_errno=True).unshare(kind):
        raise OSError(ctypes.get_errno(), "no namespace can be made: this needs root")


class Lab:
    def __init__(self):
        self.root, self.processes, self.namespaces = tempfile.mkdtemp(prefix="distance-"), [], {}
        unshare(NEW_MOUNTS)  # the data is in memory, so that the real disk adds no time
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=3g", "lab", self.root], check=True)
        with open(f"{self.root}/board", "w+b") as file:
            file.truncate(ctypes.sizeof(Board))
            self.board = Board.from_buffer(mmap.mmap(file.fileno(), 0))
        members = [self._make_host(host) for host in MEMBERS]
        own = self._make_host(APP, WATCHER)
        devices = [own, *members, own]
        self._spawn(["nice", "-n", "-15", program("wire"), f"{self.root}/board", *devices], pass_fds=devices)

    def _make_host(self, *hosts):
        unshare(NEW_NETWORK)
        self.namespaces[hosts[0]] = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wire", TUN_WITHOUT_HEADER))
        steps = [
            "link set lo up",
            "link set wire up txqueuelen 20000",
            *(f"addr add {ip(h)}/32 dev wire" for h in hosts),
            f"route add 10.200.0.0/24 dev wire src {ip(hosts[0])} congctl {os.environ.get('TCP', 'cubic')}",
        ]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(steps), text=True, check=True)
        return device

    def _spawn(self, command, **options):
        self.processes.append(
            subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *map(str, command)],
                stdin=subprocess.DEVNULL,
                start_new_session=True,
                **options,
            )
        )
        return self.processes[-1]

    def run_on(self, host, *command):
        """From the main thread only: a process ends with the thread that has started it."""
        with open(f"{self.root}/{host}.log", "ab") as log:
            return self._spawn(
                [
                    "nsenter",
                    f"--net=/proc/{os.getpid()}/fd/{self.namespaces[host]}",
                    program("disk"),
                    f"{self.root}/board",
                    host,
                    *command,
                ],
                stdout=log,
                stderr=log,
                cwd=self.root,
            )

    def links(self, rtt, these=MEMBERS, those=MEMBERS, jitter=0, loss=0, mbit=0, queue=50, mtu=0):
        """Sets both directions. Times are in ms; `jitter` and `loss` count for each direction."""
        for a, b in itertools.product(these, those):
            for link in self.board.links[a][b], self.board.links[b][a]:
                link.delay_ms, link.jitter_ms, link.loss = rtt / 2, jitter, loss
                link.mbit, link.queue_ms, link.mtu = mbit, queue, mtu

    def drop(self, senders, receivers, share=1):
        for a, b in itertools.product(senders, receivers):
            self.board.links[a][b].loss = share

    def cut(self, host, others=(APP, *MEMBERS), share=1):
        self.drop([host], others, share)
        self.drop(others, [host], share)

    def disks(self, sync_ms, hosts=MEMBERS):
        for host in hosts:
            self.board.disks[host].sync_ms = sync_ms

    def sent(self, senders=MEMBERS, receivers=MEMBERS):
        return sum(self.board.links[a][b].bytes for a in senders for b in receivers)

    def log(self, host):
        return pathlib.Path(f"{self.root}/{host}.log").read_text(errors="replace")

    def close(self):
        for process in reversed(self.processes):
            process.kill()
            process.wait()
        subprocess.run(["umount", "-l", self.root], check=True)
        os.rmdir(self.root)


class Http:
    """One connection that is kept open."""

    def __init__(self, host, port, source=APP, timeout=15, headers=None):
        self.connection = http.client.HTTPConnection(ip(host), port, timeout, (ip(source), 0))
        self.headers = {"Content-Type": "application/json"} | (headers or {})

    def __call__(self, path, body=None):
        try:
            self.connection.request(
                *(("GET", path, None) if body is None else ("POST", path, json.dumps(body))), self.headers
            )
            answer = self.connection.getresponse()
            text = answer.read().decode()
        except Exception:
            self.connection.close()
            raise
        if answer.status >= 300:
            raise OSError(f"{answer.status} {text[:200]}")
        return text


class Cluster:
    """Members with default settings."""

    def __init__(self, lab):
        self.lab, self.ids, self.process = lab, [], {}

    def found(self, size=3):
        self.ids = list(MEMBERS[:size])
        for host in self.ids:
            self.start(host)
        assert wait_for(lambda: all(map(self.is_ready, self.ids)), 40), "the cluster does not form"

    def lead(self, host):
        assert wait_for(lambda: self.leader() == host or self.transfer(host), 20), f"member {host} does not take over"

    def running(self):
        return [host for host in self.ids if self.process[host].poll() is None]

    def term(self):
        return max(self.state(host)[0] for host in self.running())

    def leader(self):
        states = [(*self.state(host), host) for host in self.running()]
        return max(((term, host) for term, leads, host in states if leads), default=(0, None))[1]

    def kill(self, host):
        self.process[host].kill()
        self.process[host].wait()

    def stop(self, host):
        self.process[host].terminate()
        self.process[host].wait(30)


class Graft(Cluster):
    def __init__(self, lab):
        super().__init__(lab)
        self.settings = {host: json.loads(os.environ.get("SETTINGS", "{}")) for host in MEMBERS}

    def start(self, host):
        peers = [{"bolt_raft_node_id": i, "ip": ip(i), "bolt_raft_port": 9093, "bolt_port": 7687} for i in self.ids]
        file = pathlib.Path(f"{self.lab.root}/{host}.json")
        file.write_text(
            json.dumps(
                {
                    "directory": f"{self.lab.root}/{host}",
                    "host": ip(host),
                    "bolt_raft_node_id": host,
                    "bolt_raft_init_peers": peers,
                }
                | self.settings[host]
            )
        )
        self.process[host] = self.lab.run_on(host, SERVER, "-c", file)

    def is_ready(self, host):
        return Http(host, 7070, WATCHER)("/health/ready")

    def metrics(self, host):
        return {
            k: float(v) for k, v in re.findall(r"^(\w\S*) (\S+)$", Http(host, 7070, WATCHER)("/metrics"), re.MULTILINE)
        }

    def state(self, host):
        metrics = self.metrics(host)
        return int(metrics["graft_raft_term"]), bool(metrics["graft_raft_is_leader"])

    def transfer(self, host):
        self.http(self.leader(), WATCHER)(f"CALL db.bolt.transferRaftLeader({host})")

    def http(self, host, source=APP, timeout=15):
        """A function that runs a statement over HTTP and returns its rows."""
        login = "Basic " + base64.b64encode(":".join(AUTH).encode()).decode()
        ask = Http(host, 7070, source, timeout, {"Authorization": login})
        return lambda text, **more: json.loads(ask(f"/db/{DB}/query/v2", {"statement": text} | more))["data"]["values"]

    def bolt(self, host, **settings):
        return GraphDatabase.driver(f"bolt://{ip(host)}:7687", auth=AUTH, **settings)

    def routed(self, context="", **settings):
        """The official driver with its defaults, and a name that stands for all members."""
        resolve = lambda address: [(ip(i), 7687) for i in self.ids] if address[0] == "cluster" else [address]
        return GraphDatabase.driver(f"neo4j://cluster:7687{context}", auth=AUTH, resolver=resolve, **settings)

    def writer(self, host, timeout=15):
        ask = self.http(host, timeout=timeout)
        return lambda value="v": ask("CREATE (:W {v: $v})", parameters={"v": value})

    def reader(self, host, timeout=15):
        """Linearizable."""
        ask = self.http(host, timeout=timeout)
        return lambda: ask("MATCH (n:Hot) RETURN n.v")


class Etcd(Cluster):
    keys = itertools.count()

    def start(self, host):
        clients, peer = f"http://{ip(host)}:2379", lambda i: f"http://{ip(i)}:2380"
        self.process[host] = self.lab.run_on(
            host,
            "etcd",
            "--name",
            f"e{host}",
            "--data-dir",
            f"{self.lab.root}/{host}",
            "--listen-client-urls",
            clients,
            "--advertise-client-urls",
            clients,
            "--listen-peer-urls",
            peer(host),
            "--initial-advertise-peer-urls",
            peer(host),
            "--initial-cluster",
            ",".join(f"e{i}={peer(i)}" for i in self.ids),
            "--pre-vote",
        )  # the default from 3.5 on

    def is_ready(self, host):
        return Http(host, 2379, WATCHER)("/health")

    def _status(self, host):
        return json.loads(Http(host, 2379, WATCHER)("/v3/maintenance/status", {}))

    def state(self, host):
        status = self._status(host)
        return int(status["raftTerm"]), status.get("leader") == status["header"]["member_id"]

    def transfer(self, host):
        Http(self.leader(), 2379, WATCHER)(
            "/v3/maintenance/transfer-leadership", {"targetID": self._status(host)["header"]["member_id"]}
        )

    def writer(self, host, timeout=15):
        ask, coded = Http(host, 2379, timeout=timeout), lambda text: base64.b64encode(str(text).encode()).decode()
        return lambda value="v": ask("/v3/kv/put", {"key": coded(next(self.keys)), "value": coded(value)})

    def reader(self, host, timeout=15):
        ask = Http(host, 2379, timeout=timeout)
        return lambda: ask("/v3/kv/range", {"key": "aG90"})
