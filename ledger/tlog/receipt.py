"""SCITT receipts (RFC 9942), and transparent statements (RFC 9943): statements with their receipts attached.

    transparent = 18([ protected, {394: [h'receipt', ...]}, payload, signature ])
    receipt     = 18([ h'{1: alg, 4: kid, 15: {1: validator, 2: origin}, 16: type, 395: 1}',
                       {396: {-1: [h'[size, index, [hash, ...]]']}}, null, h'signature' ])

A receipt is a validator's signature of the root of the log's tree, under the Sig_structure of RFC 9052 section 4.4. The
root itself is not in the receipt: the verifier computes it from the statement and the path. The tree is RFC9162_SHA256,
as in the log.

Guarantees: the statement is byte for byte the one on the log, except for the unprotected header with the receipts.
Without that header, its hash is the leaf hash and the statement's id. There is one canonical encoding.
`verify_receipts` trusts only the witnesses of a policy. The caller must check that they meet its quorum.

A receipt has no timestamp. It does not prove its size and index: only the root is signed, and another pair may lead to
it by the same hashes. Receipts of other services are not supported. The statement's own signature is not checked; both
authorities checked it before they cosigned.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, KID_BYTES
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, inclusion_root
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement
from comity._ledger.tlog.attestation import (
    ALG,
    KID,
    check_kids,
    check_log,
    decode_header,
    kid_of,
    period_of,
    witness_of,
)
from comity._ledger.tlog.note import NoteSigner, is_key_name
from comity._ledger.tlog.policy import Policy

MAX_RECEIPTS = 16
MAX_RECEIPT_HASHES = 63
MAX_RECEIPT_BYTES = 4096
MAX_RECEIPT_PROTECTED_BYTES = 1024
MAX_TRANSPARENT_BYTES = MAX_STATEMENT_BYTES + MAX_RECEIPTS * (MAX_RECEIPT_BYTES + 3) + 16
SIGNATURE_BYTES = 64
RECEIPT_TYPE = "application/scitt-receipt+cose"

_CWT_CLAIMS, _TYP = 15, 16
_ISS, _SUB = 1, 2
_RECEIPTS, _VDS, _VDP = 394, 395, 396
_RFC9162_SHA256 = 1
_INCLUSION = -1
_TAG = b"\xd2"  # 18, COSE_Sign1


@dataclass(frozen=True, slots=True)
class Receipt:
    """A validator's signature of the log's root, with the inclusion proof of one entry."""

    signer: str  # the key name of the validator
    origin: str  # of the log
    kid: bytes
    size: int
    index: int
    hashes: tuple[bytes, ...]  # the leaf's sibling first
    signature: bytes

    def encode(self) -> bytes:
        """Return the receipt as it is stored and sent. Raises Misuse if it breaks a rule of the format."""
        path = cbor.encode([self.size, self.index, list(self.hashes)])
        proofs: dict[int, cbor.Encodable] = {_VDP: {_INCLUSION: [path]}}
        raw = _TAG + cbor.encode([_protected(self.signer, self.origin, self.kid), proofs, None, self.signature])
        try:
            parse_receipt(raw)
        except Malformed as error:
            raise Misuse(f"cannot build a valid receipt: {error}") from error
        return raw


@dataclass(frozen=True, slots=True)
class TransparentStatement:
    """A statement as stored in the log, together with its receipts."""

    statement: Statement
    receipts: tuple[Receipt, ...]


def _protected(signer: str, origin: str, kid: bytes) -> bytes:
    return cbor.encode(
        {
            ALG: EDDSA,
            KID: kid,
            _CWT_CLAIMS: {_ISS: signer, _SUB: origin},
            _TYP: RECEIPT_TYPE,
            _VDS: _RFC9162_SHA256,
        }
    )


def receipt_message(signer: str, origin: str, kid: bytes, root: bytes) -> bytes:
    """Return what a validator signs: the same for every statement of a tree."""
    return cbor.encode(["Signature1", _protected(signer, origin, kid), b"", root])


def sign_receipt(key: NoteSigner, signer: str, origin: str, root: bytes) -> bytes:
    """Return a validator's 64-byte signature of a root. The caller must know that both authorities cosigned the
    root.
    """
    if not is_key_name(signer) or not is_key_name(origin) or len(root) != HASH_BYTES:
        raise Misuse(f"cannot build a valid receipt: signer {signer!r}, origin {origin!r}, root of {len(root)} bytes")
    return key.sign(receipt_message(signer, origin, kid_of(key.public_key), root))


def parse_receipt(data: bytes) -> Receipt:
    """Parse a receipt, without verifying it. Raises Malformed unless it is canonical."""
    protected, unprotected, payload, signature = _sign1(data, "bad_receipt", "receipt", MAX_RECEIPT_BYTES)
    header = decode_header(
        "bad_receipt", "receipt header", protected, {ALG, KID, _CWT_CLAIMS, _TYP, _VDS}, MAX_RECEIPT_PROTECTED_BYTES
    )
    kid, claims = header[KID], header[_CWT_CLAIMS]
    if (header[ALG], header[_TYP], header[_VDS]) != (EDDSA, RECEIPT_TYPE, _RFC9162_SHA256):
        raise Malformed(
            "bad_receipt", f"receipt must have algorithm {EDDSA}, type {RECEIPT_TYPE} and tree {_RFC9162_SHA256}"
        )
    if type(kid) is not bytes or len(kid) != KID_BYTES:
        raise Malformed("bad_receipt", f"kid of a receipt must be {KID_BYTES} bytes")
    if type(claims) is not dict or claims.keys() != {_ISS, _SUB}:
        raise Malformed("bad_receipt", "claims of a receipt must be exactly iss and sub")
    signer, origin = claims[_ISS], claims[_SUB]
    if type(signer) is not str or type(origin) is not str or not is_key_name(signer) or not is_key_name(origin):
        raise Malformed("bad_receipt", "iss and sub of a receipt must be key names")
    if protected != _protected(signer, origin, kid):  # catches `true` in place of 1, which Python treats as equal
        raise Malformed("bad_receipt", "header of a receipt is not in its canonical form")
    if payload is not None:
        raise Malformed("bad_receipt", "payload of a receipt must be detached: the verifier computes the root")
    if type(signature) is not bytes or len(signature) != SIGNATURE_BYTES:
        raise Malformed("bad_receipt", f"signature of a receipt must be {SIGNATURE_BYTES} bytes")
    size, index, hashes = _inclusion(unprotected)
    return Receipt(signer, origin, kid, size, index, hashes, signature)


def _sign1(data: bytes, code: str, what: str, max_bytes: int) -> tuple[bytes, cbor.Value, cbor.Value, cbor.Value]:
    if len(data) > max_bytes:
        raise Malformed("too_large", f"{what} is too large: expected at most {max_bytes} bytes, got {len(data)}")
    if data[:1] != _TAG:
        raise Malformed("wrong_tag", f"{what} must start with tag 18 (cose_sign1): got {data[:1].hex() or 'nothing'}")
    items = cbor.decode(data[1:], max_bytes=max_bytes)
    if type(items) is not list or len(items) != 4 or type(items[0]) is not bytes:
        raise Malformed(code, f"{what}: expected an array of 4 items that begins with a byte string")
    return items[0], items[1], items[2], items[3]


def _inclusion(unprotected: cbor.Value) -> tuple[int, int, tuple[bytes, ...]]:
    proofs = unprotected.get(_VDP) if type(unprotected) is dict and unprotected.keys() == {_VDP} else None
    paths = proofs.get(_INCLUSION) if type(proofs) is dict and proofs.keys() == {_INCLUSION} else None
    if type(paths) is not list or len(paths) != 1 or type(paths[0]) is not bytes:
        raise Malformed(
            "bad_receipt", "receipt must have one inclusion proof, and nothing else, in its unprotected header"
        )
    items = cbor.decode(paths[0], max_bytes=MAX_RECEIPT_BYTES)
    if type(items) is not list or len(items) != 3:
        raise Malformed("bad_receipt", "inclusion proof must be an array of size, index and hashes")
    size, index, hashes = items
    if type(size) is not int or type(index) is not int or not 0 <= index < size <= MAX_TREE_SIZE:
        raise Malformed("bad_receipt", f"index of the inclusion proof must be within its tree: got {index!r:.40}")
    if type(hashes) is not list or not 1 <= len(hashes) <= MAX_RECEIPT_HASHES:
        raise Malformed("bad_receipt", f"inclusion proof must have 1 to {MAX_RECEIPT_HASHES} hashes")
    path = []
    for each in hashes:
        if type(each) is not bytes or len(each) != HASH_BYTES:
            raise Malformed("bad_receipt", f"a hash of the inclusion proof is not {HASH_BYTES} bytes")
        path.append(each)
    return size, index, tuple(path)


def format_transparent(statement: bytes, receipts: Sequence[Receipt]) -> bytes:
    """Return the statement with its receipts. Raises Misuse if it breaks a rule of the format."""
    items = cbor.decode(parse_statement(statement).raw[1:])
    if type(items) is not list:
        raise Misuse("statement is not a COSE_Sign1 array")
    open_header: dict[int, cbor.Encodable] = {_RECEIPTS: [receipt.encode() for receipt in receipts]}
    raw = _TAG + cbor.encode([items[0], open_header, *items[2:]])
    try:
        parse_transparent(raw)
    except Malformed as error:
        raise Misuse(f"cannot build a valid transparent statement: {error}") from error
    return raw


def parse_transparent(data: bytes) -> TransparentStatement:
    """Parse a statement with receipts, without verifying them. Raises Malformed unless it is canonical."""
    what = "transparent statement"
    protected, unprotected, payload, signature = _sign1(data, "bad_transparent", what, MAX_TRANSPARENT_BYTES)
    if type(unprotected) is not dict or unprotected.keys() != {_RECEIPTS}:
        raise Malformed("bad_transparent", f"{what} must have receipts, and nothing else, in its unprotected header")
    found = unprotected[_RECEIPTS]
    if type(found) is not list or not 1 <= len(found) <= MAX_RECEIPTS:
        raise Malformed("bad_transparent", f"{what} must have 1 to {MAX_RECEIPTS} receipts")
    statement = parse_statement(_TAG + cbor.encode([protected, {}, payload, signature]))
    receipts = []
    for raw in found:
        if type(raw) is not bytes:
            raise Malformed("bad_transparent", "a receipt is not a byte string")
        receipts.append(parse_receipt(raw))
    check_kids("bad_transparent", [receipt.kid for receipt in receipts])
    return TransparentStatement(statement, tuple(receipts))


def without_unprotected_header(data: bytes) -> bytes:
    """Empty a statement's unprotected header, which gives the bytes stored in the log.

    Input that is not a COSE_Sign1, or whose header is already empty, is returned unchanged.
    """
    try:
        protected, unprotected, payload, signature = _sign1(data, "bad_transparent", "statement", MAX_TRANSPARENT_BYTES)
    except Malformed:
        return data
    if type(unprotected) is not dict or not unprotected:
        return data
    return _TAG + cbor.encode([protected, {}, payload, signature])


def verify_receipt(receipt: Receipt, leaf: bytes, policy: Policy) -> str | None:
    """Verify a receipt for a leaf. Return the name of the witness that signed, or None if the policy lacks its key.

    Raises Untrue if the key is known and the receipt is invalid.
    """
    policy, _ = period_of(policy, [receipt.kid])
    witness = witness_of(policy, receipt.kid)
    if witness is None:
        return None
    check_log(policy, receipt.origin)
    if witness.key.name != receipt.signer:
        raise Untrue("bad_receipt", f"receipt names another signer: expected {witness.key.name}, got {receipt.signer}")
    root = inclusion_root(receipt.index, receipt.size, leaf, receipt.hashes)
    try:
        witness.key.verify(receipt_message(receipt.signer, receipt.origin, receipt.kid, root), receipt.signature)
    except Untrue as error:
        raise Untrue(
            "bad_receipt", f"receipt of {receipt.signer}: it did not sign a tree with this statement at {receipt.index}"
        ) from error
    return witness.name


def verify_receipts(receipts: Sequence[Receipt], leaf: bytes, policy: Policy) -> tuple[str | None, ...]:
    """Return the result of `verify_receipt` for each receipt.

    Also raises Untrue if all keys are unknown and a receipt is for another log: the wrong policy is then in use.
    """
    policy, _ = period_of(policy, [receipt.kid for receipt in receipts])
    names = tuple(verify_receipt(receipt, leaf, policy) for receipt in receipts)
    if not any(names):
        for receipt in receipts:
            check_log(policy, receipt.origin)
    return names
