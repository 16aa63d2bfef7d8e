"""The name and keys of the third-party witness used in interoperability tests."""

from hashlib import sha256

from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, NoteSigner, encode_base64, format_vkey
from tests.support.paths import TESTS

WITNESS_SOURCES = TESTS / "interop" / "witness"
NAME = "witness.example/w1"
SEED = sha256(b"the key of a witness of others").digest()
SIGNER = NoteSigner(SEED)
VKEY = format_vkey(SIGNER.verifier(NAME, COSIGNATURE_V1))


def signer_key() -> str:
    """Return the private key in the format of golang.org/x/mod/sumdb/note."""
    key_id = SIGNER.verifier(NAME, ED25519).key_id.hex()
    return f"PRIVATE+KEY+{NAME}+{key_id}+{encode_base64(bytes((ED25519,)) + SEED)}"
