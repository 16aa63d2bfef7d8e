"""Tells which documents were required at an earlier time, from the proposals that have changed that since."""

from comity._contracts.governance.changes import fields_of, topic_of
from comity._contracts.governance.document_changes import requirement_topic
from comity._contracts.governance.record import last_change_key, load_proposal
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.requirements import requirements


def requirements_at(working: WorkingSet, exporting: str, importing: str, time_ms: int) -> dict[str, str]:
    """Return what `requirements` returned at a block time."""
    rules = requirements(working, exporting, importing)
    for kind in document_kinds(working):
        topic = requirement_topic({"exporting": exporting, "importing": importing, "kind": kind})
        row = working.row(last_change_key(topic))
        proposal = None if row is None else load_proposal(working, str(row[0]))
        while proposal is not None and proposal.since_ms > time_ms:
            rules[kind] = next(fields_of(each)["from"] or "" for each in proposal.changes if topic_of(each) == topic)
            earlier = dict(proposal.previous).get(topic)
            proposal = None if earlier is None else load_proposal(working, earlier)
    return {kind: rule for kind, rule in rules.items() if rule}
