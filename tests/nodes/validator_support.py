"""Creates a validator from a test network's configuration files."""

from pathlib import Path

from comity._nodes.config import load_validator_config
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import load_identity


async def made(directory: Path) -> Validator:
    config = load_validator_config(directory / "validators" / "kz-kgd-1" / "validator.toml")
    return Validator(config, load_identity(config))
