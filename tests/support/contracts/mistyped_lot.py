"""A lot whose declarant has typed a serial number as a quantity, as a ledger of release 0.10.0 may contain it.

The steps are `(kind, signer, subject, payload)`, for the corridor's participants and the newest contracts.
"""

from tests.support.contracts import corridor as c
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    MemoryPost,
    T,
)

SERIAL_NUMBER = "202611170000000017"
UCR, MRN, IMPORT = c.make_ucr(1), c.make_mrn(1), c.make_cn_number(77)
PLATE = "KZ/123ABC02"
_AGENCY = "kz/agency/plants"
_CERTIFICATE = "phytosanitary/KZ/1"
_READING = {"seals": [{"id": c.SEAL, "state": "intact"}], "mass_g": 45 * T}


def content(amount):
    goods = [{"hs": "100199", "description": "wheat", "quantities": [{"amount": amount, "unit": "KGM"}]}]
    documents = [{"kind": "01207", "number": "1", "certificate": "phytosanitary"}]
    return c.content(gross_mass_g=30 * T, goods=goods, containers=[], documents=documents)


def figures(amount):
    return {"goods": [{"hs": "1001990000", "quantities": [{"amount": amount, "unit": "KGM"}]}]}


def released(amount):
    """Return the steps that release 30 t of wheat, which cite a certificate that is not required."""
    agency = {"key": c.key_of(_AGENCY).cose_key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
    certificate = {"number": "1", "partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": 75 * T}
    return [
        ("registry.enrol", KZ_REGISTRAR, _AGENCY, agency),
        ("document.issue", _AGENCY, _CERTIFICATE, certificate),
        ("document.recognise", CN_SYSTEM, _CERTIFICATE, {}),
        ("declaration.lodge", AGRO, UCR, {"home": "kz-kgd", "partner": "cn-gacc", "content": content(amount)}),
        ("declaration.register", KZ_SYSTEM, UCR, {}),
        ("declaration.accept", KZ_SYSTEM, UCR, {"number": c.make_kz_number(1)}),
        ("declaration.release", KZ_SYSTEM, UCR, {}),
        ("declaration.recognise", CN_SYSTEM, UCR, c.decision()),
    ]


TO_THE_FAR_GATE = [
    ("escort.plan", KZ_SYSTEM, MRN, c.plan(declarations=[UCR], containers=[], vehicle=PLATE)),
    ("escort.load", GATE, MRN, {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T}),
    ("escort.seal", GATE, MRN, {"seals": [{"id": c.SEAL, "class": "H"}], "photo_sha256": c.PHOTO}),
    ("escort.start", KZ_SYSTEM, MRN, {}),
    ("escort.reach_border", GATE, MRN, {}),
    ("escort.offer", GATE, MRN, {**_READING, "photo_sha256": c.PHOTO}),
]
ACCEPT = ("escort.accept", FAR, MRN, _READING)
CORRECTION = [
    ("declaration.correct", KZ, UCR, {"content": content("30000"), "reason": "a serial number was typed"}),
    ("declaration.recognise", CN_SYSTEM, UCR, c.decision(2)),
]
TO_THE_END = [
    ("escort.arrive", FAR, MRN, {}),
    ("escort.read", FAR, MRN, {**_READING, "tare_g": 15 * T}),
    ("escort.unload", CN, MRN, {"as_declared": True, **_READING}),
]


def declare_import(amount):
    return "declaration.declare_import", CN_SYSTEM, UCR, {"number": IMPORT, "figures": figures(amount)}


MISTYPED_AMENDMENT = [
    ("declaration.request_amendment", AGRO, UCR, {"content": content(SERIAL_NUMBER), "reason": "weighed again"}),
    ("declaration.accept_amendment", KZ_SYSTEM, UCR, {}),
]


def post_after(*steps):
    """Return a ledger in memory that has accepted these steps."""
    post = MemoryPost.founded_with(ESCORT_WITH_MISTYPED_MASSES)
    for kind, signer, subject, payload in steps:
        assert post.send(kind, signer, subject, payload, key=key_of(signer)).accepted, (kind, post.detail)
    return post


def key_of(signer):
    return c.KEYS.get(signer) or c.key_of(signer)
