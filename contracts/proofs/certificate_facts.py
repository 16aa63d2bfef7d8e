"""Converts a crossing certificate to JSON-compatible data: texts, integers, lists and maps, with times in Unix ms.

The field names are stable. Nothing is verified here: use these facts only if the certificate is valid.
"""

from typing import Any

from comity._contracts.declaration.citations import Citation, citations_of, noted_citation
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.proofs.certificate_check import CertificateReport
from comity._contracts.proofs.crossing_history import (
    CrossingHistory,
    CustodyPeriod,
    DeclarationHistory,
    HistoryEvent,
    SealHistory,
)
from comity._contracts.proofs.recorded_history import RecordedHistory, SupportingDocument

Facts = dict[str, Any]
# The keys of a movement's view that a certificate repeats, by their name in the certificate.
_OF_THE_TIMELINE = {
    "findings": "finding_details",
    **{
        name: name
        for name in (
            "phase",
            "flags",
            "trailer",
            "lots",
            "account",
            "balance",
            "steps",
            "readings",
            "amendments",
            "rulings",
            "breaches",
            "notes",
        )
    },
}


def certificate_facts(report: CertificateReport) -> Facts:
    """Return the facts that `comity verify --json` shows for a certificate; empty if it could not be parsed."""
    facts: Facts = {}
    if report.certificate is not None:
        facts["mrn"] = report.certificate.mrn
    if report.checkpoint is not None and report.quorum is not None:
        facts["checkpoint"] = {
            "origin": report.checkpoint.origin,
            "size": report.checkpoint.size,
            "root": report.checkpoint.root.hex(),
            "cosigned_at_s": dict(report.quorum.timestamps),
        }
    if report.history is not None:
        facts |= _history(report.history) | {"state": report.state}
    if cited := cited_legs(report):
        facts["cites"] = [
            {"declaration": ucr, **each._asdict(), "sha256": each.sha256.hex(), "checked": False} for ucr, each in cited
        ]
    if isinstance(report.history, RecordedHistory):
        facts |= _timeline(report.history)
    if report.abridgement is not None:
        facts["abridged"] = {
            "omitted": [
                {"subject": subject, "kind": kind, "count": count}
                for subject, kind, count in report.abridgement.omitted
            ],
            "missing": [each.hex() for each in report._missing],
            "not_replayed": list(report.abridgement.listed),
            # If set, custody, seals, vehicle and declarations are as of this entry.
            "replayed_until": report.replayed_until,
        }
    return facts


def cited_legs(report: CertificateReport) -> list[tuple[str, Citation]]:
    """Return what the statements of a valid certificate cite on other ledgers, each with the subject that cites it."""
    found: list[tuple[str, Citation]] = []
    for _, statement in report.certificate.statements if report.holds and report.certificate else ():
        payload: Any = statement.payload
        noted = noted_citation(payload) if statement.kind.endswith(".note") else None
        found += [(statement.sub, each) for each in (*citations_of(payload.get("content", {})), noted) if each]
    return list(dict.fromkeys(found))


def _timeline(history: RecordedHistory) -> Facts:
    view: Facts = dict(movement_view(history.record))
    documents = None if history.documents is None else [_document(each, history.time_ms) for each in history.documents]
    facts = {name: view[key] for name, key in _OF_THE_TIMELINE.items()}
    facts["witnessed"] = view["summary"]["witnessed"]
    if history.lists_documents or documents is None:
        return {**facts, "documents": documents}
    return {**facts, "documents": None, "visible_documents": documents}  # `documents` is always a complete list


def _document(document: SupportingDocument, time_ms: int) -> Facts:
    """Return a supporting document. Its status is that at the checkpoint, and None if the certificate lacks it."""
    use, record = document.use, document.record
    facts: Facts = {"id": use.document, "ucr": use.ucr or None, "amount": use.amount or None, "status": None}
    if record is not None:
        facts |= {name: getattr(record, name) for name in ("kind", "number", "unit", "issuer", "valid_until", "waived")}
        facts |= {"status": record.standing(time_ms), "recognised_by": record.recognition_by or None}
    return facts


def _history(history: CrossingHistory) -> Facts:
    return {
        "state": history.state,
        "departure": history.departure,
        "destination": history.destination or None,
        "carrier": history.plan["carrier"],
        "receiver": history.plan["receiver"],
        "truck": history.truck,
        "vehicle": history.vehicle,
        "containers": list(history.containers),
        "exit_post": history.plan["exit_post"],
        "entry_post": history.plan["entry_post"],
        "discharged_ms": None if history.discharged is None else history.discharged.block_time_ms,
        "custody": [_custody(each) for each in history.custody],
        "seals": [_seal(each) for each in history.seals.values()],
        "masses_g": [{"event": logged.event, "mass_g": mass_g, **_when(logged)} for logged, mass_g in history.masses_g],
        "incidents": [_incident(each) for each in history.incidents],
        "declarations": [_declaration(each, history.parted.get(each.ucr)) for each in history.carried().values()],
        "declarations_not_told": list(history.missing_declarations()),
        "told": [
            {
                "kind": logged.statement.kind,
                "subject": logged.statement.sub,
                "state": logged.state,
                "void": logged.void,
                **_when(logged),
            }
            for logged in history.events
        ],
    }


def _when(logged: HistoryEvent) -> Facts:
    return {
        "entry": logged.index,
        "statement": logged.statement.id_hex,
        "block_time_ms": logged.block_time_ms,
        "happened_ms": logged.time_ms,
        "signed_at_s": logged.statement.iat_s,
        "by": logged.statement.iss,
        "authority": logged.authority or None,
        **({"withheld": True} if logged.is_withheld else {}),
    }


def _custody(passage: CustodyPeriod) -> Facts:
    return {"authority": passage.authority, "liable": passage.liable, "since": _when(passage.since)}


def _seal(seal: SealHistory) -> Facts:
    return {
        "id": seal.id,
        "class": seal.seal_class,
        "container": seal.container,
        "device": seal.device,
        "state": seal.state,
        "put_on": None if seal.put_on is None else _when(seal.put_on),
        "ended": None if seal.ended is None else _when(seal.ended),
        "readings": [{"state": state, **_when(logged)} for logged, state in seal.readings],
    }


def _incident(logged: HistoryEvent) -> Facts:
    code = logged.payload["code"]
    return {
        "code": code,
        "meaning": INCIDENTS[code].meaning,
        "consequence": INCIDENTS[code].consequence,
        "seal": logged.payload.get("seal"),
        "vehicle": logged.payload.get("vehicle"),
        **_when(logged),
    }


def _declaration(declaration: DeclarationHistory, parted: HistoryEvent | None) -> Facts:
    return {
        "ucr": declaration.ucr,
        "status": declaration.status,
        "recognition": declaration.recognition,
        "version": declaration.version,
        "home": declaration.home,
        "partner": declaration.partner,
        "number": declaration.number or None,
        "partner_number": declaration.partner_number or None,
        "declarant": declaration.declarant,
        "committed_to": sorted(each["name"] for each in declaration.content.get("commitments", ())),
        # Set if its goods left the movement before the others.
        "parted": None
        if parted is None
        else {"how": "unloaded" if parted.event == "unload" else "taken off", **_when(parted)},
    }
