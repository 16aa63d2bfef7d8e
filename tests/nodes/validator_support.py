"""Creates a validator from a test network's configuration files."""

from __future__ import annotations

from pathlib import Path

from comity.nodes.config import load_validator_config
from comity.nodes.membership.identity import load_identity
from comity.nodes.validator import Validator


async def made(directory: Path) -> Validator:
    config = load_validator_config(directory / "validators" / "kz-kgd-1" / "validator.toml")
    return Validator(config, load_identity(config))
