"""Projects an export's imports onto what they hold against its trucks. `api/verify/imports.js` does the same.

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

If a refusal is lifted, each truck that it named gets a lasting notice. A certificate with whole records also names the
signer, and gives that notice to the other trucks that the refusal may have concerned.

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
- Its net mass exceeds the export's gross mass by more than 10 % and more than 500 kg. For an export of 100 t, 110 t
  pass and 111 t do not. The margin is wide because a certificate does not prove which tolerance was in force. If only
  all releases together exceed it, every truck gets the notice.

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
| Import: not shown. | The file lacks the export's display row and its record. |

For an export with several trucks, the "Import" line describes them all together, and says so. If all their imports are
cancelled, it says "nothing released so far", because more may follow. The line also says if this truck's goods are
refused, and if the figures differ. Programs find the same facts in the assessment's field `imported`.
"""

from collections.abc import Iterator
from functools import lru_cache

from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import CANCELLED, DECLARED, MAX_IMPORTS_KEPT, RELEASED, UNDER_CONTROL
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.import_conflicts import import_conflicts
from comity._contracts.declaration.procedure_marks import RELEASED_STATES, RELEASING, is_return, procedure_of
from comity._contracts.declaration.record import NONE, Declaration
from comity._contracts.standing.rows import ORDINARY, Fact, ImportLine


def import_facts(record: Declaration, *, is_for_one_truck: bool = True) -> Iterator[Fact]:
    """Yield the facts of all imports, each with the trucks that it names. In a lot, one that names none is unclear."""
    imports = record.all_imports
    if not imports:
        return
    # These are the same for every import, and some take a pass over all of them.
    is_one_of_many = is_for_one_truck and is_lot(record)
    has_import_in_force = any(each.state != CANCELLED for each in imports)
    is_released_again = coverage.is_released_whole(record)
    refuses_whole_load = coverage.whole_load_test(record)
    for declared in imports:
        topic, value, resolved = "import", declared.state, False
        if declared.state in RELEASED_STATES and (procedure := procedure_of(declared)) not in RELEASING:
            topic, value = "import_procedure", "whole_refusal" if refuses_whole_load(declared) else procedure
        elif declared.movements is not None:
            resolved = not declared.movements
        elif is_released_again and declared.state == CANCELLED and not is_return(declared):
            resolved = True
        elif declared.state in (CANCELLED, UNDER_CONTROL):
            may_be_lodged_again = declared.state == CANCELLED and has_import_in_force
            topic = "unassigned_import" if is_one_of_many or may_be_lodged_again else topic
        if (topic, value) not in ORDINARY:
            yield Fact(topic, value, resolved, subject=declared.number, trucks=declared.movements or ())
    yield from _of_figures(record)
    if coverage.may_lack_imports(record):
        yield Fact("not_shown", "imports")


def _of_figures(record: Declaration) -> Iterator[Fact]:
    exported_g = record.content.gross_mass_g
    for kind, (declared, *_), seen in import_conflicts(record):
        if kind == "total":
            yield Fact("import_total", "mass", expected=exported_g, seen=seen)
        else:
            expected = exported_g if kind == "mass" else None
            yield Fact("figures", kind, False, expected, seen, declared.number, declared.movements or ())


def import_line(record: Declaration) -> ImportLine:
    releases = coverage.releases_of(record)
    exported_g = coverage.exported_masses_g(record)
    if all(each.state == CANCELLED for each in record.all_imports):
        state = CANCELLED if record.all_imports else NONE
    else:
        state = RELEASED if releases else DECLARED
    return ImportLine(
        state=state,
        released_g=coverage.released_once_g(record, releases),
        has_every_mass=all(map(_states_every_mass, {each.figures for each in releases})),
        exported_g=None if exported_g is None else exported_g.total(),
        is_lot=is_lot(record),
    )


@lru_cache(2 * MAX_IMPORTS_KEPT)
def _states_every_mass(figures: bytes | None) -> bool:
    items = coverage.imported_items(figures)
    return bool(items) and all(item.mass_g for item in items)


def disposals(record: Declaration) -> dict[str, bool]:
    """Return whether each refused truck's goods are to be disposed of. An empty MRN stands for every truck."""
    found = {"": True} if any(map(coverage.whole_load_test(record), record.all_imports)) else {}
    for declared in record.all_imports:
        for mrn in (declared.movements or ()) if declared.state == CANCELLED else ():
            found[mrn] = found.get(mrn, False) or is_return(declared)
    return found
