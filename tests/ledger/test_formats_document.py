"""The examples in docs/reference/formats.md are what the code produces, and its limits are those of the code.

`python -m tests.ledger.test_formats_document` writes the examples into the document again.
"""

import re
import textwrap
from hashlib import sha256
from pathlib import Path

import pytest

from comity._contracts.payloads import validate_signable
from comity._contracts.proofs import certificate, crossing_pass
from comity._ledger import cbor, merkle, statement
from comity._ledger.archive import export as archive
from comity._ledger.audit import saved_audit as audit_saved
from comity._ledger.evidence import bundle as evidence
from comity._ledger.evidence.check import check_evidence
from comity._ledger.state import stateproof, status_proof
from comity._ledger.tlog import attestation, entry, multiproof, note, policy, proof, receipt, tiles, trust
from comity._ledger.tlog.cosignature import subtree_message
from tests.support.ledger import corridor
from tests.support.ledger.formats_document import (
    CROSSING,
    block_record,
    crossing,
    genesis,
    status,
    transparent,
    two_roots,
)

DOCUMENT = Path(__file__).parents[2] / "docs" / "reference/formats.md"
PAGES = (DOCUMENT, *(DOCUMENT.with_name(f"{each}-formats.md") for each in ("log", "proof", "audit")))
_BLOCK = re.compile(r"<!-- example: ([a-z-]+) -->\n```text\n(.*?)```\n", re.DOTALL)
_LIMIT = re.compile(r"^\| `(MAX_[A-Z_]+)` \| ([0-9 ]+) ", re.MULTILINE)


def wrapped(data: bytes) -> str:
    return "\n".join(textwrap.wrap(data.hex(), 64))


def crossing_certificate() -> str:
    """The parts of the golden certificate, how each begins; it is too long to be shown whole."""
    raw = CROSSING.read_bytes()
    fields = cbor.decode(raw, max_bytes=certificate.MAX_CERTIFICATE_BYTES)
    assert isinstance(fields, list)
    tag, mrn, checkpoint, hashes, entries, record = map(cbor.encode, fields)
    parts = {
        raw[:1]: "array of six",
        tag: "tag",
        mrn: "mrn",
        checkpoint: f"checkpoint, {len(checkpoint)} bytes",
        hashes: f"hashes, {len(hashes)} bytes",
        entries: f"entries, {len(entries)} bytes",
        record: f"record, {len(record)} bytes",
    }
    lines = [f"{part[:20].hex() + ('…' if len(part) > 20 else ''):<41}  {what}" for part, what in parts.items()]
    return "\n".join([*lines, f"SHA-256 of the {len(raw)} bytes", f"{sha256(raw).hexdigest()}"])


def examples() -> dict[str, str]:
    made = corridor.STATEMENT
    raw = made.raw
    protected_end = raw.index(b"\xa0", 2 + 2 + raw[3])
    public = corridor.TRUCK.public
    mixed: dict[str | int, cbor.Encodable] = {10: 1, 100: 2, -1: 3, "z": 4, "aa": 5}
    return {
        "map": f'{{10: 1, 100: 2, -1: 3, "z": 4, "aa": 5}}\n{cbor.encode(mixed).hex()}',
        "cose-key": f"COSE_Key   {public.cose_key.hex()}\nkid        {public.kid.hex()}",
        "statement": "\n".join(
            [
                f"{raw[:2].hex()}  tag 18, array of four",
                f"{raw[2:4].hex()}  protected header, {raw[3]} bytes:",
                textwrap.indent(wrapped(raw[4:protected_end]), "  "),
                f"{raw[protected_end : protected_end + 1].hex()}  unprotected header, empty",
                f"{raw[protected_end + 1 : protected_end + 3].hex()}  payload, {raw[protected_end + 2]} bytes:",
                textwrap.indent(wrapped(raw[protected_end + 3 : -66]), "  "),
                f"{raw[-66:-64].hex()}  signature, 64 bytes:",
                textwrap.indent(wrapped(raw[-64:]), "  "),
                f"id  {made.id_hex}",
            ]
        ),
        "to-be-signed": wrapped(made.to_be_signed()),
        "genesis": wrapped(genesis().encode()),
        "block": wrapped(block_record().encode()),
        "checkpoint": corridor.PROOF.checkpoint_note.decode().rstrip("\n"),
        "cosigned": (
            f"cosignature/v1\ntime {corridor.TIME_S}\n{corridor.ORIGIN}\n{corridor.CHECKPOINT.size}\n"
            f"{note.encode_base64(corridor.CHECKPOINT.root)}"
        ),
        "cosigned-ml-dsa": wrapped(subtree_message("kz-kgd-1", corridor.TIME_S, corridor.CHECKPOINT)),
        "policy": corridor.policy_text("kz").decode().rstrip("\n"),
        "key-history": key_history(),
        "proof": proof.format_proof(corridor.PROOF).decode().rstrip("\n"),
        "tiles": "\n".join(
            [
                tiles.tile_path(0, 0),
                tiles.tile_path(0, 273, 112),
                tiles.tile_path(1, 1234067),
                tiles.entries_path(273, 112),
            ]
        ),
        "transparent-statement": wrapped(transparent()),
        "status-proof": wrapped(status().encode()),
        "pass": wrapped(crossing().encode()),
        "evidence": wrapped(two_roots().encode()),
        "crossing-certificate": crossing_certificate(),
        "bundle": f'entries "a", "", "bc"\n{tiles.encode_entry_bundle([b"a", b"", b"bc"]).hex()}',
    }


def key_history() -> str:
    from tests.support.ledger.periods import Periods  # it builds on this module's genesis record

    ledger = Periods()
    ledger.replace_validators()
    ledger.grow()
    ledger.replace_log_keys()
    return ledger.trust().history_note.decode().rstrip("\n")


def test_the_contracts_accept_the_example_statement() -> None:
    """Whoever writes a signer in another language starts from it."""
    validate_signable(corridor.STATEMENT.kind, corridor.STATEMENT.sub, corridor.STATEMENT.payload)


def test_every_example_in_the_document_is_what_the_code_produces() -> None:
    found = {name: body.rstrip("\n") for page in PAGES for name, body in _BLOCK.findall(page.read_text())}
    assert found == examples()


def test_every_limit_in_the_document_is_the_one_in_the_code() -> None:
    modules = (
        *(
            archive,
            attestation,
            audit_saved,
            cbor,
            certificate,
            crossing_pass,
            entry,
            evidence,
            merkle,
            multiproof,
            note,
            policy,
            proof,
            receipt,
            statement,
        ),
        *(stateproof, status_proof, tiles, trust),
    )
    listed = dict(_LIMIT.findall(DOCUMENT.read_text()))
    assert len(listed) > 20
    for name, value in listed.items():
        defined = {getattr(module, name) for module in modules if hasattr(module, name)}
        assert defined == {int(value.replace(" ", ""))}, name


def test_the_example_evidence_is_valid() -> None:
    report = check_evidence([corridor.policy_text("kz")], two_roots().encode())
    assert report.accused == ("cn-gacc-2",)


@pytest.mark.parametrize("name", ["statement", "proof", "evidence"])
def test_the_examples_are_deterministic(name: str) -> None:
    assert examples()[name] == examples()[name]


def write_examples() -> None:
    made = examples()
    for page in PAGES:
        text = _BLOCK.sub(
            lambda block: f"<!-- example: {block[1]} -->\n```text\n{made[block[1]]}\n```\n", page.read_text()
        )
        page.write_text(text)


if __name__ == "__main__":
    write_examples()
