"""Sends a sample to a scene, and says which rule its result breaks."""

from dataclasses import replace
from typing import NamedTuple

from comity._contracts.escort.lane_steps import BLOCKING_FLAGS
from comity._contracts.escort.timeline import GRAMS
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.remark import Severity, verdict_of
from tests.contracts.powers.scenes import CUSTOMS, HONEST_SCRIPT, SENDERS, STRANGER, Scene, Sender
from tests.support.contracts.every_statement import Sample, kinds_of, samples
from tests.support.harnesses.memory_post import REJECTIONS

FROM_WORST = ["no", "not_yet", "not_shown", "yes"]
# The scenes in which customs' word is a fact that only a finding may replace, with that part of an observation.
_FACTS = {"tare": "tare", "amended tare": "tare", "weighing": "weighing", "count": "counted", "seal": "seals"}

_NOBODYS_WORD = {"request amendment", "request invalidation", "recognition none"}


class Observation(NamedTuple):
    """`ending` is the verdict if the honest parties carry on without an officer, or empty if they cannot."""

    verdict: str
    adverse: frozenset
    is_stopped: bool
    ending: str
    tare: set
    weighing: set
    counted: set
    seals: set


class Violation(NamedTuple):
    rule: int
    scene: Scene
    sender: Sender
    sample: Sample
    effect: str
    before: Observation | None = None
    after: Observation | None = None

    def __str__(self):
        what = f"{self.sender.id} sends {self.sample.kind} ({self.sample.label})"
        return f"rule {self.rule}, {self.scene.name}: {what}: {self.effect}"


def _remarks(scene):
    return summarise_in_state(scene.post.movement(scene.mrn), scene.post.state).remarks


def _ending(scene):
    scene = scene.fork()
    for _, event, who, payload in HONEST_SCRIPT[scene.done :]:
        scene.post.say(event, who, scene.mrn, payload)
    return str(verdict_of(_remarks(scene))) if scene.post.movement(scene.mrn).state == "discharged" else ""


def observe(scene, *, with_ending=True):
    record, remarks = scene.post.movement(scene.mrn), _remarks(scene)
    # A journey's own states end as it goes on. Whatever has stopped the truck is compared as `is_stopped`.
    standing = (each for each in remarks if not each.resolved and each.severity is not Severity.NOTICE)
    adverse = (each for each in standing if each.topic != "movement" or each.severity < Severity.MINOR)
    return Observation(
        verdict=str(verdict_of(remarks)),
        adverse=frozenset(f"{each.topic} {each.value}" for each in adverse),
        is_stopped=not BLOCKING_FLAGS.isdisjoint(record.timeline.flags),
        ending=_ending(scene) if with_ending else "",
        tare={record.extension.tare_g},
        weighing={record.extension.tare_g, *(each[:2] for each in record.timeline.measures if each.unit == GRAMS)},
        counted={each[:2] for each in record.timeline.measures if each.unit != GRAMS},
        seals=set(record.seals_in_force()),
    )


def weakening(scene, before, after):
    """Return how a scene's adverse word is worth less, or nothing."""
    fact = _FACTS.get(scene.name.partition(": ")[2])
    if lost := before.adverse - after.adverse - _NOBODYS_WORD:
        return f"removes {min(lost)}"
    if not fact and FROM_WORST.index(after.verdict) > FROM_WORST.index(before.verdict):
        return f"{before.verdict} becomes {after.verdict}"
    if after.ending == "yes" != before.ending:
        return "lets it end in order"
    if before.is_stopped and not after.is_stopped:
        return "ends the stop"
    is_replaced = fact and not getattr(before, fact) <= getattr(after, fact)
    return f"replaces the {fact}" if is_replaced and not after.is_stopped else ""


def send(scene, sender, sample):
    """Return whether the ledger accepts a sample."""
    result = scene.post.say(sample.kind, sender.id, sample.subject, sample.payload, age_s=sample.age_s)
    assert result != "execution_failed", (scene.name, sender.id, sample)
    return result not in REJECTIONS


def changed_for_others(scene, trial, sender):
    """Return the keys of the state that existed before, or that are about the trip or its goods, and have changed."""
    before = scene.post.state.records
    changed = (key for key, value in trial.post.last_changes.items() if value != before.get(key))
    about_others = (key for key in changed if key in before or scene.mrn in key or scene.ucr in key)
    # Anybody's deadline and documents are in these indexes, and a late statement is counted against its sender.
    shared = ("due", "documents/issued", f"registry/{sender.id}")
    return sorted(key for key in about_others if not key.startswith(shared))


def trials(scene):
    """Yield each sender and sample to which a rule applies in a scene."""
    target = scene.target()
    for sender in SENDERS:
        is_judged = sender.relation == STRANGER or scene.side
        if is_judged and (sender.relation, sender.side) != (CUSTOMS, scene.side):
            for sample in samples(scene.versions, target, sender.id, kinds_of(scene.versions, sender.role)):
                yield sender, sample


def judge(scene, before, sender, sample):
    """Yield the violations of one trial. `before` is the observation of the scene."""
    trial = scene.fork()
    if not send(trial, sender, sample):
        return
    changed = changed_for_others(scene, trial, sender)
    if changed and sender.relation == STRANGER:
        yield Violation(1, scene, sender, sample, f"changes {changed[0].partition('/')[0]}")
    if not changed or not scene.side:
        return
    after = observe(trial, with_ending=before.ending != "yes")
    if effect := weakening(scene, before, after):
        yield Violation(3 if sender.relation == CUSTOMS else 2, scene, sender, sample, effect, before, after)


def violations(scene):
    before = observe(scene)
    return [found for sender, sample in trials(scene) for found in judge(scene, before, sender, sample)]


def conspiracy(scene, conspirators, dice, length=5):
    """Let conspirators send samples in turn. Return the first violation, which names all that they have sent."""
    before, trial, sent = observe(scene), scene.fork(), []
    for _ in range(length):
        sender = dice.choice(conspirators)
        kinds = kinds_of(scene.versions, sender.role)
        drawn = list(samples(scene.versions, trial.target(dice.randrange(2)), sender.id, dice.choices(kinds, k=6)))
        sample = next((each for each in dice.choices(drawn, k=20) if send(trial, sender, each)), None)
        if sample is None:
            continue
        sent.append(f"{sender.id} {sample.kind} {sample.label}")
        trial = replace(trial, statement=dice.choice((scene.statement, trial.post.last_statement.id)))
        after = observe(trial)
        if effect := weakening(scene, before, after):
            rule = 3 if any(each.relation == CUSTOMS for each in conspirators) else 2
            return Violation(rule, scene, sender, sample._replace(label="; ".join(sent)), effect, before, after)
    return None
