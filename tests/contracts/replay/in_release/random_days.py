"""Seeded random days: variations on the captured tests, with mistakes, delays, upgrades and other countries."""

import random
from collections import defaultdict

from block_runner import CONTRACTS, UNBOUND_CTI, Input, cbor, changed, execute
from block_tree import BlockTree, Step
from new_versions import NEW_VERSIONS

DAY_BLOCKS = 30
DELAYS_S = (1, 299, 301, 1_800, 3_600, 7_200, 86_400, 3 * 86_400, 7 * 86_400, 15 * 86_400, 100 * 86_400)
AGES_S = (300, 301, -300, -301, 3_600, 86_400, 259_200, 259_201, -259_201)
COUNTRIES = ("UZ", "KG", "RU", "MN", "TJ", "TM", "AZ", "GE", "TR", "DE")
TRIES_PER_ROW = 40


class RandomDays:
    def __init__(self, tree: BlockTree, seed: int) -> None:
        self._tree, self._random = tree, random.Random(seed)
        self._accepted = defaultdict(dict)  # by kind; dicts serve as ordered sets
        self._values = defaultdict(dict)  # encoded values by field name
        self._senders = {}
        ends = {}
        for step in tree.steps:
            for given, outcome in zip(step.inputs, step.result.outcomes if step.result else (), strict=True):
                if outcome == 0:
                    self._accepted[given.kind][given._replace(id=None, cti=UNBOUND_CTI)] = None
                    self._senders[given.iss, given.kid, given.alg] = None
                    self._learn(cbor.decode(given.payload))
                    ends[step.day] = step
        self._accepted = {kind: list(inputs) for kind, inputs in self._accepted.items()}
        self._values = {name: list(values) for name, values in self._values.items()}
        self._senders, self._ends = list(self._senders), list(ends.values())

    def _learn(self, value) -> None:
        if isinstance(value, dict):
            for name, inner in value.items():
                if len(encoded := cbor.encode(inner)) < 600:
                    self._values[name][encoded] = None
                self._learn(inner)
        elif isinstance(value, list):
            for inner in value[:4]:
                self._learn(inner)

    def day(self, name: str) -> None:
        """Follow the end of one test's statements, and deviate at random."""
        dice, tree = self._random, self._tree
        path = dice.choice(self._ends).path()
        start = dice.randrange(max(0, len(path) - DAY_BLOCKS), len(path) - 1)
        here, delay_ms = path[start], 0
        country = dice.choice(COUNTRIES) if dice.random() < 0.3 else None
        if country and not any(key.startswith(("declaration/", "escort/", "document/")) for key in here.state):
            here = tree.reach(name, {key: _moved(value, country) for key, value in here.state.items()}, [here])
        for step in path[start + 1 :]:
            if step.patch is not None:
                if not all(key.startswith(("contract/", "parameter/")) for key in step.patch):
                    return
                here = self._patched(name, here, step.patch)
                continue
            if dice.random() < (0.5 if step.parent is path[start] else 0.05):
                contract, version = dice.choice(NEW_VERSIONS)
                here = self._patched(name, here, {f"contract/{contract}": cbor.encode([version])})
            if dice.random() < 0.07:
                delay_ms += self._delay_ms(here, step.time_ms + delay_ms)
            blocks = [(self._deviation(each),) for each in step.inputs[:1] for _ in range(dice.choice((0, 1, 1, 3)))]
            for inputs in (*blocks, step.inputs):
                done = tree.block(name, here, step.time_ms + delay_ms, step.height, inputs)
                if done and done.state is not here.state and (inputs is step.inputs or dice.random() < 0.4):
                    here = done

    def _patched(self, name: str, here: Step, patch: dict[str, bytes | None]) -> Step:
        """Apply a patch, except where it would take a contract back to an older version."""
        old = here.state
        forward = {k: v for k, v in patch.items() if v and (not k.startswith("contract/") or v > old.get(k, b""))}
        return self._tree.reach(name, changed(old, forward), [here])

    def _delay_ms(self, here: Step, now_ms: int) -> int:
        # Records that were written under other versions can contradict the index of deadlines.
        due_ms = None if here.has_foreign_records else execute.next_deadline_ms(here.state)
        if due_ms is not None and due_ms > now_ms and self._random.random() < 0.6:
            return due_ms - now_ms - self._random.choice((0, 0, 1))
        return self._random.choice(DELAYS_S) * 1000

    def _deviation(self, given: Input) -> Input:
        dice = self._random
        given = given._replace(id=None)
        if dice.random() < 0.45:
            contract = given.kind.partition(".")[0]
            kinds = [kind for kind in self._accepted if kind.startswith(contract)] or list(self._accepted)
            given = dice.choice(self._accepted[dice.choice(kinds)])._replace(sub=given.sub)
            if dice.random() < 0.6:
                return given
        chance = dice.random()
        if chance < 0.15:
            iss, kid, alg = dice.choice(self._senders)
            return given._replace(iss=iss, kid=kid, alg=alg)
        if chance < 0.22:
            return given._replace(age_s=dice.choice(AGES_S))
        payload = cbor.decode(given.payload)
        if chance < 0.5 and given.kind in self._accepted:
            payload = {**cbor.decode(dice.choice(self._accepted[given.kind]).payload), **payload}
        else:
            payload = self._varied(payload)
        return given._replace(payload=cbor.encode(payload))

    def _varied(self, value):
        dice = self._random
        if isinstance(value, dict) and value:
            name, chance = dice.choice(list(value)), dice.random()
            if chance < 0.15:
                return {key: inner for key, inner in value.items() if key != name}
            if chance < 0.55 and name in self._values:
                return {**value, name: cbor.decode(dice.choice(self._values[name]))}
            return {**value, name: self._varied(value[name])}
        if isinstance(value, list) and value:
            return dice.choice((value[1:], [*value, value[0]], [self._varied(value[0]), *value[1:]]))
        if isinstance(value, bool):
            return not value
        if isinstance(value, int) and abs(value) < 2**60:
            return dice.choice((value + 1, value - 1, value * 2, value // 2, value + value // 100, value + 50_001, 0))
        if isinstance(value, str) and value:
            at = dice.randrange(len(value))
            return value[:at] + dice.choice(("", "0", "9", "A", "a", " ", "/", ".")) + value[at + 1 :]
        return value

    def fill_rows(self) -> None:
        """Try each table row that no block has taken yet, wherever a record was in the row's state."""
        dice, tree = self._random, self._tree
        for row in missing_rows(tree):
            places, inputs = tree.places.get(row[:4]), self._accepted.get(f"{row[0]}.{row[4]}")
            for attempt in range(TRIES_PER_ROW if places and inputs else 0):
                (step, subject), given = dice.choice(places), dice.choice(inputs)
                given = given._replace(sub=subject or given.sub)
                given = given if attempt % 3 < 2 else self._deviation(given)
                tree.block("table rows", step.parent, step.time_ms, step.height, (given,))
                if (*row, 0) in tree.rows:
                    break


def missing_rows(tree: BlockTree) -> list[tuple]:
    return [
        row
        for name, version in NEW_VERSIONS
        for machine in CONTRACTS[name, version].machines
        for place in machine.transitions
        if (*(row := (name, version, machine.name, *place)), 0) not in tree.rows
    ]


def _moved(record: bytes, country: str) -> bytes:
    """Return the record as it would be if the authority of Kazakhstan were of another country."""
    return record.replace(cbor.encode("KZ"), cbor.encode(country))
