"""Keys and policy lines for extra cosigners with GOST, SM2 and Ed25519 keys."""

from hashlib import sha256

from comity._ledger.tlog.cosignature import GostCosigner, Sm2Cosigner
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, format_vkey


def gost(name: str) -> str:
    return format_vkey(GostCosigner(sha256(name.encode()).digest().rjust(64, b"\0")).verifier(name))


def sm2(name: str) -> str:
    return format_vkey(Sm2Cosigner(sha256(name.encode()).digest()).verifier(name))


def ed25519(name: str) -> str:
    return format_vkey(NoteSigner(sha256(name.encode()).digest()).verifier(name, COSIGNATURE_V1))


LINES = f"witness kz-kgd-1-gost {gost('kz-kgd-1')}\nwitness cn-gacc-1-sm2 {sm2('cn-gacc-1')}\n"
DEMANDED = LINES + "group further all kz-kgd-1-gost cn-gacc-1-sm2\nquorum further\n"
