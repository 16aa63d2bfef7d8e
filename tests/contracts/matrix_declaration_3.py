"""What version 3 of `declaration` adds to the tables of version 2, written by hand.

`import:<state>` is a recognised declaration with one import declaration in that state.
"""

import re

from tests.contracts import matrix_declaration_2 as version_2

ON_BEHALF = ("lodge", "request_amendment", "request_invalidation")
IMPORT_STATES = [
    f"import:{state}"
    for state in ("declared", "under_control", "released_on_guarantee", "released", "cleared", "cancelled")
]
_IMPORTS = " ".join(IMPORT_STATES)
_IN_FORCE = " ".join(IMPORT_STATES[:-1])
_NOT_ACCEPTED = """lodged lodged+invalidation registered registered+amendment registered+invalidation rejected refused
    invalidated""".replace("\n", " ")
_ACCEPTED = """accepted accepted+amendment accepted+invalidation under_control under_control+invalidation released
    released+amendment released+invalidation recognised unrecognised suspended withdrawn moving exited returned cleared
    cleared+amendment""".replace("\n", " ")


def _as_if_recognised(table):
    """An import declaration changes nothing for the events of version 2."""
    table = table.replace(" recognised@partner ", f" recognised@partner {_IMPORTS.replace(' ', '@partner ')}@partner ")
    return table.replace(" recognised ", f" recognised {_IMPORTS} ").replace(
        " recognised\n", f" recognised {_IMPORTS}\n"
    )


def _with_single_window(table):
    """The home authority's system can send whatever only the declarant could send before."""
    return re.sub(rf"^({'|'.join(ON_BEHALF)}) ", r"\1 customs.system@home ", table, flags=re.MULTILINE)


TAKEN = f"""{_with_single_window(_as_if_recognised(version_2.TAKEN))}
attach          declarant@lodger customs@home customs@partner  {_NOT_ACCEPTED} {_ACCEPTED} {_IMPORTS}
note            customs@either   {_NOT_ACCEPTED} {_ACCEPTED} {_IMPORTS}
lodge           customs.officer@home
declare_import  customs@partner  {_ACCEPTED} import:cancelled
amend_import    customs@partner  {_IN_FORCE}
control_import  customs@partner  import:declared import:under_control import:released_on_guarantee import:released
release_import  customs@partner  import:declared import:under_control import:released_on_guarantee
clear_import    customs@partner  import:released_on_guarantee import:released
cancel_import   customs@partner  {_IN_FORCE}
"""
FACTS = f"""{_as_if_recognised(version_2.FACTS)}
lodge           -@customs.officer  declarant_not_represented
declare_import  {_NOT_ACCEPTED}  declaration_not_accepted
"""

# The assignment has an empty list, because these declarations have no trucks.
TAKEN_5 = f"{TAKEN}assign_import  customs@partner  import:cancelled\n"
FACTS_5 = f"{FACTS}assign_import  {_IN_FORCE}  import_transition_not_allowed\n"
# None of these declarations has a note.
TAKEN_6 = f"{TAKEN_5}retract_note  customs.officer@either\n"
FACTS_6 = f"{FACTS_5}retract_note  {_NOT_ACCEPTED} {_ACCEPTED} {_IMPORTS}  declaration_note_not_retractable\n"
# These ledgers lack `escort` 12.
TAKEN_7 = f"{TAKEN_6}free_trucks  customs@partner\n"
FACTS_7 = f"{FACTS_6}free_trucks  {_NOT_ACCEPTED} {_ACCEPTED} {_IMPORTS}  declaration_transition_not_allowed\n"
