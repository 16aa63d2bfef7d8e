"""What an import declaration does with its goods. Verdicts, queues and figures ask here; no contract does.

### The procedure of an import

An import declaration may ask for something other than a release. `declare_import` states that in `procedure`, beside
its figures, and `release_import` records customs' approval of any procedure.

| `procedure` | the goods | counts as a release | counts in statistics | mark |
| --- | --- | --- | --- | --- |
| `release` | are released | yes | yes | none |
| `storage` | enter a customs warehouse or a free zone | no | unless more has left one | `WHSE` |
| `from_storage` | are released from one | yes | if more has left than entered | `XWHS` |
| `back_to_storage` | enter one after a release | no | no, and nor does what leaves it | `BWHS` |
| `refusal` | are destroyed, abandoned, or sent back to the exporter's country | no | no | `RFSL` |
| `late_refusal` | end so after an earlier release | no | no | `LRFS` |
| `other` | change their procedure in another way, or go to a third country | no | no | `OTHR` |
| `unknown` | have a procedure that the sender cannot classify | no | no | `UNKN` |

Always record the goods' first entry into a warehouse, as `storage`. Without that or a `release`, the statistics cannot
tell repeated exits from first ones, and count every `from_storage`.

Goods in a warehouse may be refused later, and the ledger does not know how much of them. So once any goods of an export
are refused, its stored goods count as imported only when they are released. There are three exceptions:

- The storage and the refusal both name their trucks, and share none.
- The export has several trucks, and the cancellation names none yet.
- The export has a `back_to_storage`, whose later releases may repeat earlier ones.

**An import without a procedure counts as a release**, so each `amend_import` must state the procedure again.
`comity inbound` and the connector [read it from the file](docs/reference/national-formats.md#the-procedure-of-an-r055).

The record stores the procedure as the table's *mark*, in the field `extension` of the first item. A program may also
send that mark there itself.

Once customs have approved an import as `refusal` or `late_refusal`, its figures can be corrected, but not its
procedure. `control_import` cannot reopen it either, so record a later examination in a `note`.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from comity._contracts.declaration.additions import CANCELLED, RELEASED, RELEASED_ON_GUARANTEE, ImportDeclaration
from comity._contracts.declaration.open_refusals import may_refuse
from comity._contracts.declaration.procedure_marks import (
    BACK_TO_STORAGE,
    FROM_STORAGE,
    LATE_REFUSAL,
    OTHER,
    REFUSAL,
    RELEASE,
    RELEASING,
    STORAGE,
    UNKNOWN,
    is_return,
    procedure_in,
    procedure_of,
)
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.declaration.record import Declaration

_DESCRIPTIONS = {
    STORAGE: "entry into a warehouse or a free zone",
    FROM_STORAGE: "out of a warehouse or a free zone",
    BACK_TO_STORAGE: "entry of released goods into a warehouse or a free zone",
    REFUSAL: "destruction, abandonment or return",
    LATE_REFUSAL: "destruction, abandonment or return of released goods",
    OTHER: "neither a first release nor a refusal",
    UNKNOWN: "an unknown procedure",
}


def import_state_text(state: str, procedure: str) -> str:
    """Describe an import for a reader, who would take the state `released` for a release."""
    if procedure == RELEASE:
        return state
    is_only_approved = state in (RELEASED, RELEASED_ON_GUARANTEE) and procedure not in RELEASING
    return f"{'approved' if is_only_approved else state} ({_DESCRIPTIONS[procedure]})"


def counted_procedures(figures: Iterable[Mapping[str, Any] | None]) -> tuple[str, ...]:
    """Return the procedures whose figures add up to an export's imports, given the figures of those in force.

    Stored goods are declared on entry and again on release, and either may be unrecorded. So the larger total counts.
    If released goods have gone back into a warehouse, what leaves it may have been counted, so it never counts.
    """
    masses = Counter[str]()
    for each in filter(None, figures):
        masses[procedure_in(each)] += sum(item_quantities(item).get(KILOGRAM, 0) for item in each["goods"])
    has_more_entries = STORAGE in masses and masses[STORAGE] >= masses[FROM_STORAGE]
    has_counted_exits = BACK_TO_STORAGE in masses and (RELEASE in masses or STORAGE in masses)
    return (RELEASE, STORAGE) if has_more_entries or has_counted_exits else RELEASING


def entries_of_refused_goods(record: Declaration) -> set[str]:
    """Return the numbers of the first entries into a warehouse whose goods may since have been refused."""
    ended = (each for each in record.all_imports if may_refuse(each) and each.movements != ())
    refusals = [each for each in ended if each.movements or each.state != CANCELLED or is_return(each)]
    if not refusals or any(procedure_of(each) == BACK_TO_STORAGE for each in record.imports):
        return set()
    refused = {mrn for each in refusals for mrn in each.movements or ()}
    are_named = all(each.movements for each in refusals)
    entries = [each for each in record.imports if procedure_of(each) == STORAGE]
    spared = {each.number for each in entries if are_named and each.movements and refused.isdisjoint(each.movements)}
    return {each.number for each in entries} - spared


def counted_imports(record: Declaration) -> list[ImportDeclaration]:
    """Return the imports in which each of an export's goods counts once."""
    left_out = entries_of_refused_goods(record)
    in_force = [each for each in record.imports if each.state != CANCELLED and each.number not in left_out]
    has_storage = any(procedure_of(each) in (STORAGE, FROM_STORAGE) for each in in_force)
    counted = counted_procedures(each.figures_payload() for each in in_force) if has_storage else RELEASING
    return [each for each in in_force if procedure_of(each) in counted]
