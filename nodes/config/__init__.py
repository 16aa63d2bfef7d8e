"""Reads the TOML configuration files of validators, gateways, bridges and connectors. It opens no connection.

A typing error never falls back to a default: an unknown key, a missing key or a value of the wrong type raises a
`ConfigError` that names the file, the line and the key.
"""

from comity.nodes.config._gateway import MAX_ATTACHMENT_LIMIT, MAX_GATEWAY_LIMIT, load_gateway_config
from comity.nodes.config._observability import COLLECTOR, LOG_LEVELS
from comity.nodes.config._table import MAX_CONFIG_BYTES, MAX_PORT, Address, ConfigError, parse_address
from comity.nodes.config._validator import (
    AuthorityEntry,
    ExtraCosignatureSettings,
    LinkSettings,
    PeerEntry,
    Tuning,
    ValidatorConfig,
    load_validator_config,
)

__all__ = [
    "COLLECTOR",
    "LOG_LEVELS",
    "MAX_ATTACHMENT_LIMIT",
    "MAX_CONFIG_BYTES",
    "MAX_GATEWAY_LIMIT",
    "MAX_PORT",
    "Address",
    "AuthorityEntry",
    "ConfigError",
    "ExtraCosignatureSettings",
    "LinkSettings",
    "PeerEntry",
    "Tuning",
    "ValidatorConfig",
    "load_gateway_config",
    "load_validator_config",
    "parse_address",
]
