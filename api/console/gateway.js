// Client for the gateway that served this page. Requests carry the user's token and go to no other
// host.

import { bearer, bindTo, knownLedger } from "./signing.js";

const ROOT = new URL("..", import.meta.url);
const PATIENCE_MS = 15_000;
const PROBLEM = /^urn:comity:problem:([\w-]+)$/;

// A failed request. `code` is the gateway's problem code, a contract outcome, or `away`
// (unreachable).
export class Trouble extends Error {
  constructor(code, detail, { status = 0, problem = {} } = {}) {
    super(detail || code);
    Object.assign(this, { code, status, outcome: problem.outcome ?? null, retry_ms: problem.retry_after_ms ?? 0 });
  }

  // Whether to retry: gateway or proxy failures, timeouts and rate limits are temporary.
  // Insufficient storage (507) is not retried.
  get isForLater() {
    return this.code === "away" || this.status === 408 || this.status === 429 || (this.status >= 500 && this.status !== 507);
  }
}

let key = null;
let audience = "";

export function enter(own) {
  key = own;
  audience = own?.audience ?? audience;
  // The status may have been unavailable when the page was opened.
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
  // The gateway always sends a problem code. A response without one comes from a proxy and decides
  // nothing, so retry.
  const code = String(problem.type).match(PROBLEM)?.[1].replaceAll("-", "_") ?? (answer.status === 413 ? "too_large" : "away");
  throw new Trouble(code, problem.detail ?? problem.title ?? `HTTP ${answer.status}`, { status: answer.status, problem });
}

// Treat a truncated response, or one substituted by a proxy, as no response.
export const whole = (reading) => reading.catch((error) => { throw new Trouble("away", String(error)); });
export const get = async (path, options) => whole((await ask(path, options)).json());

export const query = (path, values) => {
  const given = Object.entries(values).flatMap(([name, value]) => [value].flat().map((each) => [name, each])).filter(([, value]) => value !== undefined && value !== null && value !== "");
  return given.length ? `${path}?${new URLSearchParams(given)}` : path;
};

// Cache data that rarely changes: refresh at most every `every_ms`, and return immediately after
// the first load. `forget` forces a refresh.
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

// --- network status: polled continuously, without a token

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

// Fetch a subject's statements from entry `from` up to the current end of the final log.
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
        // This event-stream comment marks the current end of the log.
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
