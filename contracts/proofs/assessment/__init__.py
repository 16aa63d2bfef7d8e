"""The three answers about a verified file: is it authentic, is it in order, and is it current?

`contracts.escort.summary` reads the remarks from the proven records. `certificate` and `proofs` collect them, for each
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
  truck, or [later news against its own goods](docs/reference/border-rules.md#later-events).
- `not_yet`: the truck is on the road, or a decision is still to come, such as a laboratory result or the second
  signature of a ruling.
- `not_shown`: the file lacks a part of the record, such as a declaration that its maker may not see.
  The proof of a single statement lacks the whole record.

The answer is read from the proven records, so a holder who leaves something out gets `not_shown` at best. An officer's
reason counts by its code, and free text is not judged. A value that the verifier does not know counts as adverse.
If a proven record has a field that it does not know, the file needs a newer release, and gets no answer.

An event, such as a confirmed loss, stays adverse after the discharge. A condition, such as a stop, is marked as
resolved when it ends. So is a reading that an officer declared wrong, and a loss after both sides have ruled that the
whole load was `delivered`.

The order of events does not matter: another tractor, trailer or further seal is resolved once customs has recorded it,
and so is an excess that was declared before the crossing. Another container stays adverse. A mass that one officer
corrected as `data_error` is resolved only when somebody else has weighed the same. From `escort` 8 on, a second officer
must also agree. The audit lists the correction either way.

**An authentic file exits with 0 even if it records a loss**, unless you add `--require in-order`. One that is out of
date does so too, unless you add `--against` and `--require current`. A journey with bad news, and a pass that may not
be used now, always exit with 1.
"""
