// The installed TypeScript package against a real gateway. test_connection.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, NotFinal, RejectedStatement, Unreachable, UntrueAnswer } from "comity";

const { url, options, ucr, mrn } = JSON.parse(process.env.GIVEN);
const honest = await connect(url, options);
const remark = (note) => ({ kind: "remark", note });

/** Connect through a link on which `link.alter` gets the body of each response whose path ends in `ending`. */
async function through(ending, link, more = {}) {
  const altering = async (address, init) => {
    if (init.method === "POST") link.submitted?.push(Buffer.from(init.body).toString("hex"));
    const response = await fetch(address, init);
    if (!address.pathname.endsWith(ending)) return response;
    return new Response(link.alter(Buffer.from(await response.arrayBuffer())), { status: response.status });
  };
  return connect(url, { ...options, ...more, fetch: altering });
}

test("a call that is repeated after lost answers signs nothing new", async () => {
  const link = { submitted: [], alter: () => assert.fail("the answer was lost") };
  const officer = await through("/statements", link, { attempts: 2 });
  await assert.rejects(officer.declaration(ucr).note(remark("once")), Unreachable);
  const [waiting] = officer.unconfirmed;
  link.alter = (body) => body;
  const { statement, record } = await officer.declaration(ucr).note(remark("once"));
  assert.deepEqual([statement.id, record.notes.length, officer.unconfirmed], [waiting.id, 1, []]);
  assert.deepEqual([link.submitted.length, new Set(link.submitted).size], [3, 1]);
});

test("a statement signed offline reports what came after it", async () => {
  const statement = await (await through("", { alter: assert.fail })).declaration(ucr).sign.register();
  await honest.send(statement.raw);
  await honest.declaration(ucr).note(remark("later"));
  const { state, later } = await honest.send(statement);
  assert.deepEqual([state, later.map(({ kind }) => kind)], ["registered", ["declaration.note"]]);
  await assert.rejects(honest.declaration(ucr).register(), (error) => {
    return (
      error instanceof RejectedStatement && /is registered .* can now send .*declaration\.accept/.test(error.message)
    );
  });
});

test("the proof of another statement is refused", async () => {
  const { proof } = await honest.declaration(ucr).note(remark("other"));
  const liedTo = (await through("/proof", { alter: () => proof })).declaration(ucr);
  await assert.rejects(liedTo.note(remark("mine")), UntrueAnswer);
  await assert.rejects(liedTo.events().next(), UntrueAnswer);
});

test("an altered or stale certificate is refused", async () => {
  const { raw } = await honest.movement(mrn).certificate();
  const link = { alter: (body) => body.fill("X", body.indexOf("fleet/BKT"), body.indexOf("fleet/BKT") + 1) };
  const officer = await through("/certificate", link, { timeout_s: 0.5 });
  await assert.rejects(officer.movement(mrn).certificate(), UntrueAnswer);
  const { index } = await honest.movement(mrn).refuseStart({ reason: "cancelled" });
  for await (const _ of officer.events({ first: index, until: index + 1 }));
  link.alter = () => raw;
  await assert.rejects(officer.movement(mrn).certificate(), NotFinal);
});

test("a list follows its cursor, and yields each item once if the cursor is lost", async () => {
  let pages = 0;
  const paging = (address, init) => {
    address.searchParams.set("limit", "2");
    if (++pages === 3) address.searchParams.set("cursor", "lost");
    return fetch(address, init);
  };
  const idsOf = async (connection) => {
    const ids = [];
    for await (const { id } of connection.participants()) ids.push(id);
    return ids;
  };
  assert.deepEqual(await idsOf(await connect(url, { ...options, fetch: paging })), await idsOf(honest));
  assert.ok(pages > 3);
});

test("bad arguments are refused by name", async () => {
  await assert.rejects(honest.movement(mrn).load({ containers: [], shares: [{ mass_g: 1.5 }] }), /shares\[0\]\.mass_g/);
  await assert.rejects(honest.movement(mrn).position({ fix: { at_ms: new Date() } }), /fix\.at_ms/);
  await assert.rejects(connect(url, { ...options, key: "gate.key" }), /key: expected the contents/);
  await assert.rejects(connect(url, { ...options, trust: "kz-kgd.trust" }), /trust: expected the contents/);
});

test("a P-256 key that cannot be exported signs statements", async () => {
  const key = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, false, ["sign"]);
  const stranger = await connect(url, { ...options, key });
  // Half of all signatures have a high s at first, which the gateway would refuse before it looks up the key.
  for (let count = 0; count < 12; count++) {
    await assert.rejects(stranger.declaration(ucr).register(), { outcome: "key_unknown" });
  }
});
