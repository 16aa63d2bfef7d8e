"""SM2 and GOST cosigners, and a policy that requires them."""

from comity._ledger.tlog.cosignature import (
    GostCosigner,
    Sm2Cosigner,
)
from comity._ledger.tlog.note import (
    format_vkey,
)
from tests.support.ledger import corridor

SM2_KEY = Sm2Cosigner(corridor.seed("cn-gacc-1 sm2"))
GOST_KEY = GostCosigner(corridor.seed("kz-kgd-1 gost") * 2)
NATIONAL = (
    corridor.policy_text("kz").replace(b"quorum both\n", b"")
    + (
        f"witness kz-kgd-1-gost {format_vkey(GOST_KEY.verifier('kz-kgd-1'))}\n"
        f"witness cn-gacc-1-sm2 {format_vkey(SM2_KEY.verifier('cn-gacc-1'))}\n"
        "group by-law all kz-kgd-1-gost cn-gacc-1-sm2\n"
        "group everybody all both by-law\n"
        "quorum everybody\n"
    ).encode()
)
