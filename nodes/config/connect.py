"""Reads the TOML file of `comity connect`, as strictly as `nodes.config` reads those of nodes.

## The file

Paths are relative to the file. Create the exchange folders yourself. [Numbers](#numbers) has the defaults and ranges.

```toml
gateway = "https://gateway.customs.example"   # or a list; `gateway_ca` names the file of a private CA
policy = "cn-gacc.trust"              # the trust file
participant = "cn-gacc/system"
key = "system.key"                    # or a pkcs11: URI
envelope_keys = ["cn-envelope.key"]   # without them, the gateway opens what it may
data = "data"                         # position and queues
metrics = "127.0.0.1:9464"
```

`dead_letters` moves the folder for [failed messages](#operate), and `code_tables` names a folder of
[code tables](docs/reference/national-formats.md#code-tables). A section `[tables]` keeps
[tables for analysts](docs/reference/tables.md) in SQLite or PostgreSQL.

### Outputs

```toml
[out.drafts]
folder = "to-customs"
format = "cn-decmessage"
side = "partner"                      # only the other country's declarations

[out.dispatch]
webhook = "https://dispatch.example/comity"
secret_file = "webhook.secret"        # from `comity connect secret`; a second line signs too
kinds = ["escort.stopped", "escort.certificate"]

[out.risk]
amqp = "amqps://comity@mq.example/customs"
password_file = "amqp.password"
queue = "ledger"                      # must exist; or an exchange, with the kind as routing key
kinds = ["declaration.*"]
subjects = ["KZ-*"]
from = "now"                          # or an entry's index; default 0
```

Webhooks and AMQP need TLS, except on loopback or with `plaintext = true`. `ca_certificate` names a private CA. An input
that listens has its TLS certificate in `certificate` and `certificate_key`.

For an input or an output, `create_queue = true` creates a missing queue. An input refuses a RabbitMQ stream, because it
would skip the messages that arrive during a restart.

**A queue must be durable and not auto-delete.** The connector checks this only if its RabbitMQ user may configure the
queue. Check any other queue yourself, including those behind an exchange.

### Inputs

```toml
[in.customs]
folder = "from-customs"               # or listen = "HOST:PORT" with secret_file and certificate, or amqp with queue
amend = true                          # a changed declaration asks for an amendment

[in.customs.declarants]               # business number = the trader's participant; "*" for any other
"91654200MA7700009X" = "cn/tacheng-machinery"

[in.customs.codes]
L = [
    { kind = "declaration.register", side = "home", when = "lodged" },
    { kind = "declaration.accept", side = "home" },
    { kind = "declaration.recognise", side = "partner" },
]
C = { kind = "declaration.control", side = "home", control = "physical" }

[in.customs.paths]                    # for decisions in your own XML or JSON; prefixes are ignored
code = "Result/@code"
reference = "DocumentId"              # or subject; or only number
number = "RegistrationNumber"

[in.customs.defaults]                 # for fields that a message lacks
reason = "accepted by the single window"
legal_basis = { agreement = "Smart Customs", article = "4", effective = 2025-07-01 }

[in.tacheng]
folder = "from-tacheng"
kinds = ["declaration.lodge"]         # all that it may sign
mappings = "suppliers"                # saved answers about spreadsheets
encoding = "gb18030"                  # of CSV files, if they are not in UTF-8
sheet_fields = { destination_country = "KZ" }   # as `comity import --set`
```

**Whoever can write to an input decides in your name.** So an input signs only what it is set up for:

| it has | it signs |
| --- | --- |
| `declarants` | `lodge`, and with `amend = true` also `request_amendment` |
| `codes` | the kinds that they name, except those of `registry` and `governance` |
| a code for `release_import` or `clear_import` | also `assign_import` and `cancel_import`, which record refused goods |
| `kinds` | exactly these, whatever else it has |

For anything else, such as import declarations and their receipts, list the statements in `kinds`, or the message
becomes a [dead letter](#operate). `comity connect check` prints what each input signs.

Under `paths`, you say where each value is in your system's messages. In XML, a path starts below the root element. If
it begins with `/`, it includes the root, and matches only messages with that root.

On an input that lodges declarations, `carrier` names their carrier, and `openings` a folder for the files with which
the declarant can later disclose a sealed field.
"""

import base64
import json
import re
from collections.abc import Collection, Iterator
from dataclasses import astuple, replace
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from comity._api.connect.config import (
    CERTIFICATE_FILE,
    CLOUDEVENTS,
    FIELD_NAMES,
    SIDES,
    Amqp,
    CodeStep,
    ConnectorConfig,
    Folder,
    Input,
    Listener,
    Output,
    Tables,
    Webhook,
)
from comity._api.connect.followers import events
from comity._api.documents.formats.exporting import format_names
from comity._api.documents.inbound.procedure import APPROVAL_KINDS, REFUSAL_KINDS
from comity._api.runtime.proxies import is_loopback
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.identifiers import IdentifierError, parse_participant_id
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import SCHEMAS
from comity._contracts.queries.endings import VERDICT
from comity._contracts.queries.kinds import UnknownKindError, select_kinds
from comity._ledger.paths import is_file
from comity._nodes.config.declared import read_fields, read_table
from comity._nodes.config.routine import read_routine
from comity._nodes.config.table import ConfigTable, read_config
from comity._nodes.config.url import read_gateways, read_url

MAX_CHANNELS = 32
_LEAST_SECRET_BYTES = 24  # as Standard Webhooks asks
_NAME = re.compile(r"[a-z0-9][a-z0-9_-]{0,39}")
# An input signs these only if its `kinds` name them.
_RESERVED_CONTRACTS = ("registry", "governance")
# What import declarations and their receipts lead to.
IMPORT_KINDS = frozenset(each for each in SCHEMAS if each.startswith("declaration.") and each.endswith("_import"))
_NO_SUCH_FIELD = (
    "no statement has such a field: see its contract's page, such as docs/reference/contract-declaration.md#payloads"
)


def load_connector_config(path: str | Path) -> ConnectorConfig:
    """Raises ConfigError."""
    file = Path(path).resolve()
    table = read_config(file)
    data = table.file("data")
    urls, ca = read_gateways(table)
    config = read_fields(
        ConnectorConfig,
        table,
        {"participant": _participant, "metrics": lambda _, key: astuple(table.address(key))},
        without=("outputs", "inputs", "tables", "routine"),
        path=file,
        gateway=urls[0],
        other_gateways=tuple(urls[1:]),
        gateway_ca=ca,
        data=data,
        dead_letters=table.file("dead_letters") if "dead_letters" in table else data / "dead-letters",
    )
    taken: set[str | Path] = {config.data, config.dead_letters}
    outputs = tuple(_output(name, each, taken) for name, each in _channels(table, "out", taken))
    inputs = tuple(_input(name, each, taken) for name, each in _channels(table, "in", taken))
    tables = _tables(table.subtable("tables"), bool(config.envelope_keys)) if "tables" in table else None
    routine = read_routine(table.subtable("routine"), _secrets) if "routine" in table else None
    table.end()
    if not 1 <= len(outputs) + len(inputs) + (tables is not None or routine is not None) <= MAX_CHANNELS:
        raise table.fault("out", f"expected 1 to {MAX_CHANNELS} sections such as [out.NAME], [in.NAME] and [tables]")
    return replace(config, outputs=outputs, inputs=inputs, tables=tables, routine=routine)


def _tables(table: ConfigTable, has_envelope_keys: bool) -> Tables:
    tables = read_table(Tables, table)
    if tables.sealed_values and not has_envelope_keys:
        raise table.fault("sealed_values", "needs envelope_keys")
    return tables


def _channels(table: ConfigTable, direction: str, taken: set[str | Path]) -> Iterator[tuple[str, ConfigTable]]:
    if direction in table:
        channels = table.subtable(direction)
        for name in channels.left():
            if not _NAME.fullmatch(name) or name in taken:
                raise channels.fault(name, "expected a name of a-z, 0-9, - and _ that no other input or output has")
            taken.add(name)
            yield name, channels.subtable(name)


def _participant(table: ConfigTable, key: str) -> str:
    text = table.text(key)
    try:
        parse_participant_id(text)
    except IdentifierError as error:
        raise table.fault(key, str(error)) from error
    return text


def _kinds(table: ConfigTable, known: Collection[str], default: Collection[str]) -> frozenset[str]:
    if "kinds" not in table:
        return frozenset(default)
    try:
        selected = select_kinds(table.texts("kinds"), known)
    except UnknownKindError as error:
        raise table.fault("kinds", str(error)) from error
    if not selected:
        raise table.fault("kinds", "expected at least one kind")
    return selected


# ---- transports


def _transport_key(table: ConfigTable, *keys: str) -> str:
    given = [key for key in keys if key in table]
    if len(given) != 1:
        raise table.fault(given[-1] if given else keys[0], f"expected exactly one of {', '.join(keys)}")
    return given[0]


def _folder(table: ConfigTable, taken: set[str | Path]) -> Folder:
    path = table.file("folder")
    if path in taken:
        raise table.fault("folder", f"{path} has another use in this file: each folder has one")
    taken.add(path)
    return Folder(path)


def _secret_bytes(secret: str) -> int:
    digits = secret.removeprefix("whsec_")
    try:
        return len(base64.b64decode(digits + "=" * (-len(digits) % 4), validate=True))
    except ValueError:
        return 0


def _secrets(table: ConfigTable) -> tuple[str, ...]:
    secrets = tuple(table.secret("secret_file").split())
    if min(map(_secret_bytes, secrets), default=0) < _LEAST_SECRET_BYTES:
        expected = f"on each line whsec_ and at least {_LEAST_SECRET_BYTES} bytes in base64"
        raise table.fault("secret_file", f"expected {expected}: `comity connect secret FILE` makes one")
    return secrets


def _require_tls(table: ConfigTable, key: str, address: str, has_tls: bool) -> None:
    allowed = table.flag("plaintext")
    if not (has_tls or allowed or is_loopback(address)):
        raise table.fault(key, "messages have opened prices: use TLS, or set plaintext = true on a protected network")


def _optional_file(table: ConfigTable, key: str) -> Path | None:
    path = table.file(key) if key in table else None
    if path is not None and not is_file(path):
        raise table.fault(key, f"{path} is not a file")
    return path


def _webhook(table: ConfigTable) -> Webhook:
    url = read_url(table, "webhook", "https://", "http://")
    _require_tls(table, "webhook", url, url.lower().startswith("https:"))
    return read_fields(Webhook, table, {"ca_certificate": _optional_file}, url=url, secrets=_secrets(table))


def _listener(table: ConfigTable) -> Listener:
    address, certificate = table.address("listen"), _optional_file(table, "certificate")
    _require_tls(table, "listen", str(address), certificate is not None)
    return Listener(address.host, address.port, _secrets(table), certificate, _optional_file(table, "certificate_key"))


def _check_amqp_options(table: ConfigTable, query: str) -> None:
    import pika

    try:
        pika.URLParameters(f"amqp://localhost/?{query}")
    except Exception as error:  # pika evaluates some values, which can fail in any way
        names = ", ".join(name for name, _ in parse_qsl(query))
        advice = "TLS always verifies the broker, and ca_certificate names a private CA"
        raise table.fault("amqp", f"expected options such as heartbeat=60, got {names:.100}: {advice}") from error


def _amqp(table: ConfigTable, *destinations: str) -> Amqp:
    url = table.text("amqp")
    try:
        parts = urlsplit(url)
        is_valid = parts.scheme in ("amqp", "amqps") and parts.hostname and parts.username and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid or parts.password is not None or not url.startswith("amqp"):
        # The URL is not repeated: it may have a password.
        raise table.fault("amqp", "expected amqps://USER@HOST:PORT/VHOST, with the password in password_file")
    _check_amqp_options(table, parts.query)
    _require_tls(table, "amqp", url, parts.scheme == "amqps")
    key = _transport_key(table, *destinations)
    name, password = table.text(key), table.secret("password_file")
    queue, exchange = (name, "") if key == "queue" else ("", name)
    return Amqp(
        url,
        password,
        queue,
        exchange,
        _optional_file(table, "ca_certificate"),
        bool(queue) and table.flag("create_queue"),
    )


# ---- outputs


def _output(name: str, table: ConfigTable, taken: set[str | Path]) -> Output:
    key = _transport_key(table, "folder", "webhook", "amqp")
    transport: Folder | Webhook | Amqp
    if key == "folder":
        transport = _folder(table, taken)
    else:
        transport = _webhook(table) if key == "webhook" else _amqp(table, "queue", "exchange")
    formats = (CLOUDEVENTS, CERTIFICATE_FILE, *format_names())
    chosen = table.choice("format", formats) if "format" in table else CLOUDEVENTS
    if chosen == CLOUDEVENTS:
        kinds = _kinds(table, events.KINDS, events.DEFAULT_KINDS)
    elif chosen == CERTIFICATE_FILE:
        kinds = _kinds(table, [events.CERTIFICATE, VERDICT], [events.CERTIFICATE])
    else:
        kinds = _kinds(table, [each for each in events.KINDS if each.startswith("declaration.")], [events.IN_FORCE])
    if events.CERTIFICATE in kinds:  # whoever holds a certificate must hear when it is outdated
        kinds |= {VERDICT}
    applies = {"opens": chosen == CLOUDEVENTS, "profiles": chosen in format_names(), "trusts_refusals": key != "folder"}
    without = [setting for setting in applies if not applies[setting]]
    return read_table(
        Output, table, {"first": _first}, without=without, name=name, transport=transport, kinds=kinds, format=chosen
    )


def _first(table: ConfigTable, key: str) -> int | None:
    value = table.take(key, int | str, 'the index of an entry, or "now"')
    if value != "now" and (isinstance(value, str) or not 0 <= value < 2**63):
        raise table.fault(key, f'expected the index of an entry, or "now", got {value!r}')
    return None if value == "now" else int(value)


# ---- inputs


def _input(name: str, table: ConfigTable, taken: set[str | Path]) -> Input:
    key = _transport_key(table, "folder", "listen", "amqp")
    transport: Folder | Listener | Amqp
    if key == "folder":
        transport = read_fields(Folder, table, path=_folder(table, taken).path)
    else:
        transport = _listener(table) if key == "listen" else _amqp(table, "queue")
    has_implied_kinds = "kinds" not in table
    kinds = _kinds(table, SCHEMAS, [each for each in SCHEMAS if kind_parts(each)[0] not in _RESERVED_CONTRACTS])
    paths = _optional_table(table, "paths", ConfigTable.text)
    if paths and ("code" not in paths or paths.keys() & {"kind", "payload"}):
        raise table.fault("paths", "expected the path of code, and none of kind or payload")
    for unknown in sorted(paths.keys() - FIELD_NAMES - {"id", "code", "subject", "reference"}):
        raise table.fault("paths", f"{unknown}: {_NO_SUCH_FIELD}")
    source = read_table(
        Input,
        table,
        {"carrier": _participant},
        name=name,
        transport=transport,
        kinds=kinds,
        has_implied_kinds=has_implied_kinds,
        codes=_optional_table(table, "codes", lambda codes, code: _code_steps(codes, code, kinds)),
        paths=paths,
        defaults=_optional_table(table, "defaults", _default),
        declarants=_optional_table(table, "declarants", _participant),
        sheet_fields=_optional_table(table, "sheet_fields", ConfigTable.text),
    )
    return replace(source, kinds=_implied_kinds(source, table)) if has_implied_kinds else source


def _implied_kinds(source: Input, table: ConfigTable) -> frozenset[str]:
    """Return the kinds that an input's codes and declarants stand for."""
    lodging = {"declaration.lodge", *(["declaration.request_amendment"] if source.amends else [])}
    kinds = {step.kind for steps in source.codes.values() for step in steps}
    if kinds & APPROVAL_KINDS:
        kinds |= REFUSAL_KINDS
    if source.declarants:
        kinds |= lodging
    if not kinds:
        raise table.fault(
            "kinds",
            f"expected all that this input may sign, because it has no codes or declarants: to lodge, add "
            f"{kinds_line(lodging)}; for import declarations and receipts, add {kinds_line(IMPORT_KINDS)}",
        )
    return frozenset(kinds)


def kinds_line(kinds: Collection[str]) -> str:
    """Return the line of an input's table that allows exactly these kinds."""
    return f"kinds = {json.dumps(sorted(kinds))}"


def _optional_table(table: ConfigTable, key: str, read: Any) -> dict[str, Any]:
    if key not in table:
        return {}
    inner = table.subtable(key)
    return {name: read(inner, name) for name in inner.left()}


def _default(table: ConfigTable, name: str) -> Any:
    if name not in FIELD_NAMES:
        raise table.fault(name, _NO_SUCH_FIELD)
    return _payload_value(table.take(name, str | int | list | dict, "a value of a payload"))


def _payload_value(value: Any) -> Any:
    """Return a TOML value as payloads have it: a date is text."""
    if isinstance(value, dict):
        return {name: _payload_value(each) for name, each in value.items()}
    if isinstance(value, list):
        return [_payload_value(each) for each in value]
    return value.isoformat() if hasattr(value, "isoformat") else value


def _code_steps(table: ConfigTable, code: str, kinds: Collection[str]) -> tuple[CodeStep, ...]:
    given = table.take(code, str | dict | list, "a kind, or a list of kinds")
    try:
        steps = tuple(_code_step(each, kinds) for each in (given if isinstance(given, list) else [given]))
    except ValueError as error:
        raise table.fault(code, str(error)) from error
    if len({step.kind for step in steps}) < len(steps):
        raise table.fault(code, "expected each kind at most once")
    return steps


def _code_step(given: Any, kinds: Collection[str]) -> CodeStep:
    """Raises ValueError."""
    payload = _payload_value(given) if isinstance(given, dict) else {"kind": given}
    kind, side, when = (str(payload.pop(name, "")) for name in ("kind", "side", "when"))
    if select_kinds([kind]) != {kind} or kind not in kinds:
        raise ValueError(f"expected one kind of statement that this input may sign, got {kind}")
    contract = kind_parts(kind)[0]
    if side and (side not in SIDES or contract != "declaration"):
        raise ValueError(f"side: expected home or partner, with a kind of declaration, got {side!r}")
    machines = (machine for (name, _), each in CONTRACTS.items() if name == contract for machine in each.machines)
    if when and not any(when in machine.states for machine in machines):
        raise ValueError(f"when: expected a state of {contract}, got {when!r}")
    fields = {each.name: each for each in SCHEMAS[kind].fields}
    for name, value in payload.items():
        if name not in fields:
            raise ValueError(f"expected only kind, side, when and the fields {', '.join(fields)} of {kind}, got {name}")
        try:
            fields[name].type.check(name, value)
        except PayloadError as error:
            raise ValueError(str(error)) from error
    return CodeStep(kind, payload, side, when)
