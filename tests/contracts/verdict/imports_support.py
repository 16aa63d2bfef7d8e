"""Exports and imports that are built without playing their statements."""

from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.record import content_of
from comity._ledger.cbor import encode
from tests.contracts.verdict.records_support import NOW, STATEMENT, UCR, crossing
from tests.support.harnesses.memory_post import CN, MACHINES, T, present

TRUCK, OTHER_TRUCK = "first", "second"
FLEET = (TRUCK, OTHER_TRUCK, *"abcdefghij")


def export(*imports, trucks=1, net_t=30, version=1, **additions):
    """Return an export of 30 t a truck, all of which has left. `net_t` is the net mass on each truck."""
    post, _ = crossing()
    item = present({"hs": MACHINES, "description": "goods", "mass_g": net_t and net_t * trucks * T})
    content = content_of(post.content(30 * trucks, goods=[item]))
    gone = tuple((mrn, 30 * T) for mrn in FLEET[:trucks])
    record = post.declaration(UCR).amended(content=content, consignment=ExportBalance(gone=gone), version=version)
    return record.with_additions(imports=imports, **additions)


def imported(state, tonnes=None, number=None, hs=MACHINES, **more):
    figures = encode({"goods": [present({"hs": hs, "mass_g": tonnes and tonnes * T})]})
    return ImportDeclaration(number or state, state, NOW, STATEMENT, CN, figures=figures, **more)


CANCELLED = imported("cancelled")
EXAMINED = imported("under_control")
REFUSED = imported("cancelled", number="1", movements=(TRUCK,))
