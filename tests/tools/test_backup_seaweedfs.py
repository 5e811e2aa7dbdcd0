"""Backups in a real S3 server. `scripts/setup --tests` installs SeaweedFS; GRAFT_WEED names another copy of it."""

import json
import os
import subprocess

import boto3
import botocore.config
import botocore.exceptions
import pytest
from backups import commit, content, create, fill, listed, restored, tool
from harness import Server, free_ports, wait_for
from postgres import CACHE

pytestmark = pytest.mark.slow

WEED = os.environ.get("GRAFT_WEED", CACHE / "graft/seaweedfs-4.18/bin/weed")
ACCESS_KEY, SECRET_KEY = "graft", "not/a+secret"
PORT_OPTIONS = [f"{part}.port{kind}" for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")]


def has_made_bucket():
    try:
        return boto3.client("s3", config=botocore.config.Config(retries={"max_attempts": 0})).create_bucket(
            Bucket="backups"
        )
    except botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError:
        return False


@pytest.fixture
def bucket(tmp_path, monkeypatch):
    if not os.path.exists(WEED):
        pytest.skip("SeaweedFS is missing: run scripts/setup --tests")
    ports = dict(zip(PORT_OPTIONS, free_ports("127.0.0.1", len(PORT_OPTIONS)), strict=True))
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    folder = tmp_path / "seaweedfs"
    folder.mkdir()
    identity = {
        "name": "graft",
        "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
        "actions": ["Admin"],
    }
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    options = ports | {
        "dir": ".",
        "ip": "127.0.0.1",
        "ip.bind": "127.0.0.1",
        "master.telemetry": "false",
        "master.volumeSizeLimitMB": 64,
        "volume.max": 32,
        "volume.minFreeSpace": "100MiB",
        "filer.localSocket": "filer.sock",
        "s3.localSocket": "s3.sock",
        "s3.config": "s3.json",
        "s3.port.iceberg": 0,
    }
    command = [WEED, "server", "-s3", *(f"-{name}={value}" for name, value in options.items())]
    with (
        (folder / "console.txt").open("wb") as console,
        subprocess.Popen(command, cwd=folder, stdout=console, stderr=console) as weed,
    ):
        try:
            for name, value in {
                "AWS_ENDPOINT_URL": f"http://127.0.0.1:{ports['s3.port']}",
                "AWS_ACCESS_KEY_ID": ACCESS_KEY,
                "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
                "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_SHARED_CREDENTIALS_FILE": str(folder / "credentials"),
                "AWS_CONFIG_FILE": str(folder / "config"),
                "AWS_EC2_METADATA_DISABLED": "true",  # for boto3
                "no_proxy": "*",
            }.items():
                monkeypatch.setenv(name, value)
            wait_for(has_made_bucket, "SeaweedFS serves", 120, 0.5)
            yield "s3://backups"
        finally:
            weed.kill()


def test_backups_are_scheduled_pruned_verified_and_restored(bucket, tmp_path):
    repository = bucket + "/some/prefix"
    with Server.standalone(tmp_path / "server", backup_to=repository, backup_keep=0) as server:
        wait_for(lambda: "backed up" in server.console(), "the scheduled backup", 120)
        fill(server, 80000)
        for _ in range(3):
            bookmark, earlier = commit(server, "CREATE (:person {id: 0})"), content(server)
            server.write("CREATE (:person {id: 1})")
            create(server, repository, "--archive", "--keep", 3)
        assert [backup["nodes"] for backup in listed(repository)] == [160002, 160004, 160006]
        tool("verify", repository)
        assert restored(repository) == content(server)
        assert restored(repository, "--at", bookmark) == earlier

        (tmp_path / "key").write_text("a long passphrase for this test")
        key = ("--key-file", tmp_path / "key")
        tool("key", "add", bucket + "/encrypted", "--new-key-file", tmp_path / "key")
        create(server, bucket + "/encrypted", *key)
        assert restored(bucket + "/encrypted", *key) == content(server)
    refused = tool("list", repository, environment={"AWS_SECRET_ACCESS_KEY": "wrong"}, fails=True)
    assert "SignatureDoesNotMatch" in refused.stderr
