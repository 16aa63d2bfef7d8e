"""A real S3 server, SeaweedFS, on free loopback ports."""

import json
import shutil
import subprocess
import tempfile
from contextlib import contextmanager, suppress
from pathlib import Path

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from comity._api.gateway.shared_storage import BucketSettings
from comity._nodes.setup.provisioning.rehearsal_network import free_ports
from tests.support.paths import ROOT
from tests.support.waiting import wait_until

INSTALLED = ROOT / "build" / "seaweedfs" / "bin"
ACCESS_KEY, SECRET_KEY = "gateways", "a secret of the tests"
PLAIN, VERSIONED = "plain", "versioned"
STORAGE = """
[attachments.database]
address = "{0.database}"
schema = "{0.schema}"

[attachments.bucket]
endpoint = "{0.bucket.endpoint}"
name = "{0.bucket.name}"
prefix = "{0.bucket.prefix}"
access_key = "{0.bucket.access_key}"
secret_key_file = "bucket.secret"
"""


def configure_sharing(config, shared):
    """Add shared storage to a gateway.toml."""
    config.write_text(config.read_text() + STORAGE.format(shared))
    secret = config.with_name("bucket.secret")
    secret.touch(0o600)
    secret.write_text(shared.bucket.secret_key)


class Seaweed:
    def __init__(self, program, folder):
        self._folder, self._process = folder, None
        identity = {
            "name": "gateways",
            "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
            "actions": ["Admin", "Read", "List", "Write"],
        }
        (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        names = [f"{part}.port{grpc}" for part in ("master", "volume", "filer", "s3") for grpc in ("", ".grpc")]
        ports = dict(zip(names, free_ports(None, "127.0.0.1"), strict=False))  # which a restart finds free again
        options = ports | {
            "dir": folder,
            "ip": "127.0.0.1",
            "ip.bind": "127.0.0.1",
            "master.telemetry": "false",
            "master.raftHashicorp": "true",
            "master.electionTimeout": "1s",
            "master.volumeSizeLimitMB": 256,
            "volume.max": 100,
            "volume.minFreeSpace": 0,
            "filer.localSocket": folder / "filer.sock",
            "s3": "true",
            "s3.config": folder / "s3.json",
            "s3.localSocket": folder / "s3.sock",
            "s3.port.iceberg": 0,
        }
        self._command = [
            program,
            f"-logdir={folder}",
            "server",
            *(f"-{name}={value}" for name, value in options.items()),
        ]
        self.endpoint = f"http://127.0.0.1:{ports['s3.port']}"
        self.client = boto3.session.Session().client(
            "s3",
            endpoint_url=self.endpoint,
            region_name="us-east-1",
            aws_access_key_id=ACCESS_KEY,
            aws_secret_access_key=SECRET_KEY,
            config=Config(retries={"total_max_attempts": 1}, request_checksum_calculation="when_required"),
        )

    def settings(self, bucket, prefix):
        return BucketSettings(self.endpoint, bucket, ACCESS_KEY, SECRET_KEY, prefix=prefix)

    def start(self):
        with (self._folder / "log").open("ab") as log:
            self._process = subprocess.Popen(self._command, cwd=self._folder, stdout=log, stderr=log)
        wait_until(self._takes_files, "SeaweedFS")

    def _takes_files(self):
        assert self._process.poll() is None, (self._folder / "log").read_text()[-3000:]
        with suppress(BotoCoreError, ClientError):
            present = {each["Name"] for each in self.client.list_buckets()["Buckets"]}
            for bucket in {PLAIN, VERSIONED} - present:
                self.client.create_bucket(Bucket=bucket)
            self.client.put_bucket_versioning(Bucket=VERSIONED, VersioningConfiguration={"Status": "Enabled"})
            return all(
                self.client.put_object(Bucket=each, Key="ready", Body=bytes(8192)) for each in (PLAIN, VERSIONED)
            )
        return False

    def kill(self):
        self._process.kill()
        self._process.wait()

    def versions(self, bucket, prefix, *, with_journals=False):
        listed = self.client.list_object_versions(Bucket=bucket, Prefix=prefix)
        keys = (each["Key"] for name in ("Versions", "DeleteMarkers") for each in listed.get(name, ()))
        return [key for key in keys if with_journals or "/journal/" not in key]


@contextmanager
def running_seaweed():
    program = shutil.which("weed") or shutil.which("weed", path=INSTALLED)
    if program is None:
        pytest.skip("SeaweedFS is not installed")
    with tempfile.TemporaryDirectory() as folder:
        server = Seaweed(program, Path(folder))
        try:
            server.start()
            yield server
        finally:
            server.kill()
