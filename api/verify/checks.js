// The checks of `comity verify`, with the same messages, for a tlog-proof, a statement with
// receipts, a single receipt, a status proof, a crossing pass and a crossing certificate.
//
// Guarantees: every possible check runs. A check that depends on a failed one reports what it
// needs. Each report states what the file cannot prove. This page and the command accept the same
// files; tests compare the two.

import { accountOf, balanceOf } from "./account.js";
import { assessCertificate, assessPass, assessStatement, assessStatus, NOT_AUTHENTIC } from "./assessment.js";
import { formOf } from "./boxes.js";
import { concat, decode, equal, hex, Malformed, spellBytes, spellText } from "./cbor.js";
import { DeclarationReplay } from "./declaration_replay.js";
import { Said, said, term } from "./languages.js";
import { knownPart, notVerified } from "./later_formats.js";
import { citedLegs, numberOf } from "./legs.js";
import {
  checkUnaltered,
  decimal,
  fromBase64,
  kidOf,
  parseCheckpoint,
  parseNote,
  verifyEd25519,
  witnessed,
} from "./notes.js";
import { payloadLines } from "./payload_text.js";
import {
  MAX_RECEIPT_BYTES,
  MAX_TRANSPARENT_BYTES,
  openHeaderOf,
  parseReceipt,
  receiptsIn,
  verifyReceipts,
  withoutOpenHeader,
} from "./receipts.js";
import { hasUnknownField } from "./record_shapes.js";
import {
  authorityOf,
  hasKey,
  isStatement,
  Order,
  parseBlock,
  parseGenesis,
  parseStatement,
  readRecord,
} from "./records.js";
import { namesEveryDocument, withExcerpts } from "./standings.js";
import { EVENTS } from "./tables.js";
import {
  checkStatements,
  describe,
  eventsOfRecord,
  listsDocuments,
  missingStatements,
  readTimeline,
  supportingDocuments,
  withheldRulings,
  withWarnings,
} from "./timeline.js";
import {
  inclusionRoot,
  leafHash,
  parseStateProof,
  sha256,
  Untrue,
  verifyInclusion,
  verifyMultiproof,
  verifyStateProof,
} from "./trees.js";
import {
  CLOCK_TOLERANCE_S,
  checkTime,
  checkTree,
  parseAnyPolicy,
  periodOfSigners,
  STATEMENT_AHEAD_S,
  weighInPeriod,
} from "./trust.js";

const MAX_BYTES = {
  "tlog-proof": 353_621,
  "transparent-statement": MAX_TRANSPARENT_BYTES,
  receipt: MAX_RECEIPT_BYTES,
  "status-proof": 539_824,
  pass: 16_384,
  crossing: 4 * 1024 * 1024,
};
const MAX_NOTE_BYTES = 256 * 1024;
const MAX_REPLAYED_RECORD_BYTES = 256 * 1024;
const SIGNATURE = said("not.signature");
const SIGNATURES = said("not.signatures");
const NOT_IN_THE_RECORD = said("not.record");
const WITHOUT_RECORD = said("not.last");
const LATER = said("not.later");
const OF_RECEIPTS = [SIGNATURE, LATER, said("not.when"), said("not.where")];
const eventOf = (kind) => new Said(`event.${kind}`, {}, EVENTS[kind] ?? kind);
const kindSaid = (kind) => new Said(`event.${kind}`, {}, kind);
const encoder = new TextEncoder();

export class Checks {
  made = [];
  holds = (name, detail) => this.add(name, "holds", detail);
  fails = (name, detail) =>
    this.add(name, "fails", detail instanceof Error ? ("why" in detail && detail.why) || detail.message : detail);
  notReached = (name, needs) => this.add(name, "not reached", `needs ${needs}`);
  failed = () => this.made.filter(({ verdict }) => verdict !== "holds").map(({ name }) => name);
  add(name, verdict, detail) {
    this.made.push({ number: this.made.length + 1, name, verdict, detail });
  }
  // Run one check and return its result, or null if it fails. An unexpected error is a bug and is
  // rethrown.
  async make(name, work) {
    try {
      const [value, detail] = await work();
      this.holds(name, detail);
      return value;
    } catch (error) {
      if (!(error instanceof Malformed || error instanceof Untrue)) throw error;
      this.fails(name, error);
      return null;
    }
  }
}

export const time = (seconds) => {
  const at = new Date(Number(seconds) * 1000);
  return Number.isNaN(at.getTime()) || Number(seconds) > 253_402_300_799
    ? `${seconds} s`
    : at.toISOString().replace("T", " ").replace(".000Z", "Z");
};

const startsWith = (data, start) => data.length >= start.length && equal(data.subarray(0, start.length), start);
const tagged = (members, tag) => concat(Uint8Array.of(0x80 | members), spellText(tag));
export const hashesOf = (bytes) => {
  if (!(bytes instanceof Uint8Array) || bytes.length % 32) throw new Malformed("expected hashes of 32 bytes each");
  return Array.from({ length: bytes.length / 32 }, (_, at) => bytes.subarray(32 * at, 32 * at + 32));
};

// A pass scanned from a QR code is base45 (RFC 9285) and is decoded; other input is unchanged
// (contracts/proofs/pass_code.py).
const ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";
const CODE_START = ":FR";
const START_IN_RUSSIAN = "ЖАК"; // the same keys on a Russian layout
// Return the text of a scanned code, undoing changes by Caps Lock or an editor; null for other
// input.
function scannedText(data) {
  if (![0x3a, 0x0d, 0x0a, 0x09, 0x20, 0xef, 0xd0].includes(data[0])) return null;
  const lines = new TextDecoder().decode(data).split(/[\r\n]+/);
  const text = lines
    .filter((line) => line.trim())
    .map((line) => line.replace(/^\t+|\t+$/g, ""))
    .join("")
    .toUpperCase();
  return text.startsWith(CODE_START) || text.startsWith(START_IN_RUSSIAN) ? text : null;
}
export const isTypedInRussian = (data) => scannedText(data)?.startsWith(START_IN_RUSSIAN) ?? false;
function passOf(data) {
  const text = scannedText(data);
  if (text === null) return data;
  if (isTypedInRussian(data))
    throw new Malformed("the scanner typed on a Russian keyboard: switch the keyboard to English and scan again");
  const values = Array.from(text, (letter) => ALPHABET.indexOf(letter));
  const raw = [];
  const damaged = () => new Malformed("text of a code is damaged: expected complete base45");
  if (values.length > 4296 || values.length % 3 === 1 || values.includes(-1)) throw damaged();
  for (let at = 0; at < values.length; at += 3) {
    const [low, middle, high] = values.slice(at, at + 3);
    const number = low + 45 * middle + 2025 * (high ?? 0);
    if (number > (high === undefined ? 0xff : 0xffff)) throw damaged();
    if (high !== undefined) raw.push(number >> 8);
    raw.push(number & 255);
  }
  return Uint8Array.from(raw);
}

// Detect a byte order mark, so that a text file saved with one, or as UTF-16, gets a specific
// error.
const encodingOf = (data) => ({ fffe: "utf-16le", feff: "utf-16be" })[hex(data.subarray(0, 2))] ?? "utf-8";
const beginning = (data) => new TextDecoder(encodingOf(data)).decode(data.subarray(0, 4096));

// Detect a file's type from its bytes. Statements with and without receipts are different types.
export function kindOf(file) {
  const data = knownPart(file) ?? file;
  const text = beginning(data);
  if (text.startsWith("%PDF")) return "pdf";
  if (text.startsWith("c2sp.org/tlog-proof@")) return "tlog-proof";
  if (startsWith(data, tagged(7, "comity.status.v1"))) return "status-proof";
  if (
    startsWith(data, tagged(6, "comity.crossing.v1")) ||
    startsWith(data, tagged(7, "comity.crossing.v2")) ||
    [3, 4, 5, 6, 7].some((number) => startsWith(data, tagged(8, `comity.crossing.v${number}`)))
  )
    return "crossing";
  if (startsWith(data, tagged(2, "comity.journey.v1"))) return "journey";
  if (startsWith(data, Uint8Array.of(0xd8, 0x62, 0x84)) || scannedText(data) !== null) return "pass";
  if (startsWith(data, Uint8Array.of(0xd2, 0x84)))
    return { receipts: "transparent-statement", proof: "receipt" }[openHeaderOf(data)] ?? "statement";
  if (
    data[0] >= 0xa3 &&
    data[0] <= 0xa5 &&
    new TextDecoder("latin1").decode(data.subarray(0, 8192)).includes("dtypercomity.evidence.v1")
  )
    return "evidence";
  if (/^(8401|8502)(58..|59....)d284/.test(hex(data.subarray(0, 7)))) return "disclosure";
  if (/^(log|witness|quorum|comity trust) /m.test(text)) return "policy";
  return "unknown";
}

// `context`: { policy: bytes, statement: bytes or null, now: seconds }
export async function verify(data, context) {
  const readable = knownPart(data);
  if (readable) return notVerified(await verify(readable, context));
  const found = kindOf(data);
  // Verify a bare statement too, so that the report explains that its receipts are missing.
  const kind = found === "statement" ? "transparent-statement" : found;
  const checks = new Checks();
  const check = {
    "tlog-proof": tlogProof,
    "transparent-statement": transparent,
    receipt: singleReceipt,
    "status-proof": statusProof,
    pass,
    crossing,
  }[kind];
  const report = { kind, checks: checks.made, notChecked: [], summary: "", told: [], assessment: NOT_AUTHENTIC };
  if (!check)
    checks.fails(
      "kind",
      "nothing that this page can verify: expected a tlog-proof with its statement, a statement with its receipts, a status proof, a pass or a crossing certificate",
    );
  else if (data.length > MAX_BYTES[kind])
    checks.fails("size", `too large: expected at most ${MAX_BYTES[kind]} bytes, got ${data.length}`);
  else await check(checks, data, context, report);
  if ("isLater" in report) return notVerified(report);
  report.holds = checks.made.length > 0 && checks.made.every(({ verdict }) => verdict === "holds");
  if (!report.holds) report.summary = "";
  return report;
}

async function policyOf(checks, context) {
  return checks.make("policy", async () => {
    const policy = await parseAnyPolicy(context.policy);
    return [
      policy,
      said("policy", { logs: policy.logs.length, witnesses: policy.witnesses.length, quorum: policy.quorum }),
    ];
  });
}

const signers = (times) =>
  times.size
    ? [...times].map(([name, at]) => (at ? said("signer", { name, time: time(at) }) : said("signer.undated", { name })))
    : said("nobody");

// Check a checkpoint's signatures under its key period. Retired keys cannot have signed anything
// dated after their retirement.
async function weighDated(policy, note, report, dates) {
  /** @type {Awaited<ReturnType<typeof weighInPeriod>> & { end?: object }} */
  const weighed = await weighInPeriod(policy, note);
  if (weighed.log && weighed.met) checkRetired(weighed.end, weighed.checkpoint, report, dates);
  else adviseUpdate(policy, report);
  return weighed;
}

function checkRetired(end, tree, report, dates) {
  if (!end) return;
  checkTree(end, tree);
  for (const [seconds, tolerance] of dates) checkTime(end, seconds, tolerance);
  // A pass names a tree but is not in it, so retired keys can sign any facts together with a real tree.
  if (report.kind === "pass") report.notChecked = [...report.notChecked, said("not.backdated_pass")];
  else if (BigInt(tree.size) !== end.size || !equal(tree.root, end.root))
    report.notChecked = [...report.notChecked, said("not.backdated")];
}

function adviseUpdate(policy, report) {
  if (policy.trust) report.notChecked = [...report.notChecked, said("not.updated")];
}

// Find the key period of the validators that signed a receipt or a pass, from their COSE key ids.
async function periodOfKids(policy, kids, report) {
  const hasSigned = async ({ key }) => {
    const own = await kidOf(key.publicKey);
    return kids.some((kid) => equal(kid, own));
  };
  const period = await periodOfSigners(policy, hasSigned);
  const names = [];
  for (const witness of period.witnesses) if (await hasSigned(witness)) names.push(witness.name);
  if (!witnessed(period, names).has(period.quorum)) adviseUpdate(policy, report);
  return period;
}

// Run the `log` and `quorum` checks. Return the checkpoint with the times of its cosigners, or
// null if its signatures could not be checked. `dates`: pairs of a time in the file, in seconds,
// and how far it may be ahead of ledger time.
async function logAndQuorum(checks, policy, note, report, needs, dates = []) {
  if (policy === null || note === null) {
    checks.notReached("log", needs);
    checks.notReached("quorum", "a checkpoint with valid signatures");
    return null;
  }
  let weighed = /** @type {Awaited<ReturnType<typeof weighDated>> | null} */ (null);
  const checkpoint = await checks.make("log", async () => {
    weighed = await weighDated(policy, note, report, dates);
    const { checkpoint: found } = weighed;
    if (!weighed.log) throw new Untrue(`no log of the policy signed a checkpoint of ${found.origin}`);
    return [found, said("size", { origin: found.origin, size: found.size })];
  });
  if (weighed === null) checks.notReached("quorum", "a checkpoint with valid signatures");
  else if (weighed.met)
    checks.holds("quorum", said("cosigned", { quorum: weighed.quorum, names: signers(weighed.times) }));
  else
    checks.fails(
      "quorum",
      said("cosigned.missing", { quorum: weighed.quorum, names: signers(weighed.times), missing: weighed.missing }),
    );
  if (weighed?.needsOtherAlgorithms) report.needsOtherAlgorithms = true;
  if (weighed?.unchecked.length) report.notChecked.push(said("not.post_quantum", { names: weighed.unchecked }));
  return weighed === null ? checkpoint : { ...weighed.checkpoint, times: weighed.times };
}

// Return whether a report fails only for signatures that this page cannot check, so that the file may be genuine.
export function isInconclusive({ needsOtherAlgorithms, checks }) {
  const failures = checks.filter(({ verdict }) => verdict === "fails");
  return Boolean(needsOtherAlgorithms) && failures.every(({ name }) => ["log", "quorum"].includes(name));
}

// --- C2SP tlog-proof

function parseTlogProof(data) {
  checkUnaltered(data);
  const text = new TextDecoder("utf-8", { fatal: true }).decode(data);
  const blank = text.indexOf("\n\n");
  if (blank < 0) throw new Malformed("proof must have an empty line before its checkpoint");
  const [header, ...lines] = text.slice(0, blank).split("\n");
  if (header !== "c2sp.org/tlog-proof@v1") throw new Malformed(`first line is wrong: got ${header.slice(0, 40)}`);
  if (lines[0]?.startsWith("extra ")) {
    const extra = fromBase64(lines.splice(0, 1)[0].slice(6), "extra data");
    if (extra.length < 1 || extra.length > 64 * 1024)
      throw new Malformed(`extra data must be 1 to 65536 bytes: got ${extra.length}`);
  }
  if (!lines[0]?.startsWith("index ")) throw new Malformed("index line is missing");
  const index = decimal(lines[0].slice(6), "index");
  if (lines.length > 64) throw new Malformed("too many hashes: expected at most 63");
  const hashes = lines.slice(1).map((line) => fromBase64(line, "proof hash"));
  if (hashes.some((hash) => hash.length !== 32)) throw new Malformed("hash has wrong length: expected 32 bytes");
  const note = encoder.encode(text.slice(blank + 2));
  parseCheckpoint(parseNote(note).text);
  return { index, hashes, note };
}

async function tlogProof(checks, data, context, report) {
  report.notChecked = [SIGNATURE, LATER];
  const policy = await policyOf(checks, context);
  const proof = await checks.make("proof", async () => {
    let parsed;
    try {
      parsed = parseTlogProof(data);
    } catch (error) {
      throw error instanceof TypeError ? new Malformed("proof is not text") : error;
    }
    return [parsed, said("proof", { index: parsed.index, size: parseCheckpoint(parseNote(parsed.note).text).size })];
  });
  const statement = await checks.make("statement", async () => {
    if (context.statement === null)
      throw new Malformed("a proof needs its statement, which is a separate file: drop it too");
    const parsed = await parseStatement(withoutOpenHeader(context.statement));
    return [parsed, headerOf(parsed)];
  });
  const checkpoint = await logAndQuorum(
    checks,
    policy,
    proof?.note ?? null,
    report,
    "a policy and a proof",
    statement === null ? [] : [[statement.signedAt, STATEMENT_AHEAD_S]],
  );
  if (proof === null || checkpoint === null || context.statement === null)
    return checks.notReached("inclusion", "a proof and a statement");
  await checks.make("inclusion", async () => {
    const leaf = await leafHash(withoutOpenHeader(context.statement));
    await verifyInclusion(proof.index, checkpoint.size, leaf, proof.hashes, checkpoint.root);
    return [null, said("entry", { index: proof.index, id: hex(leaf) })];
  });
  if (statement !== null)
    report.summary = said("says.event", { event: eventOf(statement.kind), subject: statement.subject });
  if (!checks.failed().length) showProven(report, statement, checkpoint.times);
  return null;
}

const headerOf = ({ kind, subject, issuer, signedAt }) =>
  said("statement", { kind: kindSaid(kind), subject, issuer, time: time(signedAt) });

function showProven(report, statement, signedAt) {
  report.assessment = assessStatement(statement, signedAt);
  report.signed = { header: headerOf(statement), lines: payloadLines(statement.payload) };
}

// --- COSE receipts: attached to a statement, or standalone

const told = ({ kind, subject, issuer, signedAt }) =>
  said("statement.short", { kind: kindSaid(kind), subject, issuer, time: time(signedAt) });

async function transparent(checks, data, context, report) {
  report.notChecked = OF_RECEIPTS;
  const policy = await policyOf(checks, context);
  /** @type {ReturnType<typeof receiptsIn> | null} */
  let receipts = null;
  const statement = await checks.make("statement", async () => {
    if (kindOf(data) === "statement")
      throw new Malformed("a statement by itself proves nothing: fetch its receipts or its proof");
    const parsed = await parseStatement(withoutOpenHeader(data));
    receipts = receiptsIn(data);
    return [parsed, told(parsed)];
  });
  await enoughReceipts(checks, statement, receipts, policy, report);
}

async function singleReceipt(checks, data, context, report) {
  report.notChecked = OF_RECEIPTS;
  const policy = await policyOf(checks, context);
  const receipt = await checks.make("receipt", async () => {
    const parsed = parseReceipt(data);
    return [parsed, said("receipt", { signer: parsed.signer, origin: parsed.origin })];
  });
  const statement = await checks.make("statement", async () => {
    if (context.statement === null)
      throw new Malformed("a receipt needs its statement, which is a separate file: drop it too");
    const parsed = await parseStatement(withoutOpenHeader(context.statement));
    return [parsed, told(parsed)];
  });
  await enoughReceipts(checks, statement, receipt && [receipt], policy, report);
}

async function enoughReceipts(checks, statement, receipts, policy, report) {
  if (statement === null || receipts === null || policy === null) {
    checks.notReached("receipts", "a policy and a statement with its receipts");
    checks.notReached("quorum", "receipts");
    return;
  }
  const period = await periodOfKids(
    policy,
    receipts.map(({ kid }) => kid),
    report,
  );
  const names = await checks.make("receipts", async () => {
    const signed = await verifyReceipts(receipts, statement.id, period);
    const first = receipts.find((_, at) => signed[at] !== null);
    if (first) {
      const root = await inclusionRoot(first.index, first.size, statement.id, first.hashes);
      checkRetired(period.end, { size: first.size, root }, report, [[statement.signedAt, STATEMENT_AHEAD_S]]);
    }
    const known = signed.filter((name) => name !== null);
    const by = {
      names: known.length ? known : said("receipts.nobody"),
      origin: (receipts.find((_, at) => signed[at] !== null) ?? receipts[0]).origin,
    };
    return [
      known,
      known.length < signed.length
        ? said("receipts.unknown", { ...by, count: signed.length - known.length })
        : said("receipts", by),
    ];
  });
  if (names === null) checks.notReached("quorum", "valid receipts");
  else
    await checks.make("quorum", async () => [
      null,
      said("signed", { quorum: period.quorum, names: enough(period, names) }),
    ]);
  report.summary = said("says.event", { event: eventOf(statement.kind), subject: statement.subject });
  if (!checks.failed().length) showProven(report, statement, new Map(names.map((name) => [name, 0])));
}

// Describe the signers. Throw Untrue unless each side has as many as the policy requires.
function enough(policy, names) {
  const found = witnessed(policy, names);
  if (names.length && (policy.quorum === "none" || found.has(policy.quorum))) return names;
  const missing = policy.witnesses.map(({ name }) => name).filter((name) => !found.has(name));
  throw new Untrue(
    `quorum_not_met: quorum ${policy.quorum} is not met: signed ${names.join(", ") || "none"}; missing ${missing.join(", ") || "none"}`,
  );
}

// --- status proof

// Any text is a valid key of the state map, so a proof of absence for a lookalike of a record's key
// proves nothing about the record.
const PRINTABLE = /^[\x20-\x7e]+$/;
const NAMED = /^(declaration\/[0-9A-Z/-]{1,35}|registry\/[a-z0-9][a-z0-9./_-]{0,63})$/;
const DOCUMENT = /^document\/[a-z][a-z0-9_]{0,31}\/[A-Z]{2}\/[A-Z0-9_-]{1,80}$/;
const canBe = (key) => NAMED.test(key) || DOCUMENT.test(key) || (key.startsWith("escort/") && isMrn(key.slice(7)));

// Check an MRN's format and check digit. As for containers (ISO 6346), letter values start at 10
// and skip multiples of 11.
const isMrn = (text) => /^[0-9]{2}[A-Z]{2}[A-Z0-9]{13}[0-9]$/.test(text) && Number(text[17]) === checkDigit(text);

export function checkDigit(text) {
  const worth = (letter) =>
    letter <= "9" ? Number(letter) : letter.charCodeAt(0) - 55 + Math.ceil((letter.charCodeAt(0) - 65) / 10);
  const sum = Array.from(text.slice(0, 17), (letter, at) => worth(letter) * 2 ** at).reduce(
    (one, other) => one + other,
  );
  return (sum % 11) % 10;
}

async function statusProof(checks, data, context, report) {
  report.notChecked = [said("not.newer"), said("not.off_ledger")];
  const policy = await policyOf(checks, context);
  const proof = await checks.make("format", async () => {
    const parts = decode(data, MAX_BYTES["status-proof"]);
    if (!Array.isArray(parts) || parts.length !== 7) throw new Malformed("status proof must be an array of seven");
    const [, key, value, stateProof, block, path, note] = parts;
    if (
      typeof key !== "string" ||
      !(value === null || value instanceof Uint8Array) ||
      ![stateProof, block, note].every((part) => part instanceof Uint8Array)
    )
      throw new Malformed("a part of the status proof is of another type");
    if (!PRINTABLE.test(key) || (value === null && !canBe(key)))
      throw new Malformed("key of no record that there can be");
    const parsed = {
      key,
      value,
      stateProof: parseStateProof(decode(stateProof, 16_384)),
      block: parseBlock(block),
      blockBytes: block,
      hashes: hashesOf(path),
      note,
      stated: parseCheckpoint(parseNote(note).text),
    };
    return [parsed, value === null ? said("no_record", { key }) : said("a_record", { key, bytes: value.length })];
  });
  if (proof === null || policy === null) {
    for (const name of ["checkpoint", "block", "record"]) checks.notReached(name, "a policy and a status proof");
    return;
  }
  const weighed = await checks.make("checkpoint", async () => {
    const found = await weighDated(policy, proof.note, report, [
      [Number(proof.block.time_ms) / 1000, CLOCK_TOLERANCE_S],
    ]);
    if (!found.log) throw new Untrue(`no listed log signed the checkpoint of ${found.checkpoint.origin}`);
    if (!found.met)
      throw new Untrue(
        `quorum ${policy.quorum} is not met: signed ${[...found.times.keys()].join(", ") || "none"}; missing ${found.missing.join(", ")}`,
      );
    return [
      found,
      said("checkpoint", {
        origin: found.checkpoint.origin,
        size: found.checkpoint.size,
        quorum: found.quorum,
        names: signers(found.times),
      }),
    ];
  });
  const checkpoint = weighed?.checkpoint ?? proof.stated;
  await checks.make("block", async () => {
    const index = BigInt(proof.block.first + proof.block.count);
    if (index !== checkpoint.size - 1n)
      throw new Untrue(
        `the block record is not the last entry of the checkpoint: expected entry ${checkpoint.size - 1n}, got ${index}: the state may be older than the checkpoint`,
      );
    await verifyInclusion(index, checkpoint.size, await leafHash(proof.blockBytes), proof.hashes, checkpoint.root);
    return [null, said("block", { height: proof.block.height, time: time(Math.floor(proof.block.time_ms / 1000)) })];
  });
  await checks.make("record", async () => {
    await verifyStateProof(proof.block.state_root, proof.key, proof.value, proof.stateProof);
    return [null, said(proof.value === null ? "state.none" : "state.exact", { key: proof.key })];
  });
  if (!checks.failed().length && hasUnknownField(proof.key, proof.value)) {
    report.isLater = true;
    return;
  }
  if (!checks.failed().length) report.assessment = assessStatus(proof, [...weighed.times.keys()]);
  const as_of = time(Math.floor(proof.block.time_ms / 1000));
  if (proof.value === null) report.summary = said("says.nothing", { time: as_of, key: proof.key });
  else if (checks.made.every(({ verdict }) => verdict === "holds")) {
    const { sort, name, state, custody, version, recognition, keys } = readRecord(proof.key, proof.value);
    const about = { time: as_of, sort: sortSaid(sort), name };
    if (keys && !hasKey(keys, proof.block.time_ms)) report.summary = said("says.no_key", about);
    else if (recognition)
      report.summary = said("says.declaration", {
        ...about,
        state: term("declaration.state", state),
        version,
        recognition: term("recognition.state", recognition),
      });
    else if (!state) report.summary = said("says.record", about);
    else
      report.summary = said(custody ? "says.custody" : "says.state", {
        ...about,
        state: term(`${sort}.state`, state),
        ...(custody && { custody }),
      });
  }
}

const sortSaid = (sort) =>
  new Said(sort === "movement" || sort === "declaration" ? sort : `check.sort.${sort}`, {}, sort);

// --- crossing pass

function isBaseline(baseline) {
  const text = (value) => typeof value === "string";
  const int = (value) => typeof value === "number" || typeof value === "bigint";
  const mass = (value) => value === null || int(value);
  const list = (item) => (value) => Array.isArray(value) && value.every(item);
  const row = (items) => (value) =>
    Array.isArray(value) && value.length === items.length && items.every((item, at) => item(value[at]));
  return row([
    ...[text, int, (value) => value instanceof Uint8Array, text, mass, mass, mass, int],
    row(Array(8).fill(int)),
    list(int),
    list(row([int, int, text, int, int])),
    list(row([text, int, int])),
    list(row([text, text, text, text, text, int])),
    list(row([text, text, int])),
  ])(baseline);
}

const PASSING = ["started", "at_border", "offered", "handed_over", "sent_back"];
const PASS_FIELDS = [
  "as_of_s",
  "containers",
  "custody",
  "declarations",
  "entry_post",
  "exit_post",
  "mrn",
  "origin",
  "root",
  "seals",
  "size",
  "state",
  "truck",
  "truck_keys",
  "until_s",
  "vehicle",
];
const PASS_TYPE = /application\/comity\.pass\.v([1-9]\d{0,3})\+cbor/;
const OPTIONAL_PASS_FIELDS = ["dangerous", "trusted", "baseline"];
const LONGEST_PASS_S = 24 * 60 * 60;

function parsePass(data) {
  const parts = decode(data.subarray(2), MAX_BYTES.pass);
  if (!Array.isArray(parts) || parts.length !== 4) throw new Malformed("pass: expected a COSE_Sign array of 4 items");
  const [body, unprotected, payload, signed] = parts;
  const type = body instanceof Uint8Array && PASS_TYPE.exec(new TextDecoder("latin1").decode(body));
  const isHeader = type && equal(body, concat(Uint8Array.of(0xa1, 0x03), spellText(type[0])));
  if (!isHeader || !(unprotected instanceof Map) || unprotected.size) throw new Malformed("pass has another header");
  if (!(payload instanceof Uint8Array) || !Array.isArray(signed) || signed.length < 1 || signed.length > 16)
    throw new Malformed("pass must have a payload and 1 to 16 signatures");
  const facts = decode(payload, MAX_BYTES.pass);
  const some = facts instanceof Map && facts.has("dangerous") ? 1 : 0; // optional field
  if (!(facts instanceof Map) || PASS_FIELDS.some((name) => !facts.has(name)))
    throw new Malformed("facts of a pass have other fields");
  const values = Object.fromEntries(facts);
  for (const name of ["as_of_s", "until_s"])
    if (typeof values[name] !== "number") throw new Malformed(`${name} must be a number`);
  if (values.until_s <= values.as_of_s || values.until_s > values.as_of_s + LONGEST_PASS_S)
    throw new Malformed("pass counts for no time, or for longer than any does");
  for (const name of ["custody", "entry_post", "exit_post", "mrn", "origin", "state", "truck", "vehicle"])
    if (typeof values[name] !== "string" || !values[name]) throw new Malformed(`${name} must be text`);
  for (const name of ["containers", "seals"])
    if (!Array.isArray(values[name]) || values[name].some((each) => typeof each !== "string"))
      throw new Malformed(`${name} must be texts`);
  if (!Array.isArray(values.truck_keys) || values.truck_keys.some((each) => !(each instanceof Uint8Array)))
    throw new Malformed("truck_keys must be thumbprints");
  if (
    !Array.isArray(values.declarations) ||
    values.declarations.some((each) => !Array.isArray(each) || each.length !== 6)
  )
    throw new Malformed("declarations must be arrays of six");
  // Only a lane compares with the baseline.
  if (facts.has("baseline") && !isBaseline(values.baseline)) throw new Malformed("baseline has another layout");
  const { dangerous, trusted = [] } = values;
  const ucrs = values.declarations.map(([ucr]) => ucr);
  if (
    !Array.isArray(trusted) ||
    JSON.stringify(trusted.map(String)) !== JSON.stringify(ucrs.filter((ucr) => trusted.includes(ucr)))
  )
    throw new Malformed("trusted must name declarations of the pass, in their order");
  const named = (each) =>
    Array.isArray(each) &&
    each.length === 3 &&
    each.every((part) => typeof part === "string" && part.length <= 4) &&
    /^[0-9]{4}$/.test(each[0]);
  if (some && (!Array.isArray(dangerous) || !dangerous.length || dangerous.length > 99 || !dangerous.every(named)))
    throw new Malformed("dangerous must name UN numbers, classes and packing groups");
  const signatures = signed.map((each) => {
    const header =
      Array.isArray(each) && each.length === 3 && each[0] instanceof Uint8Array ? decode(each[0], 128) : null;
    const kid = header instanceof Map && header.size === 2 && header.get(1) === -8 ? header.get(4) : null;
    if (
      !(kid instanceof Uint8Array) ||
      kid.length !== 32 ||
      !(each[1] instanceof Map) ||
      each[1].size ||
      !(each[2] instanceof Uint8Array) ||
      each[2].length !== 64
    )
      throw new Malformed("signature of a pass must be of EdDSA and name a kid");
    return { header: each[0], kid, signature: each[2] };
  });
  if (new Set(signatures.map(({ kid }) => hex(kid))).size !== signatures.length)
    throw new Malformed("one key has signed twice");
  const known = PASS_FIELDS.length + OPTIONAL_PASS_FIELDS.filter((name) => facts.has(name)).length;
  return { facts: values, body, payload, signatures, isLater: type[1] !== "1" || facts.size > known };
}

async function pass(checks, data, context, report) {
  report.notChecked = [said("not.since_signed"), said("not.shown_before"), said("not.vehicle"), said("not.key")];
  const policy = await policyOf(checks, context);
  const parsed = await checks.make("format", async () => {
    const found = parsePass(passOf(data));
    return [
      found,
      said("pass", {
        mrn: found.facts.mrn,
        vehicle: found.facts.vehicle,
        exit: found.facts.exit_post,
        entry: found.facts.entry_post,
      }),
    ];
  });
  let signedBy = null;
  if (parsed === null || policy === null) checks.notReached("signatures", "a policy and a pass");
  else {
    const period = await periodOfKids(
      policy,
      parsed.signatures.map(({ kid }) => kid),
      report,
    );
    signedBy = await checks.make("signatures", async () => {
      const found = await passSignatures(parsed, period);
      checkRetired(period.end, parsed.facts, report, [[parsed.facts.as_of_s, CLOCK_TOLERANCE_S]]);
      return found;
    });
  }
  if (parsed === null) {
    for (const name of ["time", "movement", "goods"]) checks.notReached(name, "a pass");
    return;
  }
  const { facts } = parsed;
  if (parsed.isLater) report.isLater = true;
  await checks.make("time", async () => {
    if (context.now > facts.until_s)
      throw new Untrue(said("expired", { seconds: context.now - facts.until_s, until: time(facts.until_s) }));
    if (context.now < facts.as_of_s - 60) throw new Untrue(said("early", { seconds: facts.as_of_s - context.now }));
    return [null, said("time", { from: time(facts.as_of_s), until: time(facts.until_s) })];
  });
  await checks.make("movement", async () => {
    if (!PASSING.includes(facts.state))
      throw new Untrue(
        said("movement.other", { mrn: facts.mrn, state: stateSaid(facts.state), expected: PASSING.map(stateSaid) }),
      );
    if (!facts.truck_keys.length) throw new Untrue(said("truck.key", { truck: facts.truck }));
    return [null, said("movement", { mrn: facts.mrn, state: stateSaid(facts.state), custody: facts.custody })];
  });
  await checks.make("goods", async () => {
    if (!facts.declarations.length) return [null, said("goods.none")];
    if (facts.state === "sent_back")
      return [null, said("goods.back", { names: facts.declarations.map(([ucr]) => ucr) })];
    for (const [ucr, planned, version, status, recognition, recognised] of facts.declarations) {
      if (status !== "released")
        throw new Untrue(said("goods.status", { ucr, status: new Said(`declaration.state.${status}`, {}, status) }));
      if (recognition !== "recognised")
        throw new Untrue(
          said("goods.recognition", {
            ucr,
            recognition: new Said(`recognition.state.${recognition}`, {}, recognition),
          }),
        );
      if (recognised !== version || planned !== version)
        throw new Untrue(said("goods.versions", { ucr, version, recognised, planned }));
    }
    return [
      null,
      said("goods", { names: facts.declarations.map(([ucr, , version]) => said("goods.version", { ucr, version })) }),
    ];
  });
  if (signedBy !== null) report.assessment = assessPass(facts, signedBy, checks.failed());
  if (facts.baseline) report.notChecked.push(said("not.mass"));
  if (facts.dangerous?.length === 99) report.notChecked.push(said("not.more_dangers", { count: 99 }));
  const some = (names) => (names.length ? names : said("none"));
  const goods = (facts.dangerous ?? []).map(
    ([number, ...more]) => `UN ${number}${more.some(Boolean) ? ` (${more.filter(Boolean).join(", ")})` : ""}`,
  );
  const seen = { vehicle: facts.vehicle, containers: some(facts.containers), seals: some(facts.seals) };
  report.summary = goods.length ? said("says.dangerous", { goods, ...seen }) : said("says.compare", seen);
  if (facts.declarations.length && facts.trusted?.length === facts.declarations.length)
    report.summary = said("says.trusted", { says: report.summary });
}

// For a pass, the command line prints the ledger's raw state names.
const stateSaid = (state) => new Said(`movement.state.${state}`, {}, state);

async function passSignatures({ facts, body, payload, signatures }, policy) {
  if (!policy.logs.some(({ key }) => key.name === facts.origin))
    throw new Untrue(`made for another log: got ${facts.origin}`);
  const names = [];
  for (const { header, kid, signature } of signatures) {
    for (const { name, key } of policy.witnesses) {
      if (key.algorithm !== 4 || !equal(await kidOf(key.publicKey), kid)) continue;
      const message = concat(
        Uint8Array.of(0x85),
        spellText("Signature"),
        spellBytes(body),
        spellBytes(header),
        Uint8Array.of(0x40),
        spellBytes(payload),
      );
      await verifyEd25519(key.publicKey, message, signature, name);
      names.push(name);
    }
  }
  return [
    names,
    said("signed.from", {
      quorum: policy.quorum,
      names: enough(policy, names),
      size: facts.size,
      origin: facts.origin,
    }),
  ];
}

// --- crossing certificate

async function crossing(checks, data, context, report) {
  report.notChecked = [SIGNATURES, said("not.after"), said("not.attached")];
  const policy = await policyOf(checks, context);
  const certificate = await checks.make("certificate", async () => {
    const found = await parseCrossing(data);
    return [found, said("certificate", { mrn: found.mrn, count: found.statements.length })];
  });
  const dates = (certificate?.entries ?? [])
    .filter(({ block }) => block)
    .map(({ block }) => [Number(block.time_ms) / 1000, CLOCK_TOLERANCE_S]);
  const checkpoint = await logAndQuorum(
    checks,
    policy,
    certificate?.note ?? null,
    report,
    "a policy and a certificate",
    dates,
  );
  if (certificate === null || checkpoint === null) {
    for (const name of ["inclusion", "genesis", "blocks", "story"])
      checks.notReached(name, "a certificate and a checkpoint");
    return;
  }
  await checks.make("inclusion", async () => {
    const leaves = await Promise.all(
      certificate.entries.map(async ({ index, raw }) => [BigInt(index), await leafHash(raw)]),
    );
    await verifyMultiproof(leaves, checkpoint.size, certificate.hashes, checkpoint.root);
    return [null, said("entries", { count: leaves.length, size: checkpoint.size })];
  });
  const isProven = checks.made.every(({ verdict }) => verdict === "holds");
  if (!isProven && certificate.genesis.origin === checkpoint.origin)
    checks.notReached("genesis", "entries that are proven under a final checkpoint");
  else
    await checks.make("genesis", async () => {
      const { genesis } = certificate;
      if (genesis.origin !== checkpoint.origin)
        throw new Untrue(`it belongs to another log: expected ${checkpoint.origin}, got ${genesis.origin}`);
      if (policy?.trust && policy.trust.registers[0].network !== hex(await sha256(certificate.entries[0].raw)))
        throw new Untrue("it is of another network: the trust file has another genesis record");
      const named = policy?.logs.some(({ key }) =>
        genesis.authorities.some(({ logKey }) => equal(logKey, key.publicKey)),
      );
      const names = genesis.authorities.map(({ name, country }) => `${name} (${country})`);
      // Log keys can be replaced, but the genesis record cannot. The previous check ties it to the
      // cosigned root.
      return [null, said(named ? "genesis" : "genesis.replaced", { names })];
    });
  const times = await checks.make("blocks", async () => blockTimes(certificate, checkpoint));
  /** @type {any} */
  let told = null;
  let missing = [];
  if (certificate.states !== null) missing = await storyOfRecord(checks, certificate, checkpoint, times, report);
  else {
    if (times === null) checks.notReached("story", "a certificate with valid block records");
    else told = await checks.make("story", async () => storyOf(certificate, times, report));
    if (certificate.record !== null) await movementRecord(checks, certificate, checkpoint, told, report);
    else report.notChecked.push(WITHOUT_RECORD, said("not.version"));
    report.notChecked.push(NOT_IN_THE_RECORD);
  }
  if (report.isLater) return;
  if (certificate.abridgement !== null) sayAbridged(certificate.abridgement, told?.until ?? null, missing, report);
  sayCited(checks, certificate, report);
  if (checks.failed().length) return;
  report.assessment = assessCertificate(certificate, [...checkpoint.times.keys()], told);
  report.certificate = certificate;
  report.form = formOf(certificate, report.assessment);
}

function sayCited(checks, certificate, report) {
  if (checks.made.some(({ verdict }) => verdict !== "holds")) return;
  const lines = citedLegs(certificate).map(({ subject, ledger, sha256: hash, mrn, ucr }) => {
    const values = { subject, number: numberOf({ mrn, ucr }), ledger: ledger || "?", sha256: hash || "?" };
    return new Said("journey.not.cited", values);
  });
  report.notChecked.push(...new Map(lines.map((each) => [String(each), each])).values());
}

const countOmitted = (rows) => rows.reduce((sum, [, , count]) => sum + count, 0);

function sayAbridged({ omitted }, until, missing, report) {
  const ids = [...missing.slice(0, 3).map((id) => id.slice(0, 16)), ...(missing.length > 3 ? ["…"] : [])].join(", ");
  if (missing.length) report.notChecked.unshift(said("not.missing", { count: missing.length, ids }));
  const kinds = omitted.map(([subject, kind, count]) => said("omitted", { count, kind: kindSaid(kind), subject }));
  if (until !== null) report.notChecked.unshift(said("not.replayed", { index: until }));
  report.notChecked.unshift(said("not.omitted", { kinds: kinds.length ? kinds : said("none") }));
  // Nobody signed the maker's count, so it stands only if the record does not show more to be missing.
  const count = Math.max(countOmitted(omitted), missing.length);
  report.summary = said("says.abridged", { count, says: report.summary });
}

function parseAbridgement(value, statements) {
  const [omitted, listed, partial] = Array.isArray(value) && value.length === 3 ? value : [];
  if (!Array.isArray(omitted) || omitted.length > 1024 || !Array.isArray(listed) || typeof partial !== "boolean")
    throw new Malformed("expected [omitted, listed, partial]");
  const isRow = (row) =>
    Array.isArray(row) &&
    row.length === 3 &&
    row.slice(0, 2).every((name) => typeof name === "string" && name.length <= 64) &&
    /^(escort|declaration)\.[a-z_]+$/.test(row[1]) &&
    Number.isSafeInteger(row[2]) &&
    row[2] > 0;
  const follows = ([subject, kind], at) =>
    at === 0 || omitted[at - 1][0] < subject || (omitted[at - 1][0] === subject && omitted[at - 1][1] < kind);
  if (!omitted.every(isRow) || !omitted.every(follows))
    throw new Malformed("expected omitted statements as [subject, kind, count], sorted by subject and kind");
  const indexes = new Set(statements.map(({ index }) => index));
  if (!listed.every((index, at) => indexes.has(index) && (at === 0 || listed[at - 1] < index)))
    throw new Malformed("expected the listed statements as ascending indexes of statements in the file");
  return { omitted, listed: new Set(listed), partial };
}

export async function parseCrossing(data) {
  const parts = decode(data, MAX_BYTES.crossing);
  const lengths = {
    "comity.crossing.v2": 7,
    "comity.crossing.v3": 8,
    "comity.crossing.v4": 8,
    "comity.crossing.v5": 8,
    "comity.crossing.v6": 8,
    "comity.crossing.v7": 8,
  };
  if (!Array.isArray(parts) || parts.length !== (lengths[parts[0]] ?? 6))
    throw new Malformed("certificate has another number of parts than its format");
  const [, mrn, note, hashes, pairs, record] = parts;
  if (typeof mrn !== "string" || !isMrn(mrn) || !(note instanceof Uint8Array))
    throw new Malformed("certificate has no movement or no checkpoint");
  if (note.length > MAX_NOTE_BYTES) throw new Malformed(`expected the checkpoint as at most ${MAX_NOTE_BYTES} bytes`);
  if (!Array.isArray(pairs) || !pairs.length || pairs.length > 2048) throw new Malformed("expected 1 to 2048 entries");
  let before = -1;
  const entries = [];
  for (const pair of pairs) {
    const [index, raw] = Array.isArray(pair) && pair.length === 2 ? pair : [];
    if (typeof index !== "number" || index <= before || !(raw instanceof Uint8Array))
      throw new Malformed("expected entries by ascending index");
    before = index;
    const entry = { index, raw };
    if (index === 0) entry.genesis = parseGenesis(raw);
    else if (isStatement(raw)) entry.statement = await parseStatement(raw);
    else entry.block = parseBlock(raw);
    entries.push(entry);
  }
  if (!entries[0].genesis) throw new Malformed("expected the genesis record first");
  const good =
    record === null ||
    (Array.isArray(record) && record.length === 2 && record.every((part) => part instanceof Uint8Array));
  if (!good) throw new Malformed("expected null or [record, proof]");
  const statements = entries.filter(({ statement }) => statement);
  const states = parts.length === 8 ? parseStates(parts[7]) : null;
  if (states === null && record !== null && record[0].length > MAX_REPLAYED_RECORD_BYTES)
    throw new Malformed(`expected a record of at most ${MAX_REPLAYED_RECORD_BYTES} bytes`);
  const abridgement =
    parts.length === 6 || (states !== null && parts[6] === null) ? null : parseAbridgement(parts[6], statements);
  if (states !== null && (record === null || abridgement?.partial || abridgement?.listed.size))
    throw new Malformed(`${parts[0]} must have the movement's record, and no replay`);
  return {
    mrn,
    note,
    hashes: hashesOf(hashes),
    entries,
    record,
    genesis: entries[0].genesis,
    statements,
    abridgement,
    states,
  };
}

function parseStates(rows) {
  const isRow = (row) =>
    Array.isArray(row) &&
    row.length === 3 &&
    typeof row[0] === "string" &&
    PRINTABLE.test(row[0]) &&
    (row[1] === null || row[1] instanceof Uint8Array) &&
    row[2] instanceof Uint8Array;
  if (
    !Array.isArray(rows) ||
    rows.length > 256 ||
    !rows.every((row, at) => isRow(row) && (at === 0 || rows[at - 1][0] < row[0]))
  )
    throw new Malformed("expected states as [key, value, proof], sorted by key");
  return rows;
}

// Run the `story` and `record` checks on a certificate whose history is in the movement's record.
// Return the ids of the statements that the record names, and that the certificate lacks.
async function storyOfRecord(checks, certificate, checkpoint, times, report) {
  if (checks.made.some(({ verdict }) => verdict !== "holds")) {
    checks.notReached("story", "the movement's record");
    checks.notReached("record", "all earlier checks to pass");
    return [];
  }
  const last = certificate.entries.at(-1);
  const key = `escort/${certificate.mrn}`;
  let timeline;
  try {
    if (!last.block || BigInt(last.index) !== checkpoint.size - 1n)
      throw new Untrue("the block record that closes the log is not in the certificate");
    const proven = [[key, ...certificate.record], ...certificate.states];
    for (const [name, value, proof] of proven)
      await verifyStateProof(last.block.state_root, name, value, parseStateProof(decode(proof, 16_384)));
    if (proven.some(([name, value]) => hasUnknownField(name, value))) {
      report.isLater = true;
      return [];
    }
    timeline = readTimeline(certificate.record[0]);
    if (timeline === null) throw new Untrue("the record has no history");
  } catch (error) {
    if (!(error instanceof Malformed || error instanceof Untrue)) throw error;
    checks.notReached("story", "the movement's record");
    checks.fails("record", error);
    return [];
  }
  const { custody, liable, ...record } = readRecord(key, certificate.record[0]);
  const state = term("movement.state", record.state);
  const withheld = withheldRulings(certificate, timeline);
  const states = withExcerpts(certificate.mrn, timeline.declarations, certificate.states);
  // Without a declaration's record, nothing shows whether the holder left out a later decision.
  const untold = timeline.declarations.filter((ucr) => !states.get(`declaration/${ucr}`));
  await checks.make("story", async () => {
    checkStatements(certificate, timeline);
    const at = (time_ms) => time(Math.floor(Number(time_ms) / 1000));
    const shown = certificate.statements.filter(({ statement }) => !untold.includes(statement.subject));
    const signed = shown.map(({ index, statement }) => ({
      recorded_ms: times.get(index),
      what: describe(timeline, hex(statement.id), eventOf(statement.kind), at),
      by: statement.issuer,
      index,
    }));
    const recorded = eventsOfRecord(timeline, withheld, at).map((each) => ({ ...each, index: last.index }));
    report.told = [...signed, ...recorded]
      .sort((one, other) => one.recorded_ms - other.recorded_ms)
      .map(({ recorded_ms, ...each }) => ({ ...each, at: at(recorded_ms) }));
    report.account = accountOf(timeline);
    report.balance = balanceOf(timeline);
    return [null, said("story", { state, custody, liable })];
  });
  const hasEveryDocument = listsDocuments(certificate.mrn, states) || namesEveryDocument(certificate.mrn, states);
  report.documents = supportingDocuments(certificate.mrn, states, hasEveryDocument);
  if (!hasEveryDocument) report.notChecked.push(said("not.documents"));
  if (withheld.size) report.notChecked.push(said("not.withheld"));
  report.notChecked.push(said("not.decisions"));
  if (untold.length) report.notChecked.push(said("not.declarations", { names: untold }));
  report.summary = withWarnings(timeline, said("says.movement", { mrn: certificate.mrn, state, custody, liable }));
  checks.holds("record", said("record", { state, index: last.index }));
  return missingStatements(certificate, timeline);
}

function blockTimes(certificate, checkpoint) {
  const times = new Map();
  let waiting = [];
  let before = { height: 0, time_ms: 0, end: 1 };
  let count = 0;
  for (const { index, statement, block } of certificate.entries) {
    if (statement) waiting.push(index);
    if (!block) continue;
    if (block.first + block.count !== index || block.first < before.end)
      throw new Untrue(`entry ${index} is not the record of a block that ends there`);
    if (block.height <= before.height)
      throw new Untrue(`block record ${index}: expected a height above ${before.height}, got ${block.height}`);
    if (block.time_ms < before.time_ms)
      throw new Untrue(`block record ${index}: its time is before that of block ${before.height}`);
    if (!waiting.length && !(certificate.record !== null && BigInt(index) === checkpoint.size - 1n))
      throw new Untrue(`block record ${index} closes none of the statements`);
    if (waiting.some((each) => each < block.first))
      throw new Untrue(`statement ${waiting[0]}: the record of its block is not in the certificate`);
    for (const each of waiting) times.set(each, block.time_ms);
    waiting = [];
    before = { ...block, end: index + 1 };
    count += 1;
  }
  if (waiting.length) throw new Untrue(`statement ${waiting[0]}: the record of its block is not in the certificate`);
  return [times, said("blocks", { count })];
}

// If the earlier checks failed, a payload may have any shape.
function storyOf(certificate, times, report) {
  try {
    return story(certificate, times, report);
  } catch (error) {
    throw error instanceof TypeError ? new Malformed("a payload is of another shape than its contract has it") : error;
  }
}

const sealsIn = (seals) =>
  [...seals]
    .map(([id, state]) => `${id} ${state}`)
    .sort()
    .join(", ");

function story(certificate, times, report) {
  if (certificate.genesis.escortVersion > 3)
    throw new Untrue("this ledger's movements are told by their records: get a newer certificate");
  const ids = new Set(certificate.statements.map(({ statement }) => hex(statement.id)));
  if (ids.size !== certificate.statements.length) throw new Untrue("a statement occurs twice");
  const order = new Order();
  const declarations = new DeclarationReplay();
  const custody = [];
  const declared = [];
  const { listed = new Set(), omitted = [], partial = false } = certificate.abridgement ?? {};
  let plan = /** @type {Map<string, any> | null} */ (null);
  for (const { index, statement } of certificate.statements) {
    const [contract, event] = statement.kind.split(".");
    const authority = authorityOf(certificate.genesis, statement.issuer);
    const isOfMovement = contract === "escort" && event !== "position" && statement.subject === certificate.mrn;
    if (isOfMovement && !listed.has(index)) {
      order.take(index, event, statement.payload, statement.issuer, authority, hex(statement.id));
      if (event === "plan") {
        plan = statement.payload;
        declarations.plan(index, order.onBoard);
        custody.push([authority, statement.payload.get("carrier"), index]);
      }
      if (event === "take_back") declarations.takeBack(order.onBoard);
      if (order.passes) {
        if (plan === null) throw new Untrue(`no statement plans movement ${certificate.mrn}`);
        const other = certificate.genesis.authorities.map(({ name }) => name).filter((name) => name !== custody[0][0]);
        const [carrier, over] = [plan.get("carrier"), event === "accept" ? authority : other.join(" or ")];
        custody.push(
          event === "take_back" ? [custody[0][0], carrier, index] : [over, plan.get("receiver") ?? carrier, index],
        );
      }
    } else if (contract === "declaration") {
      declared.push([index, statement]);
      if (!listed.has(index)) declarations.take(index, statement);
    } else if (!isOfMovement) {
      throw new Untrue(`entry ${index}: ${statement.kind} about ${statement.subject} does not belong`);
    }
    report.told.push({
      at: time(Math.floor(times.get(index) / 1000)),
      what: eventOf(statement.kind),
      by: statement.issuer,
      index,
    });
  }
  if (plan === null) throw new Untrue(`no statement plans movement ${certificate.mrn}`);
  for (const [index, { kind, subject }] of declared) {
    if (!plan.get("declarations").includes(subject))
      throw new Untrue(`entry ${index}: ${kind} about ${subject} does not belong`);
  }
  const [holder, liable, since] = custody.at(-1);
  const state = term("movement.state", order.state);
  const until = partial ? certificate.statements.findLast(({ index }) => !listed.has(index)).index : null;
  report.summary = said(certificate.record === null && !partial ? "says.unproven" : "says.movement", {
    mrn: certificate.mrn,
    state,
    custody: holder,
    liable,
  });
  if (partial) report.summary = said("says.partial", { index: until, says: report.summary });
  const incidents =
    certificate.statements.filter(
      ({ statement }) => statement.kind === "escort.incident" && statement.subject === certificate.mrn,
    ).length + countOmitted(omitted.filter(([, kind]) => kind === "escort.incident"));
  const idAt = (index) => hex(certificate.statements.find((each) => each.index === index).statement.id);
  const facts = {
    custody: holder,
    "liable party": liable,
    handover: idAt(since),
    plan: idAt(custody[0][2]),
    vehicle: order.vehicle,
    containers: order.containers.join(" "),
    incidents,
    seals: sealsIn(order.seals),
  };
  const detail = said("story", { state, custody: holder, liable });
  return [
    { facts, state: order.state, states: order.statesNow(), until, declarations: plan.get("declarations") },
    partial ? said("story.partial", { index: until, story: detail }) : detail,
  ];
}

async function movementRecord(checks, certificate, checkpoint, told, report) {
  if (checks.made.some(({ verdict }) => verdict !== "holds"))
    return checks.notReached("record", "all earlier checks to pass");
  await checks.make("record", async () => {
    const last = certificate.entries.at(-1);
    if (!last.block || BigInt(last.index) !== checkpoint.size - 1n)
      throw new Untrue("the block record that closes the log is not in the certificate");
    const [value, proof] = certificate.record;
    const key = `escort/${certificate.mrn}`;
    await verifyStateProof(last.block.state_root, key, value, parseStateProof(decode(proof, 16_384)));
    const record = readRecord(key, value);
    const found = {
      custody: record.custody,
      "liable party": record.liable,
      handover: hex(record.handover),
      plan: hex(record.planned),
      vehicle: record.vehicle,
      containers: record.containers.join(" "),
      incidents: Number(record.incidents),
      seals: sealsIn(record.seals),
    };
    // A history that stops early can be compared with the record only on these fields.
    const compared = Object.entries(found).filter(
      ([name]) => told.until === null || name === "plan" || name === "incidents",
    );
    for (const [name, got] of compared)
      if (got !== told.facts[name])
        throw new Untrue(`${name}: the record says ${got}, the statements ${told.facts[name]}`);
    // A deadline can pass without a statement; every other state change needs one.
    if (told.until === null && !told.states.includes(record.state))
      throw new Untrue(`state: the record says ${record.state}, the statements ${told.states[0]}`);
    const state = term("movement.state", record.state);
    report.summary = said("says.movement", {
      mrn: certificate.mrn,
      state,
      custody: record.custody,
      liable: record.liable,
    });
    return [null, said("record", { state, index: last.index })];
  });
  return null;
}
