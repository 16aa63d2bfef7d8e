"""Customs data formats, one folder each.

`r055`, `r048`, `decmessage`, `wco` and `tabular` (spreadsheets) read into one model of a declaration. `wco` also
exports notifications. `sps` reads and writes sanitary certificates, and `epcis` exports movements. With one model, a
new country needs one folder, and not a converter for each pair. Conversion stays outside the contracts, so formats and
code tables can change without an upgrade. Each input value is reported as not carried until a reader uses it, so
nothing is dropped silently.

To add a declaration format, add a folder whose `__init__.py` defines `FORMAT`, an `interface.Format`. `registry` finds
it there on first use, so other modules import it only inside their functions. Importing such a folder must not import
lxml or openpyxl: XML and CSV are imported without the extra `formats`.
`r055` is the example to follow. The console asks the gateway for the formats. CONTRIBUTING.md says how to add a field.

    importing   a file to a payload and a report; `ucr` derives its subject
    preparing   the checks of a content from any source, and the choice of fields to seal; `lodging` seals them
    exporting   a content on the ledger to a national draft
    content     the model to and from the contract's content
    model       the declaration that every format reads into and writes from
    interface   what a format provides, and what it is given
    report      what became of each value of a file
    xml         a safe XML reader whose elements record how they were used
    codes       code tables, which an operator can replace
    errors      why a file is refused
"""
