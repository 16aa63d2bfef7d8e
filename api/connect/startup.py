"""Loads a connector's keys, and says whose fault each of its failures is."""

import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager

from comity._api.client.error_kinds import is_retryable, unknown_ca_hint
from comity._api.client.errors import ClientError
from comity._api.connect.config import ConnectorConfig
from comity._api.connect.outputs.rendering import output_profiles
from comity._api.connect.session import Secrets
from comity._api.connect.store import DataMismatchError, Store
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_pem, read_policy
from comity._api.runtime.private_keys import private_key
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.tlog.policy import is_trust_file


def load_secrets(config: ConnectorConfig) -> Secrets:
    trust = read_policy(config.policy)
    if not is_trust_file(trust):
        raise UsageError(f"{config.policy}: expected a trust file, which names the ledger and follows changes of keys")
    try:
        CodeTables(config.code_tables).check()
        for output in config.outputs:
            output_profiles(output)
    except FormatError as error:
        raise UsageError(str(error)) from error
    envelope_keys = tuple(read_pem(path, EnvelopePrivateKey.from_pem) for path in config.envelope_keys)
    return Secrets(trust, private_key(config.key), envelope_keys)


@contextmanager
def connector_errors(config: ConnectorConfig) -> Iterator[None]:
    try:
        yield
    except (DataMismatchError, Misuse) as error:
        raise UsageError(str(error)) from error
    except ClientError as error:
        failure = UnavailableError if is_retryable(error) else RefusedError
        raise failure(f"{config.gateway}: {error}{unknown_ca_hint(error)}") from error
    except LedgerError as error:
        raise RefusedError(str(error)) from error
    except sqlite3.Error as error:
        raise UnavailableError(f"{config.data}: {error}") from error
    except OSError as error:
        raise UnavailableError(f"{error.filename or config.path}: {error.strerror or error}") from error


def dead_letter_count(store: Store) -> int:
    return int(store.value("SELECT total(value) FROM meta WHERE name LIKE 'dead/%'"))
