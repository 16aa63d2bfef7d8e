// The installed TypeScript package against a real gateway. test_connection.py runs this outside the checkout.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { classify, connect, NotFinal, RejectedStatement, Unreachable, UntrueAnswer, verifyFile } from "comity";

const { url, options, ucr, mrn, otherTrust } = JSON.parse(process.env.GIVEN);
const honest = await connect(url, options);
const remark = (note) => ({ kind: "remark", note });

/** Connect through a link on which `link.alter` gets the body of each response whose path ends in `ending`. */
async function through(ending, link, more = {}) {
  const altering = async (address, init) => {
    if (init.method === "POST") link.submitted?.push(Buffer.from(init.body).toString("hex"));
    const response = await fetch(address, init);
    if (!address.pathname.endsWith(ending)) return response;
    return new Response(link.alter(Buffer.from(await response.arrayBuffer())), response);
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

test("a truck has the instructions that the gateway lists", async () => {
  assert.deepEqual(await honest.movement(mrn).instructions(), []);
  const instructions = [{ terminal: "kz/exit", lane: "1", action: "aside", place: "A", age_ms: 1 }];
  const officer = await through("/instructions", { alter: () => Buffer.from(JSON.stringify({ instructions })) });
  assert.deepEqual(await officer.movement(mrn).instructions(), instructions);
});

test("an altered or stale certificate is refused", async () => {
  const { raw, summary } = await honest.movement(mrn).certificate();
  assert.doesNotMatch(summary, /[^.] Goods:/);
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
  await assert.rejects(
    connect(url, { ...options, trust: "kz-kgd.trust" }),
    /trust: expected the contents.*not its name/,
  );
});

test("a missing value selects nothing", async () => {
  const offline = await connect(url, { ...options, attempts: 1, fetch: assert.fail });
  for (const name of ["movement", "declaration", "document", "enrolment", "trip", "proposal"])
    for (const subject of [undefined, null, "", " ", 7, "a".repeat(129)])
      assert.throws(() => offline[name](subject), /TypeError: subject: expected/);
  await assert.rejects(offline.movements({ carrier: "" }).next(), /carrier: expected text/);
  await assert.rejects(offline.events({ subject: "" }).next(), /subject: expected text/);
  for (const kinds of [[], [""]]) await assert.rejects(offline.events({ kinds }).next(), /kinds: expected/);
  assert.throws(() => offline.find(""), /identifier: expected text/);
  for (const signed of [undefined, "text", { raw: "text" }, new Uint8Array(3)])
    await assert.rejects(offline.send(signed), /TypeError: send: expected a signed statement/);
  for (const name of ["timeout_s", "attempts"])
    for (const value of [0, -1, Number.NaN, Infinity, "5"])
      await assert.rejects(connect(url, { ...options, [name]: value }), new RegExp(`${name}: expected a positive`));
});

test("an event of a kind that was not asked for is refused", async () => {
  const unfiltered = (address, init) => {
    address.searchParams.delete("kind");
    return fetch(address, init);
  };
  const liedTo = await connect(url, { ...options, fetch: unfiltered });
  await assert.rejects(liedTo.events({ subject: mrn, kinds: ["escort.accept"] }).next(), /UntrueAnswer: .* kind/);
  for (const kind of ["escort.plan", "escort.*", "escort"]) {
    const events = liedTo.events({ subject: mrn, kinds: [kind] });
    assert.equal((await events.next()).value.kind, "escort.plan");
    await events.return();
  }
});

test("a value that cannot be signed exactly is refused by name", async () => {
  const { sign } = honest.movement(mrn);
  for (const mass_g of [2n ** 64n, 2n ** 64n + 5_000_000_000n, -(2n ** 63n) - 1n, 2 ** 53, Number.NaN])
    await assert.rejects(sign.read({ mass_g }), /TypeError: mass_g: expected/);
  await assert.rejects(sign.note(remark("a\ud800")), /TypeError: note: expected Unicode/);
  await sign.read({ mass_g: 2n ** 64n - 1n, note: "🚚" });
});

test("every method refuses an option that it does not take", async () => {
  const ended = async (result) => (result.next ? result.next() : result);
  const lists = ["events", "movements", "declarations", "documents", "participants", "work"];
  const calls = [
    ...[...lists, "traffic", "dwellTimes", "trade", "mirror"].map((name) => (given) => honest[name](given)),
    (given) => honest.movement(mrn).events(given),
    (given) => honest.send(new Uint8Array(), given),
    (given) => connect(url, { ...options, ...given }),
    (given) => verifyFile(new Uint8Array(), { trust: options.trust, ...given }),
  ];
  for (const call of calls)
    await assert.rejects(async () => ended(call({ from: 0 })), /TypeError: .* expected the options .*, got from$/);
  await assert.rejects(honest.traffic({ frist: "2020-01-01" }), /first, last, post/);
  await assert.rejects(honest.movements({ carrier: null }).next(), /carrier: expected text, got null/);
  await assert.rejects(honest.movements({ under_way: false }).next(), /under_way: expected true/);
  await assert.rejects(honest.events({ kinds: "escort.plan" }).next(), /kinds: expected an array/);
  const fromConsole = await connect(`${url}/console/`, options);
  assert.equal((await fromConsole.trade({ first: "2020-01", last: "2020-02" })).from, "2020-01");
});

test("a wrong connection submits nothing", async () => {
  const link = { submitted: [], alter: (body) => body };
  const officer = await through("/status-proof", link, { trust: otherTrust });
  await assert.rejects(officer.declaration(ucr).note(remark("never")), /nothing was sent: check that the trust file/);
  link.alter = (body) => body.subarray(1);
  await assert.rejects((await through("/status-proof", link)).declaration(ucr).note(remark("never")), UntrueAnswer);
  assert.deepEqual([link.submitted, officer.unconfirmed], [[], []]);
});

test("an error after the statement is recorded says so", async () => {
  for (const ending of ["/proof", `/declaration/${ucr}`]) {
    const link = { alter: () => "null" };
    const officer = await through(ending, link);
    const declaration = officer.declaration(ucr);
    const error = await declaration.note(remark(ending)).catch((error) => error);
    link.alter = (body) => body;
    const { index } = await officer.send(officer.unconfirmed[0]);
    assert.equal(error.receipt.index, index);
    assert.match(error.message, new RegExp(`recorded at index ${index}, so do not sign it again`));
  }
});

const page = (status, headers) =>
  new Response("<html>", { status, headers: { "content-type": "text/html", ...headers } });

test("a call has one deadline, whether the answer is missing, endless or a portal's", async () => {
  for (const fetch of [
    () => new Promise(() => {}),
    async () => new Response(new ReadableStream()),
    async () => page(200),
  ])
    await assert.rejects((await connect(url, { ...options, timeout_s: 0.1, fetch })).traffic(), Unreachable);
});

test("a failed connection names its cause, and a proxy that Node.js ignores", async (context) => {
  const refused = new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED") });
  context.mock.method(globalThis, "fetch", () => Promise.reject(refused));
  const connection = await connect(url, { ...options, attempts: 1 });
  process.env.http_proxy = "http://proxy.invalid";
  context.after(() => delete process.env.http_proxy);
  await assert.rejects(connection.traffic(), /connect ECONNREFUSED; Node.js ignores http_proxy/);
});

test("a failure has the verdict of its vector", async () => {
  for (const { verdict, status, type, body } of JSON.parse(readFileSync("failures.json"))) {
    const fetch = async () => new Response(JSON.stringify(body), { status, headers: { "content-type": type } });
    const failing = await connect(url, { ...options, attempts: 1, fetch });
    assert.equal(await failing.traffic().catch(classify), verdict, JSON.stringify(body));
  }
});

test("a long Retry-After is not cut short", async (context) => {
  for (const after of ["120", "Sun, 06 Nov 1994 08:51:37 GMT"]) {
    const fetch = context.mock.fn(async () =>
      page(503, { date: "Sun, 06 Nov 1994 08:49:37 GMT", "retry-after": after }),
    );
    const error = await (await connect(url, { ...options, fetch })).traffic().catch((error) => error);
    assert.deepEqual([error.document.retry_after_ms, fetch.mock.callCount()], [120_000, 1]);
  }
});

test("events outlast an outage, take CRLF, and stop on a signal", async (context) => {
  context.mock.method(Math, "random", () => 0);
  let requests = 0;
  const rewriting = async (address, init) => {
    if (++requests < 20) return page(requests % 2 ? 200 : 403);
    const response = await fetch(address, init);
    if (!address.pathname.endsWith("/events")) return response;
    const transform = (part, out) => out.enqueue(Buffer.from(Buffer.from(part).toString().replaceAll("\n", "\r\n")));
    return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
  };
  const [officer, stop] = [
    await connect(url, { ...options, timeout_s: 0.001, fetch: rewriting }),
    new AbortController(),
  ];
  const events = officer.events({ subject: mrn, kinds: ["escort.plan"], signal: stop.signal });
  assert.equal((await events.next()).value.kind, "escort.plan");
  setTimeout(() => stop.abort(), 20);
  await assert.rejects(events.next(), { name: "AbortError" });
  await assert.rejects(honest.declaration(ucr).note(remark("never"), { signal: stop.signal }), { name: "AbortError" });
});

test("tokens follow the gateway's clock", async (context) => {
  const now = Date.now;
  context.mock.method(Date, "now", () => now() + 3_600_000);
  assert.equal((await (await connect(url, options)).movement(mrn).get()).mrn, mrn);
});

test("a P-256 key that cannot be exported signs statements", async () => {
  const key = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, false, ["sign"]);
  const stranger = await connect(url, { ...options, key });
  // Half of all signatures have a high s at first, which the gateway would refuse before it looks up the key.
  for (let count = 0; count < 12; count++) {
    await assert.rejects(honest.send(await stranger.declaration(ucr).sign.register()), {
      outcome: "key_unknown",
      message: /sign with the enrolled key/,
    });
  }
});

test("an equal call is a new event after a newer one, or beside a repetition", async () => {
  const link = { alter: () => assert.fail("the answer was lost") };
  const officer = await through("/statements", link, { attempts: 2 });
  const note = (text) => officer.declaration(ucr).note(remark(text));
  await Promise.all(["a", "a", "b"].map((text) => assert.rejects(note(text), Unreachable)));
  assert.equal(officer.unconfirmed.length, 3);
  link.alter = (body) => body;
  const [first, second] = await Promise.all([note("b"), note("b")]);
  assert.notEqual(first.index, second.index);
  assert.ok((await note("a")).index > Math.max(first.index, second.index));
});

test("a portal's page is not taken for the upload of a photo", async () => {
  const photo = Uint8Array.of(0xff, 0xd8, 0xff, 0xe0, 0xff, 0xd9);
  for (const page of ["<html>", "{}"]) {
    const portal = async (address, init) => (init.method === "PUT" ? new Response(page) : fetch(address, init));
    const officer = await connect(url, { ...options, fetch: portal });
    await assert.rejects(officer.movement(mrn).incident({ code: "accident", photo }), UntrueAnswer);
  }
});
