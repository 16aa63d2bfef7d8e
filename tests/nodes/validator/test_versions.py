"""Protocol version negotiation: which version the network uses, and which validator must upgrade."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from structlog.testing import capture_logs

from comity._ledger import cbor
from comity._ledger.store.interface import Batch, MemoryStore, StoreUnavailable
from comity._nodes.validator.transport import protocol_versions
from comity._nodes.validator.transport.protocol_versions import (
    MAX_RELEASE_CHARS,
    MAX_TRACKED_PEERS,
    MAX_UNKNOWN_LOGGED,
    SUPPORTED_VERSIONS,
    VERSIONS_KEY,
    IncompatibleVersions,
    ProtocolVersions,
    VersionAnnouncement,
    VersionRange,
    announcement_of,
    check_compatible,
)

MEMBERS = ["cn-gacc-1", "cn-gacc-2", "kz-kgd-1", "kz-kgd-2"]
ONE = VersionAnnouncement(VersionRange(1, 1))
TWO = VersionAnnouncement(VersionRange(1, 2), "0.1.0")


def versions_of(store: MemoryStore | None = None, members: list[str] = MEMBERS) -> ProtocolVersions:
    return ProtocolVersions(
        "kz-kgd-1", lambda: members, MemoryStore() if store is None else store, protocol_versions=VersionRange(1, 2)
    )


@pytest.mark.parametrize(("lowest", "highest"), [(0, 0), (0, 2), (2, 1), (1, 65_536), (0, 1), (5, 0)])
def test_an_invalid_version_range_is_refused(lowest: int, highest: int) -> None:
    with pytest.raises(ValueError, match="expected 1 <= lowest <= highest"):
        announcement_of(lowest, highest, "")


def test_a_release_name_is_sanitised_and_truncated() -> None:
    assert announcement_of(1, 2, "\x1b[2Jnew\n").release == "[2Jnew"
    assert len(announcement_of(1, 2, "x" * 10_000).release) == MAX_RELEASE_CHARS


def test_the_validator_with_only_older_versions_must_upgrade_first() -> None:
    versions = ProtocolVersions("kz-kgd-1", lambda: MEMBERS, MemoryStore(), protocol_versions=VersionRange(3, 4))
    with pytest.raises(IncompatibleVersions) as error:
        versions.hear("cn-gacc-1", TWO)
    assert str(error.value) == (
        "kz-kgd-1 speaks protocol version 3 to 4, cn-gacc-1 speaks 1 to 2: upgrade cn-gacc-1 first, "
        "to a release that has a version in common with both"
    )
    assert versions.refusals == {"cn-gacc-1": str(error.value)}
    assert versions.announced_by("cn-gacc-1") is None
    versions.hear("cn-gacc-1", VersionAnnouncement(VersionRange(2, 3)))
    assert versions.refusals == {}


def test_a_single_version_is_not_shown_as_a_range() -> None:
    assert str(VersionRange(3, 3)) == "3"


def test_two_incompatible_validators_name_the_same_one_to_upgrade() -> None:
    for own, spoken, peer, theirs in (
        ("a", VersionRange(1, 2), "b", VersionRange(3, 3)),
        ("b", VersionRange(3, 3), "a", VersionRange(1, 2)),
    ):
        with pytest.raises(IncompatibleVersions, match="upgrade a first"):
            check_compatible(own, spoken, peer, theirs)


ranges = st.tuples(st.integers(1, 6), st.integers(0, 5)).map(lambda pair: VersionRange(pair[0], pair[0] + pair[1]))


@given(ranges, ranges)
def test_two_ranges_are_compatible_exactly_when_they_share_a_version(one: VersionRange, other: VersionRange) -> None:
    common = set(range(one.lowest, one.highest + 1)) & set(range(other.lowest, other.highest + 1))
    try:
        check_compatible("a", one, "b", other)
    except IncompatibleVersions:
        assert not common
    else:
        assert common


def test_a_version_is_used_once_the_last_member_supports_it() -> None:
    versions = versions_of()
    for member in ("cn-gacc-1", "cn-gacc-2", "kz-kgd-2"):
        assert versions.effective == 1
        versions.hear(member, TWO)
    assert versions.effective == 2


def test_downgrading_a_member_lowers_the_version() -> None:
    versions = versions_of(members=["kz-kgd-1", "cn-gacc-1"])
    versions.hear("cn-gacc-1", TWO)
    versions.hear("cn-gacc-1", ONE)
    assert versions.effective == 1


def test_a_non_member_does_not_lower_the_version() -> None:
    versions = versions_of(members=["kz-kgd-1", "cn-gacc-1"])
    versions.hear("cn-gacc-1", TWO)
    versions.hear("stranger", ONE)
    assert versions.effective == 2


def test_a_new_member_counts_as_soon_as_it_joins() -> None:
    members = ["kz-kgd-1", "cn-gacc-1"]
    versions = versions_of(members=members)
    versions.hear("cn-gacc-1", TWO)
    assert versions.effective == 2
    members.append("cn-gacc-3")
    assert versions.effective == 1
    versions.hear("cn-gacc-3", TWO)
    assert versions.effective == 2


def test_an_abandoned_observer_that_never_connected_does_not_lower_the_version() -> None:
    given_up: set[str] = set()
    members = ["kz-kgd-1", "cn-gacc-1", "cn-gacc-9"]
    versions = ProtocolVersions(
        "kz-kgd-1", lambda: members, MemoryStore(), protocol_versions=VersionRange(1, 2), given_up=given_up.__contains__
    )
    versions.hear("cn-gacc-1", TWO)
    assert versions.effective == 1
    given_up.add("cn-gacc-9")
    assert versions.effective == 2
    # Once it is there it counts like any other, whatever it speaks.
    versions.hear("cn-gacc-9", ONE)
    assert versions.effective == 1


def test_the_announcement_of_an_offline_member_is_kept() -> None:
    store = MemoryStore()
    versions = versions_of(store)
    for member in MEMBERS[:2] + MEMBERS[3:]:
        versions.hear(member, TWO)
    again = versions_of(store)
    assert again.effective == 2
    assert again.announced_by("cn-gacc-2") == TWO


@given(st.one_of(st.binary(max_size=64), st.recursive(
    st.one_of(st.integers(-(2**63), 2**63), st.text(max_size=4), st.binary(max_size=4)),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner, max_size=3),
    max_leaves=8,
).map(cbor.encode)))  # fmt: skip
def test_an_unreadable_version_record_counts_as_empty(record: bytes) -> None:
    store = MemoryStore()
    store.write({VERSIONS_KEY: record})
    assert versions_of(store).effective == 1


def test_announcements_are_accepted_when_the_disk_is_full() -> None:
    class Full(MemoryStore):
        def write(self, batch: Batch, sync: bool = True) -> None:
            raise StoreUnavailable("no space left on device")

    versions = versions_of(Full())
    versions.hear("cn-gacc-1", TWO)
    assert versions.announced_by("cn-gacc-1") == TWO


def test_unknown_messages_are_counted_and_logged_once() -> None:
    versions = versions_of()
    for _ in range(3):
        versions.ignore("cn-gacc-1", "envelope")
    versions.ignore("cn-gacc-2", "envelope")
    for number in range(3 * MAX_UNKNOWN_LOGGED):
        versions.ignore("cn-gacc-1", f"raft message {number}")
    assert versions.unknown == {"cn-gacc-1": 3 + 3 * MAX_UNKNOWN_LOGGED, "cn-gacc-2": 1}
    assert len(versions._unknown_logged) == MAX_UNKNOWN_LOGGED


def test_non_members_do_not_evict_members_from_the_cache() -> None:
    versions = versions_of(members=["kz-kgd-1", "cn-gacc-1"])
    versions.hear("cn-gacc-1", TWO)
    for number in range(MAX_TRACKED_PEERS + 5):
        versions._announced[f"stranger-{number}"] = TWO
    versions.hear("last", TWO)
    assert versions.announced_by("cn-gacc-1") == TWO
    assert len(versions._announced) == 2


def test_a_stored_announcement_of_unsupported_versions_is_read_until_the_peer_announces_again() -> None:
    store = MemoryStore()
    store.write({VERSIONS_KEY: cbor.encode({"peer": [1, 4, "0.1.0"]})})
    versions = ProtocolVersions("own", lambda: ["peer"], store)
    assert versions.announced_by("peer") == VersionAnnouncement(VersionRange(1, 4), "0.1.0")
    versions.hear("peer", versions.own)
    assert versions.effective == SUPPORTED_VERSIONS.highest


@pytest.mark.parametrize(
    "stored",
    [
        {1: [1, 1, ""]},
        {"peer": 7},
        {"peer": [1, 1]},
        {"peer": [True, 1, ""]},
        {"peer": [1, True, ""]},
        {"peer": [1, 1, 1]},
    ],
)
def test_a_stored_announcement_with_one_wrong_field_is_skipped(stored):
    assert protocol_versions._decode(cbor.encode(stored)) == {}


def test_a_release_is_shown_in_printable_ascii():
    assert protocol_versions.announcement_of(1, 1, "1.é\n0").release == "1.0"


def test_each_change_of_a_peers_versions_is_logged_once():
    with capture_logs() as events:
        known = ProtocolVersions("own", lambda: ["peer"], MemoryStore(), protocol_versions=VersionRange(1, 2))
        for highest in (1, 1, 2):
            known.hear("peer", protocol_versions.announcement_of(1, highest, ""))
        with pytest.raises(IncompatibleVersions):
            known.hear("peer", protocol_versions.announcement_of(99, 99, ""))
    changed = ["peer_announced", "effective_protocol_version"]
    assert [each["event"] for each in events] == [*changed, *changed, "protocol_versions_do_not_meet"]


def test_former_members_are_forgotten_only_to_make_room_for_a_new_name(monkeypatch):
    monkeypatch.setattr(protocol_versions, "MAX_TRACKED_PEERS", 2)
    known = ProtocolVersions("own", lambda: ["peer"], MemoryStore())
    for highest, name in enumerate(("former", "peer", "peer"), SUPPORTED_VERSIONS.highest):
        known.hear(name, protocol_versions.announcement_of(1, highest, ""))
    assert known.announced_by("former") is not None
    known.hear("new", known.own)
    assert known.announced_by("former") is None


def test_a_peer_cannot_fill_the_log_with_unknown_kinds(monkeypatch):
    monkeypatch.setattr(protocol_versions, "MAX_UNKNOWN_LOGGED", 2)
    with capture_logs() as events:
        known = ProtocolVersions("own", list, MemoryStore())
        for kind in "aabc":
            known.ignore("peer", kind)
    assert [each["kind"] for each in events] == ["a", "b"]
