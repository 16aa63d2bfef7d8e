"""Reads the table `[declarations.national]` of a scenario file.

### A declaration from national files

Add this below a declaration, with paths relative to the scenario. The national file must match the declaration, and
determines its UCR.

```toml
[declarations.national]
file = "national/wheat-r055.xml"                 # R.055 or DecMessage
invoice = "national/wheat-invoice.csv"           # optional: .xlsx or CSV
invoice_number = "AA-1101"                       # if the file lists the invoice
importer_supplies = { CodeTS = "1001990001", CiqCode = "101" }    # filled into every item of the draft
receipts = ["national/wheat-receipt-released.xml"]               # without any, an officer releases
```
"""

from pathlib import Path

from comity._ledger.paths import is_file
from comity._nodes.demo.authoring.scenario import NationalFiles, shipped_scenario
from comity._nodes.demo.authoring.toml_reader import TableReader


def read_national_files(declaration: TableReader, folder: Path, *, is_released: bool) -> NationalFiles | None:
    """Return None if the declaration has no such table. `folder` is that of the scenario file."""
    table = declaration.table("national")
    if table is None:
        return None
    if not is_released:
        declaration.fault("national", "expected a declaration that is released, and has no steps")

    def located(key: str, name: str) -> Path:
        # A copy of an installed scenario still finds the installed files.
        for candidate in (folder / name, shipped_scenario().parent / name):
            if is_file(candidate):
                return candidate.absolute()
        table.fault(key, f"there is no file {folder / name}")
        return folder / name

    invoice, supplies = table.text("invoice", ""), table.mapping("importer_supplies")
    for name, text in supplies.items():
        if not name.isalnum() or not isinstance(text, str):
            table.fault("importer_supplies", f"expected an element's name and a text, got {name} = {text!r}")
    files = NationalFiles(
        file=located("file", table.text("file")),
        invoice=located("invoice", invoice) if invoice else None,
        invoice_number=table.text("invoice_number", ""),
        importer_supplies=tuple(supplies.items()),
        receipts=tuple(located("receipts", name) for name in table.texts("receipts")),
    )
    if files.invoice_number and not invoice:
        table.fault("invoice_number", "goes with `invoice`")
    table.end()
    return files
