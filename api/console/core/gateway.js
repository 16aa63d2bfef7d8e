// Client for the gateway that served this page. Requests carry the user's token and go to no other host.

import { payloadOf } from "./bytes.js";
import { Observable } from "./observable.js";
import { now_s, renewingTokens, signToken, TOKEN_RENEWAL_S } from "./signing.js";

/**
 * @typedef {import("./signing.js").SigningKey} SigningKey
 * @typedef {() => Promise<string | undefined>} TokenSource
 *
 * @typedef {object} RequestOptions
 * @property {string} [method]
 * @property {BodyInit} [body]
 * @property {unknown} [json] a body to send as JSON
 * @property {string} [type] the body's media type
 * @property {string} [accept]
 * @property {string} [knownTag] the entity tag of an earlier answer; the status is 304 if that still holds
 * @property {string} [idempotencyKey] lets the gateway know a request that a proxy repeats
 * @property {boolean} [anonymous] send no token
 * @property {TokenSource} [tokens] instead of the signed-in user's
 * @property {AbortSignal} [signal]
 * @property {number} [timeout_ms]
 */

const ROOT = new URL("..", globalThis.location?.href ?? import.meta.url);
const TIMEOUT_MS = 15_000;
const STATUS_STORAGE_KEY = "comity.status";
const PROBLEM_TYPE = /^urn:comity:problem:([\w-]+)$/;

/** A failed request. `code` is the gateway's problem code, a contract's outcome, or `away` if nothing answered. */
export class GatewayError extends Error {
  /**
   * @param {string} code
   * @param {string} detail
   * @param {{ status?: number, problem?: any, time_ms?: number }} [response] `time_ms` is the gateway's time
   */
  constructor(code, detail, { status = 0, problem = {}, time_ms = 0 } = {}) {
    super(detail || code);
    /** @type {string} */
    this.code = code;
    this.status = status;
    this.problem = problem;
    this.time_ms = time_ms;
  }

  /** Whether to retry: failures of the gateway or a proxy, timeouts and rate limits, but not a full disk. */
  get isTemporary() {
    return this.code === "away" || [408, 429].includes(this.status) || (this.status >= 500 && this.status !== 507);
  }
}

const TEMPORARY_STATUSES = [401, 404, 405, 408, 415, 429];
const TEMPORARY_CODES = ["not_final", "not_further_cosigned", "too_many", "bound_to_other_ledger"];
const KEY_FAULTS = [
  "issuer_unknown",
  "key_unknown",
  "key_not_yet_valid",
  "key_suspended",
  "key_revoked",
  "key_expired",
];
const DATE_FAULTS = ["iat_too_old", "iat_in_future"];
const MISSING_FILES = ["envelope_missing", "goods_list_missing", "document_missing"];
// A test compares this with `always_early` in `api/protocol/early.py`.
const ALWAYS_EARLY = [130, 200, 216, 222, 223, 300, 304, 307, 308, 400, 500, 520, 550, 560, 570, 580];

/**
 * What to do about a statement or a file whose sending has failed. Only the gateway's own refusal is final.
 * Python and TypeScript give the same verdicts, and all three are tested with `tests/api/client/failures.json`.
 * @param {GatewayError} error
 */
export function classify({ code, status, problem }) {
  const isTemporary = status >= 500 || TEMPORARY_STATUSES.includes(status) || TEMPORARY_CODES.includes(code);
  if (isTemporary || !PROBLEM_TYPE.test(problem.type)) return "try again";
  if (KEY_FAULTS.includes(code) || DATE_FAULTS.includes(code)) return "sign again";
  const isEarly = problem.too_early === true || MISSING_FILES.includes(code);
  return isEarly || ALWAYS_EARLY.includes(problem.outcome_code) ? "too early" : "refused";
}

/**
 * The network's last known status. It is public, and stored so that the page also starts without a connection.
 * @type {Observable<{ status: any, away: boolean }>}
 */
export const health = new Observable({
  status: JSON.parse(localStorage.getItem(STATUS_STORAGE_KEY) ?? "null"),
  away: /** @type {boolean} */ (false),
});

/** The keys of the records that an answer has lacked since the present screen was opened. */
export const setAside = new Observable(/** @type {string[]} */ ([]));

/** @param {Response} response */
async function noteSetAside(response) {
  const { set_aside: named = [], set_aside_unnamed: unnamed } = await response.json().catch(() => ({}));
  /** @type {string[]} */
  const keys = unnamed || !named.length ? [...named, "…"] : named;
  const fresh = keys.filter((key) => !setAside.value.includes(key));
  if (fresh.length) setAside.set([...setAside.value, ...fresh]);
}

/** The audience and ledger stored with the user's key, for when no status is known. */
let storedScope = { audience: "", ledger: "" };
/** @type {TokenSource | null} */
let userTokens = null;

/** @returns {import("./signing.js").TokenScope} */
export function scope() {
  const { token_audience: audience, genesis_sha256: ledger } = health.value.status ?? {};
  return { audience: audience ?? storedScope.audience, ledger: ledger ?? storedScope.ledger };
}

/**
 * @param {TokenSource | null} tokens
 * @param {{ audience?: string, ledger?: string }} [stored]
 */
export function authenticate(tokens, { audience = "", ledger = "" } = {}) {
  userTokens = tokens;
  if (setAside.value.length) setAside.set([]);
  storedScope = { audience, ledger };
}

/**
 * @param {SigningKey} key
 * @returns {TokenSource}
 */
export const tokensOf = (key) => renewingTokens(key, scope);

/**
 * Sign tokens in advance for after the key has been dropped. The gateway accepts them only for `v1/alerts`.
 * @param {SigningKey} key
 * @param {number} duration_s
 * @returns {Promise<TokenSource>}
 */
export async function alertTokens(key, duration_s) {
  const start_s = now_s();
  const starts = Array.from(
    { length: Math.ceil(duration_s / TOKEN_RENEWAL_S) },
    (_, at) => start_s + at * TOKEN_RENEWAL_S,
  );
  const forAlerts = { ...scope(), audience: `${scope().audience}/alerts` };
  const tokens = await Promise.all(starts.map((from_s) => signToken(key, forAlerts, from_s)));
  return async () => tokens[Math.floor((now_s() - start_s) / TOKEN_RENEWAL_S)];
}

/**
 * Send a request, and return the response if it succeeded.
 * @param {string} path such as `v1/status`
 * @param {RequestOptions} [options]
 * @throws {GatewayError}
 */
export async function request(path, options = {}) {
  const { method = "GET", json, accept, anonymous, tokens = userTokens, signal, timeout_ms = TIMEOUT_MS } = options;
  const body = json === undefined ? options.body : JSON.stringify(json);
  const type = json === undefined ? options.type : "application/json";
  const token = anonymous ? undefined : await tokens?.();
  const headers = new Headers();
  if (type) headers.set("Content-Type", type);
  if (accept) headers.set("Accept", accept);
  if (options.knownTag) headers.set("If-None-Match", options.knownTag);
  if (options.idempotencyKey) headers.set("Idempotency-Key", options.idempotencyKey);
  if (token) headers.set("Authorization", `Bearer ${token}`);
  const init = { method, body, headers, signal: signal ?? AbortSignal.timeout(timeout_ms) };
  const response = await orAway(fetch(new URL(path, ROOT), { ...init, credentials: "omit" }));
  if (response.headers.has("Comity-Set-Aside")) await noteSetAside(response.clone());
  if (response.ok || (options.knownTag && response.status === 304)) return response;
  const problem = (await response.json().catch(() => null)) ?? {};
  // The gateway always sends a problem code. A response without one comes from a proxy and decides nothing.
  const named = String(problem.type).match(PROBLEM_TYPE)?.[1].replaceAll("-", "_");
  const code = named ?? (response.status === 413 ? "too_large" : "away");
  const detail = problem.detail ?? problem.title ?? `HTTP ${response.status}`;
  const time_ms = Date.parse(response.headers.get("Date") ?? "") || 0;
  throw new GatewayError(code, detail, { status: response.status, problem, time_ms });
}

/**
 * Treat a failed connection, a truncated response or one that a proxy substituted as no response.
 * @template T
 * @param {Promise<T>} reading
 */
export function orAway(reading) {
  return reading.catch((error) => {
    throw new GatewayError("away", String(error));
  });
}

/**
 * @param {string} path
 * @param {RequestOptions} [options]
 * @returns {Promise<any>} the response's JSON
 */
export const get = async (path, options) => orAway((await request(path, options)).json());

/**
 * @param {string} path
 * @param {RequestOptions} [options]
 */
export const getBlob = async (path, options) => orAway((await request(path, options)).blob());

/**
 * Return a handler for `catch` that turns the gateway's refusals into `fallback`. Temporary failures still throw.
 * @template T
 * @param {T} fallback
 * @returns {(error: unknown) => T}
 */
export const ifRefused = (fallback) => (error) => {
  if (error instanceof GatewayError && !error.isTemporary) return fallback;
  throw error;
};

/**
 * Append the values that are set to a path as its query. A list repeats its parameter.
 * @param {string} path
 * @param {Record<string, unknown>} values
 */
export function query(path, values) {
  const given = Object.entries(values)
    .flatMap(([name, value]) => [value].flat().map((each) => [name, String(each ?? "")]))
    .filter(([, text]) => text !== "");
  return given.length ? `${path}?${new URLSearchParams(given)}` : path;
}

/**
 * Encode a subject for a path. Its slashes stay.
 * @param {string} subject
 */
export const subjectPath = (subject) => subject.split("/").map(encodeURIComponent).join("/");

/**
 * Follow a list's cursor, and return the items of its pages until there are at least `limit`.
 * @param {string} path
 * @param {string} member the list's name in the response
 * @param {Record<string, unknown>} [values]
 * @param {(path: string) => Promise<any>} [getPage]
 */
export async function getAll(path, member, values = {}, limit = Number.POSITIVE_INFINITY, getPage = get) {
  const items = [];
  let cursor;
  do {
    const page = await getPage(query(path, { limit: 200, ...values, cursor }));
    items.push(...page[member]);
    cursor = page.next;
  } while (cursor && items.length < limit);
  return items;
}

/**
 * Whether the gateway reports a condition that somebody must act on now.
 * @param {{ conditions?: { severity: string }[] }} status
 */
export const isImpaired = ({ conditions = [] }) => conditions.some(({ severity }) => severity === "error");

export async function refreshHealth() {
  try {
    const status = await get("v1/status", { anonymous: true });
    localStorage.setItem(STATUS_STORAGE_KEY, JSON.stringify(status));
    health.set({ status, away: false });
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    health.update({ away: true });
  }
}

/** @returns {{ name: string, country: string }[]} */
export const authorities = () => health.value.status?.authorities ?? [];
/** @param {string} authority */
export const countryOf = (authority) => authorities().find(({ name }) => name === authority)?.country ?? "";

/**
 * Return a signal that aborts with the given one, or after a time.
 * @param {AbortSignal} signal
 * @param {number} timeout_ms
 */
export function withTimeout(signal, timeout_ms) {
  const both = new AbortController();
  for (const source of [signal, AbortSignal.timeout(timeout_ms)]) {
    if (source.aborted) both.abort(source.reason);
    source.addEventListener("abort", () => both.abort(source.reason), { signal: both.signal });
  }
  return both.signal;
}

/**
 * Fetch a subject's statements from entry `from` to the end of the final log, each with its decoded `payload`.
 * @param {string} subject
 * @returns {Promise<{ events: import("../records.js").Event[], next: number }>}
 */
export const statementsAbout = (subject, from = 0) => eventsFrom(from, { subject });

/**
 * Read the event stream up to the end of the final log. It is then closed, because a browser has few connections for
 * all its tabs.
 * @param {number} from
 * @param {{ subject?: string, kind?: string }} filter
 */
export async function eventsFrom(from, filter) {
  const reading = new AbortController();
  const signal = withTimeout(reading.signal, TIMEOUT_MS);
  const result = { events: /** @type {any[]} */ ([]), next: from };
  try {
    const { body } = await request(query("v1/events", { ...filter, from }), { signal });
    const reader = /** @type {ReadableStream} */ (body).pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ""; ;) {
      const { done, value } = await orAway(reader.read());
      if (done) return result;
      const blocks = (rest + value).split("\n\n");
      rest = blocks.pop() ?? "";
      for (const block of blocks) {
        const id = block.match(/^id: (\d+)$/m);
        if (id) result.next = Number(id[1]) + 1;
        const data = block.match(/^data: (.*)$/m);
        if (data && /^event: (statement|verdict)$/m.test(block)) {
          const event = JSON.parse(data[1]);
          result.events.push(event.statement ? { ...event, payload: payloadOf(event.statement) } : event);
        }
        // This comment marks the current end of the log.
        if (/^: (final up to|alive)/m.test(block)) return result;
      }
    }
  } finally {
    reading.abort();
  }
}
