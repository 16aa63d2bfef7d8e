"""The settings of the database and the bucket that an authority's gateways share."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated

from comity._api.runtime.settings import Matches, OneOf
from comity._ledger.errors import Misuse

_REGION = Matches(r"[A-Za-z][A-Za-z0-9-]{0,61}[A-Za-z0-9]", "a name such as us-east-1")


@dataclass(frozen=True, slots=True)
class BucketSettings:
    """An S3 bucket. `prefix` is empty or ends with a slash. `ca_certificate` replaces the system's trusted roots.

    With `addressing` "virtual", the bucket's name is part of the host name. `proxy` is the URL of an HTTP proxy.
    """

    #: The URL of the S3 server.
    endpoint: str
    #: The name of an existing bucket.
    name: Annotated[str, Matches(r"[a-z0-9][a-z0-9.-]{1,62}", "a bucket's name of a-z, 0-9, dots and hyphens")]
    #: The id of the access key.
    access_key: str
    secret_key: str = field(repr=False)
    #: The region for which requests are signed.
    region: Annotated[str, _REGION] = "us-east-1"
    #: A folder within the bucket.
    prefix: Annotated[str, Matches(r"([A-Za-z0-9_-]+(/|$))*", "folder names of letters, digits, - and _")] = ""
    #: The CA of the server's TLS certificate, in place of the system's CAs.
    ca_certificate: Path | None = None
    #: `virtual` puts the bucket's name into the host name. `endpoint` stays without it.
    addressing: Annotated[str, OneOf(("path", "virtual"))] = "path"
    #: The URL of an HTTP proxy for the bucket, without a password.
    proxy: str | None = None

    def __post_init__(self) -> None:
        # The client would fill a gap with Amazon's public endpoint, or with the machine's own credentials.
        if not (self.endpoint and self.region and self.access_key and self.secret_key):
            raise Misuse("a bucket needs an endpoint, a region, an access key and its secret")


@dataclass(frozen=True, slots=True)
class SharedStorage:
    """`database` is a libpq connection string. `owner` names the authority and its ledger."""

    database: str = field(repr=False)
    bucket: BucketSettings
    owner: str
    #: The schema, which is created if it is missing.
    schema: Annotated[str, Matches(r"[a-z][a-z0-9_]{0,62}", "a name of a-z, 0-9 and _")] = "comity_gateway"
