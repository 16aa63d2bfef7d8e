"""The last check of a file that retired keys signed: is its tree a prefix of the checkpoint at which they ended?

Whoever has the retired keys can sign any tree that is smaller than their pin. Only the log's tiles tell such a tree
from the real one, so without them the report says that this was not checked.
"""

from comity._contracts.proofs.assessment.result import NOT_AUTHENTIC
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._ledger.tlog.proof_check import Check, Verdict

NOT_CHECKED = (
    "that retired keys did not sign it afterwards, with an earlier date: compare it with the ledger "
    "(comity verify --against URL or ARCHIVE), or fetch a new proof"
)
# A pass names a tree but is not in it, so retired keys can sign any facts together with a real tree.
PASS_NOT_CHECKED = (
    "that retired keys did not sign the pass afterwards: a pass is not on the ledger, so no comparison shows this. "
    "As evidence, use the crossing certificate"
)


def check_against_pin(found: Verification, context: Context) -> Verification:
    """Add the check `pin` to the report of a valid file of a retired period, or say that it was not made."""
    if found.pin is None or found.tree is None or not found.holds:
        return found
    pin, tree = found.pin, found.tree
    found.facts["retired"] = {"subject": pin.subject, "tree_size": pin.size, "at_s": pin.time_s}
    is_pinned = (tree.size, tree.root) == (pin.size, pin.root)
    is_prefix = True if is_pinned else None if context.is_prefix is None else context.is_prefix(tree, pin)
    if found.kind == "pass":
        found.not_checked = (*found.not_checked, PASS_NOT_CHECKED)
        if is_prefix is not False:
            return found
    if is_prefix is None:
        found.not_checked = (*found.not_checked, NOT_CHECKED)
        return found
    relation = "is" if is_prefix else "is not"
    detail = f"its tree {relation} part of the ledger of {pin.size} entries at which its keys were retired"
    found.checks.append(Check(len(found.checks) + 1, "pin", Verdict.HOLDS if is_prefix else Verdict.FAILS, detail))
    if not is_prefix:
        found.summary, found.assessment = "", NOT_AUTHENTIC
    return found
