"""Names the settings of gateways that an earlier release accepted, and that must change with an upgrade."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from comity._api.gateway.backup_times import BACKUPS, is_on_same_device, last_backup_s
from comity._api.gateway.config import GatewayConfig
from comity._nodes.config import load_gateway_config
from comity._nodes.config.gateway_rules import storage_fault
from comity._nodes.config.table import read_config


def outdated_gateway_settings(*files: Path) -> list[str]:
    """Return a sentence for each setting that must change. Raises ConfigError or OSError.

    A `gateway.toml` does not show whether its authority has another gateway, unless it copies from that one, so name
    those of all gateways together.
    """
    found: list[str] = []
    by_authority: dict[str, dict[str, dict[str, Any]]] = {}
    for file in files:
        values = read_config(file).rest()
        config = load_gateway_config(file)
        found += (f"{file}: {text}" for text in _of_gateway(config))
        by_authority.setdefault(config.authority, {})[config.name] = values
    found += filter(None, map(storage_fault, by_authority.values()))
    return [f"{text}." for text in found]


def _of_gateway(config: GatewayConfig) -> Iterator[str]:
    if config.lacks_tls:
        yield "it serves plain HTTP beyond loopback: add [public_tls], or set plaintext = true on a protected network"
    if config.attachments is None:
        return
    if config.copying is None:
        yield "it copies none of the other side's files, so officers cannot open them: run comity attachment copy-from"
    if config.attachments.shared is not None:
        return
    for source in config.copying.sources if config.copying is not None else ():
        if source.authority == config.authority:
            yield str(storage_fault({config.name: {}, f"the gateway at {source.url}": {}}))
    folder = config.attachments.directory
    for what in BACKUPS:
        if not last_backup_s(folder, what) or is_on_same_device(folder, what):
            yield f"it has no backup of the {what} on another disk: mount one, and enable comity-backup-{what}@.timer"
