"""The table of remarks. Their words and effects come from the verifier, and a topic without advice fails."""

from comity._api.messages.formatting import translate, word
from comity._contracts.verdict.remark import verdict_of
from comity._contracts.verdict.table import TOPICS, classified

EFFECTS = {"no": "no", "not_yet": "not yet", "not_shown": "not shown", "yes": "no effect"}
NOTHING = "Nothing needs to be done."
PERMANENT = "Nobody can resolve it, and a later satisfactory result does not either."
INSPECTOR = (
    "The inspecting side can withdraw or replace a wrong result. If it opened a finding, an officer answers that."
)
IMPORTER = "The importing side gets a task to correct or confirm the figures. If it finds fraud, it refuses the goods."
# By section and topic: who can resolve the remark.
ADVICE = {
    "The truck and its load": {
        "movement": "A trip that is under way, stopped or late comes right when customs let it go on and close it. "
        "A trip that was ended early stays adverse, unless an officer undoes that step as a mistake.",
        "finding": "An officer of the side that found the difference answers it. A misreading is then resolved, and "
        "so is a condition that has ended, such as a missing document. A confirmed loss or a broken seal stays.",
        "dismissal": "A second officer agrees, or another customs lane reads the same.",
        "sole_dismissal": NOTHING,
        "breach": "An officer of each side signs a joint ruling that lifts it.",
        "incident": "An officer can undo a report that was false. An incident that did happen stays.",
        "seal": "An officer can answer a wrong reading as misread. A seal that was really broken stays adverse.",
        "goods": "An officer of each side signs a joint ruling on where the goods really are.",
        "mass": NOTHING,
        "unread": NOTHING,
    },
    "Decisions and checks by customs": {
        "ruling": NOTHING,
        "proposal": "An officer of the other side signs the same ruling.",
        "amendment": NOTHING,
        "reason": "Nobody can resolve an adverse reason, because it records what an officer found.",
        "inspection": INSPECTOR,
        "inspection_finding": INSPECTOR,
        "control": "Nobody can resolve findings, and a later satisfactory result does not either.",
        "note": "The side that announced a result records it. Findings on a document end with the same side's later "
        "satisfactory note. Findings on a movement or a declaration stay, unless two officers retract them.",
    },
    "The declaration and its imports": {
        "declaration": "The exporting side releases the declaration, or reopens one that it ended by mistake.",
        "recognition": "The importing side recognises the present version, or resumes its recognition.",
        "later_recognition": "Nothing needs to be done for this truck. The suspension stops only the rest of its lot.",
        "request": "The exporting side accepts or refuses the declarant's request.",
        "import": "The importing side ends its examination. After a refusal, one of its officers must record that "
        "this truck's goods are no longer refused. A release alone does not do that.",
        "unassigned_import": "An officer of the importing side says which trucks the import concerns. "
        "That question is in its work queue.",
        "import_procedure": "An officer of the importing side cancels that import, and names the trucks whose goods "
        "stay refused, if any. For an unknown procedure, the officer can instead say what it means.",
        "objection": (
            "The importing side refuses the trucks that have those goods, and frees the others. That is in its work "
            "queue, unless [its connector](docs/reference/routine-steps.md#freeing-trucks) can prove that the doubt "
            "has ended."
        ),
        "set_aside": "Nothing needs to be done. The notice names the signer, and the audit lists the statement.",
        "lifted_refusal": "Nothing needs to be done. The notice names who lifted it.",
        "figures": IMPORTER,
        "import_total": IMPORTER,
    },
    "Official documents": {
        "document": "The side that suspended the document resumes it, or its issuer replaces it and the other side "
        "recognises the replacement. Expiry, replacement and a pending start or recognition count only in a proof of "
        "the document itself, and not against a truck that has used it.",
        "use": "The issuer replaces the document by one for the whole quantity.",
        "document_warning": "Customs can fetch the complete certificate, which shows whether it concerns this truck.",
        "later_approval": NOTHING,
        "approval_note": NOTHING,
    },
    "The file itself": {
        "not_shown": "For a hidden declaration or document, ask the declarant or customs for their certificate. "
        "If a record is too old or too full to show everything, only an audit of the archive can tell more.",
        "file": "These concern proofs and passes, and no crossing certificate. Ask the customs service that issued it.",
        "journey": "These compare [the legs of a journey](docs/reference/journeys.md). Its holder can add a missing "
        "certificate. A difference between two legs needs the customs services of both.",
    },
}


def remarks():
    explained = [topic for topics in ADVICE.values() for topic in topics]
    if sorted(explained) != sorted(TOPICS):
        raise ValueError(
            f"expected advice for each topic of remark, got a difference in {set(explained) ^ set(TOPICS)}"
        )
    lines = []
    for title, topics in ADVICE.items():
        lines += [
            "",
            f"## {title}",
            "",
            "| remark | is the truck in order? | who can resolve it |",
            "| --- | --- | --- |",
        ]
        lines += [f"| {_label(topic)} (`{topic}`) | {_effects(topic)} | {advice} |" for topic, advice in topics.items()]
    return lines[1:]


def _label(topic):
    return "Journey" if topic == "journey" else translate("en", f"remark.{topic}")


def _effects(topic):
    values = {verdict: [] for verdict in EFFECTS}
    for value in TOPICS[topic].values:
        for remark in classified(topic, value):
            # The words of a journey are sentences with gaps for its figures.
            text = f"`{value}`" if topic == "journey" else word("en", TOPICS[topic].words, value)
            values[verdict_of([remark])].append(text)
    groups = {EFFECTS[verdict]: "; ".join(dict.fromkeys(texts)) for verdict, texts in values.items() if texts}
    if len(groups) == 1:
        return f"**{next(iter(groups))}**"
    return "<br>".join(f"**{effect}:** {texts}" for effect, texts in groups.items())
