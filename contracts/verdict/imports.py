"""Judges a truck by the imports of its export. `api/verify/imports.js` does the same.

### Imports

The importing side cancels an import declaration when it refuses the goods, but also when the declaration has a typing
error. It says which it was [as it cancels](docs/reference/declarations.md#refusing-goods), or later by
[naming the trucks](docs/reference/declarations.md#the-trucks-of-an-import) whose goods stay refused.

An export is a *lot* if it has several trucks, or if its gross mass exceeds what has been loaded by more than 10 % and
more than 500 kg. For each cancelled import, the first matching row applies:

| the cancellation names | condition | is this truck in order? | does the importing side get a task? |
| --- | --- | --- | --- |
| an empty list | | no effect | no |
| only other trucks | | as after [an objection](#objections) | as in the next row |
| this truck | whatever has been released | no | if a release may have the refused goods |
| nothing | the same goods were released | no effect | no |
| nothing | a lot, or another import is in force | not yet | yes |
| nothing | otherwise | no | yes |

The importing side gets its task once a truck has started. While a cancellation makes a truck's verdict "not yet", the
connector takes none of its routine steps.

If a refusal is lifted, each truck that it may have concerned gets a notice with the signer's name.

The row *the same goods were released* is for a mistyped import that was cancelled and declared again, so that no
officer need explain it. It applies only to an export with one truck that was never amended, and not after a
[direct return](docs/reference/national-formats.md#record-the-import). The released imports must equal the export's net
masses to the gram, in every four-digit tariff heading.

A refusal may name a truck that has yet to cross. Its load must then stay together, so no amendment can leave a part of
it behind. If the goods are taken off, they can be put back only with at least their recorded mass.

While the importing side examines an import, the trucks that it has assigned to that import are "not yet" in order. If
it has assigned none, that applies to all the export's trucks. If the export has several trucks, the connector still
takes [routine steps](docs/reference/routine-steps.md) for each, so that one examination does not stop them all.

An import may ask for [a procedure that is no release](docs/reference/declarations.md#the-procedure-of-an-import), such
as a warehouse or a destruction. Once customs approve that, it affects the trucks that the import names, or all if it
names none:

| what customs have approved | is the truck in order? | does the importing side get a task? |
| --- | --- | --- |
| entry into a warehouse or a free zone | no effect, with a notice | no |
| a refusal of at least 90 % of the net mass, if the export has one truck and no release | no | until it is cancelled |
| any other refusal, or an unknown procedure | not yet, but routine steps go on | yes |

Here a refusal is a destruction, an abandonment or a re-export to the exporter's country. The task is to cancel that
import, and to name the trucks that stay refused. In the case of the table's second row, `comity inbound` and the
connector cancel it by themselves.

**An import's figures never make a verdict worse**, because a carrier cannot help how the buyer declares the goods.
These differences give a notice to the trucks that the import names, or to all if it names none:

- The import has a two-digit tariff chapter that the export lacks. The chapters 98 and 99 fit any goods, on either side.
- Its net mass, or that of all releases together, exceeds the export's gross mass by more than 10 % and more than
  500 kg. For an export of 100 t, 110 t pass and 111 t do not. The margin is wide because a certificate does not prove
  which tolerance was in force.

If an import's figures differ in this way, the importing side gets a task once a truck has loaded the goods. It corrects
them, or refuses the goods. If the figures are right, it instead adds a note of the kind `remark` to the export, and
quotes the import's number. The task returns if the import takes another step, or its figures are amended.

An export's record holds at most 1,024 imports. Once it is full, a later refusal might go unrecorded, so its trucks get
the verdict `not_shown`.

A truck needs no import to be in order. So a certificate's first page and both verifiers have a separate line on each
export's import:

| the line | what is on record |
| --- | --- |
| Import: none recorded. | The export has no import declaration. |
| Import: cancelled, not released. | All its imports are cancelled. |
| Import: declared, not released. | An import is in force, and none has released goods. |
| Import: released, 10,000 kg of 30,000 kg net. | The net masses of the released goods, and of the export. |
| Import: a release is recorded, without its mass. | No release states a mass. If some do, the line says "at least". |
| Import: not shown. | The file lacks the export's record. |

For an export with several trucks, the "Import" line describes them all together, and says so. If all their imports are
cancelled, it says "nothing released so far", because more may follow. The line also says if this truck's goods are
refused, and if the figures differ. Programs find the same facts in the assessment's field `imported`.
"""

from collections.abc import Iterator

from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import CANCELLED, UNDER_CONTROL, ImportDeclaration
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.import_conflicts import import_conflicts
from comity._contracts.declaration.procedure_marks import RELEASED_STATES, RELEASING, procedure_of
from comity._contracts.declaration.record import Declaration
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.remarks import not_shown
from comity._contracts.verdict.table import classified


def of_imports(record: Declaration, mrn: str | None) -> Iterator[Remark]:
    """Yield the remarks on the imports that may concern a truck, or on all of them if `mrn` is None."""
    if not record.all_imports:
        return
    for declared in record.all_imports:
        if _may_concern(declared, mrn):
            yield from _of_state(record, declared, mrn)
    yield from of_figures(record, mrn)
    if coverage.may_lack_imports(record):
        yield from not_shown("imports", record.ucr)


def _may_concern(declared: ImportDeclaration, mrn: str | None) -> bool:
    return mrn is None or not declared.movements or mrn in declared.movements


def _of_state(record: Declaration, declared: ImportDeclaration, mrn: str | None) -> list[Remark]:
    if declared.state in RELEASED_STATES and (procedure := procedure_of(declared)) not in RELEASING:
        value = "whole_refusal" if coverage.refuses_whole_load(record, declared) else procedure
        return classified("import_procedure", value, declared.number)
    is_cancelled = declared.state == CANCELLED
    if declared.movements is not None or declared.state not in (CANCELLED, UNDER_CONTROL):
        return classified("import", declared.state, declared.number, resolved=declared.movements == ())
    if is_cancelled and coverage.is_superseded(record, declared):
        return classified("import", CANCELLED, declared.number, resolved=True)
    is_one_of_many = mrn is not None and is_lot(record)
    may_be_lodged_again = is_cancelled and any(each.state != CANCELLED for each in record.all_imports)
    is_unclear = is_one_of_many or may_be_lodged_again
    return classified("unassigned_import" if is_unclear else "import", declared.state, declared.number)


def of_figures(record: Declaration, mrn: str | None) -> Iterator[Remark]:
    """Yield how the figures of the imports that may concern a truck contradict the export."""
    exported_g = record.content.gross_mass_g
    for kind, imports, seen in import_conflicts(record):
        if not any(_may_concern(declared, mrn) for declared in imports):
            continue
        if kind == "total":
            yield from classified("import_total", "mass", record.ucr, expected=exported_g, seen=seen)
        else:
            expected = exported_g if kind == "mass" else None
            yield from classified("figures", kind, imports[0].number, expected=expected, seen=seen)
