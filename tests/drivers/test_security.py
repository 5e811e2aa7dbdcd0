"""What Graft promises to and against its clients: docs/internals/verification.md names these tests."""

import contextlib
import http.client
import pathlib
import re
import shutil
import socket
import ssl
import subprocess

import neo4j
import pytest
import websocket
from bolt import BEGIN, Bolt, Failure
from harness import AUTH, Cluster, Server, tls_keys, wait_for
from neo4j.auth_management import ClientCertificate, ClientCertificateProviders

PATIENCE = 10


def connects(server, scheme="bolt", auth=AUTH, **keys):
    with neo4j.GraphDatabase.driver(
        f"{scheme}://127.0.0.1:{server.config['bolt_port']}", auth=auth, connection_timeout=PATIENCE, **keys
    ) as driver:
        try:
            driver.verify_connectivity()
        except neo4j.exceptions.ServiceUnavailable:
            return False
    return True


def test_required_tls_refuses_plain_logins_and_strangers_without_a_certificate(tmp_path, certificate):
    def logs_in():  # a provider gives its certificate once
        own = ClientCertificateProviders.static(
            ClientCertificate(certificate["server_cert"], certificate["server_key"])
        )
        return connects(server, "bolt+ssc", client_certificate=own)

    keys = {**certificate, "ssl_auth": "required", "client_ca": certificate["server_cert"]}
    with Server.standalone(tmp_path, **keys) as server:
        wait_for(logs_in, "a client with a certificate logs in")
        assert not connects(server, "bolt+ssc")
        assert not connects(server, "bolt")
        plain = http.client.HTTPConnection(server.host, server.config["port"], timeout=PATIENCE)
        plain.request("GET", "/")
        answer = plain.getresponse()
        assert answer.status == 403 and b"https" in answer.read()
        with pytest.raises(websocket.WebSocketBadStatusException):
            websocket.create_connection(f"ws://127.0.0.1:{server.config['bolt_port']}", timeout=PATIENCE)
        wait_for(lambda: "a plain connection was refused" in server.console(), "the warning")


@pytest.mark.parametrize("port", ["bolt_port", "port"])
@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_the_log_says_why_a_certificate_was_refused(tmp_path, certificate, port, version):
    def refused(own=None):
        context = ssl.create_default_context(cafile=certificate["server_cert"])
        context.maximum_version = version
        if own:
            context.load_cert_chain(own["server_cert"], own["server_key"])
        with socket.create_connection((server.host, server.config[port]), PATIENCE) as plain:
            address = f"{plain.getsockname()[0]}:{plain.getsockname()[1]}"
            with pytest.raises(OSError), context.wrap_socket(plain, server_hostname=server.host) as encrypted:
                encrypted.recv(1)
        return f"{address}: a client was refused for its certificate (see client_ca): "

    keys = {**certificate, "ssl_auth": "required", "client_ca": certificate["server_cert"]}
    with Server.standalone(tmp_path / "server", **keys) as server:
        wait_for(lambda: "[http] listening" in server.console(), "both ports are open")
        for line in (refused() + "it has shown none", refused(tls_keys(tmp_path)) + "self-signed certificate"):
            wait_for(lambda line=line: line in server.console(), line)
        for _ in range(30):
            refused()
        assert server.stop() == 0
        # TraceLimited in env_test checks the exact number of lines, with periods that the test ends itself.
        assert re.search(r"similar lines were left out .* a client was refused for its certificate", server.console())


def test_certificates_are_taken_anew_without_a_restart(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"
    for folder in (old, new):
        folder.mkdir()
    keys, _ = tls_keys(old), tls_keys(new)
    with Server.standalone(tmp_path / "server", **keys) as server:
        server.wait_serving()
        with (
            neo4j.GraphDatabase.driver(f"bolt+ssc://127.0.0.1:{server.config['bolt_port']}", auth=AUTH) as driver,
            driver.session() as session,
        ):
            open_before = session.begin_transaction()
            (old / "key.pem").write_text("broken")
            wait_for(lambda: "the previous certificate stays in use" in server.console(), "the broken key is reported")
            assert connects(server, "bolt+ssc")
            for name in ("key.pem", "cert.pem"):
                shutil.copy(new / name, old / name)
            wanted = ssl.PEM_cert_to_DER_cert((new / "cert.pem").read_text())
            wait_for(
                lambda: ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(server.address)) == wanted,
                "the new certificate is shown",
            )
            assert open_before.run("RETURN 1 AS one").single()["one"] == 1


def dumped_memory(pid):
    """What a core file of the process would hold: its writable memory, without the parts that it has excluded."""
    region = None
    with open(f"/proc/{pid}/smaps") as smaps, open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for line in smaps:
            if not line[0].isupper():
                bounds, rights, *_ = line.split()
                region = [int(x, 16) for x in bounds.split("-")] if rights.startswith("rw") else None
            elif line.startswith("VmFlags:") and region and "dd" not in line.split():
                memory.seek(region[0])
                try:
                    yield memory.read(region[1] - region[0])
                except OSError:
                    pass  # a device, or gone


@pytest.mark.heavy
def test_private_keys_stay_out_of_core_files(tmp_path, certificate):
    shown = subprocess.run(
        ["openssl", "rsa", "-in", certificate["server_key"], "-noout", "-text"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    secrets = [pathlib.Path(certificate["server_key"]).read_bytes().splitlines()[12]]
    for name in ("privateExponent", "prime1", "exponent1"):
        number = bytes.fromhex(
            re.search(name + r":\n((?:    .*\n)+)", shown)[1].translate({ord(c): None for c in " \n:"})
        ).lstrip(b"\0")
        secrets += [number[8:40], number[::-1][8:40]]  # big-endian as in the file, little-endian as OpenSSL calculates
    with Server.standalone(tmp_path, **certificate) as server:
        server.wait_serving()
        assert connects(server, "bolt+ssc")
        assert not [s for part in dumped_memory(server.process.pid) for s in secrets if s in part]


def test_passwords_are_hidden_and_wiped(tmp_path, certificate):
    first, second, wrong = "first secret of 31 letters here", "Sh0rt-one", "wrong secret, also a long one"
    with Server.standalone(tmp_path, **certificate, audit_log_statements=True, verbose=2) as server:
        server.wait_serving()

        def run(password, text, scheme="bolt", **parameters):
            with neo4j.GraphDatabase.driver(
                f"{scheme}://127.0.0.1:{server.config['bolt_port']}", auth=("admin", password)
            ) as driver:
                with driver.session() as session:
                    return session.run(text, parameters).data()

        run(AUTH[1], f"CALL dbms.security.changePassword('{AUTH[1]}', '{first}')")
        with pytest.raises(neo4j.exceptions.AuthError):
            run(wrong, "RETURN 1", "bolt+ssc")
        with pytest.raises(neo4j.exceptions.ClientError) as malformed:
            run(first, f"CALL dbms.security.changePassword('{first}', '{second}', )", "bolt+ssc")
        assert first not in str(malformed.value) and "******" in str(malformed.value)
        assert first not in str(run(first, f"EXPLAIN CALL dbms.security.changePassword('{first}', '{second}')"))
        run(first, "CALL dbms.security.changePassword($old, $new)", "bolt+ssc", old=first, new=second)
        assert run(second, "RETURN 1 AS one") == [{"one": 1}]

        secrets = [word.encode()[:20] for word in (first, second, wrong)]
        files = [p for p in tmp_path.rglob("*") if p.is_file()]
        assert any(p.name == "audit.log" for p in files)
        assert not [(p, s) for p in files for s in secrets if s in p.read_bytes()]
        wait_for(
            lambda: not [s for part in dumped_memory(server.process.pid) for s in secrets if s in part],
            "no password is in memory",
            10,
            0.5,
        )


def test_the_audit_log_has_logins_and_changes(tmp_path):
    with Server.standalone(tmp_path) as server:
        server.wait_serving()
        with pytest.raises(neo4j.exceptions.AuthError):
            connects(server, auth=("mallory", "x"))
        server.write("CREATE INDEX audited FOR (n:N) ON (n.x)")
        with server.driver() as driver, driver.session() as session:
            with session.begin_transaction() as tx:
                tx.run("DROP INDEX audited").consume()
                tx.rollback()
            with pytest.raises(neo4j.exceptions.ClientError, match="voter"):
                session.run("CALL db.bolt.removeRaftNode(1)").consume()
            session.run("CREATE (:N {x: 1})").consume()
        server.wait_audited("removeRaftNode")
        server.wait_audited("DROP INDEX")
        entries = server.audit_entries()
        assert (
            entries[0]["event"] == "start" and f"bolt_port={server.config['bolt_port']}" in entries[0]["configuration"]
        )
        assert any(
            e["event"] == "login"
            and e["user"] == "admin"
            and e["client"].startswith("127.0.0.1:")
            and e["result"] == "ok"
            for e in entries
        )
        assert any(
            e["event"] == "login" and e["user"] == "mallory" and e["result"] == "Neo.ClientError.Security.Unauthorized"
            for e in entries
        )
        changes = [(e["event"], e["statement"].split("(")[0], e["result"]) for e in entries if "statement" in e]
        assert len(changes) == 3
        assert changes[0] == ("schema", "CREATE INDEX audited FOR ", "ok")
        assert ("schema", "DROP INDEX audited", "rolled back") in changes
        assert any(
            c[:2] == ("members", "CALL db.bolt.removeRaftNode") and c[2].startswith("Neo.ClientError") for c in changes
        )


def test_a_change_through_a_follower_is_audited_once(tmp_path):
    with Cluster(tmp_path) as cluster:
        cluster.followers()[0].wait_serving().write("CREATE ROLE clerks")
        cluster.leader().wait_audited("CREATE ROLE clerks")
        entries = [e for server in cluster.servers.values() for e in server.audit_entries() if "statement" in e]
        assert [(e["user"], e["result"]) for e in entries] == [("admin", "ok")]


def test_the_default_password_warns_and_can_be_refused(tmp_path):
    with Server.standalone(tmp_path, host="0.0.0.0", require_password_change=True) as server:
        wait_for(lambda: connects(server), "the default password logs in")
        wait_for(lambda: "has the default password, which is publicly known" in server.console(), "the start warns")
        with (
            neo4j.GraphDatabase.driver(f"bolt://127.0.0.1:{server.config['bolt_port']}", auth=AUTH) as driver,
            driver.session() as session,
        ):
            for statement in ("RETURN 1", "CREATE (n)"):
                with pytest.raises(neo4j.exceptions.Neo4jError) as refused:
                    session.run(statement).consume()
                assert refused.value.code == "Neo.ClientError.Security.CredentialsExpired"
            session.run("CALL dbms.security.changePassword($old, 'a new one')", old=AUTH[1]).consume()
            assert session.run("RETURN 1 AS one").single()["one"] == 1


def test_a_new_password_ends_the_users_other_sessions_on_all_members(tmp_path):
    with Cluster(tmp_path) as cluster, contextlib.ExitStack() as stack:
        leader = cluster.leader()
        cluster.wait_applied()
        others = [stack.enter_context(Bolt(server.address, (5, 8), AUTH)) for server in cluster.servers.values()]
        own = stack.enter_context(Bolt(leader.address, (5, 8), AUTH))
        own.run("CALL dbms.security.changePassword($old, $new)", {"old": AUTH[1], "new": "another one"})
        wait_for(lambda: all("the login ends" in server.console() for server in cluster.alive()), "all have noticed")
        for bolt in others:
            bolt.socket.settimeout(PATIENCE)
            with pytest.raises(Failure, match="AuthorizationExpired"):
                bolt.ask(BEGIN, {})
            assert bolt.socket.recv(1) == b"", "the server closes the connection"
        assert own.run("RETURN 1")[0] == [[1]]
