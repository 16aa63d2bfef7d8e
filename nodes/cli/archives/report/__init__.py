"""The parts of the page that `audit_html` assembles, and its annex of values.

## The report

[Figures](docs/reference/figures.md) are as of the period's end, in UTC days. An invalid archive gets none. A period
compares scales and carriers on its own trips only, so prefer a month to a day. On a screen, the first page's
figures open their crossings, up to 1,000 a list. Unlike the audit, the page needs memory for each crossing.

`--values` compares each declaration that changed in the period, but totals a gap only when it first appears. A gap
can be totalled twice if its import is cancelled, and declared again in a later month. The thresholds are assumed.
A partial import is listed only if it is worth less than the cheapest part of the export with its mass.
That needs the import's net mass and, if the export has several items, the mass and value of each.
An import with mass and value equally understated counts as not compared.
Neither the page nor `--tables` gets sealed values.
"""
