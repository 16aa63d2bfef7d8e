"""Every outcome has an explanation, advice, and a list of the statement kinds that can get it."""

from pathlib import Path

import pytest

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.reference.advice import ADVICE, STATEMENT_OUTCOMES, advice_of, kinds_by_outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.tools.docgen.pages import anchor, outcomes_text

ROOT = Path(__file__).parents[3]


@pytest.mark.parametrize("outcome", Outcome, ids=lambda outcome: outcome.fact)
def test_every_outcome_has_a_meaning_and_advice(outcome: Outcome) -> None:
    advice = advice_of(outcome)
    assert advice.means
    assert advice.do


def test_missing_advice_raises_an_error_that_says_where_to_add_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(ADVICE, Outcome.SEAL_NOT_INTACT)
    with pytest.raises(LookupError, match=r"325 seal_not_intact has no row in contracts/reference/advice\.py"):
        advice_of(Outcome.SEAL_NOT_INTACT)


def test_every_contract_outcome_is_reachable_by_some_statement_kind() -> None:
    kinds = kinds_by_outcome()
    unmet = {outcome for outcome in Outcome if outcome not in kinds and outcome not in STATEMENT_OUTCOMES}
    assert {outcome for outcome in unmet if outcome is not Outcome.ACCEPTED and outcome < 900} == {
        # The kernel needs these of every contract, but the only event of `standing` creates its record.
        Outcome.STANDING_UNKNOWN,
        Outcome.STANDING_TRANSITION_NOT_ALLOWED,
    }


def test_a_page_of_outcomes_has_an_anchor_for_each() -> None:
    headings = [line[3:].replace(" ", "-") for line in outcomes_text().splitlines() if line.startswith("## ")]
    assert headings == [anchor(outcome) for outcome in Outcome]


def test_an_observed_outcome_lists_the_kind_that_got_it() -> None:
    ledger = s.declaration_at("registered")
    payload = {"number": "no number of this country"}
    assert ledger.send("declaration.accept", "kz-kgd/officer", c.UCR, payload) is Outcome.DECLARATION_NUMBER_INVALID
    assert "declaration.accept" in kinds_by_outcome()[Outcome.DECLARATION_NUMBER_INVALID]
