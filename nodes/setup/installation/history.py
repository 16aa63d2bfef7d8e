"""What earlier runs of `apply` have seen, which the installation's file no longer says."""

import hashlib
import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

import tomlkit

from comity._ledger.paths import read_if_present
from comity._nodes.config import ConfigError
from comity._nodes.setup.installation.settings import values_of

HISTORY = "applied.toml"
# Exists from the founding until `registry.require_steps` is signed, which could stop an adopted post's terminals.
NEW_INSTALLATION = "new-installation"
# Written at the founding. An earlier release promised that gateways get no envelope key unless the operator asks.
OPENS_BY_DEFAULT = "gateways-open-sealed-data"
# In the folder of a program whose key `comity install` did not make.
ADOPTED = ".adopted"


@dataclass(slots=True)
class History:
    # Everybody whom the file has ever named. Those who were enrolled in the console are not its business.
    participants: list[str] = field(default_factory=list)
    # By program: its latest address.
    addresses: dict[str, str] = field(default_factory=dict)
    # By machine: a digest of each folder that was written for it, oldest first.
    revisions: dict[str, list[str]] = field(default_factory=dict)

    @classmethod
    def load(cls, folder: Path) -> History:
        path = folder / HISTORY
        try:
            return cls(**values_of(read_if_present(path) or b"", path))
        except TypeError as error:
            raise ConfigError(f"{path}: is damaged, or from a later release: restore it from the backup") from error

    def add_revision(self, machine: str, content: object) -> list[str]:
        """Record the content of a machine's folder if it has changed, and return all its revisions."""
        digest = hashlib.sha256(json.dumps(content, sort_keys=True, default=str).encode()).hexdigest()[:16]
        revisions = self.revisions.setdefault(machine, [])
        if revisions[-1:] != [digest]:
            revisions.append(digest)
        return revisions

    def encode(self) -> bytes:
        return tomlkit.dumps(asdict(self), sort_keys=True).encode()
