"""The tables of docs/reference/configuration.md, from the declared settings of validators and gateways.

A field's meaning is the `#:` comment above it. A key that a loader reads by itself has a comment there, in the form
"#: `table.key` (default): meaning".
"""

import inspect
import json
import re
from pathlib import Path

from comity._api.gateway import config as gateways
from comity._api.gateway.shared_storage import BucketSettings, SharedStorage
from comity._api.runtime.settings import MAX_ATTACHMENT_LIMIT, MAX_GATEWAY_LIMIT, OneOf, Range
from comity._api.runtime.tracing import TracingTarget
from comity._nodes import config
from comity._nodes.config.declared import NO_DEFAULT, settings_of
from comity._nodes.config.validator import ExtraCosignatureSettings

# Each table's heading, its class if it has one, and what it is for.
_TRACING = (
    "[tracing]",
    TracingTarget,
    "Add this table to send [traces](docs/reference/nodes.md#tracing) to a collector.",
)
_VALIDATOR = (
    ("[[authorities]]", config.AuthorityEntry, "Add one for each authority, including your own."),
    ("[[peers]]", config.PeerEntry, "Add one for each validator that this one must know when it first starts."),
    ("[line]", config.LinkSettings, "The link between the authorities."),
    (
        "[further]",
        ExtraCosignatureSettings,
        "Add this table to collect [extra cosignatures](docs/reference/keys.md#extra-cosignatures).",
    ),
    (
        "[tuning]",
        config.Tuning,
        "The defaults tolerate stalls of half a second, and a long link. Use the same ticks on every validator.",
    ),
    _TRACING,
)
_GATEWAY = (
    ("[listen]", None, "The gateway's own addresses."),
    ("[keys]", gateways.TlsPaths, "Mutual TLS with the validators."),
    ("[public_tls]", gateways.PublicTlsPaths, "Add this table to serve HTTPS without a proxy."),
    ("[[validators]]", gateways.ValidatorEndpoint, "Add one for each of your validators, in order of preference."),
    ("[attachments]", gateways.AttachmentLimits, "Add this table to store [attachments](docs/reference/storage.md)."),
    (
        "[attachments.database]",
        SharedStorage,
        "Add this table to use [shared storage](docs/guides/gateways.md#shared-storage).",
    ),
    (
        "[attachments.bucket]",
        BucketSettings,
        "Shared storage also needs this table, for the S3 bucket that has the files.",
    ),
    ("[attachments.copy]", gateways.CopySettings, "Add this table to copy attachments from other gateways."),
    ("[[attachments.copy.sources]]", gateways.CopySource, "Add one for each gateway to copy from."),
    (
        "[reference]",
        gateways.ReferenceFiles,
        "Add this table to check codes against [reference tables](#reference-tables).",
    ),
    ("[map]", gateways.MapSettings, "The console's map."),
    ("[[map.places]]", None, "Add one for each post that the reference tables do not locate."),
    ("[[baselines]]", None, "Add one for each post whose time at the border is compared with an earlier one."),
    (
        "[[watched]]",
        gateways.WatchedProgram,
        "Add one for each lane, connector or node whose problems this gateway should report.",
    ),
    ("[limits]", gateways.RequestLimits, "Limits on requests. Each is at least 1."),
    _TRACING,
)
_COMPUTED_DEFAULTS = {"signature_threads": "see meaning", "country_names": "none"}


def validator():
    return _file("validator.toml", config.ValidatorConfig, _VALIDATOR)


def gateway():
    return _file("gateway.toml", gateways.GatewayConfig, _GATEWAY)


def _file(name, kind, tables):
    yield f"## `{name}`"
    yield from _table(_declared_rows(kind))
    for heading, table_kind, purpose in tables:
        yield from ("", f"### `{heading}`", "", purpose)
        yield from _table([*(_declared_rows(table_kind) if table_kind else ()), *_loader_rows(heading.strip("[]"))])


def _table(rows):
    yield from ("", "| key | default | meaning |", "| --- | --- | --- |")
    for key, default, meaning in sorted(rows, key=lambda row: (row[0].rpartition(".")[0], row[1] != "required")):
        yield f"| `{key}` | {default} | {meaning} |"


def _joined(comment):
    return " ".join(line.strip().removeprefix("#: ") for line in comment.splitlines())


def _declared_rows(kind):
    comments = re.findall(r"(?m)((?:^    #: .*\n)+)    (\w+):", inspect.getsource(kind))
    meanings = {name: _joined(comment) for comment, name in comments}
    for setting in settings_of(kind):
        if setting.name in meanings:
            yield setting.key, _default(setting), meanings[setting.name] + _limit(setting.limit)


def _default(setting):
    if setting.name in _COMPUTED_DEFAULTS:
        return _COMPUTED_DEFAULTS[setting.name]
    if setting.default is NO_DEFAULT:
        return "none" if setting.may_be_none else "required"
    return "none" if setting.default in (None, "", ()) else f"`{json.dumps(setting.default)}`"


def _limit(limit):
    match limit:
        case Range(low=1, high=high) if high in (MAX_GATEWAY_LIMIT, MAX_ATTACHMENT_LIMIT):
            return ""
        case Range(low, high):
            return f" From {low:,} to {high:,}."
        case OneOf(choices):
            return f" One of {', '.join(f'`{each}`' for each in choices)}."
    return ""


def _loader_rows(table):
    pattern = rf"(?m)^ +#: `{re.escape(table)}\.(\w+)` \((.*?)\): (.*\n(?: +#: (?!`[\w.]+` \().*\n)*)"
    for source in sorted(Path(config.__file__).parent.glob("*.py")):
        for key, default, comment in re.findall(pattern, source.read_text(encoding="utf-8")):
            yield key, default, _joined(comment)
