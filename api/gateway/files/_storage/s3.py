"""A `BlobStore` in an S3 bucket, with the names that files have in a folder."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from botocore.parsers import ResponseParserError
from urllib3.exceptions import HTTPError

from comity.api.gateway._shared_storage import BucketSettings
from comity.api.gateway.files._storage.breaker import CircuitBreaker
from comity.api.gateway.files._storage.folder import DAMAGED
from comity.api.gateway.files._storage.interfaces import BUCKET, BlobPart, Database, hash_in
from comity.api.gateway.files._storage.settings import BUCKET_PAIRED, IDENTITY, get_setting, set_default

IDENTITY_OBJECT = "comity-identity"
_CONFIG = Config(
    # With AWS_DEFAULTS_MODE=auto in the environment, the client would ask the instance metadata service.
    defaults_mode="legacy",
    connect_timeout=3,
    read_timeout=15,
    retries={"mode": "standard", "total_max_attempts": 2},
    s3={"addressing_style": "path", "payload_signing_enabled": True},
    # Not every store knows the newer checksums. The signature covers the body, and readers verify the hash.
    request_checksum_calculation="when_required",
    response_checksum_validation="when_required",
    # A proxy that the environment names for other traffic must not see the files.
    proxies={},
)


def _code(error: ClientError) -> str:
    return str(error.response.get("Error", {}).get("Code"))


class S3BlobStore:
    """Refuses a bucket that is not paired with `database`: its index would take every file for lost, or a new
    database would let held files expire.
    """

    def __init__(self, settings: BucketSettings, database: Database) -> None:
        self._bucket, self._prefix = settings.name, settings.prefix
        self._database = database
        self._breaker = CircuitBreaker(BUCKET)
        self._is_paired = False
        # With explicit keys, the client does not look for credentials elsewhere.
        self._client: Any = boto3.session.Session().client(
            "s3",
            endpoint_url=settings.endpoint,
            region_name=settings.region,
            aws_access_key_id=settings.access_key,
            aws_secret_access_key=settings.secret_key,
            verify=True if settings.ca_certificate is None else str(settings.ca_certificate),
            config=_CONFIG,
        )

    def close(self) -> None:
        self._client.close()

    def _key(self, sha256: bytes) -> str:
        return f"{self._prefix}{sha256[:1].hex()}/{sha256.hex()}"

    def _quarantine_key(self, name: str) -> str:
        return f"{self._prefix}{DAMAGED}/{name}"

    @contextmanager
    def _requests(self, *, paired: bool = True) -> Iterator[None]:
        with self._breaker.attempt():
            try:
                if paired and not self._is_paired:
                    self._pair()
                yield
            except ClientError as error:  # it may concern one object, so the others are still served
                self._breaker.close()
                raise self._breaker.report(str(error)) from error
            except (BotoCoreError, ResponseParserError, HTTPError) as error:
                raise self._breaker.trip(type(error).__name__) from error  # the text has the object's address
            self._breaker.reset()

    def _pair(self) -> None:
        key = self._prefix + IDENTITY_OBJECT
        with self._database.transaction(BUCKET_PAIRED) as db:
            identity, found = str(get_setting(db, IDENTITY)).encode(), self._get(key, 0, 64)
            if found is None and get_setting(db, BUCKET_PAIRED) is None:
                self._client.put_object(Bucket=self._bucket, Key=key, Body=identity)
            elif found is None:
                raise self._breaker.trip(f"it lacks {key}, so it is not the bucket of this database, or was emptied")
            elif found.data != identity:
                raise self._breaker.trip("it belongs to another database: name that one, or restore it")
            set_default(db, BUCKET_PAIRED, "yes")
        self._is_paired = True

    def check(self) -> None:
        self._is_paired = False
        with self._requests():
            pass

    def free_bytes(self) -> int | None:
        return None

    def write(self, sha256: bytes, raw: bytes) -> None:
        with self._requests():
            self._client.put_object(Bucket=self._bucket, Key=self._key(sha256), Body=raw)

    def read(self, sha256: bytes, offset: int, length: int) -> BlobPart | None:
        with self._requests():
            return self._get(self._key(sha256), offset, length)

    def _get(self, key: str, offset: int, length: int) -> BlobPart | None:
        try:
            found = self._client.get_object(Bucket=self._bucket, Key=key, Range=f"bytes={offset}-{offset + length - 1}")
        except ClientError as error:
            if _code(error) == "NoSuchKey":
                return None
            if _code(error) == "InvalidRange":  # the object ends before the offset
                return BlobPart(b"", self._client.head_object(Bucket=self._bucket, Key=key)["ContentLength"])
            raise
        with found["Body"]:
            total_bytes = str(found.get("ContentRange", "")).rpartition("/")[2]
            if found["ContentLength"] > length or (offset and not total_bytes.isdigit()):
                raise self._breaker.report("it ignored the range of a request")
            # Reading it whole makes the client check the length, so a broken connection is not taken for damage.
            data = found["Body"].read()
        return BlobPart(data, int(total_bytes) if total_bytes.isdigit() else len(data))

    def purge(self, sha256: bytes) -> None:
        with self._requests():
            self._delete_versions(self._quarantine_key(sha256.hex()))
            self._delete_versions(self._key(sha256))

    def _delete_versions(self, key: str) -> None:
        """Delete an object with its history. A plain deletion would only hide it in a versioned bucket."""
        versions = self._versions(key)
        if versions is None:
            self._client.delete_object(Bucket=self._bucket, Key=key)
        for version in versions or ():
            self._client.delete_object(Bucket=self._bucket, Key=key, VersionId=version)
        if versions and self._versions(key):
            raise self._breaker.report("a deleted object still has versions")

    def _versions(self, key: str) -> list[str] | None:
        """Return the ids of an object's versions and delete markers; None if the store has no versioning."""
        try:
            pages = list(self._client.get_paginator("list_object_versions").paginate(Bucket=self._bucket, Prefix=key))
        except ClientError as error:
            if _code(error) == "NotImplemented":
                return None
            raise
        listed = (each for page in pages for name in ("Versions", "DeleteMarkers") for each in page.get(name, ()))
        return [each["VersionId"] for each in listed if each["Key"] == key]

    def has_trace(self, sha256: bytes) -> bool:
        """Return whether any version of a blob is left."""
        with self._requests():
            keys = (self._key(sha256), self._quarantine_key(sha256.hex()))
            return any(self._versions(key) or self._get(key, 0, 1) for key in keys)

    def _objects(self, folder: str) -> dict[str, float]:
        prefix = f"{self._prefix}{folder}/"
        with self._requests():
            pages = self._client.get_paginator("list_objects_v2").paginate(Bucket=self._bucket, Prefix=prefix)
            listed = (each for page in pages for each in page.get("Contents", ()))
            return {each["Key"].removeprefix(prefix): each["LastModified"].timestamp() for each in listed}

    def hashes(self, first_byte: int) -> Iterator[bytes]:
        prefix = f"{first_byte:02x}"
        return filter(None, (hash_in(name) for name in self._objects(prefix) if name[:2] == prefix))

    def quarantine(self, sha256: bytes) -> None:
        with self._requests():
            source = {"Bucket": self._bucket, "Key": self._key(sha256)}
            self._client.copy_object(Bucket=self._bucket, Key=self._quarantine_key(sha256.hex()), CopySource=source)
            # Earlier versions stay: one of them may be intact.
            self._client.delete_object(**source)

    def is_quarantined(self, sha256: bytes) -> bool:
        with self._requests():
            return self._get(self._quarantine_key(sha256.hex()), 0, 1) is not None

    def quarantined(self) -> dict[str, float]:
        return self._objects(DAMAGED)

    def remove_quarantined(self, name: str) -> None:
        with self._requests():
            self._delete_versions(self._quarantine_key(name))

    # ---- for the operator's commands

    def identity(self) -> str | None:
        """Return the identity of the database that the bucket is paired with, whichever that is."""
        with self._requests(paired=False):
            found = self._get(self._prefix + IDENTITY_OBJECT, 0, 64)
        return None if found is None else found.data.decode(errors="replace")

    def set_identity(self, identity: str) -> None:
        with self._requests(paired=False):
            self._client.put_object(Bucket=self._bucket, Key=self._prefix + IDENTITY_OBJECT, Body=identity.encode())

    def probe(self) -> None:
        """Write an object twice, read it and erase it. Raises StorageUnavailable if that fails or leaves a version."""
        key = f"{self._prefix}probe/{secrets.token_hex(16)}"
        with self._requests():
            for body in (b"first", b"second"):
                self._client.put_object(Bucket=self._bucket, Key=key, Body=body)
            found = self._get(key, 0, 64)
            self._delete_versions(key)
            if found is None or found.data != b"second" or self._get(key, 0, 64) is not None:
                raise self._breaker.report("a read does not show the latest write or deletion")

    def hashes_with_versions(self, first_byte: int) -> set[bytes]:
        """Return the blobs of which any version exists, current or not."""
        prefix = f"{self._prefix}{first_byte:02x}/"
        with self._requests():
            try:
                pages = self._client.get_paginator("list_object_versions").paginate(Bucket=self._bucket, Prefix=prefix)
                names = (each["Key"].removeprefix(prefix) for page in pages for each in page.get("Versions", ()))
                return set(filter(None, map(hash_in, names)))
            except ClientError as error:
                if _code(error) != "NotImplemented":
                    raise
        return set(self.hashes(first_byte))
