"""Executes the blocks of an archive again, for audits and for tools that rebuild the state.

`replay` gives `ledger.audit` the same execution that validators use. While it runs, `notices` and `movement_review`
collect what an auditor should look at. `state_from_archive` returns only the state, and `follower` also tells
which records each statement changed.
"""
