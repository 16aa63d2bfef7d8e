// The installed TypeScript package, with sending replaced. test_ambiguous_imports.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "comity";

const withBytes = (name, value) => (name === "cancellation" ? Uint8Array.from(value) : value);
const { options, record, calls, freeing } = JSON.parse(process.env.GIVEN, withBytes);
const officer = await connect("http://gateway.invalid", { ...options, fetch: () => assert.fail("a request was sent") });
officer.send = async (statement) => ({ statement, record });

for (const [given, isWarned] of calls)
  test(JSON.stringify(given), async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});
    mock.method(officer, "exportIfReachable", async () => record);
    const { statement } = await officer.declaration(record.ucr).assignImport(given);
    assert.equal(warn.mock.callCount(), Number(isWarned));
    assert.ok(!Buffer.from(statement.raw).includes("latest"));
  });

const [refusals, freeingCalls] = freeing;
for (const [given, freed] of freeingCalls)
  test(`frees ${JSON.stringify(given.movements)} of ${given.number}`, async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});
    mock.method(officer, "call", () => ({ json: async () => ({ record: refusals }) }));
    mock.method(officer, "send", async (statement) => ({ statement }));
    await officer.declaration(refusals.ucr).assignImport(given);
    const named = warn.mock.calls.map((call) => /refusal of (.*), because/.exec(call.arguments[0])[1]);
    assert.deepEqual(named, freed);
  });
