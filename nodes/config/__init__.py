"""Reads the TOML configuration files of validators, gateways, bridges and connectors. It opens no connection.

A typing error never falls back to a default: an unknown key, a missing key or a value of the wrong type raises a
`ConfigError` that names the file, the line and the key.

`founding_parameters` has the values of a new network.
"""

from comity._nodes.config.gateway import load_gateway_config as load_gateway_config
from comity._nodes.config.table import Address as Address
from comity._nodes.config.table import ConfigError as ConfigError
from comity._nodes.config.table import parse_address as parse_address
from comity._nodes.config.validator import AuthorityEntry as AuthorityEntry
from comity._nodes.config.validator import LinkSettings as LinkSettings
from comity._nodes.config.validator import PeerEntry as PeerEntry
from comity._nodes.config.validator import Tuning as Tuning
from comity._nodes.config.validator import ValidatorConfig as ValidatorConfig
from comity._nodes.config.validator import load_validator_config as load_validator_config
