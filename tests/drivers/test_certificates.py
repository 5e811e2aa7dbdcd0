"""Client certificates of Graft's own programs, and certificates that expire."""

import datetime
import http.client
import ipaddress
import os
import shutil
import ssl
import subprocess

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from harness import AUTH, BUILD, Server, wait_for
from test_monitoring import samples

PEM = serialization.Encoding.PEM
EXPIRY = "graft_certificate_expiry_timestamp_seconds"


class Issued:
    """A certificate for 127.0.0.1 and its key, in NAME.pem and NAME.key. begins, ends: days from now."""

    def __init__(self, folder, name, ends=365, begins=-10, issuer=None, issues=False):
        self.private = ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        now = datetime.datetime.now(datetime.UTC)
        self.certificate = (
            x509.CertificateBuilder(
                (issuer or self).name,
                self.name,
                self.private.public_key(),
                x509.random_serial_number(),
                now + datetime.timedelta(begins),
                now + datetime.timedelta(ends),
            )
            .add_extension(x509.BasicConstraints(issuer is None or issues, None), True)
            .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), False)
            .sign((issuer or self).private, hashes.SHA256())
        )
        self.file, self.key = folder / f"{name}.pem", folder / f"{name}.key"
        self.file.write_bytes(self.certificate.public_bytes(PEM))
        self.key.write_bytes(
            self.private.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        )
        self.flags = ["--client-cert", self.file, "--client-key", self.key]
        self.keys = {"ssl_auth": True, "server_cert": str(self.file), "server_key": str(self.key)}
        self.end = self.certificate.not_valid_after_utc

    def is_shown_by(self, server):
        return x509.load_pem_x509_certificate(ssl.get_server_certificate(server.address).encode()) == self.certificate


@pytest.fixture(scope="module")
def strict(tmp_path_factory):
    folder = tmp_path_factory.mktemp("strict")
    authority = Issued(folder, "authority")
    keys = {**Issued(folder, "server", issuer=authority).keys, "ssl_auth": "required", "client_ca": str(authority.file)}
    with Server.standalone(folder, **keys) as server:
        wait_for(lambda: server.command("-d", "status").returncode == 0, "the server is ready", 60, 0.1)
        server.authority = authority
        yield server


@pytest.mark.parametrize(
    "command",
    [
        ["lgraph_cli", "CREATE ()"],
        ["lgraph_import", "--online", "--nodes", "nodes.csv"],
        ["lgraph_export", "--to", "export"],
        ["lgraph_backup", "create", "--to", "backup"],
    ],
    ids=lambda command: command[0],
)
def test_programs_show_a_certificate(strict, tmp_path, command):
    def run(*flags, scheme="neo4j+s", **environment):
        uri = f"{scheme}://127.0.0.1:{strict.config['bolt_port']}"
        return subprocess.run(
            [BUILD / "bin" / command[0], *command[1:], "--uri", uri, *flags],
            env={**os.environ, "GRAFT_PASSWORD": AUTH[1], "SSL_CERT_FILE": strict.authority.file, **environment},
            cwd=tmp_path,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )

    (tmp_path / "nodes.csv").write_text("name\nAda\n")
    good, stranger = Issued(tmp_path, "good", issuer=strict.authority), Issued(tmp_path, "stranger")
    expired = Issued(tmp_path, "expired", ends=-1, issuer=strict.authority)
    for done, cause, remedy in [
        (run(), "requires a client certificate", "--client-cert"),
        (run(*stranger.flags), "refused the client certificate", "client_ca"),
        (run(*expired.flags), "has expired", "--client-cert"),
        (run("--client-cert", "none.pem"), "none.pem cannot be read", "--client-cert"),
        (run("--client-cert", good.file), "is not a PEM private key", "--client-key"),
        (run("--client-cert", good.file, "--client-key", stranger.key), "does not belong to", "--client-key"),
        (run("--client-key", good.key), "needs its certificate", "--client-cert"),
        (run(*good.flags, scheme="neo4j"), "needs TLS", "+s"),
        (run(*good.flags, SSL_CERT_FILE=stranger.file), "is not trusted", "SSL_CERT_FILE"),
    ]:
        assert done.returncode != 0 and cause in done.stderr and remedy in done.stderr, done.stderr
        assert "that the server runs" not in done.stderr
    assert "requires TLS" in run(scheme="neo4j").stderr
    done = run(*good.flags)
    assert done.returncode == 0, done.stderr
    shutil.rmtree(tmp_path / "export", ignore_errors=True)
    (tmp_path / "both.pem").write_bytes(good.key.read_bytes() + good.file.read_bytes())
    done = run(GRAFT_CLIENT_CERT="both.pem")
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    "key, days, code, words",
    [
        ("server_cert", 31, 0, None),
        ("server_cert", 10**6, 0, None),
        ("server_cert", 29, 0, "expires at"),
        ("server_cert", -1, 1, "expired at"),
        ("client_ca", 29, 0, "expires at"),
        ("client_ca", -1, 1, "expired at"),
    ],
)
def test_check_looks_30_days_ahead(tmp_path, key, days, code, words):
    issued = {name: Issued(tmp_path, name, days if name == key else 365, -365) for name in ("server_cert", "client_ca")}
    keys = {**issued["server_cert"].keys, "ssl_auth": "required", "client_ca": str(issued["client_ca"].file)}
    done = Server.standalone(tmp_path, **keys).command("--check")
    told = [line for line in (done.stdout + done.stderr).splitlines() if " expire" in line]
    assert done.returncode == code and len(told) == bool(words), done
    assert all(f"'{key}'" in line and f"{words} {issued[key].end:%FT%TZ}" in line for line in told)


@pytest.mark.parametrize("days_left", [7, 2, 1])
def test_a_certificate_for_a_week_is_announced_in_its_last_quarter(tmp_path, days_left):
    done = Server.standalone(tmp_path, **Issued(tmp_path, "server", days_left, days_left - 7).keys).command("--check")
    assert ("expires at" in done.stdout) == (days_left == 1)


def test_a_server_announces_the_expiry_and_keeps_a_valid_certificate(tmp_path):
    soon = Issued(tmp_path, "server", ends=20, begins=-365)
    with Server.standalone(tmp_path, **soon.keys) as server:
        warning = f"expires at {soon.end:%FT%TZ}"
        server.wait_serving()
        wait_for(lambda: warning in server.console(), "the warning")

        Issued(tmp_path, "server", ends=-1)
        wait_for(lambda: f"stays in use: {soon.file} expired at" in server.console(), "the refusal")
        assert soon.is_shown_by(server) and samples(server)[EXPIRY] == soon.end.timestamp()
        status = server.command("-d", "status")
        assert status.returncode == 0 and warning in status.stdout

        renewed = Issued(tmp_path, "server", begins=4 / 86400)
        wait_for(lambda: renewed.is_shown_by(server), "the new certificate")
        assert datetime.datetime.now(datetime.UTC) >= renewed.certificate.not_valid_before_utc
        wait_for(lambda: samples(server)[EXPIRY] == renewed.end.timestamp(), "the new expiry")
        assert "expire" not in server.command("-d", "status").stdout


def test_a_server_starts_with_an_expired_certificate_and_says_so(tmp_path):
    with Server.standalone(tmp_path, **Issued(tmp_path, "server", ends=-1).keys) as server:
        assert "expired at" in server.wait_serving().command("-d", "status").stdout
        wait_for(lambda: "expired at" in server.console(), "the error")


def test_an_issuing_authority_and_its_revocation_list(tmp_path):
    def admits(client, issuer):
        (tmp_path / "chain.pem").write_bytes(client.file.read_bytes() + issuer.file.read_bytes())
        context = ssl._create_unverified_context(certfile=tmp_path / "chain.pem", keyfile=client.key)
        connection = http.client.HTTPSConnection(server.host, server.config["port"], context=context, timeout=30)
        try:
            connection.request("GET", "/health/live")
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    root = Issued(tmp_path, "root")
    ours, sibling = (Issued(tmp_path, name, issuer=root, issues=True) for name in ("ours", "sibling"))
    good, revoked = (Issued(tmp_path, name, issuer=ours) for name in ("good", "revoked"))
    trusted = shutil.copy(ours.file, tmp_path / "trusted.pem")
    keys = {**Issued(tmp_path, "server").keys, "ssl_auth": "required", "client_ca": str(trusted)}
    with Server.standalone(tmp_path, **keys) as server:
        wait_for(lambda: admits(revoked, ours), "a client of the issuing authority is admitted")
        assert not admits(Issued(tmp_path, "stranger", issuer=sibling), sibling)
        past = datetime.datetime.now(datetime.UTC) - datetime.timedelta(1)
        entry = x509.RevokedCertificateBuilder(revoked.certificate.serial_number, past).build()
        overdue = x509.CertificateRevocationListBuilder(ours.name, past, past).add_revoked_certificate(entry)
        signed, authority = overdue.sign(ours.private, hashes.SHA256()), ours.file.read_bytes()
        for skipped, words in (
            (signed.public_bytes(serialization.Encoding.DER), "binary data"),
            (b"revoked: " + signed.public_bytes(PEM), "does not stand alone"),
            (signed.public_bytes(PEM).replace(b"X509 CRL", b"PKCS7"), "a block 'PKCS7'"),
            (signed.public_bytes(PEM)[1:], f"in line {len(authority.splitlines()) + 1}, an incomplete"),
            (signed.public_bytes(PEM).replace(b"-----", "—".encode()), "an incomplete"),
            (signed.public_bytes(PEM).replace(b"-----END", b"# -----END"), "an incomplete"),
            (signed.public_bytes(PEM).replace(b"\n", b"\nAAAA", 1), "a damaged PEM block"),
        ):
            trusted.write_bytes(authority + skipped)
            checked = server.command("--check")
            assert checked.returncode == 1 and words in checked.stderr + checked.stdout
        trusted.unlink()
        for make, remove, words in (
            (trusted.mkdir, trusted.rmdir, "is a directory"),
            (lambda: os.mkfifo(trusted), trusted.unlink, "is not a regular file"),
        ):
            make()
            assert words in server.command("--check").stderr
            wait_for(lambda words=words: words in server.console(), "the running server refuses the file", 60, 0.2)
            assert admits(good, ours)
            remove()
        retired = b"".join(b"# " + line for line in root.file.read_bytes().splitlines(keepends=True))
        remark = "Zurückgezogen von FRONT-END CA:\r\n".encode()
        trusted.write_bytes(retired + authority + remark + signed.public_bytes(PEM).replace(b"\n", b"\r\n"))
        wait_for(lambda: not admits(revoked, ours), "the revoked client is refused", 60, 0.2)
        assert admits(good, ours)
        wait_for(lambda: "trusted.pem: 1, revoked certificates: 1" in server.console(), "the counts in the log")
