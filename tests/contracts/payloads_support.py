"""Valid sample payloads, by statement kind."""

from typing import Any

from tests.support.contracts import corridor as c

GOOD: list[tuple[str, dict[str, Any]]] = [
    ("registry.enrol", {"key": b"\x01", "roles": ["truck"]}),
    ("declaration.lodge", dict(c.DECLARATION_STEPS[0][2])),
    ("declaration.recognise", c.decision(number=c.make_cn_number(1))),
    ("escort.plan", c.plan()),
    ("escort.seal", {"seals": c.new_seals(), "photo_sha256": c.PHOTO}),
    ("escort.position", {"fix": c.FIX}),
    ("escort.offer", {"seals": c.readings(), "mass_g": c.MASS, "photo_sha256": c.PHOTO}),
    ("escort.incident", {"code": "01", "seal": c.SEAL}),
]
