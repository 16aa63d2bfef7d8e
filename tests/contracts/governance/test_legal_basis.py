"""The register of legal bases: any basis is allowed until it has an entry, and then only registered ones."""

import datetime

import pytest

from comity._contracts.governance.legal_basis import (
    MAX_DATES,
    legal_basis_date,
    legal_basis_key,
    legal_basis_periods,
    put_legal_basis,
    put_legal_basis_periods,
)
from comity._contracts.kernel.official_time import date_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import check_parameter
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.governed_settings import legal_basis_view
from comity._ledger.errors import Misuse
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import CN, KZ, Governed

AGREEMENT, ARTICLE, EFFECTIVE = c.BASIS["agreement"], c.BASIS["article"], c.BASIS["effective"]


def accepted(*entries: tuple[str, str, str]) -> c.MemoryLedger:
    """A declaration that waits for its recognition, and a register with these entries."""
    ledger = c.to_declaration(c.MemoryLedger.of_corridor(), "accept")
    working = WorkingSet(ledger.state)
    for entry in entries:
        put_legal_basis(working, *entry)
    ledger.state.write(working.changes())
    return ledger


def recognise(ledger: c.MemoryLedger) -> Outcome:
    payload = c.decision(1, number=c.make_cn_number(1))
    return ledger.send("declaration.recognise", "cn-gacc/officer", c.UCR, payload)


@pytest.mark.parametrize(
    ("entries", "outcome"),
    [
        ([], Outcome.ACCEPTED),
        ([(AGREEMENT, ARTICLE, EFFECTIVE)], Outcome.ACCEPTED),
        ([(AGREEMENT, ARTICLE, "2025-07-02")], Outcome.LEGAL_BASIS_UNKNOWN),
        ([(AGREEMENT, "5", EFFECTIVE)], Outcome.LEGAL_BASIS_UNKNOWN),
        ([("another agreement", ARTICLE, EFFECTIVE)], Outcome.LEGAL_BASIS_UNKNOWN),
        ([(AGREEMENT, ARTICLE, EFFECTIVE), (AGREEMENT, "5", EFFECTIVE)], Outcome.ACCEPTED),
        # Removed again: the register has had an entry, so unregistered bases are rejected.
        ([(AGREEMENT, ARTICLE, EFFECTIVE), (AGREEMENT, ARTICLE, "")], Outcome.LEGAL_BASIS_UNKNOWN),
    ],
)
def test_what_a_recognition_may_cite(entries: list[tuple[str, str, str]], outcome: Outcome) -> None:
    assert recognise(accepted(*entries)) is outcome


def test_a_basis_may_be_cited_from_its_date_on_in_block_time(monkeypatch: pytest.MonkeyPatch) -> None:
    ledger = accepted((AGREEMENT, ARTICLE, EFFECTIVE))
    day = date_of(ledger.now_ms)
    later = date_of(ledger.now_ms + 86_400_000)
    for effective, outcome in ((later, Outcome.LEGAL_BASIS_NOT_EFFECTIVE), (day, Outcome.ACCEPTED)):
        monkeypatch.setitem(c.BASIS, "effective", effective)
        assert recognise(accepted((AGREEMENT, ARTICLE, effective))) is outcome


def test_dates_are_utc_to_the_millisecond() -> None:
    assert (date_of(0), date_of(86_399_999), date_of(86_400_000)) == ("1970-01-01", "1970-01-01", "1970-01-02")
    assert date_of(1_709_164_800_000) == "2024-02-29"


def test_both_sides_register_move_and_remove_a_basis() -> None:
    ledger = Governed.begin()
    basis = {"agreement": AGREEMENT, "article": ARTICLE}
    steps: tuple[tuple[str, dict[str, str], str], ...] = (
        ("1", basis | {"to": EFFECTIVE}, EFFECTIVE),
        ("2", basis | {"from": EFFECTIVE, "to": "2026-01-01"}, "2026-01-01"),
        ("3", basis | {"from": "2026-01-01"}, ""),
    )
    for name, change, date in steps:
        ledger.agree(f"kz-kgd/{name}", {"legal_basis": change})
        ledger.until(ledger.proposal(f"kz-kgd/{name}").effect_height)
        ledger.empty_block()
        assert legal_basis_date(WorkingSet(ledger.state), AGREEMENT, ARTICLE) == date


def test_a_change_of_a_basis_names_what_is_in_the_register() -> None:
    ledger = Governed.begin()
    basis = {"agreement": AGREEMENT, "article": ARTICLE}
    for change, outcome in (
        (basis | {"from": EFFECTIVE, "to": "2026-01-01"}, Outcome.CHANGE_SUPERSEDED),
        (basis, Outcome.CHANGE_WITHOUT_EFFECT),
        (basis | {"to": "yesterday"}, Outcome.PAYLOAD_IDENTIFIER_INVALID),
        (basis | {"to": EFFECTIVE}, Outcome.ACCEPTED),
    ):
        assert ledger.propose("kz-kgd/1", {"legal_basis": change}, who=KZ) is outcome
    assert ledger.answer("approve", "kz-kgd/1", CN) is Outcome.ACCEPTED


# Since version 3 of `governance` and 2 of `declaration`.

BASIS = {"agreement": AGREEMENT, "article": ARTICLE}


def today_with(ledger: Governed, *changes: dict[str, str]) -> Governed:
    """Each change approved by both sides and in force."""
    ledger.under("governance", 3)
    for number, change in enumerate(changes):
        name = f"kz-kgd/{ledger.height}-{number}"
        ledger.agree(name, {"legal_basis": BASIS | change})
        ledger.until(ledger.proposal(name).effect_height)
        ledger.empty_block()
    return ledger


def cited(register: Governed, effective: str, day: str, hour_utc: int = 12, version: int = 2) -> Outcome:
    """Return the outcome of a Chinese recognition that cites a date, at a given day and hour."""
    ledger = accepted()
    ledger.under("declaration", version)
    rows = {key: raw for key, raw in register.state.records.items() if key.startswith("legal_basis")}
    ledger.state.records.update(rows)
    ledger.now_ms = int(datetime.datetime.fromisoformat(f"{day}T{hour_utc:02}:00:00+00:00").timestamp() * 1000)
    basis = BASIS | {"effective": effective}
    payload = {"version": 1, "reason": "checked", "legal_basis": basis, "number": c.make_cn_number(1)}
    return ledger.send("declaration.recognise", "cn-gacc/officer", c.UCR, payload)


@pytest.mark.parametrize(
    ("day", "old", "new"),
    [
        ("2026-11-30", Outcome.ACCEPTED, Outcome.LEGAL_BASIS_NOT_EFFECTIVE),
        ("2026-12-01", Outcome.LEGAL_BASIS_UNKNOWN, Outcome.ACCEPTED),
    ],
)
def test_an_agreement_amended_ten_days_ahead_leaves_no_day_without_a_basis(
    day: str, old: Outcome, new: Outcome
) -> None:
    register = today_with(Governed.begin(), {"to": EFFECTIVE}, {"from": EFFECTIVE, "to": "2026-12-01"})
    assert (cited(register, EFFECTIVE, day), cited(register, "2026-12-01", day)) == (old, new)


def test_an_article_may_have_two_valid_dates() -> None:
    register = today_with(Governed.begin(), {"to": EFFECTIVE}, {"to": "2026-11-01"})
    for effective in (EFFECTIVE, "2026-11-01"):
        assert cited(register, effective, "2026-12-01") is Outcome.ACCEPTED


@pytest.mark.parametrize(("hour_utc", "outcome"), [(15, Outcome.LEGAL_BASIS_NOT_EFFECTIVE), (16, Outcome.ACCEPTED)])
def test_a_basis_begins_at_midnight_of_the_authority_that_cites_it(hour_utc: int, outcome: Outcome) -> None:
    """In China, eight hours before it does in UTC."""
    register = today_with(Governed.begin(), {"to": "2026-12-01"})
    assert cited(register, "2026-12-01", "2026-11-30", hour_utc) is outcome


def test_an_existing_single_date_becomes_the_first_of_several_and_a_wrong_one_is_removed() -> None:
    ledger = Governed.begin()
    ledger.agree("kz-kgd/before", {"legal_basis": BASIS | {"to": EFFECTIVE}})
    ledger.until(ledger.proposal("kz-kgd/before").effect_height)
    ledger.empty_block()
    row = ledger.state.records[legal_basis_key(AGREEMENT, ARTICLE)]
    today_with(ledger, {"to": "2062-01-01"}, {"from": "2062-01-01", "to": "2026-01-02"}, {"from": "2026-01-02"})
    assert legal_basis_periods(WorkingSet(ledger.state), AGREEMENT, ARTICLE) == ((EFFECTIVE, ""),)
    assert ledger.state.records[legal_basis_key(AGREEMENT, ARTICLE)] == row
    assert legal_basis_view(row)["dates"] == [{"effective": EFFECTIVE, "until": None}]


def test_a_change_without_effect_or_of_an_unknown_date_is_rejected() -> None:
    ledger = today_with(Governed.begin(), {"to": EFFECTIVE}, {"from": EFFECTIVE, "to": "2026-12-01"})
    for change, outcome in (
        ({"from": EFFECTIVE, "to": "2027-01-01"}, Outcome.CHANGE_SUPERSEDED),  # something follows it already
        ({"from": "2024-01-01"}, Outcome.CHANGE_SUPERSEDED),
        ({"to": "2026-12-01"}, Outcome.CHANGE_WITHOUT_EFFECT),
        ({"from": "2026-12-01", "to": "2026-12-01"}, Outcome.CHANGE_WITHOUT_EFFECT),
        ({}, Outcome.CHANGE_WITHOUT_EFFECT),
    ):
        assert ledger.propose("kz-kgd/x", {"legal_basis": BASIS | change}) is outcome, change


JULY, JANUARY, NEXT_JULY = "2025-07-01", "2062-01-01", "2062-07-01"
OLD, NEW = {"to": JULY}, {"from": JULY, "to": JANUARY}


@pytest.mark.parametrize(
    ("changes", "dates"),
    [
        ((OLD, NEW), ((JULY, JANUARY), (JANUARY, ""))),
        ((OLD, NEW, {"from": JANUARY}), ((JULY, ""),)),
        ((OLD, NEW, {"from": JANUARY, "to": JULY}), ((JULY, ""),)),
        ((OLD, NEW, {"from": JANUARY, "to": NEXT_JULY}), ((JULY, NEXT_JULY), (NEXT_JULY, ""))),
        ((OLD, NEW, {"from": JANUARY, "to": "2061-07-01"}), ((JULY, "2061-07-01"), ("2061-07-01", ""))),
        ((OLD, NEW, {"from": JANUARY, "to": "2024-01-01"}), (("2024-01-01", ""),)),
        ((OLD, NEW, {"to": JULY}), ((JULY, ""), (JANUARY, ""))),  # both stay valid
        ((OLD, NEW, {"to": "2025-01-01"}, {"from": "2025-01-01", "to": JANUARY}, {"from": JANUARY}),
         (("2025-01-01", ""), (JULY, ""))),
        ((OLD, {"from": JULY, "to": "2026-01-01"}, {"from": "2026-01-01"}), ((JULY, "2026-01-01"),)),  # has been
        ((OLD, {"from": JULY, "to": "2026-01-01"}, {"from": "2026-01-01"}, OLD), ((JULY, ""),)),
        ((OLD, {"from": JULY, "to": "2026-01-01"}, {"from": "2026-01-01", "to": JANUARY}),
         ((JULY, "2026-01-01"), ("2026-01-01", JANUARY), (JANUARY, ""))),
    ],
)  # fmt: skip
def test_cancelling_or_moving_a_future_date_keeps_the_previous_one_valid(
    changes: tuple[dict[str, str], ...], dates: tuple[tuple[str, str], ...]
) -> None:
    register = today_with(Governed.begin(), *changes)
    assert legal_basis_periods(WorkingSet(register.state), AGREEMENT, ARTICLE) == dates


def test_a_change_is_evaluated_as_of_the_day_of_its_proposal() -> None:
    """Proposed on the last evening of the year and in force after the date has begun, it still cancels the date."""
    ledger = today_with(Governed.begin(), {"to": EFFECTIVE}, {"from": EFFECTIVE, "to": "2027-01-01"})
    for hour_utc, dates in ((15, ((EFFECTIVE, ""),)), (16, ((EFFECTIVE, "2027-01-01"),))):  # 16:00 is midnight in China
        late = Governed(c.DictState(dict(ledger.state.records)), ledger.now_ms, ledger.height)
        late.now_ms = int(datetime.datetime.fromisoformat(f"2026-12-31T{hour_utc}:00:00+00:00").timestamp() * 1000)
        late.agree("kz-kgd/off", {"legal_basis": BASIS | {"from": "2027-01-01"}})
        late.now_ms += 3 * 86_400_000
        late.until(late.proposal("kz-kgd/off").effect_height)
        late.empty_block()
        assert legal_basis_periods(WorkingSet(late.state), AGREEMENT, ARTICLE) == dates


def test_declarations_of_version_1_cite_each_date_in_its_time() -> None:
    register = today_with(Governed.begin(), {"to": EFFECTIVE}, {"from": EFFECTIVE, "to": "2026-12-01"})
    for day, effective, outcome in (
        ("2026-11-30", EFFECTIVE, Outcome.ACCEPTED),
        ("2026-12-01", EFFECTIVE, Outcome.LEGAL_BASIS_UNKNOWN),
        ("2026-12-01", "2026-12-01", Outcome.ACCEPTED),
    ):
        assert cited(register, effective, day, version=1) is outcome


@pytest.mark.parametrize(
    "article", [f"{ARTICLE} ", f" {ARTICLE}", "\uff14", f"{ARTICLE}\u200b", f"{ARTICLE}\ufe0f", " "]
)
def test_an_article_must_be_entered_in_canonical_form(article: str) -> None:
    """A lookalike is rejected with its canonical form. Entries from earlier versions can still be removed."""
    ledger = Governed.begin()
    odd = BASIS | {"article": article}
    ledger.agree("kz-kgd/before", {"legal_basis": odd | {"to": EFFECTIVE}})
    ledger.until(ledger.proposal("kz-kgd/before").effect_height)
    ledger.empty_block()
    ledger.under("governance", 3)
    assert ledger.propose("kz-kgd/1", {"legal_basis": odd | {"to": JANUARY}}) is Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS
    expected = f"'{ARTICLE}'" if article != " " else "letters or digits"
    assert ledger.detail == f"changes[0].legal_basis.article: expected {expected}, got {article!r}"
    ledger.agree("kz-kgd/off", {"legal_basis": odd | {"from": EFFECTIVE}})
    ledger.until(ledger.proposal("kz-kgd/off").effect_height)
    ledger.empty_block()
    assert legal_basis_periods(WorkingSet(ledger.state), AGREEMENT, article) == ()


def test_citing_an_unregistered_basis_gives_a_hint() -> None:
    register = today_with(Governed.begin(), {"to": EFFECTIVE})
    rows = {key: raw for key, raw in register.state.records.items() if key.startswith("legal_basis")}
    for basis, said in (
        ({"effective": "2025-07-02"}, f"legal_basis.effective: expected {EFFECTIVE}"),
        ({"article": f"{ARTICLE} "}, f"legal_basis: expected agreement {AGREEMENT!r}, article {ARTICLE!r}, as the"),
        ({"article": "99"}, "legal_basis: expected an article that is valid today"),
    ):
        ledger = accepted()
        ledger.under("declaration", 2).state.records.update(rows)
        payload = c.decision(1, number=c.make_cn_number(1)) | {"legal_basis": c.BASIS | basis}
        assert ledger.send("declaration.recognise", "cn-gacc/officer", c.UCR, payload) is Outcome.LEGAL_BASIS_UNKNOWN
        assert str(ledger.detail).startswith(said)


def test_the_number_of_dates_per_article_is_limited() -> None:
    ledger = Governed.begin().under("governance", 3)
    assert isinstance(ledger, Governed)
    working = WorkingSet(ledger.state)
    put_legal_basis_periods(working, AGREEMENT, ARTICLE, tuple((f"20{n:02}-01-01", "") for n in range(MAX_DATES)))
    ledger.state.write(working.changes())
    more, other = BASIS | {"to": "2030-01-01"}, BASIS | {"from": "2000-01-01", "to": "2030-01-01"}
    assert ledger.propose("kz-kgd/x", {"legal_basis": more}) is Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED
    assert ledger.propose("kz-kgd/x", {"legal_basis": other}) is Outcome.ACCEPTED


@pytest.mark.parametrize("text", ["", "KZ", "KZ+5", "KZ+0500  CN+0800", "KZ+0500 KZ+0600", "kz+0500", "KZ+0560"])
def test_malformed_zones_are_rejected(text: str) -> None:
    with pytest.raises(Misuse):
        check_parameter("zones", text)


@pytest.mark.parametrize(
    ("agreement", "periods", "advice"),
    [
        (AGREEMENT, [("2020-01-01", "2021-01-01"), ("2024-01-01", "2099-01-01"), ("2099-01-01", "")], "2024-01-01"),
        (AGREEMENT, [("2099-01-01", "")], "an article that is valid today in the authorities' register"),
        (
            AGREEMENT.replace(" ", "  "),
            [(EFFECTIVE, "")],
            f"agreement {AGREEMENT!r}, article '4', as the register spells them",
        ),
        ("Another  pilot", [(EFFECTIVE, "")], "an article that is valid today in the authorities' register"),
    ],
)
def test_a_rejection_advises_only_what_could_be_cited_today(agreement, periods, advice) -> None:
    ledger = accepted()
    working = WorkingSet(ledger.state)
    put_legal_basis_periods(working, AGREEMENT, ARTICLE, tuple(periods))
    ledger.state.write(working.changes())
    payload = c.decision(1, number=c.make_cn_number(1)) | {"legal_basis": c.BASIS | {"agreement": agreement}}
    assert ledger.send("declaration.recognise", "cn-gacc/officer", c.UCR, payload) is Outcome.LEGAL_BASIS_UNKNOWN
    assert ledger.detail.partition("expected ")[2] == advice
