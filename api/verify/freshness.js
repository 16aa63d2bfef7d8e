// Asks the gateway that serves this page whether a file's records have changed, and verifies its
// answer (contracts/proofs/freshness). This is the only module that uses the network.
//
// Guarantees: nothing is taken on the gateway's word. The file is sent only after the gateway has
// shown a checkpoint that the reader's policy accepts.

import { assessed } from "./assessment.js";
import { decode, equal, hex, Malformed } from "./cbor.js";
import { hashesOf } from "./checks.js";
import { Said } from "./languages.js";
import { recordsOf } from "./proven_records.js";
import { parseBlock } from "./records.js";
import { leafHash, nodeHash, parseStateProof, sha256, Untrue, verifyInclusion, verifyValueHash } from "./trees.js";
import { parseAnyPolicy, weighInPeriod } from "./trust.js";

const TAG = "comity.freshness.v1";
const MAX_ANSWER_BYTES = 1024 * 1024;
const TIMEOUT_MS = 30_000;
// The remarks of the topic `not_shown` which say that a certificate lacks one of its records.
const LEFT_OUT = ["record", "declaration", "documents", "document"];
// What a report no longer lists as not checked once its records were compared.
const ANSWERED = ["check.not.after", "check.not.newer", "check.not.backdated"];

// The gateway gave no proven answer. This says nothing about the file.
export class NoAnswer extends Error {
  constructor(key, values = {}) {
    const why = new Said(`fresh.${key}`, values);
    super(String(why));
    this.why = why;
  }
}

// Return the report of a verified file with what the gateway at the URL `gateway` proves about it.
// Throws NoAnswer.
export async function askGateway(gateway, file, policyBytes, report) {
  const [policy, held] = [await parseAnyPolicy(policyBytes), await recordsOf(file)];
  const { assessment, notChecked, kind } = report;
  try {
    const head = await accepted(policy, await download(new URL("log/checkpoint", gateway), "no_gateway"));
    if (held === null || head.origin !== held.tree.origin) throw new Untrue(`its ledger is ${head.origin}`);
    const answer = await download(new URL("v1/freshness-proofs?standings=true", gateway), "old_gateway", file);
    const lacksRecords = assessment.remarks.some(
      ({ topic, value }) => topic === "not_shown" && LEFT_OUT.includes(value),
    );
    const { followsStandings, ...proven } = await verifyAnswer(answer, policy, held);
    const is_whole = followsStandings && (kind !== "crossing" || !lacksRecords);
    const comparison = { source: new URL(gateway).host, ...proven, is_whole };
    return {
      ...report,
      assessment: assessed({ ...assessment, comparisons: [comparison] }),
      notChecked: [...notChecked.filter(({ key }) => !ANSWERED.includes(key)), new Said("fresh.not.after")],
    };
  } catch (error) {
    if (error instanceof Malformed || error instanceof Untrue) throw new NoAnswer("unproven", { why: error.message });
    throw error;
  }
}

// `ifMissing` names the message for a server that lacks the address.
async function download(url, ifMissing, body = undefined) {
  /** @type {RequestInit} */
  const options = { method: body ? "POST" : "GET", body, cache: "no-store", credentials: "omit", redirect: "error" };
  const bytes = new Uint8Array(MAX_ANSWER_BYTES);
  let [size, status] = [0, 0];
  try {
    const response = await fetch(url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
    ({ status } = response);
    const reader = response.body?.getReader();
    for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
      size += piece.value.length;
      if (size > MAX_ANSWER_BYTES) await reader?.cancel();
      else bytes.set(piece.value, size - piece.value.length);
    }
  } catch {
    throw new NoAnswer("unreachable");
  }
  if ([403, 404, 405].includes(status)) throw new NoAnswer(ifMissing);
  if (status !== 200) throw new NoAnswer(status === 400 ? "refused" : "unreachable");
  if (size > MAX_ANSWER_BYTES) throw new Malformed(`too large: expected at most ${MAX_ANSWER_BYTES} bytes`);
  return bytes.subarray(0, size);
}

// Return a checkpoint that may speak of the present. Retired keys could sign any smaller tree than their last.
async function accepted(policy, note) {
  const { checkpoint, log, met, end } = /** @type {any} */ (await weighInPeriod(policy, note, true));
  if (!log || !met) throw new Untrue(`the checkpoint of ${checkpoint.origin} lacks the signatures that you require`);
  if (end && checkpoint.size !== end.size) throw new Untrue("the checkpoint is signed with retired keys");
  return checkpoint;
}

// docs/reference/proof-formats.md, "Freshness proof".
async function verifyAnswer(answer, policy, held) {
  const { tree, tripKey, recordKeys } = held;
  const parts = decode(answer, MAX_ANSWER_BYTES);
  const [tag, note, consistency, blockBytes, path, states] = Array.isArray(parts) && parts.length === 6 ? parts : [];
  const isBytes = (each) => each instanceof Uint8Array;
  const isState = (row) =>
    Array.isArray(row) &&
    row.length === 3 &&
    (row[1] === null || (isBytes(row[1]) && row[1].length === 32)) &&
    isBytes(row[2]);
  if (tag !== TAG || ![note, blockBytes].every(isBytes) || !Array.isArray(states) || !states.every(isState))
    throw new Malformed(`expected [${TAG}, checkpoint, consistency proof, block record, path, states]`);
  const [records, followsStandings] = toCompare(held, new Map(states));
  const [head, block, keys] = [await accepted(policy, note), parseBlock(blockBytes), [...records.keys()].sort()];
  await verifyConsistency(tree, head, hashesOf(consistency));
  await verifyInclusion(head.size - 1n, head.size, await leafHash(blockBytes), hashesOf(path), head.root);
  if (states.length !== keys.length || states.some(([key], at) => key !== keys[at]))
    throw new Untrue("the answer is not about exactly the records of the file");
  const changed = [];
  for (const [key, valueHash, proof] of states) {
    await verifyValueHash(block.state_root, key, valueHash, parseStateProof(decode(proof, 16_384)));
    const value = records.get(key);
    if ((valueHash && hex(valueHash)) !== (value && hex(await sha256(value)))) changed.push(key);
  }
  const named = changed.filter((key) => followsStandings || key !== tripKey).map((key) => recordKeys.get(key) ?? key);
  return { as_of_ms: block.time_ms, changed: [...new Set(named)], followsStandings };
}

// Return what the answer must be about, and whether that decides the trip's verdict today.
function toCompare({ records, tripKey, projected }, hashes) {
  if (!tripKey) return [records, true];
  // A gateway of release 0.14.0 knows no rows.
  if (!hashes.has(tripKey)) return [records, false];
  const hasRowsNow = hashes.get(tripKey) !== null;
  return hasRowsNow && projected ? [projected, true] : [new Map([...records, [tripKey, null]]), !hasRowsNow];
}

// RFC 9162 section 2.1.4.2.
export async function verifyConsistency(old, head, proof) {
  const failure = new Untrue("the checkpoint does not continue the file's tree");
  if (old.size < 1n || old.size > head.size) throw failure;
  if (old.size === head.size) {
    if (proof.length || !equal(old.root, head.root)) throw failure;
    return;
  }
  // The proof leaves out a first hash that is the old root itself.
  const [first, ...rest] = old.size & (old.size - 1n) ? proof : [old.root, ...proof];
  if (!first) throw failure;
  let [oldIndex, newIndex, oldRoot, newRoot] = [old.size - 1n, head.size - 1n, first, first];
  const climb = () => {
    oldIndex >>= 1n;
    newIndex >>= 1n;
  };
  while (oldIndex & 1n) climb();
  for (const sibling of rest) {
    if (newIndex === 0n) throw failure;
    if (oldIndex & 1n || oldIndex === newIndex) {
      [oldRoot, newRoot] = [await nodeHash(sibling, oldRoot), await nodeHash(sibling, newRoot)];
      while (oldIndex && !(oldIndex & 1n)) climb();
    } else newRoot = await nodeHash(newRoot, sibling);
    climb();
  }
  if (newIndex !== 0n || !equal(oldRoot, old.root) || !equal(newRoot, head.root)) throw failure;
}
