"""The settings of the database and the bucket that an authority's gateways share."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from comity.ledger.errors import Misuse


@dataclass(frozen=True, slots=True)
class BucketSettings:
    """An S3 bucket. `prefix` is empty or ends with a slash. `ca_certificate` replaces the system's trusted roots."""

    endpoint: str
    name: str
    access_key: str
    secret_key: str = field(repr=False)
    region: str = "us-east-1"
    prefix: str = ""
    ca_certificate: Path | None = None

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
    schema: str = "comity_gateway"
