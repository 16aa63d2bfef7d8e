// What people call a participant or a certificate, which the ledger knows by its id.
//
// The functions answer at once, with the id if they must, and fetch the record in the background. The application
// renders again when it arrives. They show only what the gateway lets the user read.

import { GatewayError, get, subjectPath } from "./gateway.js";
import { Observable } from "./observable.js";
import { ledgerText } from "./reasons.js";
import { readerOf, session } from "./session.js";

const MAX_NAMES = 10_000;
const CONCURRENT_REQUESTS = 3;
// A record that is missing may be created later, and a gateway that is down comes back.
const RETRY_MS = 30_000;
// A registrar can change a name.
const REFRESH_MS = 600_000;

/** Changes whenever names have arrived. */
export const namesLoaded = new Observable(0);

/** @type {Map<string, { text: string, retry_ms: number }>} by the record's path */
let known = new Map();
/** @type {{ path: string, member: string }[]} */
let waiting = [];
let isLoading = false;
let owner = "";

session.subscribe((state) => {
  if (owner === readerOf(state)) return;
  owner = readerOf(state);
  known = new Map();
  waiting = [];
});

/** @param {{ path: string, member: string }} wanted */
async function load({ path, member }) {
  // An answer to an earlier user goes into that user's map.
  const names = known;
  const before = names.get(path)?.text ?? "";
  try {
    const answer = await get(path);
    const text = (answer.record ?? answer)[member] ?? "";
    names.set(path, { text, retry_ms: Date.now() + REFRESH_MS });
    return text !== before;
  } catch (error) {
    if (!(error instanceof GatewayError)) reportError(error);
    names.set(path, { text: before, retry_ms: Date.now() + RETRY_MS });
    return false;
  }
}

async function loadWaiting() {
  while (waiting.length) {
    const found = await Promise.all(waiting.splice(0, CONCURRENT_REQUESTS).map(load));
    if (found.includes(true)) namesLoaded.set(namesLoaded.value + 1);
  }
  isLoading = false;
}

/**
 * Return a member of a record, or "" until it is known.
 * @param {string} path
 * @param {string} member
 */
function lookUp(path, member) {
  const entry = known.get(path);
  const text = entry?.text ?? "";
  if (session.value.phase !== "active" || (entry ? entry.retry_ms > Date.now() : known.size >= MAX_NAMES)) return text;
  known.set(path, { text, retry_ms: Number.POSITIVE_INFINITY });
  waiting.push({ path, member });
  if (!isLoading) setTimeout(loadWaiting);
  isLoading = true;
  return text;
}

/**
 * The name under which a participant is enrolled, or its id if it has none or the user may not read it.
 * @param {string | null | undefined} id
 */
export function participantName(id) {
  const { caller } = session.value;
  const mayRead = caller?.seesAll || caller?.id === id;
  if (!id || !(mayRead || caller?.roles.includes("agency"))) return id ?? "";
  const name = mayRead
    ? lookUp(`v1/participants/${subjectPath(id)}`, "description")
    : lookUp(`v1/firms/${subjectPath(id)}`, "name");
  return ledgerText(name) || name || id;
}

/**
 * The name with the id, for whatever is signed or exported: two participants may have the same name.
 * @param {string | null | undefined} id
 */
export function participantLabel(id) {
  const name = participantName(id);
  return name === (id ?? "") ? name : `${name} (${id})`;
}

/**
 * A certificate's number as printed. If the user may not read its record, the normalised number in its id.
 * @param {string} id such as `phytosanitary/KZ/0701-2026-_0424C15`
 */
export function documentNumber(id) {
  const printed = lookUp(`v1/records/document/${subjectPath(id)}`, "number");
  const normalised = id.slice(id.lastIndexOf("/") + 1);
  if (printed || /^_[0-9A-F]{40}$/.test(normalised)) return printed || normalised;
  return normalised.replace(/_([0-9A-F]{4})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
}
