"""What each outcome about official documents means, and what to do about it."""

from comity._contracts.kernel.outcome import Outcome

DOCUMENT_ADVICE: dict[Outcome, tuple[str, str]] = {
    Outcome.AGENCY_KINDS_NOT_ALLOWED: (
        "Kinds of document are named for a participant that is not an agency, or one of them is unknown.",
        "Give it the role `agency`, and check the names with `comity document kinds`.",
    ),
    Outcome.REQUIRED_DOCUMENT_MISSING: (
        "Both authorities require a document for these goods, and the declaration has none that covers them.",
        "`detail` names the kind. Cite its number in the declaration, or add it with `comity document present`.",
    ),
    Outcome.REQUIRED_DOCUMENT_NOT_IN_FORCE: (
        "A required document is suspended, withdrawn, refused, not yet valid or not yet recognised.",
        "`detail` names it. Ask its issuer, or present another.",
    ),
    Outcome.REQUIRED_DOCUMENT_EXPIRED: (
        "The last day of a required document has passed.",
        "Ask its issuer to renew or replace it.",
    ),
    Outcome.REQUIRED_DOCUMENT_EXHAUSTED: (
        "A required document has less quantity left than is declared.",
        "`detail` says how much is lacking. Present another document, or declare less.",
    ),
    Outcome.MOVEMENT_DOCUMENT_MISSING: (
        "The goods or the trip need a document, and the movement has none that covers them.",
        "`detail` names the kind. The declarant or carrier adds one with `comity document present`.",
    ),
    Outcome.MOVEMENT_DOCUMENT_NOT_IN_FORCE: (
        "A required document is suspended, withdrawn, refused, not yet valid or not yet recognised. For an undo or an "
        "amendment, it may instead have findings or a pending result.",
        "`detail` names it. The truck waits until it is in force or another is presented, or it returns. Goods that "
        "have left their trip wait until customs resolve that, or go on a new trip.",
    ),
    Outcome.MOVEMENT_DOCUMENT_EXPIRED: (
        "The last day of a required document has passed.",
        "Ask its issuer to renew or replace it.",
    ),
    Outcome.MOVEMENT_DOCUMENT_EXHAUSTED: (
        "Other trucks have used a required document, and too little is left for this one.",
        "Present another document, or load less.",
    ),
    Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN: (
        "The kind of document does not exist, or the network does not use the contract `document`.",
        "Agree on the contract or the kind first, and propose this change when that is in force.",
    ),
    Outcome.DOCUMENT_KIND_NOT_ALLOWED: (
        "The definition contradicts itself, changes what existing documents mean, or is one kind too many.",
        "`detail` names the field. For another scope or unit, add a new kind.",
    ),
    Outcome.DOCUMENT_UNKNOWN: ("No document has this id.", "Check the kind, the country and the number."),
    Outcome.DOCUMENT_ALREADY_ISSUED: (
        "A document of this kind and country has this number already.",
        "Renew that document, or replace it under a new number.",
    ),
    Outcome.DOCUMENT_TRANSITION_NOT_ALLOWED: (
        "The document's state does not allow this event.",
        "Look at it with `comity document show`.",
    ),
    Outcome.DOCUMENT_RECOGNITION_NOT_ALLOWED: (
        "The state of the document's recognition does not allow this event.",
        "Look at it with `comity document show`: a colleague may have decided already.",
    ),
    Outcome.DOCUMENT_KIND_UNKNOWN: (
        "The authorities have not agreed on this kind of document.",
        "`comity document kinds` lists the kinds.",
    ),
    Outcome.DOCUMENT_ISSUER_NOT_COMPETENT: (
        "The sender may not issue or end documents of this kind.",
        "`detail` says who may. The registrar sets the kinds of an agency.",
    ),
    Outcome.DOCUMENT_ID_DIFFERS: (
        "The subject is not made of the kind, the sender's country and the number.",
        "Use the subject that `detail` gives.",
    ),
    Outcome.DOCUMENT_PARTY_UNKNOWN: (
        "The partner is not another authority, or a holder is not enrolled.",
        "`detail` names it. Correct it, or have the holder enrolled.",
    ),
    Outcome.DOCUMENT_FIELDS_DIFFER_FROM_KIND: (
        "The document lacks a field that its kind needs, or has one that the kind does not have.",
        "`detail` names the field. Correct it and sign again.",
    ),
    Outcome.DOCUMENT_VALIDITY_NOT_ALLOWED: (
        "The validity has ended, begins too late, or is longer than the kind allows.",
        "Correct the dates. `comity document kinds` shows the longest validity.",
    ),
    Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT: (
        "The declaration or movement is unknown, or may not use this document.",
        "Check the UCR or MRN, and the document's holders. In the place of a stopped document, only the customs that "
        "stopped it can present another.",
    ),
    Outcome.DOCUMENT_LIMIT_REACHED: (
        "The declaration or movement has too many documents, or the document was replaced too often.",
        "Cite the document in the declaration, or issue one that replaces none.",
    ),
    Outcome.DOCUMENT_NOT_REPLACEABLE: (
        "The document to replace is unknown, of another kind or side, or already replaced.",
        "Name the latest document of your side.",
    ),
    Outcome.DOCUMENT_ALREADY_PRESENTED: ("The declaration or movement has this document already.", "Do nothing."),
    Outcome.DOCUMENT_HAS_ENDED: (
        "The document has expired, or its issuer has withdrawn or replaced it.",
        "Decide on its replacement, if it has one.",
    ),
    Outcome.DOCUMENT_VERSION_DIFFERS: (
        "The issuer has renewed the document since the version that was examined.",
        "Examine it again, and name its present version.",
    ),
    Outcome.DOCUMENT_DECISION_BEFORE_STOP: (
        "It was signed before the suspension, refusal or withdrawal that it would end.",
        "Look at the document, and sign again if the decision still holds.",
    ),
    Outcome.INSPECTION_NOT_WAIVABLE: (
        "The document is not a valid inspection of this movement that found nothing, or a waiver is recorded.",
        "Inspect the truck yourself. You may still recognise the result.",
    ),
    Outcome.NOTHING_TO_ACKNOWLEDGE: (
        "The document is in force, no truck is under way with it, or your side has acknowledged it.",
        "Do nothing.",
    ),
}
