"""A `BlobStore` in an S3 bucket, with the names that files have in a folder."""

import os
import secrets
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any, NamedTuple

import boto3
import botocore.session
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from botocore.httpsession import URLLib3Session
from botocore.parsers import ResponseParserError
from urllib3.exceptions import HTTPError

from comity._api.gateway.files.storage.breaker import CircuitBreaker
from comity._api.gateway.files.storage.database_id import database_id
from comity._api.gateway.files.storage.folder import DAMAGED, JOURNAL
from comity._api.gateway.files.storage.interfaces import BUCKET, BlobPart, Database, hash_in
from comity._api.gateway.files.storage.settings import (
    BUCKET_PAIRED,
    IDENTITY,
    RECONCILED_DATABASE,
    get_setting,
    set_default,
)
from comity._api.gateway.shared_storage import BucketSettings
from comity._api.runtime.tls import Ciphers, context_without_cas, tls_context, tls_reason

IDENTITY_OBJECT = "comity-identity"
_CONFIG = Config(
    # With AWS_DEFAULTS_MODE=auto in the environment, the client would ask the instance metadata service.
    defaults_mode="legacy",
    connect_timeout=3,
    read_timeout=15,
    retries={"mode": "standard", "total_max_attempts": 2},
    # Not every store knows the newer checksums. The signature covers the body, and readers verify the hash.
    request_checksum_calculation="when_required",
    response_checksum_validation="when_required",
)
_SESSION_LOCK = threading.Lock()


@cache
def _session() -> Any:
    """Return a session that reads no profile, whichever the environment names."""
    # Each has its name in a profile, its environment variables, its default and its conversion.
    variables: dict[str, Any] = {
        "profile": (None, None, None, None),
        "config_file": (None, None, os.devnull, None),
        "credentials_file": (None, None, os.devnull, None),
    }
    return boto3.session.Session(botocore_session=botocore.session.Session(variables))


class _Connections(URLLib3Session):  # type: ignore[misc]
    """Connects by the rules of `runtime.tls`. botocore's settings take only a file of CAs, and no context."""

    def __init__(self, settings: BucketSettings) -> None:
        has_tls = any(url.lower().startswith("https:") for url in (settings.endpoint, settings.proxy or ""))
        self._context = tls_context(settings.ca_certificate, Ciphers.COMPATIBLE) if has_tls else context_without_cas()
        super().__init__(
            # A proxy that the environment names for other traffic must not see the files.
            proxies=dict.fromkeys(("http", "https"), settings.proxy) if settings.proxy else {},
            timeout=(_CONFIG.connect_timeout, _CONFIG.read_timeout),
            socket_options=[(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)],
        )

    def _get_ssl_context(self) -> ssl.SSLContext:
        return self._context

    def _setup_proxy_ssl_context(self, proxy_url: str) -> ssl.SSLContext:
        return self._context

    def _setup_ssl_cert(self, conn: Any, url: str, verify: Any) -> None:
        """Add none of botocore's own CAs to the context."""


def _new_client(**arguments: Any) -> Any:
    """Share one session, because each parses the description of S3 anew. It is not thread-safe, but its clients are."""
    with _SESSION_LOCK:
        return _session().client("s3", **arguments)


def _config(settings: BucketSettings) -> Config:
    style: Any = settings.addressing
    return _CONFIG.merge(Config(s3={"addressing_style": style, "payload_signing_enabled": True}, proxies={}))


def _code(error: ClientError) -> str:
    return str(error.response.get("Error", {}).get("Code"))


class LifecycleRules(NamedTuple):
    """The names of the rules that delete our current objects, and of those that make them unreadable."""

    expiring: list[str]
    archiving: list[str]


def _applies(rule: dict[str, Any], prefix: str) -> bool:
    selected = rule | rule.get("Filter", {}) | rule.get("Filter", {}).get("And", {})
    start = selected.get("Prefix", "")
    is_tagged = selected.get("Tag") or selected.get("Tags")  # our objects have no tags
    folders = (IDENTITY_OBJECT, f"{JOURNAL}/", f"{DAMAGED}/", *(f"{byte:02x}/" for byte in range(256)))
    overlaps = any(start.startswith(prefix + each) or (prefix + each).startswith(start) for each in folders)
    return rule.get("Status") == "Enabled" and overlaps and not is_tagged


def _expires(rule: dict[str, Any]) -> bool:
    expiration = rule.get("Expiration", {})
    return bool(expiration.get("Days") or expiration.get("Date"))


def _archives(rule: dict[str, Any]) -> bool:
    """Return whether a rule moves objects to a class from which they must be restored before a read."""
    classes = (each.get("StorageClass", "").upper() for each in rule.get("Transitions", ()))
    return any(name == "GLACIER" or "ARCHIVE" in name for name in classes)


class S3BlobStore:
    """Refuses a bucket that is not paired with `database`: its index would take every file for lost, or a new
    database would let held files expire. Its first request pairs a new bucket. With `pairs` false, it does neither.
    """

    def __init__(self, settings: BucketSettings, database: Database, *, pairs: bool = True) -> None:
        self._bucket, self._prefix = settings.name, settings.prefix
        self._database = database
        self._breaker = CircuitBreaker(BUCKET)
        self._pairs, self._is_paired = pairs, False
        self.place = f"{settings.name}/{settings.prefix}".removesuffix("/")
        # With explicit keys, the client does not look for credentials elsewhere.
        self._client: Any = _new_client(
            endpoint_url=settings.endpoint,
            region_name=settings.region,
            aws_access_key_id=settings.access_key,
            aws_secret_access_key=settings.secret_key,
            config=_config(settings),
        )
        self._connections = connections = _Connections(settings)
        self._client.meta.events.register_last("before-send.s3", lambda request, **_: connections.send(request))

    def close(self) -> None:
        self._client.close()
        self._connections.close()

    def _key(self, sha256: bytes) -> str:
        return f"{self._prefix}{sha256[:1].hex()}/{sha256.hex()}"

    def _quarantine_key(self, name: str) -> str:
        return f"{self._prefix}{DAMAGED}/{name}"

    @contextmanager
    def _requests(self, *, paired: bool = True) -> Iterator[None]:
        with self._breaker.attempt():
            try:
                if paired and self._pairs and not self._is_paired:
                    self._pair()
                yield
            except ClientError as error:  # it may concern one object, so the others are still served
                self._breaker.close()
                raise self._breaker.report(str(error)) from error
            except (BotoCoreError, ResponseParserError, HTTPError) as error:
                # The error's own text has the object's address.
                raise self._breaker.trip(tls_reason(error) or type(error).__name__) from error
            self._breaker.reset()

    def _pair(self) -> None:
        with self._database.transaction(BUCKET_PAIRED) as db:
            if not self._check_pairing():
                identity = str(get_setting(db, IDENTITY)).encode()
                self._client.put_object(Bucket=self._bucket, Key=self._prefix + IDENTITY_OBJECT, Body=identity)
                set_default(db, RECONCILED_DATABASE, str(database_id(self._database)))  # both are empty
            set_default(db, BUCKET_PAIRED, self.place)
        self._is_paired = True

    def _check_pairing(self) -> bool:
        """Return False if both sides are new. Raises StorageUnavailable if either belongs to another."""
        with self._database.transaction() as db:
            identity, paired = get_setting(db, IDENTITY), get_setting(db, BUCKET_PAIRED)
        found = self._get(self._prefix + IDENTITY_OBJECT, 0, 64)
        if found is None and paired is not None:
            own = "" if paired in ("yes", self.place) else f" ({paired})"  # release 0.4.0 recorded no name
            raise self._breaker.trip(
                f"it lacks {IDENTITY_OBJECT}, so it is not the bucket of this database{own}, or was emptied: name "
                "that one, run comity backup restore, or drop the schema if nothing has been stored yet"
            )
        if found is not None and found.data.decode(errors="replace") != identity:
            raise self._breaker.trip("it belongs to another database: name that one, or restore it")
        return found is not None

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
            # Some stores answer a range that ends past the object with the whole object.
            if not total_bytes and found["ContentLength"] < offset + length:
                whole = found["Body"].read()
                return BlobPart(whole[offset:], len(whole))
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
        versions = self._delete_listed(key)
        if self._get(key, 0, 1) is not None:  # the store does not list its versions, or not all
            self._client.delete_object(Bucket=self._bucket, Key=key)
            versions += self._delete_listed(key)
            if self._get(key, 0, 1) is not None:
                raise self._breaker.report("a deleted object can still be read")
        if versions and self._versions(key):
            raise self._breaker.report("a deleted object still has versions")

    def _delete_listed(self, key: str) -> list[str]:
        versions = self._versions(key) or []
        for version in versions:
            self._client.delete_object(Bucket=self._bucket, Key=key, VersionId=version)
        return versions

    def _versions(self, key: str) -> list[str] | None:
        """Return the ids of an object's versions and delete markers; None if the store has no versioning."""
        try:
            pages = list(self._client.get_paginator("list_object_versions").paginate(Bucket=self._bucket, Prefix=key))
        except ClientError as error:
            if _code(error) == "NotImplemented":
                return None
            raise
        listed = (each for page in pages for name in ("Versions", "DeleteMarkers") for each in page.get(name, ()))
        # The latest last: otherwise an older one becomes current meanwhile, and SeaweedFS goes on listing the key.
        listed_in_order = sorted(listed, key=lambda each: bool(each.get("IsLatest")))
        return [each["VersionId"] for each in listed_in_order if each["Key"] == key]

    def has_trace(self, sha256: bytes) -> bool:
        """Return whether any version of a blob is left."""
        with self._requests():
            keys = (self._key(sha256), self._quarantine_key(sha256.hex()))
            return any(self._versions(key) or self._get(key, 0, 1) for key in keys)

    def _objects(self, folder: str, after: str = "") -> dict[str, float]:
        prefix = f"{self._prefix}{folder}/"
        selected = {"Prefix": prefix} | ({"StartAfter": prefix + after} if after else {})
        with self._requests():
            pages = self._client.get_paginator("list_objects_v2").paginate(Bucket=self._bucket, **selected)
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

    def write_entry(self, journal: str, name: str, content: bytes) -> None:
        with self._requests():
            self._client.put_object(Bucket=self._bucket, Key=f"{self._prefix}{JOURNAL}/{journal}/{name}", Body=content)

    def read_entry(self, journal: str, name: str) -> bytes:
        with self._requests():
            found = self._client.get_object(Bucket=self._bucket, Key=f"{self._prefix}{JOURNAL}/{journal}/{name}")
            with found["Body"]:
                return bytes(found["Body"].read())

    def entries(self, journal: str, after: str) -> list[str]:
        return [name for name in self._objects(f"{JOURNAL}/{journal}", after) if name > after]

    # ---- for the operator's commands

    def check_pairing(self) -> None:
        """Like `check`, but leave a new bucket and a new database as they are."""
        with self._requests(paired=False):
            self._check_pairing()

    def lifecycle_rules(self) -> LifecycleRules | None:
        """Return the lifecycle rules that harm our objects, or None if the store does not tell."""
        with self._requests(paired=False):
            try:
                rules = self._client.get_bucket_lifecycle_configuration(Bucket=self._bucket).get("Rules", [])
            except ClientError as error:
                return LifecycleRules([], []) if _code(error).startswith("NoSuchLifecycle") else None
        ours = [(rule.get("ID") or "without a name", rule) for rule in rules if _applies(rule, self._prefix)]
        expiring = [name for name, rule in ours if _expires(rule)]
        archiving = [name for name, rule in ours if _archives(rule)]
        return LifecycleRules(expiring, archiving)

    def identity(self) -> str | None:
        """Return the identity of the database that the bucket is paired with, whichever that is."""
        with self._requests(paired=False):
            found = self._get(self._prefix + IDENTITY_OBJECT, 0, 64)
        return None if found is None else found.data.decode(errors="replace")

    def set_identity(self, identity: str) -> None:
        with self._requests(paired=False):
            self._client.put_object(Bucket=self._bucket, Key=self._prefix + IDENTITY_OBJECT, Body=identity.encode())

    def probe(self) -> None:
        """Write an object twice, read, list and erase it. Raises StorageUnavailable if any step fails."""
        key = f"{self._prefix}probe/{secrets.token_hex(16)}"
        with self._requests():
            for body in (b"first", b"second"):
                self._client.put_object(Bucket=self._bucket, Key=key, Body=body)
            found = self._get(key, 0, 64)
            listed = self._client.list_objects_v2(Bucket=self._bucket, Prefix=key).get("Contents")
            self._delete_versions(key)
            if found is None or found.data != b"second" or not listed:
                raise self._breaker.report("a read or a listing does not show the latest write")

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
