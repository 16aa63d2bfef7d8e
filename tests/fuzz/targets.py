"""The fuzz targets: every parser of untrusted bytes, with its seeds and permitted errors.

A parser may return or raise one of its `refusals`; anything else is a finding. If the format is canonical, accepted
input must re-encode to the same bytes. libFuzzer enforces the time and memory limits.
"""

import base64
import itertools
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.exporting import export_draft, format_names
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile, WriteOptions
from comity._api.protocol.problems import Problem
from comity._api.protocol.tokens import parse_token
from comity._contracts.declaration.commitments import SALT_BYTES, Opening, encode_openings, parse_openings
from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_mrn, parse_ucr, parse_vehicle
from comity._contracts.proofs.file_verifier import Context, verify_file
from comity._ledger import cbor
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.parsing.json_text import parse_json_text
from comity._ledger.parsing.table import parse_csv_table
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.parsing.xml_encoding import xml_to_utf8
from comity._ledger.statement import parse_statement_sequence
from comity._ledger.tlog.entry import parse_entry
from comity._ledger.tlog.note import format_note, parse_note
from comity._ledger.tlog.signed_changes import split_chain
from comity._nodes.validator.finality.cosigning import SigningIntent
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord
from tests.corpus.formats import FORMATS, Format
from tests.corpus.mutations import mutations
from tests.fuzz.devices import DEVICE_TARGETS
from tests.support.formats.wco import import_wco
from tests.support.ledger import corridor
from tests.support.paths import ROOT

MAX_SEED_BYTES = 16 * 1024
MAX_STATEMENTS = 64


@dataclass(frozen=True)
class Target:
    """One parser to fuzz."""

    name: str
    seeds: Callable[[], Iterator[bytes]]
    run: Callable[[bytes], object]
    refusals: tuple[type[Exception], ...] = (Malformed, Untrue)
    max_bytes: int = 8192

    def __call__(self, data: bytes) -> None:
        try:
            self.run(data)
        except self.refusals:
            return


class SecondSpelling(Exception):
    """A parser accepted a non-canonical encoding."""


def _of_format(format_: Format) -> Target:
    def run(data: bytes) -> None:
        read = format_.read(data)
        if format_.write is None:
            return
        written = format_.write(read)
        if (written != data and format_.one_spelling) or format_.read(written) != read:
            raise SecondSpelling(f"{format_.name}: {data.hex()} is also {written.hex()}")

    def seeds() -> Iterator[bytes]:
        yield format_.good
        changed = (each.data for each in mutations(format_.good, *format_.rules))
        yield from itertools.islice((data for data in changed if len(data) <= MAX_SEED_BYTES), None, None, 7)

    return Target(format_.name, seeds, run, max_bytes=max(Target.max_bytes, 2 * len(format_.good)))


def _respelled(read: Callable[[bytes], object], write: Callable[[object], bytes]) -> Callable[[bytes], None]:
    def run(data: bytes) -> None:
        value = read(data)
        if write(value) != data:
            raise SecondSpelling(data.hex())

    return run


def _cbor_seeds() -> Iterator[bytes]:
    return (each.good for each in FORMATS)


def _text_seeds() -> Iterator[bytes]:
    yield from (b"19GBCKKCQSXV2FGVA8", b"26KZ0123456789ABC1", b"CSQU3054383", b"KZ 123 ABC 02", b"")


def _wco_seeds() -> Iterator[bytes]:
    yield (ROOT / "docs" / "examples" / "wheat.xml").read_bytes()


def _r055_seeds() -> Iterator[bytes]:
    yield (ROOT / "docs" / "examples" / "wheat-r055.xml").read_bytes()


def _import_and_export(data: bytes) -> None:
    """Whatever imports as ready can be written in every national format."""
    result = import_file(InputFile(data), ImportOptions(home="kz-kgd", partner="cn-gacc"))
    for name in format_names() if result.ready and "content" in result.payload else ():
        export_draft(name, result.subject, result.payload["content"], WriteOptions())


def _token_seeds() -> Iterator[bytes]:
    claims = {"iss": "kz/truck/t-001", "aud": "a", "iat": 1, "exp": 2}
    parts = (json.dumps({"alg": "EdDSA", "kid": "00" * 32}).encode(), json.dumps(claims).encode(), bytes(64))
    yield b".".join(base64.urlsafe_b64encode(part).rstrip(b"=") for part in parts)


def _with_seed(seed: bytes) -> Callable[[], Iterator[bytes]]:
    """The seeds of all CBOR formats, after one that this target accepts."""
    return lambda: itertools.chain([seed], _cbor_seeds())


_OPENINGS = encode_openings([Opening("consignor", bytes(SALT_BYTES), "Astyk LLP")])


def _identifiers(data: bytes) -> None:
    text = data.decode("utf-8", "replace")
    for parse in (parse_ucr, parse_mrn, parse_container, parse_vehicle):
        try:
            parse(text)
        except IdentifierError:
            continue


def _verify(data: bytes) -> None:
    verify_file(data, "file", Context(corridor.policy_text("kz"), corridor.TIME_S, corridor.STATEMENT.raw))


def _written_seeds() -> Iterator[bytes]:
    for text in (
        '{"goods": [{"hs": "0402", "mass_g": 1.0}]}',
        'a = "б"\n[[b]]\nc = 1\n',
        "sep=;\ncode;name\n0402 21;Milk\n",
    ):
        yield from (text.encode(codec) for codec in ("utf-8", "utf-16", "cp1251"))


def _written(data: bytes) -> None:
    """What people make: nobody knows which of these it is to be."""
    for read in (
        parse_json_text,
        TomlText,
        xml_to_utf8,
        lambda raw: list(parse_csv_table(raw, {"code": ("code",)}, ("code",))),
    ):
        try:
            read(data)
        except UnparsableInput:
            continue


TARGETS: tuple[Target, ...] = (
    *map(_of_format, FORMATS),
    *(Target(*each, max_bytes=1024) for each in DEVICE_TARGETS),
    Target("cbor", _cbor_seeds, _respelled(cbor.decode, cbor.encode)),  # type: ignore[arg-type]
    Target("note", _cbor_seeds, _respelled(parse_note, format_note)),  # type: ignore[arg-type]
    Target("entry", _cbor_seeds, parse_entry),
    Target("statement-sequence", _cbor_seeds, lambda data: parse_statement_sequence(data, MAX_STATEMENTS)),
    Target("membership-chain", _cbor_seeds, split_chain),
    Target("openings", _with_seed(_OPENINGS), _respelled(parse_openings, encode_openings)),  # type: ignore[arg-type]
    Target("verify", _cbor_seeds, _verify, ()),
    Target("identifiers", _text_seeds, _identifiers, (), 256),
    Target(
        "intent", _with_seed(SigningIntent(7, bytes(32), 1).encode()), SigningIntent.decode, (UnknownDurableState,), 512
    ),
    Target(
        "promise",
        _with_seed(WatermarkRecord(9, 7, bytes(32), 1).encode()),
        WatermarkRecord.decode,
        (UnknownDurableState,),
        512,
    ),
    Target("token", _token_seeds, lambda data: parse_token(data.decode("latin-1")), (Problem,), 2048),
    Target("by-hand", _written_seeds, _written, (), 4096),
    Target("r055", _r055_seeds, _import_and_export, (FormatError,), 32 * 1024),
    Target("wco", _wco_seeds, lambda data: import_wco(data, ImportOptions()), (FormatError,), 32 * 1024),
)
