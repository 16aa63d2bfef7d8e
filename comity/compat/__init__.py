"""Keeps programs working that were written against an earlier release. All aliases and adapters are here.

- `_paths` has the rule that leads from `comity.api` and its four neighbours to the private packages.
- `_renames` lists the released modules, names and arguments that have moved or been renamed beyond that rule.
- `_imported_names` lists what released modules imported and import no longer. It is generated.
- `_layout_0_1` maps the top-level packages of release 0.1.0 (`api`, `ledger`, ...) to the modules of 0.2.0.
- `_calls_0_1` translates calls whose arguments have changed, and `_removed` keeps what Comity itself does not use.
- `_calls_0_2_*` and `_calls_0_3` translate calls of those releases in the same way. They are always registered.
- `_calls_0_10` and `_calls_0_11` supply the safety checks and indexes that a validator's parts now require. They are
  always registered too.
- `_route_checks` applies a route's declared callers when a program calls its function directly.
- `_escort_4` stands in for the released module of `escort` 4, whose rules are now part of one rule set.
- `_finder` is the import hook that applies them, so that no other module has to mention an old name.

An old name gives the same object as the new one: `isinstance` and `except` work across both. Aliases in each module
would clutter the code.
"""

from comity.compat._finder import install

__all__ = ["install"]
