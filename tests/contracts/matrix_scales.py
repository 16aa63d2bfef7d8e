"""The permission tables of `equipment` and `weather`, for `test_matrix`. The home officer has signed first."""

from tests.support.contracts import corridor as c

SUBJECTS = {"equipment": "KZ/778ABC18", "weather": "SNOW-1"}
PAYLOADS = {
    "equipment": {
        **{event: {"tare_g": 8_000_000} for event in ("register", "attest", "adopt")},
        "revise": {"tare_g": 8_200_000, "reason": "x"},
        "withdraw": {"reason": "x"},
    },
    "weather": {"declare": {"condition": "snow", "allowance_g": 200_000, "hours": 1}, "confirm": {}, "end": {}},
}
# The events that lead to each state. A colleague signs all but the first.
HISTORIES = {
    "equipment": {"-": "", "proposed": "register", "attested": "register attest", "withdrawn": "register withdraw"},
    "weather": {"-": "", "proposed": "declare", "in_force": "declare confirm", "ended": "declare end"},
}
EQUIPMENT = """
register  customs.officer@any      -
note      customs@any              proposed attested withdrawn
revise    customs.officer@any      proposed attested withdrawn
attest    customs.officer@any      nowhere
adopt     customs.officer@partner  attested
adopt     customs.officer@home     nowhere
withdraw  customs.officer@home     proposed attested
withdraw  customs.officer@partner  nowhere
"""
EQUIPMENT_FACTS = "attest proposed@home equipment_needs_second_officer"
WEATHER = """
declare  customs.officer@any      -
confirm  customs.officer@partner  proposed in_force
confirm  customs.officer@home     nowhere
note     customs@any              proposed in_force ended
end      customs.officer@any      proposed in_force
"""
WEATHER_FACTS = "confirm proposed@home weather_needs_second_officer"


def ledger_in(contract, state):
    ledger, colleague = c.MemoryLedger.of_corridor().under(contract, 1), "kz-kgd/officer-2"
    ledger.must(
        "registry.enrol",
        "kz-kgd/registrar",
        colleague,
        {"key": c.key_of(colleague).cose_key, "roles": ["customs.officer"]},
    )
    for event, who in zip(HISTORIES[contract][state].split(), ("kz-kgd/officer", colleague), strict=False):
        assert ledger.send(
            f"{contract}.{event}", who, SUBJECTS[contract], PAYLOADS[contract][event], key=c.key_of(who)
        ).accepted
    return ledger
