"""Two recalls that hold trucks: one from before an upgrade, and one from while only Kazakhstan has upgraded."""

from tests.support.commands import run_command
from tests.support.harnesses.memory_post import CN, KZ, grams
from tests.support.releases.readers import READER, released_reader


class OpenRecalls:
    """`program` is the previous release. `urls` has each side's gateway."""

    def __init__(self, post, network, program, urls):
        self._post = post
        self._program = program
        self._urls = urls
        self._trusts = {each.name: each.policy.with_suffix(".trust") for each in network.authorities}
        self._trips = {}

    def _with_earlier_sdk(self, officer, side, *request):
        with released_reader(self._program, READER.with_name("sdk.py")) as call:
            return call(self._urls[side], self._trusts[side], officer, self._post.key_file(officer), *request)

    def _weigh_a_truck(self, scale):
        self._post._enrol(scale, roles=["terminal"], steps=["offer"])
        mrn = self._post.further_trip()
        self._post.do("read", scale, mrn, {"mass_g": grams(45)})
        return mrn

    def start_before(self):
        scale = "kz-kgd/scale/before"
        mrn = self._weigh_a_truck(scale)
        recall = self._with_earlier_sdk(KZ, "kz-kgd", "start_recall", scale, {"reason": "It drifts.", "hold": True})
        self._trips[recall] = mrn

    def start_between(self):
        """China still runs the previous release, and must learn of the recall."""
        scale = "kz-kgd/scale/between"
        mrn = self._weigh_a_truck(scale)
        with self._post._connect(KZ) as connection:
            recall = connection.start_recall(connection.reliance(scale), reason="It drifts too.", hold=True)["id"]
        self._trips[recall] = mrn
        assert self._with_earlier_sdk(CN, "cn-gacc", "acknowledge_recall", recall, {}) == [mrn]

    @property
    def trips(self):
        return set(self._trips.values())

    def finish(self):
        for recall, mrn in self._trips.items():
            with self._post._connect(KZ) as connection:
                assert connection.recall(recall)["open"]
                assert not connection.settle_recall(recall, [mrn])["open"]
            run_command("movement", "resume", mrn, "--reason-code", "checked", *self._post.options_of(KZ), status=0)
            self._post.on(mrn, "discharged")
            assert self._post.verdict(mrn) == "yes"
