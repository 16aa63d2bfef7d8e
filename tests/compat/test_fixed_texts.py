"""Some texts are stored, or pass between programs of different releases, without a code. They must not be reworded."""

from comity._api.bridge.lane.shell.migration import _holder
from comity._api.gateway.upstream.submit_results import lacks_old_entries, unconfirmed_reason
from comity._api.runtime.expiry import ExpiryTime, expiry_observations
from comity._nodes.validator.transport.fetching import PeerFailed


def test_a_gateway_understands_the_errors_of_a_released_validator():
    unconfirmed = "read not confirmed: no leader"
    unfetched = "not here yet: entry 7"
    assert (unconfirmed_reason(unconfirmed), lacks_old_entries(unconfirmed)) == ("no leader", False)
    assert (unconfirmed_reason(unfetched), lacks_old_entries(unfetched)) == (None, True)


def test_a_validator_understands_the_refusal_of_a_released_peer():
    assert PeerFailed("kz-kgd-2: expected bundles from at most 3 on, got 5").has_shorter_log()
    assert not PeerFailed("kz-kgd-2: timed out").has_shorter_log()


def test_a_lane_understands_the_holds_that_a_released_one_stored():
    assert _holder("held in the console by kz-kgd/officer") == "kz-kgd/officer"
    assert _holder("broken seal") is None


def test_the_expiry_of_a_personal_key_names_nobody_however_it_is_worded(monkeypatch):
    monkeypatch.setattr(ExpiryTime, "in_words", lambda self, now_ms: f"renew {self.what}")
    endings = [ExpiryTime("key of kz-kgd/officer", 1), ExpiryTime("key of kz-kgd/registrar", 2)]
    personal, founding = map(str, expiry_observations(endings, 0))
    assert "kz-kgd/officer" not in personal
    assert "kz-kgd/registrar" in founding
