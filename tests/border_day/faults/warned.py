"""Says which warnings of `comity bridge check` cover a failure."""

from comity._api.bridge.lane.devices.needs import Need, lacking
from comity._api.bridge.lane.devices.parsing import ReaderConfig
from tests.border_day.faults.story import UP_THE_QUEUE

_WRONG_TRUCK = {Need.PRESENCE, Need.CURTAIN, Need.ENTRY_SIGNAL, Need.REAR_CAMERA, Need.SECOND_IDENTIFIER}
_WRONG_ANSWER = {Need.REQUIRED_PORTAL, Need.NAMED_YES, Need.PORTAL_AT_DECK, Need.ENTRY_SIGNAL}
# No lack of equipment excuses any other failure, such as an alarm that reaches nobody.
EXPLAINED_BY = {
    "signed for another truck": _WRONG_TRUCK,
    "the barrier opened": _WRONG_TRUCK,
    "opened against the portal": _WRONG_ANSWER,
    "the sign said go": {Need.PRESENCE, Need.CURTAIN},
    "nobody was called": {Need.PRESENCE},
    "a needless stop": {Need.TRIGGER, Need.ENTRY_SIGNAL, Need.REAR_CAMERA},
}


def warnings_for(simulation):
    story = simulation.story
    reads = ("answer", "plate") if story.portal_names_plates else ("answer",)
    portal = ReaderConfig("portal", "message", reads=reads)
    needs = {*lacking(simulation.roads[0].gate.rules, [portal], has_trigger=story.has_trigger)}
    # A lane's file does not show these two, so the command reminds every lane of them.
    unseen = {Need.CURTAIN: "loop" in story.equipment, Need.PORTAL_AT_DECK: story.portal == UP_THE_QUEUE}
    needs |= {need for need, is_lacking in unseen.items() if is_lacking}
    return sorted(need.name for need in needs & EXPLAINED_BY.get(simulation.violation.args[0], set()))
