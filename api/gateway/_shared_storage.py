"""The settings of the database and the bucket that an authority's gateways share.

## Shared storage

With [shared storage](docs/guides/gateways.md#shared-storage), the bucket has the files, and a journal of legal holds,
erasures and deletions. PostgreSQL has the index of files, quotas, legal holds, erasures, the log of openings, the copy
queue, waiting vehicles, enrolment requests and the times of backups. They must meet these requirements:

- **The S3 server** has a write on disk when it acknowledges it, shows every finished write in its listings, and soon
  carries deletions to the disk. [SeaweedFS needs settings](docker/compose.shared.yaml) for the first and the last.
- **The bucket** has no object lock, no rule that expires objects, and no replication that omits deletions.
- **PostgreSQL** has one primary at a time, with every host in `address`. Replicate synchronously, or a failover loses
  openings and pauses deletion. Each gateway uses up to 16 connections.

Alibaba OSS and Tencent COS need `addressing = "virtual"` and their `region`; only a stand-in for them has been tested.
A gateway takes nothing from its environment or from a cloud's metadata service. The image and the offline bundle
include the extra `storage`.

A load balancer need not keep a client on one gateway, because a gateway asks the authority's validators how far they
are before each read.

One gateway at a time copies from the other authority and lets files expire. If it dies, another takes over within 12 s.
Files expire by the longest retention times of the gateways that have run in the last 30 days, and `comity doctor` warns
if these times differ.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated

from comity.api.runtime._settings import Matches, OneOf
from comity.ledger.errors import Misuse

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
