"""A declaration's codes are shown with their names, and its national fields are folded away."""

from playwright.sync_api import expect

SHOW = """async (value) => {
  const { html, Payload } = await import("./ui/index.js");
  const { render } = await import("./vendor/preact.js");
  render(html`<${Payload} value=${value} />`, document.body.appendChild(document.createElement("article")));
}"""


def test_codes_are_named_and_an_unknown_national_field_is_still_shown(offline):
    fields = [{"name": "CN:DutyMode", "text": "1"}, {"name": "KZ:Other", "text": "7"}]
    offline.evaluate(SHOW, {"documents": [{"kind": "N380", "number": "1"}], "national_fields": fields})
    duty = offline.get_by_text("How duty is levied (CN:DutyMode)")
    expect(offline.get_by_text("Invoice (N380)")).to_be_visible()
    expect(duty).to_be_hidden()
    offline.click(".national-fields summary")
    expect(duty).to_be_visible()
    expect(offline.get_by_text("KZ:Other")).to_be_visible()
