"""The tables and their columns.

## Columns

Each row names the `entry` of the log that proves it, that entry's `statement` (for `comity proof`) and `recorded_at`.
If a deadline caused the change, the row has the block's entry and no statement. Times end in `_at` and are UTC. Masses
end in `_g` and are grams. `value_minor` is in the currency's smallest unit. Lists are joined with semicolons.
"""

import datetime
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache
from typing import NamedTuple

# Raise this when a table or its meaning changes: a file of a layout that is not migrated is rebuilt from the log.
LAYOUT = 14
# A file of these layouts lacks at most some columns and `ADDED_TABLES`, which the next update takes from the log.
PREVIOUS_LAYOUTS = (3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13)
ADDED_TABLES = ("rulings", "controls", "balances", "causes", "weighings", "statements", "manual_masses")
# The table that names what the others lack.
SET_ASIDE = "set_aside"
# The columns of `loads` that have the account of the goods.
ACCOUNT_COLUMNS = ("under_way_g", "crossed_g", "breach_g", "returned_g", "destroyed_g", "missing_g")

SOURCE_COLUMNS = ("entry", "statement", "recorded_at")

Row = dict[str, int | str | None]

_EPOCH = datetime.datetime(1970, 1, 1)


class Kind(Enum):
    TEXT = "text"
    INTEGER = "integer"
    TIME = "time"


class Column(NamedTuple):
    name: str
    kind: Kind


@dataclass(frozen=True)
class Table:
    """`time` is the column by which a period selects rows; a table without one is always whole."""

    name: str
    row_is: str
    key: tuple[str, ...]
    time: str
    columns: tuple[Column, ...]

    @cached_property
    def names(self) -> tuple[str, ...]:
        return tuple(column.name for column in self.columns)


@lru_cache(4096)
def time_text(time_ms: int) -> str:
    """Return a time in UTC as SQLite, PostgreSQL and spreadsheets read it."""
    time = _EPOCH + datetime.timedelta(milliseconds=time_ms)
    return time.isoformat(" ", "milliseconds")


_COUNTS = frozenset(
    ("entry", "version", "item", "items", "packages", "finding", "line", "exits", "incidents", "needed_person")
)
_AMOUNTS = frozenset(
    ("quantity", "used", "value_minor", "valid_keys", "open_findings", "breaches", "declarations", "recognised")
)


def _kind_of(name: str) -> Kind:
    if name.endswith("_at"):
        return Kind.TIME
    return Kind.INTEGER if name.endswith(("_g", "_s")) or name in _COUNTS | _AMOUNTS else Kind.TEXT


def _table(name: str, row_is: str, key: str, time: str, columns: str) -> Table:
    """Define a table. Each ends with the entry that proves the row, that entry's statement, and its block's time."""
    names = dict.fromkeys([*key.split(), *columns.split(), *SOURCE_COLUMNS])
    return Table(name, row_is, tuple(key.split()), time, tuple(Column(each, _kind_of(each)) for each in names))


TABLES = {
    table.name: table
    for table in (
        _table(
            "declarations",
            "a declaration as it stands now",
            "ucr",
            "lodged_at",
            "version status home partner declarant carrier number recognition partner_number lodged_at recognition_at "
            "gross_mass_g under_way_g exported_g exits",
        ),
        _table(
            "versions",
            "one version of a declaration's content",
            "ucr version",
            "recorded_at",
            "origin destination gross_mass_g items containers consignor consignee value_minor currency sealed_fields "
            "content_statement",
        ),
        _table(
            "goods",
            "a goods item of a version",
            "ucr version item",
            "recorded_at",
            "hs tariff_codes description origin net_mass_g gross_mass_g packages quantities value_minor currency "
            "un_number",
        ),
        _table(
            "imports",
            "an import declaration of the partner",
            "ucr number",
            "recorded_at",
            "state control items net_mass_g value_minor currency procedure",
        ),
        _table(
            "trade",
            "what an accepted declaration adds to the trade in one heading",
            "ucr heading",
            "lodged_at",
            "flow month home partner declarations declared_g recognised recognised_g contested_g compared_g "
            "imported_g lodged_at transit_g",
        ),
        _table(
            "statements",
            "a statement of any signer, with the id of its key",
            "entry",
            "recorded_at",
            "contract event subject signer kid",
        ),
        _table(
            "decisions",
            "a statement signed by customs, a registrar or an agency",
            "entry",
            "recorded_at",
            "contract event subject authority signer state version reason_code reason signed_at",
        ),
        _table(
            "movements",
            "a movement as it stands now",
            "mrn",
            "planned_at",
            "state phase flags departure destination custody liable carrier receiver vehicle trailer containers "
            "exit_post entry_post planned_at at_border_at handed_over_at handover_recorded_at border_wait_s incidents "
            "open_findings breaches exit_code entry_code crossed_g in_order",
        ),
        _table(
            "loads",
            "the goods of one declaration on one movement",
            "mrn ucr",
            "planned_at",
            f"mass_g counted place planned_at {' '.join(ACCOUNT_COLUMNS)} onward_g",
        ),
        _table(
            "balances",
            "the equation of a movement's account",
            "mrn",
            "planned_at",
            "loaded_g gained_g on_board_g crossed_g returned_g destroyed_g seized_g lost_g basis planned_at",
        ),
        _table(
            "weighings",
            "a movement's weighings in both countries",
            "mrn",
            "planned_at",
            "weigh_in_g load_g exit_g entry_g arrival_g weigh_out_g loss_g weigh_in_scale load_scale exit_scale "
            "entry_scale arrival_scale weigh_out_scale planned_at",
        ),
        _table(
            "causes",
            "why a movement needed a person, or nearly did",
            "mrn lane cause",
            "planned_at",
            "needed_person planned_at",
        ),
        _table(
            "readings",
            "what a scale, a gate or an officer saw",
            "mrn entry",
            "recorded_at",
            "event signer mass_g tare_g goods_g quantities seals containers vehicle trailer remark happened_at",
        ),
        _table(
            "manual_masses",
            "a mass that an officer typed, omitted or dismissed",
            "mrn entry item",
            "recorded_at",
            "event officer what mass_g reason",
        ),
        _table(
            "findings",
            "a difference, and the officer's answer",
            "mrn found_at finding",
            "found_at",
            "kind about expected seen line authority verdict reason_code reason answered_by answered_at second_source",
        ),
        _table(
            "rulings",
            "a joint ruling on one movement, once both sides have signed it",
            "mrn entry",
            "recorded_at",
            "result happened_at goods_g breach_kinds signers reason paper_sha256",
        ),
        _table(
            "controls",
            "an order for a control, or the result of a control or an inspection",
            "entry",
            "recorded_at",
            "event ucr mrn kind result note authority signer",
        ),
        _table(
            "documents",
            "a certificate, permit, status or inspection result",
            "document",
            "issued_at",
            "kind number status authority issuer recognition holders codes valid_from valid_until quantity used unit "
            "replaced_by issued_at",
        ),
        _table(
            "participants",
            "an enrolled person, firm or device",
            "participant",
            "",
            "authority roles description post valid_keys keys_expire_at enrolled_by enrolled_at",
        ),
        _table(SET_ASIDE, "a part of a record that the other tables lack", "record part", "", "reason"),
    )
}
