"""The three answers about a verified file: is it authentic, is it in order, and is it current?

`contracts.verdict` reads the remarks from the proven records. `certificate` and `proofs` collect them, for each
kind of file, into one `result.Assessment`. Text, JSON and PDF only render that result.
`api/verify/assessment.js` repeats these modules with the same table, and tests compare the two.

## The three answers

The command, its JSON (`assessment`), the printed page, the browser and `comity.verify` all give the same answers.

- **Authentic**: the signatures and proofs are right. If they are not, nothing else in the file counts.
- **In order**: nothing adverse is on the record. Otherwise the facts are listed, the worst first.
- **Current**: whether the records [have changed since](#ask-whether-a-file-is-current) the file was made.

The answer to "in order" is one of these:

- `yes`: the movement has ended, and nothing adverse is on record. A customs inspection, another tractor or a misread
  scale is not adverse.
- `no`: there is a loss, a breach, a broken customs seal, an accident, a return of the goods, a stopped or overdue
  truck, or [later news against its own goods](docs/reference/verdicts.md#later-events).
- `not_yet`: the truck is on the road, or a decision is still to come, such as a laboratory result or the second
  signature of a ruling.
- `not_shown`: the file lacks a part of the record, such as a declaration that its maker may not see.
  The proof of a single statement lacks the whole record.

The answer is read from the proven records, so a holder who leaves something out gets `not_shown` at best. Of an
officer's reason, the verifier judges only the code, and never the free text. It treats a value that it does not know as
adverse. If a proven record has a field that it does not know, the file needs a newer release, and gets no answer.

Some adverse facts remain: a confirmed loss still gives `no` after the trip has ended. Others pass, and are then
marked as *resolved*. A stop is resolved when it is lifted, and a differing reading when an officer has declared it
wrong. A loss is resolved if both sides rule that the whole load was `delivered`.

A gate may notice another tractor, trailer or further seal before customs has recorded the change. That is resolved once
customs does record it. Excess goods are resolved if they were declared before the crossing. An exchanged container
stays adverse.

An officer may correct the loaded mass as a `data_error`, which could also hide a theft. So that is resolved only when
somebody else has weighed the same, and a second officer has agreed. The audit lists the correction either way.

**`comity verify` exits with 0 only if a certificate or journey is authentic, in order and, with `--against`, current.**
Other files cannot show a whole crossing, so the command asks less of them:

| file | exits with 0 if it is authentic, and |
| --- | --- |
| a status proof | "in order" is not `no`; with `--against`, "current" is not `no`, and the source is not too old |
| the proof of a statement, a disclosure, evidence | nothing else: it shows only that something was signed |
| a pass | never: `comity pass verify` [compares it with the truck](#at-a-gate) |

`--require authentic` drops these conditions. `--require in-order` and `--require current` each demand a `yes` of any
file. A journey whose legs differ, and a pass that may not be used now, always exit with 1.
"""
