"""The settings of a connector. `nodes.config.connect` reads them from a TOML file."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from pathlib import Path
from typing import Annotated, Any

from comity._api.documents.formats.interface import CSV_ENCODINGS
from comity._api.runtime.settings import Key, OneOf, Range
from comity._contracts.payloads import SCHEMAS
from comity._ledger.keys.loader import KeyLocation

CLOUDEVENTS = "cloudevents"
CERTIFICATE_FILE = "crossing"
SIDES = ("home", "partner")
ROUTINE_STEPS = ("plan", "start", "unload", "clear")
# The fields of all statements' payloads.
FIELD_NAMES = frozenset(each.name for schema in SCHEMAS.values() for each in schema.fields)


@dataclass(frozen=True, slots=True)
class Folder:
    path: Path
    # An incoming file must stay unchanged for this long. One that is not well-formed gets `incomplete_s` instead.
    settle_s: Annotated[float, Range(0, 86_400)] = 1.0
    incomplete_s: Annotated[float, Range(0, 86_400)] = 600.0


@dataclass(frozen=True, slots=True)
class Webhook:
    """A URL to post to. With several secrets, each one signs, so that the receiver can change its own."""

    url: str
    secrets: tuple[str, ...] = field(repr=False)
    ca_certificate: Path | None = None
    delivered_on_409: bool = False


@dataclass(frozen=True, slots=True)
class Listener:
    """An address at which webhooks are received. Any of the secrets may have signed them."""

    host: str
    port: int
    secrets: tuple[str, ...] = field(repr=False)
    certificate: Path | None = None
    certificate_key: Path | None = None


@dataclass(frozen=True, slots=True)
class Amqp:
    """A queue, or for outputs an exchange, at an AMQP 0-9-1 broker."""

    url: str
    password: str = field(repr=False)
    queue: str = ""
    exchange: str = ""
    ca_certificate: Path | None = None
    creates_queue: bool = False


@dataclass(frozen=True, slots=True)
class Output:
    name: str
    transport: Folder | Webhook | Amqp
    kinds: frozenset[str]
    format: str = CLOUDEVENTS
    subjects: tuple[str, ...] = ()  # shell patterns
    # Only declarations of which our authority is this side.
    side: Annotated[str, OneOf(SIDES)] = ""
    # None: from where the ledger ends when this output is first used.
    first: Annotated[int | None, Key("from")] = 0
    opens: Annotated[bool, Key("open")] = True
    profiles: Path | None = None  # an importer's profile, or a folder of them, which complete drafts
    # Whether a refused message is a dead letter at once, even if every message is refused.
    trusts_refusals: Annotated[bool, Key("trust_refusals")] = False


@dataclass(frozen=True, slots=True)
class CodeStep:
    """One statement that a code stands for. It is left out unless `side` and `when`, if given, apply to the record."""

    kind: str
    payload: Mapping[str, Any] = field(default_factory=dict)
    side: str = ""
    when: str = ""


@dataclass(frozen=True, slots=True)
class Input:
    name: str
    transport: Folder | Listener | Amqp
    kinds: frozenset[str]  # that its messages may lead to
    codes: Mapping[str, tuple[CodeStep, ...]] = field(default_factory=dict)
    paths: Mapping[str, str] = field(default_factory=dict)  # where a decision in the sender's own format has each value
    defaults: Mapping[str, Any] = field(default_factory=dict)  # for fields that a message lacks
    declarants: Mapping[str, str] = field(default_factory=dict)  # participant ids by business number; `*` for others
    carrier: str = ""
    has_implied_kinds: bool = False  # whether `kinds` follow from `codes` and `declarants`
    amends: Annotated[bool, Key("amend")] = False
    # Whether the sender gives no two messages the same id.
    has_unique_ids: Annotated[bool, Key("unique_ids")] = True
    # Applies if the message also has a subject or a number.
    ignores_unknown_references: Annotated[bool, Key("ignore_unknown_references")] = False
    answers_by_first_reference: bool = False  # whether the lodged file's reference may answer any pending amendment
    decides_on_newest_file: bool = False  # whether a reference that several files share means the newest accepted one
    openings: Path | None = None
    mappings: Path | None = None  # a folder of saved answers about spreadsheets
    encoding: Annotated[str, OneOf(CSV_ENCODINGS)] = ""  # of its CSV files
    sheet_fields: Mapping[str, str] = field(default_factory=dict)  # what spreadsheets lack, as `comity import --set`


@dataclass(frozen=True, slots=True)
class Tables:
    """The tables for analysts. Without `postgres`, a libpq connection string, they are only in SQLite."""

    postgres: str = field(default="", repr=False)
    schema: str = "comity"
    sealed_values: bool = False


@dataclass(frozen=True, slots=True)
class RoutineRule:
    """The limits of one routine step. An empty list of posts, carriers or goods limits nothing."""

    posts: tuple[str, ...] = ()
    carriers: tuple[str, ...] = ()
    goods: tuple[str, ...] = ()  # prefixes of tariff codes
    officer_percent: Annotated[float, Range(0, 100)] = 0.0
    receivers: tuple[str, ...] = ()
    yards: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # the places of each firm's yards
    trucks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # patterns for each carrier's computers
    needs_named_carrier: bool = True
    needs_attested_tare: bool = True


@dataclass(frozen=True, slots=True)
class Routine:
    rules: Mapping[str, RoutineRule]  # by step
    secret: bytes = field(default=b"", repr=False)
    cancels_unused_plans: bool = False


@dataclass(frozen=True, slots=True)
class ConnectorConfig:
    path: Path
    gateway: str
    policy: Path
    participant: str
    key: KeyLocation
    data: Path
    dead_letters: Path
    outputs: tuple[Output, ...] = ()
    inputs: tuple[Input, ...] = ()
    tables: Tables | None = None
    envelope_keys: tuple[Path, ...] = ()
    code_tables: Path | None = None
    metrics: tuple[str, int] | None = None
    poll_s: Annotated[float, Key("poll_ms"), Range(20, 600_000, whole=True, unit=Fraction(1, 1000))] = 0.5
    # How long an early answer, or a message whose envelope has not arrived, waits before it is a dead letter.
    patience_s: Annotated[float, Key("patience_hours"), Range(0, 24 * 365, unit=3600)] = 72 * 3600.0
    routine: Routine | None = None
    other_gateways: tuple[str, ...] = ()
    gateway_ca: Path | None = None

    @property
    def tables_file(self) -> Path:
        return self.data / "tables.sqlite"
