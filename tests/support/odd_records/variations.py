"""The ways in which the search changes a history. Steps are named by their numbers in the ordinary history."""

from collections import defaultdict
from functools import cache
from typing import NamedTuple

from comity._contracts.catalogue import contract_of
from tests.support.harnesses.memory_post import CN, KZ
from tests.support.odd_records import histories as h
from tests.support.odd_records.values import ODD_NAMES, odd_values, ordinary_map, schema_of, with_value

CATEGORIES = (
    "decimal",
    "statement",
    "long text",
    "absent",
    "integer",
    "choice",
    "identifier",
    "length",
    "text",
    "name",
    "date",
)
# Just within the three days by which a statement's date may differ from its block's.
_ODD_AGES_S = (259_000, -259_000)


class SetField(NamedTuple):
    step: int
    path: tuple
    value: object


class Redate(NamedTuple):
    step: int
    age_s: int


class Insert(NamedTuple):
    """Sends one more statement after a step."""

    step: int
    inserted: h.Step


class Rename(NamedTuple):
    old: str
    new: str


def substituted(value, replacements):
    """Return a copy of a value in which these texts are replaced, at any depth."""
    if isinstance(value, dict):
        return {name: substituted(each, replacements) for name, each in value.items()}
    if isinstance(value, list):
        return [substituted(each, replacements) for each in value]
    return replacements.get(value, value) if isinstance(value, str) else value


def varied(history, variations):
    """Return the steps to send, each after its origin: the number of an ordinary step, or the text of an `Insert`."""
    steps = []
    for number, step in enumerate(history):
        inserts = []
        for each in variations:
            if isinstance(each, Rename) or each.step != number:
                continue
            if isinstance(each, SetField):
                step = step._replace(payload=with_value(schema_of(step.kind), step.payload, each.path, each.value))
            elif isinstance(each, Redate):
                step = step._replace(age_s=each.age_s)
            else:
                inserts.append((repr(each), each.inserted))
        steps += [(number, step), *inserts]
    names = {each.old: each.new for each in variations if isinstance(each, Rename)}
    return [
        (origin, step._replace(subject=substituted(step.subject, names), payload=substituted(step.payload, names)))
        for origin, step in steps
    ]


@cache
def _changes_by_category(name):
    """Return every change of one field, date or name. Those of the fields that a history has are also listed apart."""
    history = h.HISTORIES[name]
    found = defaultdict(list)
    of_present_fields = defaultdict(list)
    for number, step in enumerate(history):
        found["date"] += [Redate(number, age_s) for age_s in _ODD_AGES_S]
        if step.payload != h.PREVIOUS_PAYLOAD:
            for each in odd_values(schema_of(step.kind), step.payload):
                change = SetField(number, each.path, each.value)
                found[each.category].append(change)
                if _has_field(step.payload, each.path):
                    of_present_fields[each.category].append(change)
    for old, others in ODD_NAMES.items():
        if repr(old) in repr(history):
            found["name"] += [Rename(old, new) for new in others]
    return {category: (found[category], of_present_fields[category] or found[category]) for category in found}


def _has_field(value, path):
    for name in path:
        if name not in (range(len(value)) if isinstance(value, list) else value):
            return False
        value = value[name]
    return True


def draw_variation(random, name, category):
    if category == "statement":
        return _draw_insert(random, h.HISTORIES[name])
    # The schemas have far more fields than a history uses, but the rules compute mostly with those that it does use.
    return random.choice(random.choice(_changes_by_category(name)[category]))


def _draw_insert(random, history):
    """Return a statement of any kind about a record that exists by then, with up to three odd fields."""
    number = random.randrange(len(history))
    earlier = random.choice(history[max(0, number - 5) : number + 1])
    contract = earlier.kind.partition(".")[0]
    event = random.choice(list(contract_of(contract).schemas))
    schema = contract_of(contract).schemas[event]
    payload = ordinary_map(schema)
    # Most events need a reason, although their schemas also allow a code in its place.
    if any(field.name == "reason" for field in schema.fields):
        payload |= h.REASON
    choices = list(odd_values(schema, payload))
    for each in random.sample(choices, min(len(choices), random.randrange(4))):
        payload = with_value(schema, payload, each.path, each.value)
    signer = random.choice((KZ, CN, earlier.signer))
    return Insert(number, h.Step(f"{contract}.{event}", signer, earlier.subject, payload))


def describe(history, variation):
    if isinstance(variation, Rename):
        return f"{variation.old} is named {variation.new!a}"
    step = f"step {variation.step} ({history[variation.step].kind})"
    if isinstance(variation, SetField):
        return f"{step} has {'.'.join(map(str, variation.path))} = {variation.value!a:.80}"
    if isinstance(variation, Redate):
        return f"{step} is {variation.age_s} s old"
    inserted = variation.inserted
    return f"after {step}, {inserted.signer} sends {inserted.kind} on {inserted.subject}: {inserted.payload!a:.300}"
