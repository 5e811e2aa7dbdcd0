"""The Raft port speaks to members only. The attacker here knows the protocol (docs/internals/file-formats.md), the
cluster id, all ids and addresses, and has a key of its own or a removed member's."""

import contextlib
import pathlib
import re
import socket
import ssl
import struct
import subprocess

import pytest
import xxhash
from harness import wait_for

HELLO, WELCOME, REFUSAL, RAFT, CALL, ANSWER, SNAPSHOT_REQUEST = 1, 2, 3, 4, 7, 8, 9
FOR_RAFT, FOR_CALL, FOR_SNAPSHOT, FOR_URGENT, FOR_CLIENT = 1, 2, 3, 4, 5
BOLT_5_4 = bytes.fromhex("6060B01700000405") + bytes(12)
PROBE, REGISTER, REMOVE, HEAL, ROOM, REINSTATE = 1, 2, 3, 4, 5, 6
FORMAT = 255  # so that no stranger is refused merely for being too old


def text(value):
    value = value.encode() if isinstance(value, str) else value
    assert len(value) < 128
    return bytes([len(value)]) + value


def frame(kind, body):
    head = struct.pack("<IBBH", len(body), kind, 1, 0)
    return head + struct.pack("<Q", xxhash.xxh3_64_intdigest(body, seed=xxhash.xxh3_64_intdigest(head))) + body


def record(node_id):
    return bytes([1, node_id]) + text("127.0.0.1") + struct.pack("<HHB", 7687, 9093, 0) + text("f" * 32)


def hello(purpose, sender, to, cluster_id=""):
    return frame(
        HELLO,
        bytes([purpose])
        + text(cluster_id)
        + text(record(sender))
        + struct.pack("<QQQBB", to, 7, 1, FORMAT, 0)
        + text("")
        + (text("10.0.0.7:1") if purpose == FOR_CLIENT else b"")
        + text("")  # the text libraries
        + text(""),  # the advertised address
    )


def raft_message(kind, sender, to, term):
    """Of the raft crate: kind, to, from, term as protobuf's varints; the term has to make members step down."""
    message = bytes([0x08, kind, 0x10, to, 0x18, sender, 0x20, term])
    return frame(RAFT, struct.pack("<Q", 0) + b"\x01" + text(message))


def make_key(directory, key=None):
    """A certificate for a key, which is made if need be."""
    new = key is None
    key, certificate = key or directory / "stranger.pem", directory / "certificate.pem"
    made = ["-newkey", "ed25519", "-nodes", "-keyout", key] if new else ["-new", "-key", key]
    subprocess.run(
        ["openssl", "req", "-x509", *made, "-out", certificate, "-days", "2", "-subj", "/CN=x"],
        check=True,
        capture_output=True,
    )
    return certificate, key


def connect(server, keys=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if keys:
        context.load_cert_chain(*keys)
    raw = socket.create_connection((server.host, server.config["bolt_raft_port"]), timeout=10)
    return context.wrap_socket(raw)


def received(sock, *frames):
    """What comes until the connection ends."""
    got = b""
    with contextlib.suppress(OSError):
        for sent in frames:
            sock.sendall(sent)
        while piece := sock.recv(1 << 16):
            got += piece
            if got[4:5] == bytes([ANSWER]) or len(got) > 1 << 20:
                break
    sock.close()
    return got


def identity(server):
    return (pathlib.Path(server.config["directory"]) / "identity").read_text()


def cluster_id(server):
    return re.search("cluster (.*)", identity(server))[1]


def incarnation(server):
    return re.search("incarnation (.*)", identity(server))[1]


def state(cluster):
    leader = cluster.leader()
    return leader.node_id, leader.raft_status()["term"], len(leader.raft_nodes())


def memory_mb(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) >> 10


@pytest.fixture
def stranger(tmp_path):
    return make_key(tmp_path)


def attack(cluster, keys, ids):
    """Speaks as every id for every purpose. What a member says must not name the cluster or another member."""
    secret = cluster_id(cluster.leader())
    everything = b""
    for server in cluster.alive():
        said, to = b"", server.node_id
        for sender in ids:
            for purpose in FOR_RAFT, FOR_URGENT:
                said += received(
                    connect(server, keys),
                    hello(purpose, sender, to, secret),
                    *[raft_message(kind, sender, to, 100) for kind in (3, 5, 8, 17)],
                )
            said += received(
                connect(server, keys),
                hello(FOR_SNAPSHOT, sender, to, secret),
                frame(SNAPSHOT_REQUEST, struct.pack("<Q", 1) + text("")),
            )
            bolt = received(connect(server, keys), hello(FOR_CLIENT, sender, to, secret), BOLT_5_4)
            assert not bolt.endswith(b"\0\0\x04\x05")
            said += bolt
            for call, request in (
                (PROBE, b""),
                (REGISTER, b""),
                (REMOVE, bytes([to, 1])),
                (HEAL, b""),
                (ROOM, b"\x01" + text("full")),
                (REINSTATE, text(record(sender)) + struct.pack("<QB", 5, 1)),
            ):
                said += received(
                    connect(server, keys), hello(FOR_CALL, sender, to), frame(CALL, bytes([call]) + request)
                )
        others = [incarnation(s) for s in cluster.servers.values() if s is not server]
        assert not [text for text in (secret, *others) if text.encode() in said]
        assert len(said) < 50_000
        everything += said
    return everything


def test_a_strangers_key_opens_nothing(cluster, stranger):
    before = state(cluster)
    attack(cluster, stranger, ids=(1, 2, 3, 9))
    assert state(cluster) == before
    leader = cluster.leader()
    asked = hello(FOR_CALL, 2, leader.node_id), frame(CALL, bytes([PROBE]))
    with socket.create_connection((leader.host, leader.config["bolt_raft_port"]), timeout=10) as plain:
        assert len(received(plain, *asked)) < 20  # at most TLS's alert
    assert received(connect(leader), *asked) == b""  # no key at all
    assert leader.console().count("is refused") < 20


def test_a_removed_members_key_opens_nothing(cluster, tmp_path):
    gone = cluster.followers()[0]
    cluster.leader().write(f"CALL db.bolt.removeRaftNode({gone.node_id})")
    wait_for(lambda: len(cluster.leader().raft_nodes()) == 2, "it is removed")
    gone.kill()
    cluster.wait_applied()
    keys = make_key(tmp_path, next(pathlib.Path(gone.config["directory"]).glob("key-*.pem")))
    before = state(cluster)
    said = attack(cluster, keys, ids=(1, 2, 3))
    assert state(cluster) == before
    assert b"was removed" in said


def test_only_the_node_at_the_given_address_may_register(cluster, stranger):
    new = cluster.add(4)
    leader = cluster.leader()
    leader.write(
        "CALL db.bolt.addRaftNode(4, '{}', {}, {})".format(
            new.host, new.config["bolt_port"], new.config["bolt_raft_port"]
        )
    )
    answer = received(connect(leader, stranger), hello(FOR_CALL, 4, leader.node_id), frame(CALL, bytes([REGISTER])))
    assert b"has to be added first" in answer, answer
    new.start()
    wait_for(lambda: cluster.leader().raft_status()["progress"].get("4", {}).get("voter"), "the true one votes", 60)


def test_a_cluster_from_before_there_were_keys_gets_them(cluster):
    cluster.leader().write("CREATE (:X)")
    for server in cluster.servers.values():
        server.stop()
        data = pathlib.Path(server.config["directory"])
        lines = identity(server).replace("graft identity 2", "graft identity 1").partition("checksum ")[0]
        (data / "identity").write_text(f"{lines}checksum {xxhash.xxh3_64_hexdigest(lines.encode())}\n")
        next(data.glob("key-*.pem")).unlink()
    cluster.start().wait_serving()
    wait_for(
        lambda: any("all members have keys now" in s.console() for s in cluster.servers.values()),
        "the keys are recorded",
    )
    for server in cluster.servers.values():
        server.stop()
    cluster.start().wait_serving()
    assert cluster.leader().query("MATCH (x:X) RETURN count(x) AS n") == [{"n": 1}]


def test_silent_connections_block_nobody(cluster, stranger):
    before = memory_mb(cluster.leader())
    silent = []

    def besiege():
        for server in cluster.alive():
            for i in range(90):
                with contextlib.suppress(OSError):
                    if i % 3 == 0:
                        silent.append(connect(server, stranger))
                        continue
                    silent.append(socket.create_connection((server.host, server.config["bolt_raft_port"]), timeout=10))
                    if i % 3 == 1:
                        silent[-1].sendall(b"\x16\x03\x01\x02\x00\x01")  # the beginning of a handshake

    besiege()
    old = cluster.leader()
    old.kill()
    besiege()
    assert wait_for(lambda: cluster.leader().write("CREATE (x:X) RETURN 1 AS one"), "another leads and writes", 10)
    old.start()
    besiege()
    wait_for(lambda: old.query("MATCH (x:X) RETURN count(x) AS n") == [{"n": 1}], "the old leader is back", 20)
    assert memory_mb(cluster.leader()) < before + 60
    for sock in silent:
        sock.close()
