"""The contracts, which decide what the ledger accepts, as transition tables over immutable records.

Design rationale: docs/contribute/design.md#contracts.

Guarantees: the result of a statement depends only on the state, the statement and the block time. A rejected statement
has an outcome code and writes nothing. An exception is a bug, and halts the validator. Contracts have no access to the
network, the disk or a clock, and do not detect duplicate statements.

`execute` runs blocks. Each contract has a folder of its name, `catalogue` lists their versions, and `kernel` has their
shared building blocks. `official_documents` has the records of the contract `document`, and `corridors` reads the
corridor's file. `standing` also derives the rows that certificates prove.

The other folders only read: `verdict` judges a movement, `escort_views` shows it, `proofs` defines
portable files such as crossing certificates, `queries` answers questions about the state, `audit` executes archives
again, `view_types` defines the JSON of records, `event_traits` classifies events, and `reference` has the advice and
JSON Schemas.
"""
