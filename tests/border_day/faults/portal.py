"""The radiation portal of a story, and the radio that hears a broken seal. They note the truth on each truck."""

import random

from tests.border_day.faults.story import REPEATING, UP_THE_QUEUE
from tests.border_day.road import STOP_M
from tests.support.lanes.trucks import misread

REPEAT_S = 10


class Portal:
    def __init__(self, post):
        self._post = post
        self._story = post.story
        self._answered = set()
        # Whether an alarm has lacked its true plate, or had one that may be a sister's with a wrong character.
        self.has_left_doubt = not post.story.portal_names_plates

    def play(self, road, drive):
        truck = drive.truck
        if drive.front_m == STOP_M and truck.arrival.has_broken_seal and not truck.arrival.has_alarm:
            for seal in truck.marks["seals"][:1]:
                self._raise_bad_news(road, truck, "radio", seals=[{"id": seal, "state": "broken"}])
        if self._story.portal == REPEATING:
            self._repeat(road, drive)
        elif drive not in self._answered and self._is_passed(road, drive):
            self._answer_once(road, drive)

    def _raise_bad_news(self, road, truck, device, **message):
        if not truck.has_raised_bad_news:
            road.gate.hear(device, **message)
            if road.is_up:  # otherwise the device sends it again
                truck.has_raised_bad_news = True
                truck.bad_news_heard_by.add(road)
                road.has_unattended_alarm |= device == "portal"

    def _approve(self, road, truck, named):
        truck.approved_at.add(road)
        truck.refused_at.discard(road)
        road.gate.hear("portal", answer="yes", **named)

    def _is_passed(self, road, drive):
        """Up the queue, a truck drives through once the one ahead of it is on the deck."""
        if self._story.portal != UP_THE_QUEUE:
            return drive.front_m == STOP_M and drive.stood_s >= 1
        return drive in road.drives[:1] or (drive in road.drives[:2] and road.drives[0].front_m >= STOP_M)

    def _read(self, truck):
        if not self._story.portal_names_plates or "portal" in truck.missed_by:
            return {}
        (plate,) = truck.marks["plate"]
        if truck.visits > 1 or not truck.arrival.is_misread_by_portal:
            return {"plate": plate}
        sisters = [
            other.marks["plate"][0] for other in self._post.trucks if self._story.is_fleet and other is not truck
        ]
        return {"plate": sisters[0] if sisters else misread(random.Random(self._story.seed), plate)}

    def _answer_once(self, road, drive):
        """A message that the lane does not acknowledge is sent again while the truck is there."""
        truck = drive.truck
        named = self._read(truck)
        if truck.arrival.has_alarm and not truck.has_raised_bad_news:
            self.has_left_doubt |= self._story.is_fleet or named.get("plate") not in truck.marks["plate"]
            self._raise_bad_news(road, truck, "portal", answer="alarm", **named)
        elif truck.arrival.is_refused and truck.visits == 1:
            truck.refused_at.add(road)
            road.gate.hear("portal", answer="no", **named)
        else:
            self._approve(road, truck, named)
        if road.is_up:
            self._answered.add(drive)

    def _repeat(self, road, drive):
        truck = drive.truck
        now_s = self._post.now_s
        is_standing = drive.front_m == STOP_M
        named = {"plate": drive.readings[0][0]["plate"][0]} if self._story.portal_names_plates else {}
        if is_standing and truck.stopped_s is None:
            truck.stopped_s = now_s
        if is_standing and truck.arrival.has_alarm:
            self._raise_bad_news(road, truck, "portal", answer="alarm", **named)
        # It repeats its yes while the truck waits, and once more as it drives off.
        waited_s = drive.stood_s - truck.arrival.approval_s * (truck.visits == 1)
        is_repeat = drive.front_m == STOP_M + 9 and road in truck.approved_at
        if is_repeat or (is_standing and waited_s >= 0 and waited_s % REPEAT_S == 1):
            self._approve(road, truck, named)
        for other in self._post.trucks if named and is_standing else ():  # its verdict may come when it is elsewhere
            if other.stopped_s == now_s - other.arrival.approval_s:
                self._approve(road, other, {"plate": other.marks["plate"][0]})
