"""`tare_periods` follows the register from an index of its events, so it must agree with the contract."""

import random

import pytest

from comity._contracts.catalogue import read_record
from comity._contracts.queries.reliance import END_OF_TIME_MS, RegisterEvent, tare_periods
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, KZ, MemoryPost, grams

PLATE = "KZ/778ABC18"
TARE = {"tare_g": grams(15)}
REASON = {"reason": "weighed again"}
PAYLOADS = {"register": TARE, "revise": TARE | REASON, "attest": TARE, "adopt": TARE, "withdraw": REASON}


def signers_in_force(post):
    _, record = read_record("equipment", post.state.get(f"equipment/{PLATE}"))
    return {
        (entry.authority, signer)
        for entry in record.all_entries()
        for signer in (entry.proposed_by, entry.attested_by, entry.adopted_by)
        if signer and entry.attested_by
    }


@pytest.mark.parametrize("seed", range(3))
def test_a_tare_rests_on_the_signers_that_the_register_names(seed):
    rng = random.Random(seed)
    post = MemoryPost(NEWEST_ESCORT)
    history = []
    signers = []
    for number in range(120):
        officer = post.enrol(f"{rng.choice((KZ, CN))}-{number}", "customs.officer")
        event = rng.choice(list(PAYLOADS))
        if post.say(f"equipment.{event}", officer, PLATE, PAYLOADS[event]) != "accepted":
            continue
        history.append(RegisterEvent(len(history), number, event, officer.partition("/")[0]))
        signers.append(officer)
        relied_on = {
            (side, signer)
            for entry, signer in enumerate(signers)
            for side, _, end_ms in tare_periods(history, entry)
            if end_ms == END_OF_TIME_MS
        }
        assert relied_on == signers_in_force(post)
    assert {each.event for each in history} == set(PAYLOADS)
