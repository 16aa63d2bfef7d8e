"""What each outcome means and what to do about it: the text of the outcome pages and of `/v1/outcomes`.

An outcome that belongs to one contract is described in that contract's terms.
"""

from dataclasses import dataclass

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.machine import ABSENT, refusals
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.outcome import Outcome as O
from comity._contracts.reference.document_advice import DOCUMENT_ADVICE

# Checked before any contract runs, so every kind of statement can have these outcomes.
STATEMENT_OUTCOMES = tuple(outcome for outcome in Outcome if 101 <= outcome <= 122)


@dataclass(frozen=True, slots=True)
class Advice:
    """The explanation of an outcome (`means`) and the recommended action (`do`)."""

    means: str
    do: str


_CORRECT_AND_SIGN = "Correct it, sign it again and send it."

ADVICE: dict[Outcome, Advice] = {
    O.ACCEPTED: Advice(
        "The statement is now an entry of the ledger.",
        "Do nothing. When validators of both authorities have cosigned it, it is final, and you can ask for its proof.",
    ),
    O.ALREADY_ACCEPTED: Advice(
        "The ledger has exactly this statement already. Nothing happened twice.",
        "Use the earlier entry as the result. It is always safe to send a statement again.",
    ),
    O.CTI_REUSED: Advice(
        "The issuer has used this `cti` for another statement, which is on the ledger.",
        "Give each statement a new random `cti`. Check whether two devices share one key.",
    ),
    O.KIND_UNKNOWN: Advice(
        "No contract of this network has this kind of statement.",
        "Check the spelling, and the contracts that the network uses (`comity governance list`).",
    ),
    O.SUBJECT_INVALID: Advice(
        "`sub` is not an identifier of the type that statements of this kind need.",
        "`detail` names the character. " + _CORRECT_AND_SIGN,
    ),
    O.PAYLOAD_FIELD_MISSING: Advice(
        "A field that statements of this kind must have is missing.", "`detail` names it. " + _CORRECT_AND_SIGN
    ),
    O.PAYLOAD_FIELD_UNKNOWN: Advice(
        "The payload has a field that statements of this kind do not have. Nobody would check it, so it "
        "must not be signed.",
        "`detail` names it and the expected fields. Leave it out, or correct its name.",
    ),
    O.PAYLOAD_FIELD_WRONG_TYPE: Advice(
        "A field has a value of the wrong type.", "`detail` names the field and the type. " + _CORRECT_AND_SIGN
    ),
    O.PAYLOAD_FIELD_OUT_OF_LIMITS: Advice(
        "A value is too long, too short, too large, too small, or not one of the allowed values.",
        "`detail` has the limits. " + _CORRECT_AND_SIGN,
    ),
    O.PAYLOAD_IDENTIFIER_INVALID: Advice(
        "An identifier in the payload has the wrong form or a wrong check digit.",
        "`detail` names the field and the character. Usually it is a typing mistake.",
    ),
    O.ISSUER_UNKNOWN: Advice(
        "No participant with this id is enrolled.",
        "Ask your authority's registrar to enrol you, or check the spelling of `iss`.",
    ),
    O.KEY_UNKNOWN: Advice(
        "The signing key does not belong to the issuer, or no participant with this id is enrolled. The "
        "response does not say which.",
        "Check the spelling of `iss`, and sign with the enrolled key. Or ask the registrar to enrol you, or"
        " to add this key (`registry.rotate`).",
    ),
    O.KEY_NOT_YET_VALID: Advice("The key is valid only from a later time.", "Wait for it, or sign with another key."),
    O.KEY_SUSPENDED: Advice(
        "The registrar has suspended the key.",
        "Ask the registrar why. No statement signed with it is accepted until the registrar resumes it.",
    ),
    O.KEY_REVOKED: Advice(
        "The registrar has permanently revoked the key.",
        "Sign with another key. If you did not expect this, somebody else may have the key: ask the registrar.",
    ),
    O.KEY_EXPIRED: Advice(
        "The key has expired.", "Ask the registrar to replace it by a new one. Next time, do so before it expires."
    ),
    O.SIGNATURE_INVALID: Advice(
        "The signature does not verify with the key that it names.",
        "The statement was changed in transit, or signed with another key. Sign it again.",
    ),
    O.ROLE_NOT_ALLOWED: Advice(
        "The issuer has none of the roles that may send this statement.",
        "The tables of the contract say who may send it. The registrar gives the roles.",
    ),
    O.SIDE_NOT_ALLOWED: Advice(
        "The issuer has the role, but belongs to the wrong authority, or does not take part in this "
        "declaration or movement. Or it is a yard, and only a customs lane may send this.",
        "The other authority must send it, or the participant that the record names. A yard tells an officer.",
    ),
    O.IAT_TOO_OLD: Advice(
        "The statement was signed longer ago than `iat_skew_hard_s` allows.",
        "Correct the device's clock. Then sign the statement again, if it still applies.",
    ),
    O.IAT_IN_FUTURE: Advice(
        "The time of signing is further in the future than `iat_skew_hard_s` allows.",
        "Correct the device's clock, and sign again.",
    ),
    O.BOUND_TO_OTHER_LEDGER: Advice(
        "The `cti` binds the statement to another ledger, such as a rehearsal.",
        "Check the address of the gateway, and the ledger that you sign for (`--ledger`). If both are right, sign "
        "again with a new `cti`.",
    ),
    O.LEDGER_BINDING_REQUIRED: Advice(
        "The statement is bound to no ledger, and the parameter `bound_roles` lists a role of its issuer.",
        "Upgrade the program that signs, or name the ledger (`--ledger`, `genesis_sha256`). Then sign again.",
    ),
    O.PARTICIPANT_UNKNOWN: Advice("No participant with this id is enrolled.", "Enrol first (`registry.enrol`)."),
    O.PARTICIPANT_ALREADY_ENROLLED: Advice(
        "A participant has this id already.",
        "To replace its key or add one, use `comity participant rotate` (`registry.rotate`). For somebody else, choose"
        " another id.",
    ),
    O.REGISTRY_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current state of the key. A revoked key stays revoked.",
        "Read the participant's record, then decide again.",
    ),
    O.PARTICIPANT_ID_OF_OTHER_AUTHORITY: Advice(
        "The id begins with another authority's name or country.",
        "Begin it with your own, or let the other authority's registrar enrol the participant.",
    ),
    O.KEY_MALFORMED: Advice(
        "The value is not a public key that the ledger can use (a canonical COSE_Key).",
        "Use the public key that `comity keys show` writes.",
    ),
    O.KEY_ALREADY_ENROLLED: Advice(
        "The key was enrolled before, for this or another participant.",
        "Make a new key. Each key belongs to one participant.",
    ),
    O.KEY_NOT_OF_PARTICIPANT: Advice(
        "The participant has no key with this thumbprint.", "Take the `kid` from the participant's record."
    ),
    O.KEY_VALIDITY_EMPTY: Advice(
        "The key would expire before it becomes valid, or has expired already.",
        "Give a later `valid_until_ms`, in milliseconds since 1970, or none.",
    ),
    O.KEY_LIMIT_REACHED: Advice(
        "The participant has the largest allowed number of valid keys.", "Revoke one that is no longer needed."
    ),
    O.LAST_REGISTRAR_KEY: Advice(
        "After this, the authority's registrar would have no valid key, and nobody could undo it.",
        "First add a key that does not expire, and that becomes valid before the old one expires.",
    ),
    O.ENVELOPE_KEY_NOT_OF_AUTHORITY: Advice(
        "The envelope key is for another authority than the registrar's own, or not in the registrar's own name.",
        "Publish your own authority's key, with the registrar that the genesis names as the subject.",
    ),
    O.ENVELOPE_KEY_ALREADY_PUBLISHED: Advice(
        "The authority has, or had, this envelope key.",
        "Make a new key. If this is the current key, no action is needed.",
    ),
    O.DECLARATION_UNKNOWN: Advice("There is no declaration with this UCR, or you may not see it.", "Check the UCR."),
    O.DECLARATION_ALREADY_LODGED: Advice(
        "A declaration with this UCR exists already.",
        "If it is yours, ask for an amendment. Otherwise import the file without a UCR, and it gets one of its own.",
    ),
    O.DECLARATION_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current status of the declaration.",
        "Read its status and what it waits for, with `comity declaration show`.",
    ),
    O.RECOGNITION_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current state of the recognition.",
        "Read the state of the recognition. After a refusal or a withdrawal, the partner can recognise only "
        "a new version of the content.",
    ),
    O.DECLARATION_AUTHORITY_UNKNOWN: Advice(
        "The declaration names an authority that does not belong to this network.",
        "Take the names of the two authorities from the genesis record.",
    ),
    O.DECLARATION_PARTNER_IS_HOME: Advice(
        "The declaration names one authority for both sides.", "Name the other authority as `partner`."
    ),
    O.DECLARATION_CARRIER_UNKNOWN: Advice(
        "The declaration names a carrier that is not enrolled as a carrier.",
        "Ask the registrar to enrol the carrier, or leave it out.",
    ),
    O.GOODS_MASS_EXCEEDS_GROSS_MASS: Advice(
        "The net masses of the goods together are more than the gross mass, or their quantities are far more.",
        "Correct the masses, which are in grams, and the amounts and units in `quantities`.",
    ),
    O.DECLARATION_NUMBER_INVALID: Advice(
        "The number does not have the form of this country's declaration numbers.",
        "Copy it from the national system. Kazakhstan's are like `51804/161126/0000412`, and China's like "
        "`940520261000000412`. Any other is up to 35 of `A-Z`, `0-9`, `-` and `/`, and may have dots between letters "
        "or digits.",
    ),
    O.DECLARATION_NUMBER_TAKEN: Advice(
        "Another declaration has this number.",
        "Give this declaration its own number. If you think that the other declaration is wrong, find out "
        "which one is right. If one import covers both exports, declare it with `shared`.",
    ),
    O.DECLARATION_NUMBER_MISSING: Advice(
        "The declaration has no number yet. The decision that accepts it must give one.", "Add `number`."
    ),
    O.DECLARATION_NUMBER_ALREADY_GIVEN: Advice(
        "The declaration has a number already, and keeps it after amendments.", "Leave `number` out."
    ),
    O.AMENDMENT_PENDING: Advice(
        "The home authority has not yet decided on an amendment.", "Decide on it first, or wait for the decision."
    ),
    O.AMENDMENT_NOT_PENDING: Advice(
        "No amendment waits for a decision.", "Read the record: somebody may have decided already."
    ),
    O.INVALIDATION_PENDING: Advice(
        "The home authority has not yet decided on a request to invalidate the declaration.",
        "Invalidate the declaration first, or refuse the request.",
    ),
    O.INVALIDATION_NOT_REQUESTED: Advice(
        "Before release, a declaration can be invalidated only if its declarant asks for it. The declarant "
        "has not asked.",
        "Let the declarant ask. Otherwise reject or refuse the declaration.",
    ),
    O.DECLARATION_IN_MOVEMENT: Advice(
        "Goods of this declaration are on a movement that has started and not ended.",
        "Wait until the movement has ended, or end it. If an answer awaits a second source, ask another officer.",
    ),
    O.CORRECTION_MISSING: Advice(
        "The control says `corrected`, but the corrected content is missing.", "Add the whole corrected `content`."
    ),
    O.CORRECTION_NOT_EXPECTED: Advice(
        "The control does not say `corrected`, but the statement has a corrected content.",
        "Leave `content` out, or say `corrected`.",
    ),
    O.GOODS_STILL_TO_COME: Advice(
        "Fewer goods have left than were declared, and nobody has said that the rest will not come.",
        "Wait for the other trucks. Or say in `rest` why the rest stays, or name in `evidence` what proves its exit.",
    ),
    O.DECLARATION_NUMBER_DATE_AHEAD: Advice(
        "The date or the year in the number is in the future, by the time of the country that gives the number.",
        "Look for a typing error: copy the number from the national system.",
    ),
    O.DECLARATION_NUMBER_DIRECTION_DIFFERS: Advice(
        "The ninth digit of the number says import where the goods leave, or export where they come in.",
        "The side that received the declaration gives an export number, the partner an import number.",
    ),
    O.DECLARATION_NUMBER_NOT_ITS_OWN: Advice(
        "Your authority has not given this declaration the number in `wrong`.",
        "Search for the number: you find the declaration that has it.",
    ),
    O.SEALED_FIELD_OPENED: Advice(
        "The statement opens or drops a sealed field. The ledger would keep an open one readable for ever.",
        "To keep the sealed fields as they are, copy `commitments` and `envelope_sha256` from the declaration's "
        "present content. To change a sealed field, seal the new content with `comity envelope seal`. A declarant "
        "who wants to publish it names its group in `reveals`. For an import, copy nothing from the export: seal its "
        "own values with `comity inbound record`, or leave them out.",
    ),
    O.NOTHING_CHANGES: Advice(
        "The record already has what the statement says, or a later receipt of the national system.",
        "Nothing is left to do. If a program sent it, check that the program does not repeat itself.",
    ),
    O.CONTENT_INCONSISTENT: Advice(
        "Two fields of the content contradict each other, or one refers to an item or container that is not there.",
        "Correct the field that `detail` names. All tariff codes of an item begin with the same six digits.",
    ),
    O.IMPORT_TRANSITION_NOT_ALLOWED: Advice(
        "No import declaration with this number is recorded for this declaration, or its state does not "
        "allow this event.",
        "Read `imports` in the record. Send `declare_import` first, and `release_import` before `clear_import`.",
    ),
    O.DECLARATION_NOT_CARRIED: Advice(
        "A named movement does not exist, was cancelled, or does not carry this declaration.",
        "List the declaration's movements with `comity find UCR`, and name those that had the import's goods.",
    ),
    O.IMPORT_PROCEDURE_UNCLEAR: Advice(
        "The import's procedure is missing, has no figures, or contradicts the mark in its figures.",
        "Send `procedure` together with `figures`, in every amendment too. Take any other procedure's four letters out "
        "of the first item's `extension`.",
    ),
    O.REFUSAL_ALREADY_APPROVED: Advice(
        "Customs have approved that these goods are destroyed, abandoned or sent back. No amendment or "
        "examination changes that.",
        "If that was a mistake, an officer sends `cancel_import` with `refused` false, and declares the import again. "
        "A system leaves `refused` out, and then sends `assign_import` with the trucks in `frees`. "
        "Record a later examination in a `note`.",
    ),
    O.DECLARATION_OFFICER_NEEDED: Advice(
        "A system cannot decline the retraction of a note, or replace a list of trucks that a refusal has lost.",
        "Let an officer of the same side decide.",
    ),
    O.NOTE_TEXT_RESERVED: Advice(
        "The note has the exact text by which the contract reports an excess, so verifiers would take it for that one.",
        "Say it in other words.",
    ),
    O.OBJECTIONS_DIFFER: Advice(
        "The export has had another number of objections than the freeing names.",
        "Review the objections again, as `comity inbound free UCR` shows them, and sign anew.",
    ),
    O.FREED_TRUCKS_DIFFER: Advice(
        "The list would end the refusal of a truck that `frees` does not name, or a truck is in both lists.",
        "Read the declaration again: somebody may have refused another truck. Put each refused truck in `movements` to "
        "keep its refusal, or in `frees` to end it. `comity inbound assign NUMBER --none --free` frees them all.",
    ),
    O.DECLARATION_LIMIT_REACHED: Advice(
        "The declaration has as many attachments, import declarations or import figures as it can hold.",
        "Put several documents in one file, merge import items that have the same code, or leave out the figures.",
    ),
    O.DECLARANT_NOT_REPRESENTED: Advice(
        "The statement is signed neither by the declarant, nor by the home authority's system in the declarant's name.",
        "As a single window, put the trader's participant id in `declarant`. The trader must be enrolled as a "
        "declarant of the same authority. As a declarant, leave the field out.",
    ),
    O.DECLARATION_VERSION_DIFFERS: Advice(
        "The decision is about another version of the content than the current one.",
        "Read the current version, decide about it, and name it in `version`.",
    ),
    O.DECLARATION_NOT_ACCEPTED: Advice(
        "The home authority has not accepted the declaration, or it has ended.", "Wait until it is accepted."
    ),
    O.DECLARATION_HAS_EXITED: Advice(
        "A movement has carried the goods over the border, so the declaration cannot be invalidated.",
        "End the procedure instead (`declaration.clear`).",
    ),
    O.EXIT_NOT_CONFIRMED: Advice(
        "No movement has carried the goods over the border, and the statement names no other proof of their exit.",
        "Wait for the handover, or name the proof in `evidence`.",
    ),
    O.COMMITMENTS_NOT_IN_ORDER: Advice(
        "The commitments are not sorted by name, or one of them is there twice.",
        "Sort them by name, and give each once.",
    ),
    O.COMMITMENT_OF_NOTHING: Advice(
        "A commitment is for goods or documents that this content does not have.",
        "Count goods and documents from 0, and leave out commitments for any others.",
    ),
    O.FIELD_OPEN_AND_COMMITTED: Advice(
        "The content shows a field, and also has a commitment to it.",
        "Keep only one of the two. What you show once stays on the ledger for ever.",
    ),
    O.FIELD_NEITHER_OPEN_NOR_COMMITTED: Advice(
        "A required field is missing: the content neither shows it nor has a commitment to it.",
        "Add the field, or a commitment to it.",
    ),
    O.ENVELOPE_MISSING: Advice(
        "The content has commitments, but no hash of the envelope with the hidden fields.",
        "Add `envelope_sha256`. Without the envelope, the authorities cannot read what was declared.",
    ),
    O.ENVELOPE_NOT_EXPECTED: Advice(
        "The content has the hash of an envelope, but no commitments.", "Leave `envelope_sha256` out."
    ),
    O.MOVEMENT_UNKNOWN: Advice("There is no movement with this MRN, or you may not see it.", "Check the MRN."),
    O.MOVEMENT_ALREADY_PLANNED: Advice(
        "A movement with this MRN exists already.", "Plan the other one under its own MRN."
    ),
    O.MOVEMENT_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current state of the movement: it is too early or too late.",
        "Read its state and what it waits for, with `comity movement show`. If it was too early, send it again later.",
    ),
    O.MRN_COUNTRY_DIFFERS: Advice(
        "The MRN is from a different country than the authority that plans the movement.",
        "Take an MRN of your own country.",
    ),
    O.MOVEMENT_DECLARATION_UNKNOWN: Advice("A declaration that the plan names was never lodged.", "Look at the UCRs."),
    O.DECLARATION_HOME_DIFFERS: Advice(
        "A declaration of the plan was received by another authority.", "Let the authority that received it plan."
    ),
    O.DECLARATION_PARTNER_DIFFERS: Advice(
        "The declarations of the plan go to different partners.", "Plan one movement for each."
    ),
    O.DECLARATION_NOT_RELEASED: Advice(
        "A declaration of the movement is not released.",
        "Release it first (`declaration.release`). If it was cleared, an officer of its home authority reopens it "
        "(`declaration.reopen`).",
    ),
    O.DECLARATION_NOT_RECOGNISED: Advice(
        "The partner has not recognised the current version of a declaration of this movement.",
        "Let the partner decide (`declaration.recognise`). After each amendment it must decide again.",
    ),
    O.DECLARATION_VERSION_CHANGED: Advice(
        "A declaration was amended after the movement was planned.",
        "Refuse the start, and plan the movement again with the current version.",
    ),
    O.TRUCK_UNKNOWN: Advice(
        "No truck with this id is enrolled.", "Ask the registrar to enrol the truck's key with the role `truck`."
    ),
    O.CARRIER_UNKNOWN: Advice(
        "Neither side of the movement has enrolled the carrier as a carrier.",
        "Ask a registrar to enrol it, or correct the name.",
    ),
    O.RECEIVER_UNKNOWN: Advice(
        "The destination side has not enrolled the receiver as carrier or declarant.",
        "Ask its registrar to enrol the receiver, or correct the name. The receiver is liable after the handover.",
    ),
    O.POST_NOT_ALLOWED: Advice(
        "Both authorities have agreed on a list of posts. A post of the plan is not in it, is on the wrong side "
        "or at another position, or does not face the other post.",
        "Choose posts from `comity governance corridor`: an exit post of the departure side, and an entry post of "
        "the other side.",
    ),
    O.CORRIDOR_TOO_WIDE: Advice(
        "The corridor is wider than allowed.", "Choose at most the value of the parameter `corridor_m`."
    ),
    O.LEG_LIMIT_TOO_LONG: Advice(
        "A time limit is longer than allowed.", "Choose at most the value of the parameter `leg_limit_s`."
    ),
    O.CONTAINER_NOT_DECLARED: Advice(
        "No declaration of the plan has this container.",
        "Amend the declaration, or plan the movement without the container.",
    ),
    O.CONTAINER_IN_OTHER_MOVEMENT: Advice(
        "A container is on another movement.",
        "Find that movement. Its containers are free when it is unloaded or ends.",
    ),
    O.CONTAINERS_DIFFER_FROM_PLAN: Advice(
        "Other containers were loaded than were planned.",
        "Load as planned, or refuse the start and plan the movement again.",
    ),
    O.SEAL_ALREADY_USED: Advice(
        "This movement had a seal with this number before, or another truck has one now.",
        "Check the number. If it is right, put on another seal, or ask customs to correct the other truck's.",
    ),
    O.SEAL_DEVICE_UNKNOWN: Advice(
        "The device that a seal names is not enrolled as an electronic seal.",
        "Ask the registrar to enrol it with the role `eseal`.",
    ),
    O.SEAL_CONTAINER_NOT_ON_MOVEMENT: Advice(
        "A seal names a container that is not on this movement.",
        "Name a container of the movement. For a seal of the vehicle's hold, name none.",
    ),
    O.SEAL_LIMIT_REACHED: Advice(
        "The movement would have more seals than are allowed for one movement in all.",
        "Use fewer seals. If the movement cannot continue with them, abort it.",
    ),
    O.BORDER_ALREADY_REPORTED: Advice(
        "This party has already reported that the truck is at the border.",
        "Do nothing. Truck and gate must both report: the movement may still wait for the other one.",
    ),
    O.SEAL_READINGS_DIFFER: Advice(
        "The seals in the statement are not exactly those on record.",
        "Read every seal on record, each once. If one is missing, accept with differences or report an incident.",
    ),
    O.SEAL_NOT_INTACT: Advice(
        "The statement says that a seal is broken or missing.",
        "Report an incident, or accept with differences: the authorities then decide.",
    ),
    O.SEAL_READINGS_MISSING: Advice(
        "The movement has seals, but the statement names none.", "Read every seal before you record the unloading."
    ),
    O.MASS_OUT_OF_TOLERANCE: Advice(
        "The mass differs too much from an earlier weighing.",
        "Weigh again. If the difference stays, accept with differences, or record the unloading as not as "
        "declared. The parameter `mass_tolerance_permille` has the limit.",
    ),
    O.NO_DIFFERENCE_FOUND: Advice("Nothing differs from the offer.", "Accept the handover (`escort.accept`)."),
    O.INCIDENT_NEEDS_SEAL: Advice("An incident with this code must name a seal.", "Add `seal`."),
    O.SEAL_NOT_ON_MOVEMENT: Advice("The seal is not on this movement.", "Take its number from the record."),
    O.SEAL_OF_OTHER_DEVICE: Advice(
        "An electronic seal reported about another seal.", "Let the seal itself, the truck or an officer report."
    ),
    O.NEW_SEALS_REQUIRED: Advice(
        "The load is no longer sealed: a seal broke or was opened, or the sealed unit stayed behind.",
        "Add new seals, or say in `unsealed` why there are none.",
    ),
    O.NEW_VEHICLE_REQUIRED: Advice(
        "The goods are on another vehicle, but the statement does not name it.",
        "Add `vehicle`. If the new vehicle has its own computer, add `truck` too.",
    ),
    O.LEG_LIMIT_MISSING: Advice(
        "A plan with goods needs a time limit for each leg, and a late or rerouted movement needs a new one.",
        "Add `limit_to_destination_s` to a plan, or `limit_s` to a later step.",
    ),
    O.INCIDENT_REPORTER_NOT_ALLOWED: Advice(
        "This participant may not report incidents with this code.",
        "The table of incidents says who may. An officer can report what somebody else has observed.",
    ),
    O.CONTAINERS_CANNOT_CHANGE: Advice(
        "No statement says that the goods were moved to other containers.",
        "Report the transfer of the goods first (`escort.incident`), or leave `containers` out. If containers stay "
        "behind, name their declarations in `taken_off`.",
    ),
    O.MASS_CANNOT_CHANGE: Advice(
        "The statement has a new mass, but the goods are still on the vehicle that was weighed.",
        "Name the other `vehicle` and its new seals, or leave `mass_g` out.",
    ),
    O.REPORT_AFTER_JOURNEY: Advice(
        "The report is about a time after the truck's part of this journey had ended.",
        "Check the device's clock. Report later positions for the truck's next movement, or not at all. If a "
        "batch continues after the end, cut it there and sign it again.",
    ),
    O.REPORT_TOO_LATE: Advice(
        "The truck's part of this journey ended too long ago: late reports are accepted for `late_report_s`.",
        "The ledger will not take this report, so keep the signed file: its signature still shows who made it. For "
        "later journeys, the two authorities can raise `late_report_s`, which is three days by default.",
    ),
    O.GOODS_OR_EMPTY: Advice(
        "The plan must either name declarations or say that the vehicle is empty. It does neither, or both.",
        "For a loaded vehicle, name its declarations, and report `tare_g` with the loading instead. For an empty "
        "vehicle, name no declaration, set `empty`, and give the authority to which it goes as `partner`.",
    ),
    O.PARTNER_UNKNOWN: Advice(
        "The authority in `partner` is not the other authority of this network.",
        "Correct `partner`, for example `cn-gacc` or `kz-kgd`.",
    ),
    O.WEIGHING_MISSING: Advice(
        "The statement must have either a mass or the reason why nobody weighed. It has neither, or both.",
        "Weigh, and give `mass_g`. If the weighbridge is out of order, say so in `not_weighed`. Never copy "
        "an old figure.",
    ),
    O.DECLARED_MASS_EXCEEDED: Advice(
        "The vehicle carries more goods than its declarations still allow, also with the tolerance.",
        "Unload what is too much, or have the declaration amended and recognised again. The excess may also be the "
        "vehicle's or the containers' own mass. If the vehicle was on the scale, send `escort.load` with its empty "
        "mass as `tare_g`, which is possible also at the border and after a change of vehicle. If only containers "
        "were weighed, give their `container_types`, as written on them. If a small remaining load cannot be weighed, "
        "estimate it in `estimate_g`.",
    ),
    O.MASS_UNEXPLAINED: Advice(
        "The mass differs from the one on record, and the statement gives no reason.",
        "Weigh again. If the difference stays, say why in `mass_reason`, for example rain on coal, or a "
        "typing error at the loading.",
    ),
    O.MOVEMENT_LIMIT_REACHED: Advice(
        "A declaration has the largest allowed number of movements under way, or the sender has used its share of the "
        "movement's record.",
        "Wait until some movements have ended, or lodge another declaration for the rest. An officer can still report "
        "what you have seen.",
    ),
    O.REASON_MISSING: Advice(
        "This decision needs a reason. An officer who reports for a truck or a gate must also say for which one.",
        "Give a decision its `reason` or `reason_code`. To report for a truck or a gate, add `in_place_of` and "
        "`reason`. A truck or a gate that reports for itself leaves both out.",
    ),
    O.OFFICER_NEEDED: Advice(
        "A system or a terminal cannot decide this, such as ending a late movement or settling an officer's note.",
        "Let an officer of the same side decide.",
    ),
    O.DECLARATION_NOT_ON_MOVEMENT: Advice(
        "The statement names a declaration that is not on this movement.", "Take the UCR from the movement's record."
    ),
    O.LAST_DECLARATION: Advice(
        "Without this declaration, nothing would be left on the movement.",
        "Leave it on the movement, and turn the movement back or abort it.",
    ),
    O.FINDINGS_ON_RECORD: Advice(
        "Differences are on record, so the movement cannot be unloaded as declared, or handed over by `resolve`.",
        "If you were unloading, send the statement again with `as_declared` false. Then explain the differences, and "
        "discharge the movement. If you sent `resolve`, an officer of each side must instead record the handover in a "
        "joint ruling (`escort.rule`).",
    ),
    O.DECISION_STANDS: Advice(
        "You can revert only the last decision on a movement, and only if custody has not passed with it. "
        "Amendments, seizures, answers to findings and joint rulings cannot be undone.",
        "Read the record: `since.statement` is the last decision. If custody has passed, the other side can "
        "send the goods back (`escort.send_back`). A joint ruling with `account` corrects a wrong seizure or loss. "
        "Otherwise make a new decision.",
    ),
    O.DECISION_STILL_AWAITED: Advice(
        "The side that must take the next step still has time for it.",
        "Ask that side (`comity movement show` names it). If it decides nothing for `silence_s` seconds, "
        "either side may end the movement.",
    ),
    O.REGISTRAR_KEY_IS_GOVERNED: Advice(
        "With this key, the registrar signs for the whole authority. Only both authorities together can replace it.",
        "Propose the new key: `comity governance propose … --registrar-key`.",
    ),
    O.SUCCESSOR_UNKNOWN: Advice(
        "The successor must be another participant, enrolled as a declarant of the same authority.",
        "First enrol the company that takes over, as a declarant.",
    ),
    O.POST_NOT_OF_TERMINAL: Advice(
        "A post was given for a participant that is not a terminal, lies in another country, or is another firm's.",
        "Correct the post: it must be in the terminal's country, and a yard's must be its own firm's. Only a customs "
        "lane may have none.",
    ),
    O.KEY_VALIDITY_TOO_FAR: Advice(
        "The key would begin more than a year from now or before the year 2000, or expire more than 20 years after it "
        "begins. That is usually a typing error.",
        "Check the year, and that the times are in milliseconds since 1970. For a key that never expires, leave out "
        "`valid_until_ms`.",
    ),
    O.TERMINAL_OF_OTHER_POST: Advice(
        "The terminal is enrolled for one post, and the movement's plan does not name that post.",
        "Send the truck to a post of its plan, or let the departure side send it over this post "
        "(`escort.amend`). An officer of the terminal's authority can also report in its place. If the "
        "terminal has moved to another post, enrol it under a new id.",
    ),
    O.FINDING_LIMIT_REACHED: Advice(
        "The movement's record would have more findings than it can hold.",
        "Put the rest into one report, and name its number in a control or in the reason of the next decision.",
    ),
    O.TARE_MISSING: Advice(
        "The vehicle should be empty, and was weighed. But its own empty mass was not reported, so its mass does not "
        "show whether there are goods on it.",
        "Look inside, leave the mass out, and say in `not_weighed` what you saw. Or, before the vehicle is offered, "
        "customs or a terminal of departure reports the loading again, with `mass_g` and `tare_g` as in its papers.",
    ),
    O.TARE_EXCEEDS_MASS: Advice(
        "The vehicle would weigh no more with its goods than without them.",
        "Check both figures. `tare_g` is the vehicle without goods, and `mass_g` then the vehicle with them. An "
        "earlier `tare_g` still applies: report it again if it was wrong.",
    ),
    O.DECISION_BEFORE_STOP: Advice(
        "The decision was signed before the movement was stopped, so it was about an earlier stop.",
        "Look at what is on record now, and decide again.",
    ),
    O.VEHICLE_IN_OTHER_MOVEMENT: Advice(
        "The vehicle, its computer or the trailer is under way on another movement.",
        "`detail` names it. Record that movement's arrival, or report on it that the vehicle has changed.",
    ),
    O.LIABLE_PARTY_REVOKED: Advice(
        "Every key of the carrier or the receiver is revoked, so it cannot be made liable.",
        "Name another party, or have the registrar enrol a new key for this one.",
    ),
    O.FINDING_NOT_OPEN: Advice(
        "The movement has no open finding of this number.", "Look at the findings on record: it may be answered."
    ),
    O.FINDING_OF_OTHER_SIDE: Advice(
        "The other side must answer this finding, or it says that the goods are in the other country.",
        "Ask the other side's officer to answer it, or settle the movement by a joint ruling.",
    ),
    O.AMENDMENT_CHANGES_NOTHING: Advice(
        "The record already says everything that the amendment says.", "Do nothing, or name what has changed."
    ),
    O.RULING_TIMES_IMPOSSIBLE: Advice(
        "A time in the ruling is in the future, long before the plan, or out of order.",
        "`detail` names the movement. Times are Unix milliseconds. " + _CORRECT_AND_SIGN,
    ),
    O.RULING_MOVEMENT_INVALID: Advice(
        "The ruling lists a movement twice, or one that is not a movement between these two authorities.",
        "`detail` names it. Plan a movement that crossed on paper first, with `on_paper`.",
    ),
    **dict.fromkeys(
        (outcome for outcome in O if outcome.name.endswith("_NOTE_REFERENCE_UNKNOWN")),
        Advice(
            "The note refers to a record or a pending note that does not exist.",
            "`detail` names the field. For a record of another ledger, give `ledger` too.",
        ),
    ),
    **dict.fromkeys(
        (O.DECLARATION_REASON_MISSING, O.DOCUMENT_REASON_MISSING),
        Advice("The decision gives no reason.", "Give a `reason_code`, a reason in words, or both."),
    ),
    O.DECLARATION_EXCEEDED: Advice(
        "More goods have left than the present version declares.",
        "Correct the declaration, or correct the count by a joint ruling.",
    ),
    O.DECLARATION_HAS_BREACH: Advice(
        "Some of its goods crossed in breach of the rules. They can never be cleared.",
        "To clear the goods that left lawfully, give `rest` and no other evidence.",
    ),
    O.TOO_MANY_MOVEMENTS_AFFECTED: Advice(
        "The new version changes the goods, and the declaration has too many movements and goods lines to match them "
        "all with their documents again.",
        "Keep the tariff codes, masses, producers and cited documents. Declare further goods separately, and record "
        "a correction of those that have crossed in a `note`.",
    ),
    O.AMENDMENT_DIFFERS: Advice(
        "The answer names an amendment that is not the pending one.",
        "Read the declaration again, and decide on the amendment that is pending now.",
    ),
    O.DECISION_SUBJECT_MISSING: Advice(
        "Both authorities require this decision to name the version or amendment that it is about.",
        "Add what you have examined: the declaration's `version`, which is 1 at first, or the `amendment`.",
    ),
    O.VEHICLE_WITH_OTHER_SIDE: Advice(
        "Only the side that has the vehicle may restate its load, seals or vehicle.",
        "Report what you saw with `read`, or lift your hold without other fields.",
    ),
    O.RULING_CONTRADICTS_RECORD: Advice(
        "The time of the crossing contradicts a report that is on record.",
        "`detail` names it. Correct `handed_over_ms`, state that report's true time, or list it in `denies`.",
    ),
    O.GOODS_NOT_ABOARD: Advice(
        "It names goods or a container that the movement does not have, or delivers goods before the handover.",
        "Compare `removed` and `shares` with the movement's `account`.",
    ),
    O.ACCOUNT_UNBALANCED: Advice(
        "The masses that it states do not add up to what was loaded and gained.",
        "Compare them with the movement's `balance`. If the load itself was another, a ruling states `loaded_g`.",
    ),
    O.REMOVAL_REPEATED: Advice(
        "The same removal is on record already, or another one was recorded after this statement was prepared.",
        "Look at the movement's `account`. For a further removal, give its `removals` as `removals_before`.",
    ),
    O.OTHER_STATEMENT_NEEDED: Advice(
        "It confirms a finding that the record cannot follow by itself, or gives the verdict `vehicle` to one that "
        "the vehicle cannot explain.",
        "Send the statement that the detail names, or answer `misread` if the finding is wrong.",
    ),
    O.INSPECTED_LOAD_DIFFERS: Advice(
        "The movement's load, seals or vehicle have changed since the inspection.", "Inspect the present load."
    ),
    O.TRIP_NOT_REQUESTED: Advice(
        "This carrier has no open request with this reference to this authority, or it is for other goods.",
        "Check the reference, the carrier and the declarations, or plan the movement without `request`.",
    ),
    O.TRIP_UNKNOWN: Advice("No trip was requested with this reference.", "Check the reference."),
    O.TRIP_ALREADY_REQUESTED: Advice("You have used this reference before.", "Choose another one."),
    O.TRIP_TRANSITION_NOT_ALLOWED: Advice("The request is no longer open.", "Look at its state."),
    O.TRIP_REFERENCE_OF_OTHER_CARRIER: Advice(
        "The request's id begins with another carrier's prefix.", "Give only your own reference, such as 1001."
    ),
    O.TRIP_AUTHORITY_UNKNOWN: Advice("`departure` is not an authority of this network.", _CORRECT_AND_SIGN),
    O.STEPS_NOT_OF_TERMINAL: Advice("Only a terminal is enrolled for steps.", "Leave `steps` out, or add the role."),
    O.READING_FIELDS_DO_NOT_FIT: Advice(
        "A `read` has fields that do not go together, or that are not for this sender.",
        "Send the readings in a statement of their own. The detail names the field.",
    ),
    O.TERMINAL_NOT_ENROLLED_FOR_STEP: Advice(
        "Customs has not enrolled this terminal for this step.",
        "Let the right lane or an officer sign it, or ask the registrar for `registry.assign_steps`.",
    ),
    O.SECOND_OFFICER_NEEDED: Advice(
        "This officer gave the first answer, so the second must come from somebody else.",
        "Ask another officer of either side, or have the truck read at another customs lane.",
    ),
    O.RULING_SIGNATURE_VOID: Advice(
        "The officer who signed this ruling first has since had a key revoked, or has lost the role.",
        "Ask the other side to have another officer sign it. Then sign it again.",
    ),
    O.RULING_SIGNER_SUSPENDED: Advice(
        "A key of the officer who signed this ruling first is suspended.",
        "Sign again once that key is resumed, or once another officer of that side has signed.",
    ),
    O.NOTE_CONCERNS_SENDER: Advice(
        "The note belongs to a recall or an inquiry that concerns the sender.",
        "Let another officer of the same side settle or retract it.",
    ),
    O.TOO_MANY_GOODS_LINES: Advice(
        "The truck's declarations have more than 2,000 goods lines together.",
        "Put some of the declarations on another truck.",
    ),
    **dict.fromkeys(
        (outcome for outcome in O if outcome.name.endswith("_NOTE_NOT_RETRACTABLE")),
        Advice(
            "The record has no such note with findings by your side, or it is retracted, or the contract wrote it.",
            "Take the statement from the record's `notes`. If the other side wrote it, ask its officers. "
            "End a pending note with a `note` that `settles` it.",
        ),
    ),
    **dict.fromkeys(
        (outcome for outcome in O if outcome.name.endswith("_RETRACTION_ALREADY_SIGNED")),
        Advice("This officer has signed the retraction already.", "Ask another officer of the same side."),
    ),
    O.CONTAINER_TARES_DIFFER: Advice(
        "The containers' tares do not fit the containers of the plan.",
        "State each container of the plan at most once. With `by_crane`, each needs a tare.",
    ),
    O.EQUIPMENT_UNKNOWN: Advice("The vehicle or container is not in the register.", "Send `equipment.register` first."),
    O.EQUIPMENT_ALREADY_REGISTERED: Advice(
        "The vehicle or container is in the register already.", "Use `equipment.revise` or `equipment.adopt`."
    ),
    O.EQUIPMENT_TRANSITION_NOT_ALLOWED: Advice(
        "The register has no entry that this side could attest, adopt or withdraw.", "Look at its entries."
    ),
    O.EQUIPMENT_PARTICULARS_DIFFER: Advice(
        "The tare, tag or type is not that of the entry, or does not fit this kind of equipment.", _CORRECT_AND_SIGN
    ),
    O.EQUIPMENT_NEEDS_SECOND_OFFICER: Advice(
        "The officer who proposed an entry cannot attest it too.", "Ask another officer of the same side."
    ),
    O.EQUIPMENT_SIGNATURE_VOID: Advice(
        "An officer who signed this entry has since had a key revoked, or has lost the role.",
        "Check the tare, propose it with `revise`, and have a colleague attest it.",
    ),
    O.EQUIPMENT_CARRIER_UNKNOWN: Advice("`carrier` is not enrolled as a carrier.", _CORRECT_AND_SIGN),
    O.EQUIPMENT_SIGNER_SUSPENDED: Advice(
        "A key of an officer who signed this entry is suspended.",
        "Sign again once that key is resumed. Or propose the tare with `revise`, and have a colleague attest it.",
    ),
    O.STANDING_UNKNOWN: Advice("Nobody has had this trip derived.", "Run `comity upgrade derive`."),
    O.STANDING_ALREADY_DERIVED: Advice(
        "The trip has been derived already.", "If it still lacks its rows, tell the operator of the validators."
    ),
    O.STANDING_TRANSITION_NOT_ALLOWED: Advice("A derived trip has no further steps.", "Do not send it again."),
    O.STANDING_TRIP_UNKNOWN: Advice(
        "There is no such movement, or it has run under `escort` 3 or earlier.", "Check the MRN."
    ),
    O.WEATHER_UNKNOWN: Advice("No weather was declared under this reference.", "Check the reference."),
    O.WEATHER_ALREADY_DECLARED: Advice("This reference is taken.", "Choose another reference."),
    O.WEATHER_TRANSITION_NOT_ALLOWED: Advice(
        "The allowance has expired, or this side has already decided on it.", "Look at its state."
    ),
    O.WEATHER_ALLOWANCE_TOO_HIGH: Advice(
        "The allowance is above `weather_limit_g`.", "Declare less, or agree on a higher limit with the other side."
    ),
    O.WEATHER_NEEDS_SECOND_OFFICER: Advice(
        "This officer has signed the allowance already.", "Ask another officer of the same side."
    ),
    O.MANIFEST_LINE_UNKNOWN: Advice(
        "A finding names a line that the movement's manifest does not have.",
        "Check the line, or amend the movement with the right manifest.",
    ),
    O.LEGAL_BASIS_UNKNOWN: Advice(
        "The register of legal bases does not have this agreement and article with this effective date.",
        "Cite a legal basis that `comity governance list` shows, or propose to register this one.",
    ),
    O.LEGAL_BASIS_NOT_EFFECTIVE: Advice(
        "The legal basis is in the register, but its effective date is in the future.",
        "Cite another one, or wait until that date.",
    ),
    O.PROPOSAL_UNKNOWN: Advice("There is no proposal with this id.", "Check the id."),
    O.PROPOSAL_ALREADY_MADE: Advice("A proposal with this id exists already.", "Choose another id for your proposal."),
    O.PROPOSAL_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current state of the proposal: it is approved, ended, or in force.",
        "Read its state. To change something that is in force, make another proposal.",
    ),
    O.PROPOSAL_ID_OF_OTHER_AUTHORITY: Advice(
        "The id begins with another authority's name or country.", "Begin it with your own."
    ),
    O.OPEN_PROPOSAL_LIMIT_REACHED: Advice(
        "Your side has the largest allowed number of open proposals.",
        "Withdraw one, or wait until one is decided or expires.",
    ),
    O.PROPOSAL_DIFFERS: Advice(
        "The approval or rejection is for another statement than the one that made this proposal.",
        "Read the proposal on the ledger again, and decide about that one.",
    ),
    O.SIDE_ALREADY_APPROVED: Advice(
        "Your authority has approved this proposal already. One approval of each side is enough.",
        "Do nothing. The other authority must decide.",
    ),
    O.PROPOSAL_OF_OTHER_SIDE: Advice(
        "The other side has proposed it.", "Reject it. Only the side that proposed it can withdraw it."
    ),
    O.SIDE_ALREADY_WITHDREW: Advice(
        "Your authority has already asked to withdraw the change.",
        "Do nothing. The other authority must also withdraw it.",
    ),
    O.EFFECT_HEIGHT_TOO_EARLY: Advice(
        "The change would take effect too early: at least `effect_lead_blocks` blocks must lie between "
        "approval and effect.",
        "Give a later height, or none. Without a height, the change takes effect as early as possible.",
    ),
    O.CHANGE_TWICE: Advice("The proposal changes the same thing twice.", "Leave one of the two changes out."),
    O.CHANGE_PENDING: Advice(
        "Both authorities have approved another change of the same thing, and it is not in force yet.",
        "Wait until it is in force, and propose again.",
    ),
    O.CHANGE_SUPERSEDED: Advice(
        "Somebody has changed this value since you read it.", "Read the value that is in force now, and propose again."
    ),
    O.LEGAL_BASIS_DATE_LIMIT_REACHED: Advice(
        "The article has the largest allowed number of dates in the register.",
        "Replace one of them, or remove those that nobody cites any more.",
    ),
    O.CHANGE_WITHOUT_EFFECT: Advice("The proposed value is in force already.", "Leave this change out."),
    O.PARAMETER_UNKNOWN: Advice(
        "There is no parameter with this name.", "`comity governance parameters` shows all names."
    ),
    O.PARAMETER_OUT_OF_LIMITS: Advice(
        "The value is not within the limits of the parameter.", "The table of parameters has the limits."
    ),
    O.PARAMETERS_CONTRADICT: Advice(
        "The new value does not fit the value of another parameter.", "Change both parameters in one proposal."
    ),
    O.CONTRACT_VERSION_NOT_HIGHER: Advice(
        "A contract can only change to a higher version, and by at most 8 versions at a time.",
        "Propose a version above the one in force. If it is far ahead, upgrade in steps.",
    ),
    O.GOVERNED_AUTHORITY_UNKNOWN: Advice(
        "No authority with this name belongs to this network.", "Take the name from the genesis record."
    ),
    O.GOVERNED_KEY_MALFORMED: Advice(
        "The value is not a public key of the kind that this change needs.",
        "Use the `.pub` file or certificate as the tool has written it, without changes.",
    ),
    O.GOVERNED_KEY_TAKEN: Advice("Somebody uses this key already.", "Make a new key. A key is never used twice."),
    O.MEMBERSHIP_CHANGE_MALFORMED: Advice(
        "The text is not a valid membership change.", "Use the text that `comity membership propose` writes."
    ),
    O.MEMBERSHIP_CHANGE_OF_OTHER_NETWORK: Advice(
        "The membership change is for another network.", "Make a new one from this network's membership."
    ),
    O.MEMBERSHIP_SIGNATURE_MISSING: Advice(
        "The proposal contains a membership change, but not your signature of that change.",
        "Add `membership_signature`, made with the key that signs the statement.",
    ),
    O.MEMBERSHIP_SIGNATURE_NOT_EXPECTED: Advice(
        "The statement has a signature for a membership change, but the proposal contains no such change.",
        "Leave `membership_signature` out.",
    ),
    O.MEMBERSHIP_SIGNATURE_INVALID: Advice(
        "The membership change's signature is invalid, or was not made with the statement's Ed25519 key.",
        "Sign the text of the change, byte for byte, with the registrar's Ed25519 key.",
    ),
    O.CERTIFICATE_UNKNOWN: Advice("No certificate with this number was issued.", "Check the number, or issue it."),
    O.CERTIFICATE_ALREADY_ISSUED: Advice(
        "A certificate with this number exists already.",
        "Give the new certificate its own number. Then you can replace the old one by it.",
    ),
    O.CERTIFICATE_TRANSITION_NOT_ALLOWED: Advice(
        "This is not possible in the current state of the certificate.",
        "Read its state, and send the step that follows from it.",
    ),
    O.CERTIFICATE_COUNTRY_DIFFERS: Advice(
        "The number must begin with the country of the authority that issues the certificate.", "Correct the number."
    ),
    O.CERTIFICATE_DECLARATION_UNKNOWN: Advice(
        "The authority that issues the certificate has no declaration of these goods.",
        "Lodge the declaration first, or check the UCR.",
    ),
    O.CERTIFICATE_TIME_IS_OVER: Advice(
        "The certificate would expire before it is issued.",
        "Give a later `valid_until_ms`, in milliseconds since 1970.",
    ),
    O.REPLACEMENT_NOT_IN_FORCE: Advice(
        "The new certificate does not exist, has ended, or is for other goods.",
        "First issue the new certificate, for the same declaration.",
    ),
    O.MOVEMENT_OF_OTHER_GOODS: Advice(
        "The movement does not carry the goods of the certificate's declaration.", "Check the MRN."
    ),
    O.CERTIFICATE_MASS_EXCEEDED: Advice(
        "The movement brings more than the certificate still covers.",
        "Check the mass, and what other movements have used. Goods beyond that need another certificate.",
    ),
    O.MOVEMENT_HAS_NOT_USED_IT: Advice(
        "This movement has used nothing of the certificate.",
        "Check the MRN. The certificate's record names the movements that have used it.",
    ),
    O.CERTIFICATE_TIME_TOO_LONG: Advice(
        "The certificate would be valid for more than a year after it is issued. That is usually a typing error.",
        "Check the year in `valid_until_ms`, and that it is in milliseconds since 1970.",
    ),
    O.CERTIFICATE_MASS_NOT_DECLARED: Advice(
        "The certified mass is greater than the declared mass of the goods.",
        "Check the masses of the plants, which are in grams, and the UCR.",
    ),
    **{outcome: Advice(*texts) for outcome, texts in DOCUMENT_ADVICE.items()},
    O.CONTRACT_VERSION_UNKNOWN: Advice(
        "The network has agreed on a version of this contract that the answering validator does not have.",
        "Notify the authority: its validators need a newer release. Keep what you signed and send it again after that.",
    ),
    O.STATE_LIMIT_REACHED: Advice(
        "A record would become larger than the ledger's state can hold, or an issuer has too many documents in force. "
        "Nothing has changed.",
        "If the record is full, send less data, or continue with a new one. An issuer asks for a larger budget.",
    ),
    O.EXECUTION_FAILED: Advice(
        "The contract could not compute a result, so nothing has changed. The operators have been alerted.",
        "Look for a mistyped number in the statement and in its declaration, and have it corrected. Then sign again. "
        "If you find none, ask an officer.",
    ),
}


def advice_of(outcome: Outcome) -> Advice:
    """Return the advice for an outcome. Raises LookupError if `ADVICE` has no entry for it."""
    try:
        return ADVICE[outcome]
    except KeyError as error:
        raise LookupError(
            f"outcome {int(outcome)} {outcome.fact} has no row in contracts/reference/advice.py: add one"
        ) from error


def kinds_by_outcome() -> dict[Outcome, tuple[str, ...]]:
    """Return, for each contract outcome, the kinds of statement that can be rejected with it."""
    found: dict[Outcome, dict[str, None]] = {}
    for contract in CONTRACTS.values():
        for machine in contract.machines:
            for (_, event), row in machine.transitions.items():
                kind = f"{contract.name}.{event}"
                own = [outcome for guard in row.guards for outcome in refusals(guard)]
                creates = (ABSENT, event) in machine.transitions
                met = (contract.exists,) if creates else (contract.unknown, *machine.no_state, machine.not_allowed)
                for outcome in (*met, *own):
                    found.setdefault(outcome, {})[kind] = None
    return {outcome: tuple(kinds) for outcome, kinds in found.items()}
