// The installed TypeScript package, with sending replaced. test_ambiguous_imports.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "comity";

const withBytes = (name, value) => (name === "cancellation" ? Uint8Array.from(value) : value);
const { options, record, calls, freeing } = JSON.parse(process.env.GIVEN, withBytes);
const officer = await connect("http://gateway.invalid", { ...options, fetch: () => assert.fail("a request was sent") });
officer.send = async (statement) => ({ statement, record });

for (const [given, trial, isRefused] of calls)
  test(JSON.stringify(given), async ({ mock }) => {
    const send = mock.method(officer, "send");
    mock.method(officer, "trial", async () => trial);
    const sending = officer.declaration(record.ucr).assignImport(given);
    if (isRefused) await assert.rejects(sending, /fits several imports/);
    else assert.ok(!Buffer.from((await sending).statement.raw).includes("latest"));
    assert.equal(send.mock.callCount(), Number(!isRefused));
  });

test("a list is signed offline only if it names its import", async () => {
  const [{ sign }, [[given]]] = [officer.declaration(record.ucr), calls];
  await assert.rejects(sign.assignImport(given), /cannot be checked offline/);
  await sign.assignImport({ ...given, latest: true });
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
