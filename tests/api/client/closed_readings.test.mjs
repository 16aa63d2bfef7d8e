// The installed TypeScript package, with sending replaced. test_closed_readings.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "comity";

const { options, mrn, calls } = JSON.parse(process.env.GIVEN);
const officer = await connect("http://gateway.invalid", { ...options, fetch: () => assert.fail("a request was sent") });

for (const [phase, reading, expected] of calls)
  test(`${phase} ${JSON.stringify(reading)}`, async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});
    mock.method(officer, "send", async () => ({ record: { mrn, phase } }));
    await officer.movement(mrn).read(reading);
    const warnings = warn.mock.calls.map((call) => call.arguments[0].replace("comity: ", ""));
    assert.deepEqual(warnings, expected);
  });
