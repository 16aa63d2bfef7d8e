// Lodges, amends and corrects through a real gateway. test_typescript_lodging.py runs it.

import assert from "node:assert/strict";
import { connect, ProblemError, Unreachable, UntrueAnswer } from "comity";

const { url, trader, officer } = JSON.parse(process.env.GIVEN);
const warnings = [];
console.warn = (text) => warnings.push(text);

const usd = (amount) => ({ amount, currency: "USD" });
const content = (amount = 7_200_50) => ({
  consignor: "Canary seller",
  consignee: "Canary buyer",
  origin: "KZ",
  destination: "CN",
  gross_mass_g: 30_000_000,
  value: usd(amount),
  goods: [{ hs: "100199", description: "wheat", value: usd(amount) }],
});
const problemOf = (code, status) =>
  new Response(JSON.stringify({ type: `urn:comity:problem:${code}`, title: code }), {
    status,
    headers: { "content-type": "application/problem+json" },
  });
/** A connection whose requests to paths with this ending get another answer. */
const withAnswer = (ending, answer) =>
  connect(url, {
    ...trader,
    attempts: 1,
    fetch: (address, sending) =>
      address.pathname.endsWith(ending) ? answer(() => fetch(address, sending)) : fetch(address, sending),
  });
const restarted = () => connect(url, trader);
const withoutEnvelopeKey = () => withAnswer("/content", () => problemOf("envelope_key_not_held", 409));
const customs = await connect(url, officer);
const exporter = await restarted();
const isAbsent = (ucr) => assert.rejects(exporter.declaration(ucr).get(), { code: "not_found" });

// A repetition gets the first result, and another content an error.
const ucr = "KZ26-TS-LODGE";
const first = await exporter.lodge(content(), { ucr });
assert.equal(first.record.partner, "cn-gacc");
for (const connection of [exporter, await restarted()]) {
  assert.equal((await connection.lodge(content(), { ucr })).index, first.index);
  await assert.rejects(connection.lodge(content(1_00), { ucr }), /already lodged, and differs/);
  await assert.rejects(connection.lodge(content(), { ucr, carrier: "kz/carrier/steppe" }), /differs/);
}
assert.deepEqual(warnings, []);
assert.equal((await (await withoutEnvelopeKey()).lodge(content(), { ucr })).index, first.index);
assert.match(warnings.pop(), /could not be compared/);

// Workers that race all get one result.
const workers = await Promise.all([restarted(), restarted()]);
const raced = await Promise.all(workers.map((each) => each.lodge(content(), { ucr: "KZ26-TS-RACE" })));
assert.equal(raced[0].index, raced[1].index);

// An amendment that changes only a price is requested once, and not again after its refusal.
await customs.declaration(ucr).register();
await customs.declaration(ucr).accept({ number: "51804/161126/9000601" });
const amending = { ucr, amend: "new price" };
const amended = await exporter.lodge(content(8_000_00), amending);
assert.equal((await (await restarted()).lodge(content(8_000_00), amending)).index, amended.index);
await assert.rejects((await withoutEnvelopeKey()).lodge(content(9_000_00), amending), /cannot be compared/);
await assert.rejects(exporter.lodge(content(9_000_00), amending), { outcome: "amendment_pending" });
const amendment = Uint8Array.from(Buffer.from(amended.statement.id, "hex"));
await customs.declaration(ucr).refuseAmendment({ reason: "no invoice", amendment });
await assert.rejects((await restarted()).lodge(content(8_000_00), amending), /refused or replaced/);

// An officer corrects, with a sealed file.
await customs.declaration(ucr).release({ version: 1 });
const attach = [{ name: "invoice.pdf", data: new TextEncoder().encode("%PDF-1.7 Canary price") }];
const correcting = { ucr, correct: "by the invoice", version: 1, attach };
const corrected = await customs.lodge(content(8_500_00), correcting);
assert.equal(corrected.record.version, 2);
assert.equal((await customs.lodge(content(8_500_00), correcting)).index, corrected.index);

// After a lost answer, the repeated call records nothing more.
let isLost = true;
const unlucky = await withAnswer("/v1/statements", async (send) => {
  const answer = await send();
  if (!isLost) return answer;
  throw new Error("connection reset");
});
await assert.rejects(unlucky.lodge(content(), { ucr: "KZ26-TS-LOST" }), Unreachable);
const [pending] = unlucky.unconfirmed;
isLost = false;
assert.equal((await unlucky.lodge(content(), { ucr: "KZ26-TS-LOST" })).statement.id, pending.id);

// It never falls back to open values.
const open = { ucr: "KZ26-TS-OPEN" };
const withoutSealing = await withAnswer("/seal/declaration", () => problemOf("not_found", 404));
await assert.rejects(withoutSealing.lodge(content(), open), ProblemError);
for (const payload of [null, { content: content() }, { content: { goods: content().goods } }]) {
  const lazy = await withAnswer("/seal/declaration", () => Response.json({ problems: [], warnings: [], payload }));
  await assert.rejects(lazy.lodge(content(), open), UntrueAnswer);
}
await assert.rejects(exporter.lodge({ ...content(), goods: [{ hs: "x" }] }, open), /content\.goods\[0\]/);
for (const wrong of [{}, { ...open, version: 1 }, { ...open, amend: "a", correct: "b" }, { ...open, amned: "a" }])
  await assert.rejects(exporter.lodge(content(), wrong), TypeError);
await isAbsent(open.ucr);

// A handle's refusal names the call that seals.
const unsealed = exporter.declaration(open.ucr).lodge({ home: "kz-kgd", partner: "cn-gacc", content: content() });
await assert.rejects(unsealed, /seal them with connection\.lodge\(\)/);
await isAbsent(open.ucr);
