"""What operators are told about the gateway's setting `certificate_evidence`, which real authorities must choose."""

SETTING = "certificate_evidence"
_DISCLOSURE = (
    "the certificate of a truck that has crossed shows its carrier, receiver and declarant the records of its sealed "
    "declaration and its documents, with the numbers and masses of other carriers' trips "
    "(docs/explanations/privacy.md)"
)
REHEARSAL_NOTE = f"the gateways of a rehearsal have {SETTING} = true: {_DISCLOSURE}"
UPGRADE_NOTE = (
    f'{SETTING} is off at this gateway, so most firms get "not shown" instead of a verdict. '
    f"With it, {_DISCLOSURE}. That includes earlier trips, and the other side's records. "
    f"Both authorities should agree first. Then set {SETTING} = true at every gateway that has this release."
)


def mismatch_note(gateway: str, other: str) -> str:
    return (
        f"{SETTING} is on at {other} and off at {gateway}, so they give a firm different verdicts: "
        "give both the setting that the authorities have agreed on"
    )
