"""The log of a shift: what happened, who decided, what was refused, and how it ended."""

from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import write_script
from comity._nodes.demo.authoring.story import ACCEPTED, ScriptStep
from comity._nodes.demo.delivery import PermanentFailure, Receipt, StatementDelivery
from comity._nodes.demo.shift_log import shift_log
from tests.support.contracts import corridor as c

MIDNIGHT_MS = 1_798_675_200_000


def answered(step: ScriptStep, number: int) -> StatementDelivery:
    statement = c.fake_statement(
        step.kind, "kz-kgd/officer", step.subject, step.payload_at(0), MIDNIGHT_MS // 1000, c.KEYS["kz-kgd/officer"]
    )
    delivery = StatementDelivery(statement, step.authority, 0.0)
    if step.outcome == ACCEPTED:
        delivery.receipt = Receipt(number, number, MIDNIGHT_MS + number * 1000)
    else:
        delivery.turned_away = PermanentFailure(step.outcome, "")
    return delivery


def test_each_titled_story_is_logged_with_its_rejections_and_its_result() -> None:
    scenario = load_scenario(shipped_scenario("border-day"))
    script = write_script(scenario)
    played = {
        story.subject: [(step, answered(step, number)) for number, step in enumerate(story.steps) if not step.wait]
        for story in script.stories()
    }
    movements = [
        {"mrn": story.subject, "custody": {"authority": story.custody, "liable": "whoever drives"}}
        for story in script.crossings
    ]
    lines = list(shift_log(scenario, script, played, movements))
    titles = [line for line in lines if line.endswith(")") and not line.startswith(" ")]
    assert len(titles) == sum(bool(each.title) for each in (*scenario.crossings, *scenario.declarations.values())) + 4
    begins = next(at for at, line in enumerate(lines) if line.startswith("Recognition is withdrawn"))
    told = lines[begins : lines.index("", begins)]
    assert any("custody does not pass" in line for line in told)
    assert any("REFUSED, side not allowed" in line for line in lines)
    assert told[-1] == "  ended: discharged; custody with kz-kgd, whoever drives liable"
    assert "  ended: released; recognised by the partner" in lines
    late = lines.index("            (time passes)            Overdue: snow: the road is closed")
    assert lines[late - 1].endswith(" Started")
    assert "Incident: deviation" in lines[late + 1]
    assert [line for line in lines if line.startswith("==")] == [
        "== Between the authorities ==",
        "== Who may sign ==",
        "== Papers ==",
        "== Trucks ==",
    ]
