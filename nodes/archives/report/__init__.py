"""The parts of the page that `audit_html` assembles, and its annex of values.

## The report

With `--html`, the audit of a valid archive writes a page with [the figures](docs/reference/figures.md) as of the
period's end, in UTC days. Click a figure on its first page to see up to 1,000 of the crossings behind it. Scales and
carriers are compared only on the period's own trips, so audit a month rather than a day. With `--html`, memory use
grows with the number of crossings.

`--values` looks for imports that were declared at a lower value than their export, among the declarations that changed
in the period. Its thresholds are assumptions, and come from no real data. Sealed values are never written to the HTML
page or to `--tables`.

The report adds up the gaps between export and import values. Each is counted only in the period in which it first
appears, so you can add the periods' totals. The exception is an import that is cancelled, and declared again in a later
month: its gap can be counted twice.

An import may cover only part of the export, such as 10 t of 30 t. It is then listed only if it is worth less than the
cheapest 10 t of the export. This comparison needs the import's net mass and, if the export has several items, the mass
and value of each. An import that understates mass and value equally looks like such a part, and is reported as not
compared.
"""
