// Runs the console's outbox with its real requests and verdicts. Storage, the user, signing and `fetch` are replaced.

import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const { FOLDER, ALWAYS_EARLY } = process.env;
const core = join(FOLDER, "console", "core");
for (const name of ["outbox.js", "gateway.js"]) {
  cpSync(new URL(`../../api/console/core/${name}`, import.meta.url), join(core, name));
}
const replaced = {
  "package.json": '{ "type": "module" }',
  "bytes.js": "export const hex = (bytes) => bytes.join(''), payloadOf = null;",
  "format.js": "export const HOUR_MS = 3600e3;",
  "observable.js":
    "export class Observable { constructor(value) { this.value = value; } set(to) { this.value = to; } }",
  "required-versions.js": "export const requireVersions = async () => {};",
  "session.js":
    "export const session = { value: { phase: 'active', caller: { id: 'a' }, key: { participant: 'a' } } };",
  "signing.js": `export const now_s = null, renewingTokens = null, signToken = null, TOKEN_RENEWAL_S = null;
    export const signStatement = async (_, __, { kind, subject }) => ({ raw: kind + subject, id: kind + subject });`,
  "store.js": `export const readAll = async () => structuredClone([...rows.values()]);
    export const write = async (_, id, entry) => rows.set(id, structuredClone(entry));
    export const transact = async (_, __, work) => work({ put: (entry, id) => write(_, id, entry) });
    export const remove = async (_, id) => rows.delete(id);`,
};
for (const [name, text] of Object.entries(replaced)) writeFileSync(join(core, name), text);
const rows = new Map();
// The tests start each round themselves.
Object.assign(globalThis, { rows, localStorage: { getItem: () => null }, setTimeout: () => 0 });
const { discard, outbox, send, submit } = await import(join(core, "outbox.js"));
const { classify, GatewayError, get } = await import(join(core, "gateway.js"));

const vectors = JSON.parse(readFileSync(new URL("../api/client/failures.json", import.meta.url)));
const reply = ({ status, body }) => new Response(typeof body === "string" ? body : JSON.stringify(body), { status });
const recorded = () => Response.json({ index: 1 });
const photo = (size) => ({ hash: [size], type: "image/jpeg", bytes: Uint8Array.from({ length: size }, (_, at) => at) });
const HOLD = { kind: "escort.hold", subject: "M", payload: {} };

async function rounds(count) {
  for (let round = 0; round < count; round++) {
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    await send();
  }
}

async function sent(answer, statement = HOLD) {
  rows.clear();
  outbox.set([]);
  globalThis.fetch = async (url, init) => answer(init, url);
  const { id } = await submit(statement);
  await rounds(1);
  return () => rows.get(id);
}

test("each failure has the verdict of its vector, and only a refusal ends the attempts", async () => {
  for (const vector of vectors) {
    const entry = await sent(() => reply(vector));
    assert.equal(classify(await get("v1/statements").catch((error) => error)), vector.verdict);
    const needsSigner = /revoked|key-expired|iat-/.test(vector.body.type);
    assert.equal(entry().state, vector.verdict === "refused" || needsSigner ? "refused" : "signed", vector.body.type);
  }
  const problem = (outcome_code) => ({ type: "urn:comity:problem:rejected", outcome_code });
  const isEarly = (code) => classify(new GatewayError("rejected", "", { problem: problem(code) })) === "too early";
  assert.deepEqual([...Array(10_000).keys()].filter(isEarly), JSON.parse(ALWAYS_EARLY));
});

test("a photo outlasts every failure, and a refused one stays until it is discarded", async () => {
  for (const vector of vectors) {
    const answer = ({ method }) => (method === "PUT" ? reply(vector) : recorded());
    const entry = await sent(answer, { ...HOLD, files: [photo(9)] });
    const isRefused = vector.verdict === "refused";
    assert.deepEqual([entry().state, entry()[isRefused ? "refused_photos" : "photos"]], ["final", [photo(9)]]);
    if (isRefused) await discard(entry());
    globalThis.fetch = async () => recorded();
    await rounds(1);
    assert.deepEqual([...entry().photos, ...(entry().refused_photos ?? [])], []);
  }
});

test("a statement's content is stored until it is final, and no longer", async () => {
  const unconfirmed = (_, url) =>
    url.searchParams.get("wait") === "final" ? reply({ status: 502, body: "" }) : recorded();
  const entry = await sent(unconfirmed);
  assert.deepEqual([entry().state, entry().raw], ["recorded", "escort.holdM"]);
  globalThis.fetch = async () => recorded();
  await rounds(1);
  assert.deepEqual([entry().state, entry().raw.length], ["final", 0]);
});

test("an early statement is refused after an hour, and is kept however old it is", async (context) => {
  const entry = await sent(() => reply(vectors.find(({ verdict }) => verdict === "too early")));
  const later_ms = Date.now() + 30 * 24 * 3600e3;
  context.mock.method(Date, "now", () => later_ms);
  await rounds(2);
  assert.equal(entry().state, "refused");
  await discard(entry());
  assert.equal(entry(), undefined);
});

test("a photo passes a proxy's size limit in parts", async () => {
  const [file, parts] = [photo(100_000), []];
  const answer = ({ method, body }, url) => {
    if (method !== "PUT") return recorded();
    if (body.length > 10_000) return reply({ status: 413, body: "<html>" });
    if (Number(url.searchParams.get("offset")) === parts.length) parts.push(...body);
    return Response.json({ received_bytes: parts.length });
  };
  const entry = await sent(answer, { ...HOLD, files: [file] });
  await rounds(60);
  assert.deepEqual([entry().photos, Uint8Array.from(parts)], [[], file.bytes]);
});

test("a stalled upload yields to a statement, and an incident goes before other subjects", async () => {
  const posted = [];
  const stalled = (signal) => new Promise((_, reject) => signal.addEventListener("abort", reject));
  await sent(({ method, signal }) => (method === "PUT" ? stalled(signal) : recorded()), { ...HOLD, files: [photo(9)] });
  globalThis.fetch = async () => reply({ status: 502, body: "" });
  await submit({ ...HOLD, subject: "A" });
  await submit({ ...HOLD, subject: "B", kind: "escort.incident" });
  await rounds(1);
  globalThis.fetch = async (_, { body }) => posted.push(body) && recorded();
  await rounds(1);
  assert.deepEqual(posted.slice(0, 2), ["escort.incidentB", "escort.holdA"]);
});

test("a step that is too early does not wait behind a refused one", async () => {
  await sent(() => reply(vectors.find(({ verdict }) => verdict === "refused")));
  globalThis.fetch = async () => reply(vectors.find(({ verdict }) => verdict === "too early"));
  const { id } = await submit({ ...HOLD, kind: "escort.resume" });
  await rounds(1);
  assert.equal(rows.get(id).state, "refused");
});
