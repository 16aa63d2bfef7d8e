"""What officers have left open before an upgrade: a ruling with one signature, and holds at their gateway."""

import json
import time

from tests.support.commands import run_command
from tests.support.harnesses.memory_post import CN, KZ, WHY


class OpenDecisions:
    """`signed_hold` is a trip that Kazakhstan holds on the ledger too."""

    def __init__(self, post, signed_hold):
        self._post = post
        self._signed_hold = signed_hold
        self._unsigned_hold = post.further_trip()
        with post._connect(KZ) as connection:
            connection.client._set_truck_hold(self._unsigned_hold, held=True)
        self._ruled = post.on(post.further_trip(), "offered")
        self._ruling = {"result": "handed_over", "happened_ms": time.time_ns() // 1_000_000, **WHY}
        assert post.say("rule", KZ, self._ruled, self._ruling) == "offered"

    def _movement(self, *words):
        return run_command("movement", *words, *self._post.options_of(KZ), status=0).stdout

    def held_trips(self):
        return {truck["movement"] for truck in json.loads(self._movement("holds", "--json"))["trucks"]}

    def finish(self):
        assert self._post.say("rule", CN, self._ruled, self._ruling) == "handed_over"
        assert self.held_trips() == {self._signed_hold, self._unsigned_hold}
        self._movement("resume", self._unsigned_hold, "--reason-code", "checked")
        assert self.held_trips() == {self._signed_hold}
        self._post.on(self._unsigned_hold, "discharged")
        assert self._post.verdict(self._unsigned_hold) == "yes"
