"""Backups in S3, played by a mock that checks signatures and by moto. GRAFT_TEST_S3=URL replaces moto."""

import itertools
import os
import socket
import uuid

import boto3
import pytest
from moto.server import ThreadedMotoServer

from backups import content, create, fill, listed, metric, restored, tool
from harness import Server, free_ports, wait_for
from mock_s3 import ACCESS_KEY, BUCKET, SECRET_KEY, MockS3, Refusal
from mock_sts import ROLE, MockSts

REPOSITORY = f"s3://{BUCKET}/graft"


@pytest.fixture(autouse=True)
def s3(monkeypatch, tmp_path):
    """Every test has an endpoint on loopback, and none of this machine's settings."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    with MockS3() as mock:
        for name, value in {
            "AWS_ENDPOINT_URL": f"http://127.0.0.1:{mock.server_port}",
            "AWS_ACCESS_KEY_ID": ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
            "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "credentials"),
            "AWS_CONFIG_FILE": str(tmp_path / "config"),
            "AWS_EC2_METADATA_DISABLED": "true",  # for boto3
            "no_proxy": "*",
        }.items():
            monkeypatch.setenv(name, value)
        yield mock


@pytest.fixture(scope="module")
def source():
    with Server.standalone() as server:
        fill(server.wait_serving(), 100)
        yield server


@pytest.fixture
def bucket(monkeypatch):
    (port,) = free_ports("127.0.0.1", 1)
    monkeypatch.setenv("AWS_ENDPOINT_URL", os.environ.get("GRAFT_TEST_S3", f"http://127.0.0.1:{port}"))
    monkeypatch.setenv("MOTO_S3_DEFAULT_MAX_KEYS", "2")  # listings take several pages
    moto = ThreadedMotoServer("127.0.0.1", port, verbose=False)
    moto.start()
    name = uuid.uuid4().hex
    boto3.client("s3").create_bucket(Bucket=name)
    yield f"s3://{name}"
    moto.stop()


@pytest.mark.heavy
def test_server_and_program_share_a_repository(bucket, tmp_path):
    repository = bucket + "/some/prefix/"
    with Server.standalone(tmp_path, backup_to=repository, backup_keep=0) as server:
        server.wait_serving()
        wait_for(lambda: "backed up" in server.console(), "the scheduled backup")
        fill(server, 80000)
        for _ in range(3):
            server.write("CREATE (:person {id: 0})")
            create(server, repository, "--archive", "--keep", 3)
        assert [backup["nodes"] for backup in listed(repository)] == [160001, 160002, 160003]
        tool("verify", repository)
        assert restored(repository) == content(server)
    assert "NoSuchBucket" in tool("list", "s3://no-such-bucket", fails=True).stderr
    assert "needs credentials" in tool("list", bucket, environment={"AWS_ACCESS_KEY_ID": ""}, fails=True).stderr


def test_a_silent_endpoint_holds_up_neither_writes_nor_a_stop(tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(60)
        monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://127.0.0.1:{silent.getsockname()[1]}")
        with Server.standalone(tmp_path, backup_to="s3://bucket") as server, silent.accept()[0]:
            server.wait_serving().write("CREATE ()")
            assert server.stop() == 0


@pytest.mark.slow
@pytest.mark.waits
def test_a_silent_endpoint_is_reported(tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://127.0.0.1:{silent.getsockname()[1]}")
        with Server.standalone(tmp_path, backup_to=REPOSITORY) as server:
            wait_for(lambda: REPOSITORY + "/keys: GET" in server.console(), "a line in the trace", 60, 0.5)
            assert metric(server, "graft_backup_failures_total") > 0
            assert "backups:   failing since" in server.command("-d", "status").stdout


def test_the_mock_takes_amazons_signatures_and_ours(s3, source):
    s3.objects["other"] = b"text"
    assert boto3.client("s3").get_object(Bucket=BUCKET, Key="other")["Body"].read() == b"text"
    create(source, REPOSITORY)
    assert restored(REPOSITORY) == content(source)
    refused = tool("list", REPOSITORY, environment={"AWS_SECRET_ACCESS_KEY": "wrong"}, fails=True)
    assert "SignatureDoesNotMatch (check" in refused.stderr


def test_a_backup_fails_if_the_repository_is_emptied_meanwhile(s3, source):
    s3.before = lambda method, key: s3.objects.clear() if method == "PUT" and "/blobs/" in key else None
    assert "lost files during the backup" in create(source, REPOSITORY, fails=True).stderr
    assert listed(REPOSITORY) == []


def test_the_schedule_archives_no_log_without_its_backup(s3, tmp_path):
    with Server.standalone(tmp_path, backup_to=REPOSITORY, backup_archive=True, backup_keep=0) as server:
        server.wait_serving()
        wait_for(lambda: "backed up" in server.console(), "the scheduled backup")
        s3.objects.clear()
        server.write("CREATE ()")
        wait_for(lambda: "has lost its newest backup" in server.console(), "a failure")
        assert metric(server, "graft_backup_failures_total") > 0


def back_up_often(source):
    for _ in range(5):
        source.write("CREATE (:person {id: 0})")
        create(source, REPOSITORY, "--archive", "--keep", 9)


@pytest.mark.parametrize("paging", ["start-after continuation-token", "marker", "continuation-token"])
def test_a_listing_is_continued_in_the_way_that_the_service_knows(s3, source, paging):
    s3.paging = set(paging.split())
    back_up_often(source)
    assert any("continuation-token" in query for _, _, query in s3.requests) == (paging == "continuation-token")
    s3.objects.update({f"graft/backups/0 <notes> & more+{n}": b"" for n in range(4)})
    if "continuation-token" in paging:
        s3.deleted = {f"graft/archive/{n}" for n in ["-1", "-2", "-3", "-4"]}
    assert len(listed(REPOSITORY)) == 5
    assert "No problems in 5 backups" in tool("verify", REPOSITORY).stdout
    assert restored(REPOSITORY) == content(source)


def test_a_listing_that_is_cut_off_is_refused(s3, source, tmp_path):
    back_up_often(source)
    s3.paging, before = set(), dict(s3.objects)
    assert "cut off" in tool("restore", REPOSITORY, "--to", tmp_path / "new", fails=True).stderr
    assert "cut off" in create(source, REPOSITORY, "--keep", 9, fails=True).stderr
    assert s3.objects == before


def test_the_bucket_in_the_host_name_and_the_endpoint_for_s3_alone(s3, source):
    s3.needs_host_style = True
    assert "set AWS_S3_ADDRESSING_STYLE=virtual" in create(source, REPOSITORY, fails=True).stderr
    # libcurl resolves *.localhost by itself.
    settings = {"AWS_ENDPOINT_URL_S3": f"http://localhost:{s3.server_port}", "AWS_S3_ADDRESSING_STYLE": "virtual"}
    create(source, REPOSITORY, environment=settings)
    assert restored(REPOSITORY, environment=settings) == content(source)
    assert "folders . and .." in create(source, f"s3://{BUCKET}/./x", environment=settings, fails=True).stderr


def test_passing_failures_are_retried_and_others_are_not(s3, source):
    passing = [Refusal(400, "RequestTimeout"), Refusal(503, "SlowDown"), None, ConnectionResetError(), Refusal(429, "")]
    failures = itertools.chain(passing, itertools.repeat(None))

    def fail(method, _):
        if method == "PUT" and (failure := next(failures)):
            raise failure

    s3.before = fail
    create(source, REPOSITORY)
    tool("verify", REPOSITORY)
    for failure, attempts in (Refusal(403, "AccessDenied"), 1), (Refusal(500, "InternalError"), 3):
        failures, s3.requests = itertools.repeat(failure), []
        assert failure.args[1] in create(source, REPOSITORY, environment={"AWS_MAX_ATTEMPTS": "3"}, fails=True).stderr
        assert [method for method, _, _ in s3.requests].count("PUT") == attempts


@pytest.mark.slow
@pytest.mark.waits
def test_a_server_outlasts_throttling_says_so_and_can_be_stopped_meanwhile(s3, tmp_path):
    def throttle(*_):
        raise Refusal(503, "SlowDown")

    s3.before = throttle
    with Server.standalone(tmp_path, backup_to=REPOSITORY) as server:
        wait_for(lambda: "SlowDown; retrying" in server.console(), "a line in the trace", 60, 0.1)
        assert "SlowDown" in server.command("-d", "status").stdout
        assert metric(server, "graft_backup_failures_total") == 1
        assert server.stop() == 0
    assert "failed" not in server.console()


def test_a_broken_backup_does_not_send_its_blobs_again(s3, source):
    def refuse_the_manifest(method, key):
        if method == "PUT" and "/backups/" in key:
            raise Refusal(403, "AccessDenied")

    def blobs_sent(*options, **keys):
        s3.requests = []
        create(source, REPOSITORY, *options, **keys)
        return sum(method == "PUT" and "/blobs/" in key for method, key, _ in s3.requests)

    s3.before = refuse_the_manifest
    first = blobs_sent(fails=True)
    s3.before = lambda *_: None
    assert blobs_sent() == 0 < first
    assert restored(REPOSITORY) == content(source)
    assert blobs_sent("--full") == first


@pytest.mark.parametrize("kind", ["prune", "backup"])
def test_a_lease_that_the_server_could_not_delete_does_not_block_that_server(s3, tmp_path, kind):
    left = []

    def refuse_one_deletion(method, key):
        if method == "DELETE" and f"/leases/{kind}-" in key and not left:
            left.append(len(s3.requests))
            raise Refusal(403, "ExpiredToken")

    def manifests(method):
        return [key for used, key, _ in s3.requests[left[0] :] if used == method and "/backups/" in key]

    s3.before = refuse_one_deletion
    with Server.standalone(tmp_path, backup_to=REPOSITORY, backup_interval_s=1, backup_keep=1) as server:
        wait_for(lambda: left and manifests("PUT") and manifests("DELETE"), "a new backup replaces the old one")
        assert "another process" not in server.console()


def test_a_running_server_reads_renewed_credentials(s3, tmp_path, monkeypatch):
    def renew(token):
        (tmp_path / "credentials").write_text(
            f"[graft]\naws_access_key_id = key\naws_secret_access_key = {token}\naws_session_token = {token}\n"
        )

    monkeypatch.delenv("AWS_ACCESS_KEY_ID")
    monkeypatch.setenv("AWS_PROFILE", "graft")
    s3.keys = {"key": ("first", "first")}
    renew("first")
    with Server.standalone(tmp_path, backup_to=REPOSITORY, backup_interval_s=1) as server:
        server.wait_serving()
        wait_for(lambda: "backed up" in server.console(), "a backup")
        s3.keys = {"key": ("second/+=", "second/+=")}
        wait_for(lambda: "ExpiredToken (renew" in server.command("-d", "status").stdout, "the failure", interval=0.2)
        renew("second/+=")
        healthy = f"backups:   to {REPOSITORY}, the last at"
        wait_for(lambda: healthy in server.command("-d", "status").stdout, "the next backup", interval=0.2)


@pytest.fixture
def sts(s3, monkeypatch, tmp_path):
    """The environment of a pod whose service account has a role."""
    (tmp_path / "token").write_text("first.web+token")
    monkeypatch.delenv("AWS_ACCESS_KEY_ID")
    monkeypatch.delenv("AWS_SECRET_ACCESS_KEY")
    monkeypatch.setenv("AWS_ROLE_ARN", ROLE)
    monkeypatch.setenv("AWS_WEB_IDENTITY_TOKEN_FILE", str(tmp_path / "token"))
    with MockSts(s3) as mock:
        monkeypatch.setenv("AWS_ENDPOINT_URL_STS", f"http://127.0.0.1:{mock.server_port}")
        yield mock


def test_a_web_identity_is_exchanged_as_by_amazons_library(sts, source, tmp_path):
    create(source, REPOSITORY)
    amazons = boto3.Session().client("sts", endpoint_url=os.environ["AWS_ENDPOINT_URL_STS"])
    answer = amazons.assume_role_with_web_identity(
        RoleArn=ROLE, RoleSessionName="graft-backup", WebIdentityToken="first.web+token"
    )
    assert answer["Credentials"]["AccessKeyId"] == "ASIA2"
    assert sts.requests[0] == sts.requests[1]
    (tmp_path / "config").write_text(f"[default]\nrole_arn = {ROLE}\nweb_identity_token_file = {tmp_path}/token")
    assert restored(REPOSITORY, environment={"AWS_ROLE_ARN": "", "AWS_WEB_IDENTITY_TOKEN_FILE": ""}) == content(source)


def test_the_schedule_renews_a_role_with_the_current_token(s3, sts, tmp_path):
    sts.lifetime_s = 2
    with Server.standalone(tmp_path / "server", backup_to=REPOSITORY, backup_interval_s=1) as server:
        server.wait_serving()
        wait_for(lambda: "backed up" in server.console(), "the first backup")
        (tmp_path / "next").write_text("second\n")
        (tmp_path / "next").rename(tmp_path / "token")
        sts.failures = [(503, "ServiceUnavailable")]
        wait_for(lambda: [form["WebIdentityToken"] for form in sts.requests[-2:]] == ["second"] * 2, "renewals")
        backups = server.console().count("backed up")
        wait_for(lambda: server.console().count("backed up") > backups, "another backup")
        assert metric(server, "graft_backup_failures_total") == 0


def test_a_revoked_session_is_replaced_once(s3, sts, source):
    s3.before = lambda method, key: s3.keys.pop("ASIA1", None)
    create(source, REPOSITORY)
    assert len(sts.requests) == 2
    s3.needs_host_style = True  # refuses every request
    assert "HTTP 403" in tool("list", REPOSITORY, fails=True).stderr
    assert len(sts.requests) == 4


def test_failures_of_a_web_identity_name_their_cause(sts, tmp_path):
    def refusal(**variables):
        text = tool("list", REPOSITORY, environment=variables, fails=True).stderr
        assert "first.web" not in text
        return text

    assert "set AWS_ROLE_ARN" in refusal(AWS_ROLE_ARN="")
    assert "No such file" in refusal(AWS_WEB_IDENTITY_TOKEN_FILE=str(tmp_path / "missing"))
    sts.failures = [(400, "IDPCommunicationError"), (403, "AccessDenied"), (200, "")]
    assert "AccessDenied (check AWS_ROLE_ARN, the role's trust policy" in refusal()
    assert "does not answer like STS" in refusal()


def test_an_invalid_identity_token_is_tried_a_few_times(sts, source):
    sts.failures = [(400, "InvalidIdentityToken")] * 2
    create(source, REPOSITORY)
    sts.failures = [(400, "InvalidIdentityToken")] * 9
    assert "InvalidIdentityToken (check AWS_ROLE_ARN" in tool("list", REPOSITORY, fails=True).stderr
    assert len(sts.failures) >= 4


@pytest.fixture
def agent(sts, monkeypatch, tmp_path):
    """The environment of a pod with EKS Pod Identity, but with the agent on loopback."""
    monkeypatch.delenv("AWS_ROLE_ARN")
    monkeypatch.delenv("AWS_WEB_IDENTITY_TOKEN_FILE")
    monkeypatch.setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", f"http://127.0.0.1:{sts.server_port}/v1/credentials")
    monkeypatch.setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", str(tmp_path / "token"))
    return sts


def test_a_pod_identity_is_fetched_as_by_amazons_library_and_renewed(s3, agent, source, tmp_path):
    def revoke(method, key):
        (tmp_path / "token").write_text("second\n")
        s3.keys.pop("ASIA3", None)

    assert boto3.Session().get_credentials().access_key == "ASIA1"
    agent.failures = [(500, "")]
    s3.before = revoke
    create(source, REPOSITORY)
    assert agent.requests == ["first.web+token"] * 3 + ["second"]
    assert restored(REPOSITORY) == content(source)


def test_an_agents_refusal_is_quoted_without_the_token(agent):
    agent.failures = [(400, "The token first.web+token has expired\n")]
    assert 'HTTP 400, "The token (token) has expired" (check' in tool("list", REPOSITORY, fails=True).stderr


def test_failures_of_a_pod_identity_name_their_cause(agent, tmp_path):
    def refusal(**variables):
        text = tool("list", REPOSITORY, environment=variables, fails=True).stderr
        assert "first.web" not in text
        return text

    agent.failures = [(404, ""), (200, "")]
    assert "HTTP 404 (check the pod identity association" in refusal()
    assert "holds no credentials" in refusal()
    disguised = f"http://localhost:1@127.0.0.1:{agent.server_port}/v1/credentials"
    assert "must use https" in refusal(AWS_CONTAINER_CREDENTIALS_FULL_URI=disguised)
    assert "No such file" in refusal(AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(tmp_path / "missing"))
    (tmp_path / "token").write_text("first.web\r\nHeader: 1")
    assert "one line" in refusal()
    assert len(agent.requests) == 2
