// The installed TypeScript package, with sending replaced. test_ambiguous_imports.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "comity";

const withBytes = (name, value) => (name === "cancellation" ? Uint8Array.from(value) : value);
const { options, record, calls, freeing } = JSON.parse(process.env.GIVEN, withBytes);
const officer = await connect("http://gateway.invalid", { ...options, fetch: () => assert.fail("a request was sent") });
officer.send = async (statement) => ({ statement, record });

for (const [given, trial, isWarned] of calls)
  test(JSON.stringify(given), async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});
    mock.method(officer, "trial", async () => trial);
    const { statement } = await officer.declaration(record.ucr).assignImport(given);
    assert.equal(warn.mock.callCount(), Number(isWarned));
    assert.ok(!Buffer.from(statement.raw).includes("latest"));
  });

for (const [given, trial, expected] of freeing)
  test(JSON.stringify([given, trial]), async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});
    const json = mock.fn(async () => ({ results: [trial] }));
    mock.method(officer, "call", () => ({ json }));
    const assignment = { number: record.imports[0].number, movements: [], cancellation: new Uint8Array(32) };
    await officer.declaration(record.ucr).assignImport({ ...assignment, ...given });
    assert.equal(warn.mock.callCount(), expected.length);
    for (const part of expected) {
      assert.ok(warn.mock.calls[0].arguments[0].includes(part));
      const { statements } = JSON.parse(Buffer.from(json.mock.calls[0].arguments[1].body));
      assert.deepEqual(statements[0].payload, { ...assignment, cancellation: { hex: "00".repeat(32) } });
    }
  });
