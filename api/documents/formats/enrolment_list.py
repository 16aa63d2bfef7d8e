"""Reads a list of participants to enrol from a workbook or CSV: one row each, with an id and a public key.

### Lists of participants

To enrol many trucks, drop [a spreadsheet](docs/reference/spreadsheets.md) on that screen, or use `comity enrol --list`.
The headings may also be Russian, Kazakh or Chinese.

| column | content |
| --- | --- |
| `id` | such as `kz/truck/t-201` |
| `key` | the public key: a `.pub` file in hex or base64, or PEM |
| `role`, `description` | optional; the role is `truck` if empty, and may be written as on the screen |
| `steps`, `post` | [what a terminal needs](docs/reference/terminals.md#what-a-terminal-needs); steps as `load, seal` |
| `valid until` | optional: `2027-12-31` or `31.12.2027`, to the end of that day in your country's official time |

A carrier who supplies a list could slip in a row that makes its own key an officer's. So the console leaves out any row
with a role of customs, terminal, agency or auditor, until you confirm [the key's 25 digits](#your-key). The command
asks about such a row unless you gave its role with `--role`. In a script, it leaves the row out.
"""

import base64
import datetime
import re
import unicodedata
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.row_lists import ListReader, ListRow, bare_text
from comity._api.messages import Message, catalogue, message_of
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.machine import AGENCY, AUDITOR, OFFICER, REGISTRAR, ROLES, SYSTEM, TERMINAL
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_payload, validate_subject
from comity._contracts.queries.terminal_gaps import Gap, terminal_gap
from comity._contracts.queries.yard_places import Yard, rival_of, yard_of
from comity._contracts.registry.record import REVOKED, SUSPENDED
from comity._contracts.registry.rules.keys import MAX_KEY_LIFE_MS
from comity._contracts.registry.terminal_steps import STEPS
from comity._ledger.algorithms import EDDSA, ES256, PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.text import UnparsableInput

if TYPE_CHECKING:
    from comity._api.documents.formats.tabular.grid import Cell

KIND = "registry.enrol"
# These decide for an authority, weigh and stop trucks, issue certificates, or read every record.
PRIVILEGED_ROLES = frozenset({REGISTRAR, OFFICER, SYSTEM, TERMINAL, AGENCY, AUDITOR})

# The headings of each column, in lower case and without spaces or punctuation.
_HEADINGS = {
    "id": (
        "id",
        "participant",
        "participantid",
        "truck",
        "truckid",
        "идентификатор",
        "участник",
        "қатысушы",
        "编号",
        "标识",
    ),
    "key": ("key", "publickey", "ключ", "открытыйключ", "кілт", "ашықкілт", "公钥", "密钥"),
    "roles": ("role", "roles", "роль", "роли", "рөл", "角色"),
    "description": ("description", "name", "описание", "наименование", "сипаттама", "描述", "名称"),
    "valid_until": (
        *(
            "validuntil",
            "validto",
            "expires",
            "expiry",
            "expirydate",
            "expirationdate",
            "мерзімі",
            "有效期至",
            "有效期",
        ),
        *("действуетдо", "действителендо", "срокдействия", "срокдействиядо"),
    ),
    "post": ("post", "place", "пост", "место", "бекет", "орын", "口岸", "地点"),
    "steps": ("step", "steps", "операция", "операции", "операциялар", "环节"),
}
_READER = ListReader(_HEADINGS, ("id", "key"), "enrol_list.no_heading")
_COLUMN_OF_FIELD = {"sub": "id", "valid_until_ms": "valid_until"}
_FAULT_CODES = {"id": "enrol_list.bad_id", "description": "enrol_list.bad_description", "post": "enrol_list.bad_post"}
_LEAP_YEAR_MS = 366 * 86_400_000
_YEAR_FIRST = re.compile(r"(\d{4})[-/.年](\d{1,2})[-/.月](\d{1,2})日?([T ]00:00(:00)?)?")
_DAY_FIRST = re.compile(r"(\d{1,2})\.(\d{1,2})\.(\d{4})( 0?0:00(:00)?)?")
# In a column that is not read: what could be an expiry, by its cells or by its heading.
_ANY_DATE = re.compile(
    r"\d{1,4}[-/.年]\d{1,2}[-/.月]\d{1,4}日?([T ].*)?|20\d{6}|(\d\d? \w+\.?|\w+\.? \d\d?),? 20\d\d.*"
)
_ABOUT_EXPIRY = re.compile(r"valid|expir|until|действ|срок|истека|мерзім|дейін|有效|到期|截止", re.IGNORECASE)
_PEM_LINES = re.compile(r"-----(BEGIN|END) PUBLIC KEY-----|\s")


@dataclass(slots=True)
class ListedParticipant:
    """One row of the list. `problems` has a message for each faulty column."""

    row: int
    id: str
    payload: dict[str, Any] = field(default_factory=dict)
    kid: bytes = b""
    problems: dict[str, Message] = field(default_factory=dict)

    @property
    def is_privileged(self) -> bool:
        """Whether it must not pass unnoticed among trucks: a list may come from a carrier."""
        return not PRIVILEGED_ROLES.isdisjoint(self.payload["roles"])


def read_enrolment_list(data: bytes, roles: Sequence[str] = ("truck",), encoding: str = "") -> list[ListedParticipant]:
    """Read every row. `roles` applies to rows that name none. Raises FormatError if the file has no such table."""
    rows = _READER.read(data, encoding)
    for row in rows:
        if "valid_until" not in row.columns:
            _refuse_unread_expiry(row)
    listed = [_participant(row.number, row.cells, roles) for row in rows]
    _mark_repeats(listed)
    return listed


def _refuse_unread_expiry(row: ListRow) -> None:
    """A key without an expiry is valid for ever, so a column that may hold one is never passed over."""
    from comity._api.documents.formats.tabular.grid import Kind

    for cell in row.unread:
        heading = row.headings[cell.column].text if cell.column in row.headings else ""
        if cell.kind is Kind.DATE or _ANY_DATE.fullmatch(cell.text[:40]) or _ABOUT_EXPIRY.search(heading):
            message = Message("enrol_list.unread_date", heading=f"{heading!r:.60}")
            raise FormatError("malformed", message, where=cell.value.path)


def _participant(number: int, cells: Mapping[str, Cell], roles: Sequence[str]) -> ListedParticipant:
    texts = {name: cell.text.strip() for name, cell in cells.items()}
    listed = ListedParticipant(number, unicodedata.normalize("NFKC", texts.get("id", "")).lower())
    payload = listed.payload
    payload["roles"] = _choices(texts.get("roles", ""), ROLES, "role") or list(roles)
    if steps := _choices(texts.get("steps", ""), STEPS, "value.steps"):
        payload["steps"] = steps
    payload |= {name: texts[name] for name in ("description", "post") if name in texts}
    try:
        key = parse_public_key(texts.get("key", ""))
        payload["key"], listed.kid = key.cose_key, key.kid
    except ValueError as error:
        listed.problems["key"] = message_of(error)
    try:
        if "valid_until" in texts:
            payload["valid_until_ms"] = _end_of_day_ms(texts["valid_until"])
    except ValueError:
        listed.problems["valid_until"] = Message("enrol_list.bad_date", got=f"{texts['valid_until']!r:.40}")
    checks = (partial(validate_subject, KIND, listed.id), partial(validate_payload, KIND, {"key": b"?"} | payload))
    for check in checks:
        try:
            check()
        except PayloadError as error:
            name = error.path.partition("[")[0]
            column = _COLUMN_OF_FIELD.get(name, name)
            listed.problems[column] = _fault(column, texts.get(column, ""), error)
    if "post" in payload and TERMINAL not in payload["roles"]:
        listed.problems.setdefault("post", Message("enrol_list.post_not_of_terminal"))
    if "steps" in payload and TERMINAL not in payload["roles"]:
        listed.problems.setdefault("steps", Message("outcome.steps_not_of_terminal"))
    listed.problems |= _destroyed_cells(cells)
    return listed


def _destroyed_cells(cells: Mapping[str, Cell]) -> dict[str, Message]:
    from comity._api.documents.formats.lost_letters import loss_in
    from comity._api.documents.formats.tabular.identifiers import read_identifier

    problems = {}
    for name, cell in cells.items():
        if cell.is_broken:
            problems[name] = Message("enrol_list.formula", text=f"{cell.text!r:.40}")
        elif name == "description" and (loss := loss_in(cell.text, is_name=True)):
            problems[name] = loss
        elif name in ("id", "post", "description"):
            try:
                read_identifier(cell)
            except UnparsableInput as error:
                problems[name] = message_of(error.message)
    return problems


def _choices(text: str, choices: Sequence[str], message_prefix: str) -> list[str]:
    """Read roles or steps by their ids, or by their names on the console's screens in any language."""
    by_name = {bare_text(name): each for each in choices for name in (each, *catalogue()[f"{message_prefix}.{each}"])}
    found: list[str] = []
    for part in re.split("[,;、\n]", unicodedata.normalize("NFKC", text).lower()):
        names = [part] if bare_text(part) in by_name else part.split()
        found += [by_name.get(bare_text(name), name) for name in names]
    return list(dict.fromkeys(found))


def _fault(column: str, text: str, error: PayloadError) -> Message:
    """Say in a translated message what the contract says in English."""
    got = f"{text!r:.70}" if text else Message("text.nothing")
    if column == "roles" and text:
        return Message("enrol_list.bad_role", roles=tuple(Message(f"role.{role}") for role in ROLES), got=got)
    if column == "steps":
        return Message("enrol_list.bad_step", steps=", ".join(STEPS), got=got)
    if column in _FAULT_CODES:
        return Message(_FAULT_CODES[column], got=got)
    return message_of(error.detail)


def settle_expiries(listed: Sequence[ListedParticipant], utc_offset_min: int, now_ms: int) -> None:
    """Move each expiry to the end of the official day, and mark those that the ledger would reject."""
    for each in listed:
        if "valid_until_ms" in each.payload:
            each.payload["valid_until_ms"] -= utc_offset_min * 60_000
            if each.payload["valid_until_ms"] <= now_ms:
                each.problems.setdefault("valid_until", Message("enrol_list.expired"))
            elif each.payload["valid_until_ms"] > now_ms + MAX_KEY_LIFE_MS:
                years = MAX_KEY_LIFE_MS // _LEAP_YEAR_MS
                each.problems.setdefault("valid_until", Message("enrol_list.too_late", years=years))


_GAPS = {
    Gap.PLACE: ("post", "enrol_list.no_place"),
    Gap.STEPS: ("steps", "enrol_list.no_steps"),
    Gap.CUSTOMS_ID: ("steps", "enrol_list.no_customs_id"),
}


def mark_new_terminal(listed: ListedParticipant, authority: str, corridor: Corridor, yards: list[Yard]) -> None:
    """Mark a row that is not enrolled yet, if it is a terminal that validators would refuse. A yard joins `yards`."""
    gap = terminal_gap(listed.id, authority, listed.payload, corridor)
    if gap is not None:
        column, code = _GAPS[gap]
        listed.problems.setdefault(column, Message(code))
    elif yard := yard_of(listed.id, listed.payload):
        if rival := rival_of(yard, yards):
            listed.problems.setdefault("post", Message("enrol_list.place_taken", terminal=rival))
        else:
            yards.append(yard)


def key_problem(keys: Sequence[Mapping[str, Any]], kid: bytes, now_ms: int) -> Message | None:
    """Say why a row cannot stand as enrolled, given the keys in its participant's view. Return None if it can."""
    key = next((each for each in keys if each["kid"] == kid.hex()), None)
    if key is None:
        return Message("enrol_list.other_key")
    has_expired = key["valid_until_ms"] is not None and key["valid_until_ms"] <= now_ms
    if key["state"] == REVOKED or has_expired:
        return Message("enrol_list.key_ended")
    return Message("enrol_list.key_suspended") if key["state"] == SUSPENDED else None


def _end_of_day_ms(text: str) -> int:
    """Return the end of a UTC day. A date with slashes and the year last is ambiguous, and is refused."""
    text = unicodedata.normalize("NFKC", text)
    if match := _YEAR_FIRST.fullmatch(text):
        year, month, day = map(int, match.groups()[:3])
    elif match := _DAY_FIRST.fullmatch(text):
        day, month, year = map(int, match.groups()[:3])
    else:
        raise ValueError(text)
    return int(datetime.datetime(year, month, day, 23, 59, 59, tzinfo=datetime.UTC).timestamp()) * 1000


def _from_any_base64(text: str) -> bytes:
    standard = text.replace("-", "+").replace("_", "/")
    return base64.b64decode(standard + "=" * (-len(text) % 4), validate=True)


def parse_public_key(text: str) -> PublicKey:
    """Parse a COSE_Key or a SubjectPublicKeyInfo, as hex, base64 or PEM. Raises ValueError."""
    if "PRIVATE" in text:
        raise ValueError(Message("enrol_list.private_key"))
    compact = _PEM_LINES.sub("", text)
    for decode in (bytes.fromhex, _from_any_base64):
        for parse in (PublicKey.from_canonical_cose_key, _from_key_info):
            with suppress(ValueError, LedgerError, UnsupportedAlgorithm):
                return parse(decode(compact))
    got = Message("enrol_list.other_characters", count=len(compact)) if compact else Message("text.nothing")
    raise ValueError(Message("enrol_list.bad_key", got=got))


def _from_key_info(der: bytes) -> PublicKey:
    key = load_der_public_key(der)
    if isinstance(key, ed25519.Ed25519PublicKey):
        return PublicKey.from_material(EDDSA, key.public_bytes_raw())
    if isinstance(key, ec.EllipticCurvePublicKey) and isinstance(key.curve, ec.SECP256R1):
        return PublicKey.from_material(ES256, key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)[1:])
    raise ValueError("unsupported algorithm")


def _mark_repeats(listed: Sequence[ListedParticipant]) -> None:
    first_rows: dict[str | bytes, int] = {}
    for each in listed:
        for column, value, code in (("id", each.id, "enrol_list.same_id"), ("key", each.kid, "enrol_list.same_key")):
            if value and first_rows.setdefault(value, each.row) != each.row:
                each.problems.setdefault(column, Message(code, row=first_rows[value]))
