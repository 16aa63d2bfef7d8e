"""The rows and records that certificates have, without their proofs."""

from dataclasses import replace

from comity._api.documents.certificates.builder import Contents, related_states
from comity._contracts.proofs.assessment.certificate import _displays, _import_status
from comity._contracts.proofs.certificate import TIMELINE_TAG, parse_certificate
from comity._contracts.standing.rows import DISPLAY, STANDINGS
from comity._contracts.verdict.movement import summarise_shown
from comity._contracts.verdict.remark import verdict_of

ROWS = (STANDINGS, DISPLAY)


class WithoutRows:
    """A state as it was before the contract `standing`."""

    def __init__(self, state):
        self._state = state

    def get(self, key):
        return None if key.startswith(ROWS) else self._state.get(key)


def whole_records(movement, state):
    """Return what customs' certificate of a trip without rows has."""
    return related_states(movement, WithoutRows(state), Contents.RECORDS)


def without_rows(certificate):
    """Return a certificate without its rows, under the tag of an earlier release."""
    parsed = parse_certificate(certificate)
    states = tuple(each for each in parsed.states if not each[0].startswith(ROWS))
    return replace(parsed, states=states, timeline_tag=TIMELINE_TAG).encode()


def import_status(record, mrn):
    return _import_status(*_displays(record.ucr, record, mrn, {}))


def standings(post, mrn):
    return related_states(post.movement(mrn), post.state, Contents.STANDINGS)


def verdict(post, mrn):
    return verdict_of(summarise_shown(post.movement(mrn), standings(post, mrn)).remarks)
