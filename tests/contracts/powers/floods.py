"""Lets a firm repeat a sample until every list would be full, and checks that everybody else still has room."""

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.registry.firms import is_firm
from tests.contracts.powers.scenes import BOX, CUSTOMS, DEVICE, SENDERS
from tests.contracts.powers.walk import observe, send, weakening
from tests.support.contracts.every_statement import kinds_of, samples
from tests.support.harnesses.memory_post import WHY, bolt

LONGEST_LIST = 256
_PROBE = 2  # repetitions that show whether a sample makes anything grow


def _lists(value, path=""):
    """Yield every tuple of entries in a record, so that a new list is compared without being named here."""
    names = getattr(value, "_fields", None) or getattr(value, "__dataclass_fields__", ())
    for name in names:
        part = getattr(value, name)
        if type(part) is tuple:
            yield f"{path}{name}", part
        else:
            yield from _lists(part, f"{path}{name}.")


def _size(scene):
    about_trip = (value for key, value in scene.post.state.records.items() if scene.mrn in key or scene.ucr in key)
    return sum(map(len, about_trip))


def _repeat(scene, sender, sample, serials):
    """Send a sample with each serial number. Return whether the last was accepted."""
    for serial in serials:
        varied = samples(scene.versions, scene.target(serial), sender.id, [sample.kind], sample.label)
        if not send(scene, sender, next(varied, sample)):
            return False
    return True


def floods(scene):
    """Yield each firm and sample with which a record keeps growing."""
    for sender in (each for each in SENDERS if each.relation != CUSTOMS and each.sort != "placeless"):
        for sample in samples(scene.versions, scene.target(), sender.id, kinds_of(scene.versions, sender.role)):
            trial = scene.fork()
            if _repeat(trial, sender, sample, range(_PROBE)):
                size = _size(trial)
                if _repeat(trial, sender, sample, [_PROBE]) and _size(trial) > size + 20:
                    yield sender, sample


def _entries_of_others(scene, sender):
    working = WorkingSet(scene.post.state)
    return {
        (name, entry.by, getattr(entry, "statement", None))
        for name, entries in _lists(scene.post.movement(scene.mrn))
        for entry in entries
        if getattr(entry, "by", sender.id) != sender.id and (name != "seals" or not is_firm(working, entry.by))
    }


def _others_have_room(scene, sender):
    """Yield what an officer, or the truck's electronic seal, can no longer put on record."""
    post, mrn = scene.post, scene.mrn
    authority = post.movement(mrn).custody.authority
    officer, country = f"{authority}/officer", authority[:2].upper()
    partner = "cn-gacc" if country == "KZ" else "kz-kgd"
    scan = {"number": "S1", "partner": partner, "mrn": mrn, "inspection": {"method": "scan", "result": "differs"}}
    attempts = {
        "cigarettes": ("read", officer, mrn, {"found": ["cigarettes"]}),
        "CUSTOMS001": ("amend", officer, mrn, {"add_seals": [bolt("CUSTOMS001", BOX)], **WHY}),
        "imminent_danger": ("incident", officer, mrn, {"code": "imminent_danger"}),
        "/S1": ("document.issue", officer, document_id("inspection", country, "S1"), scan),
        "housing": ("incident", DEVICE, mrn, {"code": "02", "seal": "housing"}),
    }
    for marker, (event, who, subject, payload) in attempts.items():
        fork = post.fork()
        fork.say(event, who, subject, payload)
        if who != sender.id and marker.encode() in fork.state.get(f"escort/{mrn}"):
            yield marker


def harm_of_flood(scene, sender, sample):
    """Return what a flood has cost the others."""
    trial = scene.fork()
    _repeat(trial, sender, sample, range(LONGEST_LIST + 1))
    lost = _entries_of_others(scene, sender) - _entries_of_others(trial, sender)
    harm = [f"pushes out {name} of {signer}" for name, signer, _ in sorted(lost, key=str)]
    possible = set(_others_have_room(scene, sender))
    harm += [f"shuts out {each}" for each in sorted(possible - set(_others_have_room(trial, sender)))]
    effect = scene.side and weakening(scene, observe(scene), observe(trial))
    return [*harm, effect] if effect else harm
