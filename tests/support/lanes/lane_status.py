"""The report of a lane with one truck aside."""

from hashlib import sha256

JPEG = b"\xff\xd8\xff\xe0 a stopped truck"
LANE_PHOTO = sha256(JPEG).hexdigest()


def status_of(mrn):
    truck = {"visit": 5, "since_ms": 5, "movement": mrn, "claimed_movement": mrn, "vehicle": "KZ/778ABC18"}
    truck |= {"in_lane": False, "held": False, "overdue": False, "action": "aside", "place": "A"}
    truck |= {"why": "finding", "detail": "vehicle"}
    truck["read"] = {"vehicle": "KZ/118ABC18", "trailer": "", "containers": [], "seals": [], "mass_g": None}
    truck["photos"] = [{"device": "front", "part": "vehicle", "reading": "KZ/118ABC18", "sha256": LANE_PHOTO}]
    lane = {"lane": "1", "step": "offer", "now_ms": 30_005, "side_exit": "A", "results": {}}
    return lane | {"devices": [{"name": "front", "fault": ""}], "trucks": [truck]}
