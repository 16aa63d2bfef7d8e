// The gateway that this page came from: asked with the person's own token, and never anybody else.

import { bearer, bindTo, knownLedger } from "./signing.js";

const ROOT = new URL("..", import.meta.url);
const PATIENCE_MS = 15_000;
const PROBLEM = /^urn:comity:problem:([\w-]+)$/;

// Why something could not be had: the gateway's own problem code, an outcome of the contracts, or `away`.
export class Trouble extends Error {
  constructor(code, detail, { status = 0, problem = {} } = {}) {
    super(detail || code);
    Object.assign(this, { code, status, outcome: problem.outcome ?? null, retry_ms: problem.retry_after_ms ?? 0 });
  }

  // A failure over there, or of a proxy before it, is no refusal, nor is a line that held up what was sent. Where there is
  // no room for a file, nothing waits for it.
  get isForLater() {
    return this.code === "away" || this.status === 408 || this.status === 429 || (this.status >= 500 && this.status !== 507);
  }
}

let key = null;
let audience = "";

export function enter(own) {
  key = own;
  audience = own?.audience ?? audience;
  // For a page that was opened while the status could not be had.
  if (!knownLedger()) bindTo(own?.ledger);
}

export async function ask(path, { method = "GET", body, type, accept, open = false, by = key, signal, patience_ms = PATIENCE_MS } = {}) {
  const headers = {};
  if (type) headers["Content-Type"] = type;
  if (accept) headers.Accept = accept;
  if (!open && by) headers.Authorization = `Bearer ${await bearer(by, audience)}`;
  let answer;
  try {
    answer = await fetch(new URL(path, ROOT), { method, body, headers, signal: signal ?? AbortSignal.timeout(patience_ms), credentials: "omit" });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Trouble("away", String(error));
  }
  if (answer.ok) return answer;
  const problem = (await answer.json().catch(() => null)) ?? {};
  // The gateway always names its problem. Who does not stands before it, and has decided nothing: it is asked again.
  const code = String(problem.type).match(PROBLEM)?.[1].replaceAll("-", "_") ?? (answer.status === 413 ? "too_large" : "away");
  throw new Trouble(code, problem.detail ?? problem.title ?? `HTTP ${answer.status}`, { status: answer.status, problem });
}

// An answer that broke off, or that something before the gateway gave in its place, is none: as if nobody had answered.
export const whole = (reading) => reading.catch((error) => { throw new Trouble("away", String(error)); });
export const get = async (path, options) => whole((await ask(path, options)).json());

export const query = (path, values) => {
  const given = Object.entries(values).flatMap(([name, value]) => [value].flat().map((each) => [name, each])).filter(([, value]) => value !== undefined && value !== null && value !== "");
  return given.length ? `${path}?${new URLSearchParams(given)}` : path;
};

// What changes seldom: asked for at most every so often, and had at once after the first time. `forget` has it asked anew.
export function kept(every_ms, ask_) {
  let [value, asked_ms, whose] = [undefined, 0, ""];
  const now = (caller) => {
    asked_ms = Date.now();
    whose = caller.id;
    const asked = ask_(caller);
    asked.then((found) => { value = asked; return found; }, () => { asked_ms = 0; });
    return asked;
  };
  const last = (caller) => {
    if (value === undefined || whose !== caller.id) return now(caller);
    if (Date.now() - asked_ms > every_ms) now(caller).catch(() => null);
    return value;
  };
  return Object.assign(last, { forget: () => { value = undefined; } });
}

// --- how the network is: asked all the time, by everybody, without a token

export const health = { status: null, reached_ms: 0, away: false };

export async function look() {
  try {
    health.status = await get("v1/status", { open: true });
    health.reached_ms = Date.now();
    health.away = false;
    audience = health.status.token_audience;
    bindTo(health.status.genesis_sha256);
  } catch (error) {
    if (!(error instanceof Trouble)) throw error;
    health.away = true;
  }
  return health;
}

export const knownAudience = () => audience;
export const recordOf = (participant, options) => get(`v1/participants/${participant.split("/").map(encodeURIComponent).join("/")}`, options);
export const countryOf = (authority) => health.status?.authorities.find(({ name }) => name === authority)?.country ?? "";

// What was signed about a subject, from an entry on: read up to where the log is final now.
export async function history(subject, from = 0) {
  const reading = new AbortController();
  const giveUp = setTimeout(() => reading.abort(), PATIENCE_MS);
  const events = [];
  let next = from;
  try {
    const answer = await ask(query("v1/events", { subject, from }), { signal: reading.signal });
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = ""; ; ) {
      const { done, value } = await whole(reader.read());
      if (done) break;
      text += value;
      const blocks = text.split("\n\n");
      text = blocks.pop();
      for (const block of blocks) {
        const data = block.match(/^data: (.*)$/m);
        const id = block.match(/^id: (\d+)$/m);
        if (id) next = Number(id[1]) + 1;
        if (data && block.includes("event: statement")) events.push(JSON.parse(data[1]));
        // The comment says how far the log was read: there is no more now.
        if (/^: (final up to|alive)/m.test(block)) return { events, next };
      }
    }
  } catch (error) {
    if (!reading.signal.aborted) throw error;
  } finally {
    clearTimeout(giveUp);
    reading.abort();
  }
  return { events, next };
}
