"""The four official drivers with idempotency keys, behind proxies that drop answers to COMMIT while leaders die."""

import contextlib
import itertools
import select
import socket
import socketserver
import sys
import threading

import pytest
from bolt import COMMIT, framed
from harness import Cluster, free_ports, wait_for
from test_examples import run_in_example

KEYS = 60
DROP_EVERY = 6  # commits
# At these commits the leader dies too: once it has answered (True), or at once, with the commit on its way.
KILLS = {12: True, 30: False, 48: True}
# The program and its folder, the commands, and whether the driver leaves a lost answer to the program.
CLIENTS = {
    "python": (("counter.py", "."), [[sys.executable, "counter.py", str(KEYS)]], True),
    "javascript": (
        ("counter.mjs", "."),
        [["npm", "install", "--silent", "--no-audit", "--no-fund"], ["node", "counter.mjs", str(KEYS)]],
        False,
    ),
    "java": (
        ("Counter.java", "src/main/java"),
        [["mvn", "-q", "compile", "exec:java", "-Dexec.mainClass=Counter", f"-Dexec.args={KEYS}"]],
        False,
    ),
    "go": (("counter.go", "."), [["go", "run", "counter.go", str(KEYS)]], True),
}


class Faults:
    """The state that the proxies of one cluster share."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.commits = itertools.count(1)
        self.dropped, self.killed = [], []
        self.one_down = threading.Lock()

    def lose_answer(self, number, member, commit):
        if number not in KILLS:
            member.sendall(commit)
            self.dropped.append(member.recv(1 << 16))
            return
        with self.one_down:
            leader = self.cluster.leader()
            with contextlib.suppress(OSError):  # the member may be the one that died before
                member.sendall(commit)
                if KILLS[number]:
                    self.dropped.append(member.recv(1 << 16))
            leader.kill()
            self.cluster.leader()
            leader.start().wait_serving()
            self.killed.append(leader)


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        client, faults = self.request, self.server.faults
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as member:
            other = {client: member, member: client}
            for side in other:
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for side in select.select(list(other), [], [])[0]:
                    if not (data := side.recv(1 << 16)):
                        return
                    if side is client and framed(COMMIT) in data and (number := next(faults.commits)) % DROP_EVERY == 0:
                        if number in KILLS:  # the client is to meet the election
                            client.shutdown(socket.SHUT_RDWR)
                        return faults.lose_answer(number, member, data)
                    other[side].sendall(data)


class Proxy(socketserver.ThreadingTCPServer):
    """The address that a member advertises. Closing it waits for its connections, so no member starts afterwards."""

    def __init__(self, server, faults):
        super().__init__(("127.0.0.1", *free_ports("127.0.0.1", 1)), Relay)
        self.target, self.faults = server.address, faults
        server.config["advertised_bolt_address"] = self.text = f"127.0.0.1:{self.server_address[1]}"
        server.write_config()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


@pytest.mark.timeout(600)  # a fresh machine downloads the drivers first
@pytest.mark.parametrize(
    "language", [name if name == "python" else pytest.param(name, marks=pytest.mark.slow) for name in CLIENTS]
)
def test_a_counter_equals_the_number_of_keys(language, tmp_path):
    program, commands, needs_loop = CLIENTS[language]
    cluster = Cluster(tmp_path / "cluster")
    faults = Faults(cluster)
    proxies = [Proxy(server, faults) for server in cluster.servers.values()]
    with cluster:
        with proxies[0], proxies[1], proxies[2]:
            cluster.leader().write("CREATE (:Counter {value: 0})")
            lines = run_in_example(language, commands, f"neo4j://{proxies[0].text}", tmp_path, [program])

        values = dict(line.split() for line in lines if line.startswith("key-"))
        assert sorted(map(int, values.values())) == list(range(1, KEYS + 1))
        assert cluster.leader().write("MATCH (c:Counter) RETURN c.value AS value") == [{"value": KEYS}]
        assert len(faults.killed) == len(KILLS)
        assert sum(b"bookmark" in answer for answer in faults.dropped) >= 3, "answers of successful commits were lost"
        assert ("again" in lines) == needs_loop, "docs/develop/transactions.md says which drivers need a loop"
        wait_for(lambda: len({s.raft_status()["stateSums"] for s in cluster.alive()}) == 1, "equal state sums")
