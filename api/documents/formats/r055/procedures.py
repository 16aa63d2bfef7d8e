"""Reads what an R.055 does with goods that have come from abroad.

## The procedure of an R.055

The code table `eaeu-procedures` says what a declaration's procedure means. **It rests on the public classifier of the
EAEU (Decision 378, annex 1). Kazakhstan has not confirmed it, nor that its system reports the approval of each
procedure as a release.**

| the file's procedure | once customs have approved it |
| --- | --- |
| 40, 51, 53, 60, 91 | The goods are released. |
| 70, 77, 78 | The goods are in a warehouse or a free zone, which is no release. |
| 93, 94, or 31 towards the exporter's country | The goods are [refused](docs/reference/verdicts.md#imports). |
| 31 towards a third country | Nothing is decided. |
| any other, none, or several in one file | An officer is asked. |

An R.055 also states each item's previous procedure. Comity reads it so that goods which pass through a warehouse
[count only once](docs/reference/declarations.md#the-procedure-of-an-import). If the items' previous procedures mean
different things, an officer is asked.

To record an unknown procedure, add it to [your copy of the table](#code-tables) as `release`, `storage` or `refusal`,
and record the file again with `--amend`. An officer can also say what it means in the console.
"""

from comity._api.documents.formats.codes import CodeTable, CodeTables
from comity._api.documents.formats.countries import COUNTRY_CODES
from comity._api.documents.formats.interface import NationalProcedure
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.report import Report
from comity._contracts.declaration import procedure_marks as procedures

PROCEDURE_TABLE = "eaeu-procedures"
_NONE = "none"
_RE_EXPORT = "re-export"
_ITEM_PROCEDURE = "/CustomsProcedureDetails/CustomsProcedureCode"
_PREVIOUS_PROCEDURE = "/CustomsProcedureDetails/PreviousCustomsProcedureModeCode"
# By the meanings of the procedure and of the previous one.
_PROCEDURES = {
    (procedures.RELEASE, _NONE): procedures.RELEASE,
    (procedures.RELEASE, procedures.STORAGE): procedures.FROM_STORAGE,
    (procedures.RELEASE, procedures.RELEASE): procedures.OTHER,
    (procedures.STORAGE, _NONE): procedures.STORAGE,
    (procedures.STORAGE, procedures.STORAGE): procedures.OTHER,
    (procedures.STORAGE, procedures.RELEASE): procedures.BACK_TO_STORAGE,
    (procedures.REFUSAL, _NONE): procedures.REFUSAL,
    (procedures.REFUSAL, procedures.STORAGE): procedures.REFUSAL,
    (procedures.REFUSAL, procedures.RELEASE): procedures.LATE_REFUSAL,
}


def read_procedure(declaration: Declaration, report: Report, tables: CodeTables) -> NationalProcedure:
    """`report` has the file's values, among them the items' own procedures, which the model lacks."""
    table = tables.get(PROCEDURE_TABLE)
    codes = _codes(declaration.procedure, _ITEM_PROCEDURE, report)
    previous_codes = _codes(declaration.previous_procedure, _PREVIOUS_PROCEDURE, report)
    meaning = _only_meaning(codes, table)
    previous = _only_meaning(previous_codes, table) if previous_codes else _NONE
    is_re_export = meaning == _RE_EXPORT
    # A broker may have mistyped that field, or left the country of the import in it.
    destination = declaration.destination_country
    if destination == declaration.country or destination not in COUNTRY_CODES:
        destination = ""
    if is_re_export and destination:
        meaning = procedures.REFUSAL
    return NationalProcedure(
        kind=_PROCEDURES.get((meaning, previous), procedures.UNKNOWN),
        code=", ".join(sorted(codes)),
        is_re_export=is_re_export,
        destination_country=destination,
    )


def _codes(of_header: str, item_path: str, report: Report) -> set[str]:
    return {of_header, *(value.text for value in report.values if value.path.endswith(item_path))} - {""}


def _only_meaning(codes: set[str], table: CodeTable) -> str:
    """Return what all the codes mean, or an empty string if they differ."""
    meanings = set(map(table.to_standard, codes))
    return meanings.pop() if len(meanings) == 1 else ""
