"""Reads the TOML configuration files of validators, gateways, bridges and connectors. It opens no connection.

A typing error never falls back to a default: an unknown key, a missing key or a value of the wrong type raises a
`ConfigError` that names the file, the line and the key.
"""

# No `__all__`, so that a star import also gets the released names from `comity.compat`.
from comity.api.runtime._settings import LOG_LEVELS as LOG_LEVELS
from comity.api.runtime._settings import MAX_ATTACHMENT_LIMIT as MAX_ATTACHMENT_LIMIT
from comity.api.runtime._settings import MAX_GATEWAY_LIMIT as MAX_GATEWAY_LIMIT
from comity.api.runtime._tracing_target import COLLECTOR as COLLECTOR
from comity.nodes.config._gateway import load_gateway_config as load_gateway_config
from comity.nodes.config._table import MAX_CONFIG_BYTES as MAX_CONFIG_BYTES
from comity.nodes.config._table import MAX_PORT as MAX_PORT
from comity.nodes.config._table import Address as Address
from comity.nodes.config._table import ConfigError as ConfigError
from comity.nodes.config._table import parse_address as parse_address
from comity.nodes.config._validator import AuthorityEntry as AuthorityEntry
from comity.nodes.config._validator import ExtraCosignatureSettings as ExtraCosignatureSettings
from comity.nodes.config._validator import LinkSettings as LinkSettings
from comity.nodes.config._validator import PeerEntry as PeerEntry
from comity.nodes.config._validator import Tuning as Tuning
from comity.nodes.config._validator import ValidatorConfig as ValidatorConfig
from comity.nodes.config._validator import load_validator_config as load_validator_config
