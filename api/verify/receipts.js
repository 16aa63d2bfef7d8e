// COSE receipts (RFC 9942) and statements with attached receipts (RFC 9943): docs/reference/proof-formats.md,
// "Receipt".
//
// A receipt is a validator's signature over the log's root hash, with an inclusion path from the
// statement to that root. The index and the tree size are not signed.

import { concat, decode, equal, hex, Malformed, spellBytes, spellText } from "./cbor.js";
import { isKeyName, kidOf, verifyEd25519 } from "./notes.js";
import { inclusionRoot, MAX_TREE_SIZE, Untrue } from "./trees.js";

export const MAX_RECEIPT_BYTES = 4096;
export const MAX_TRANSPARENT_BYTES = 98_368;
const MAX_RECEIPTS = 16;
const [EDDSA, RFC9162_SHA256] = [-8, 1];
const [ALG, KID, CLAIMS, TYPE, RECEIPTS, TREE, PROOFS] = [1, 4, 15, 16, 394, 395, 396];

const isBytes = (value, length = value?.length) => value instanceof Uint8Array && value.length === length;
const hasOnly = (map, ...labels) =>
  map instanceof Map && map.size === labels.length && labels.every((label) => map.has(label));

function sign1(data, what, maxBytes) {
  if (data.length > maxBytes)
    throw new Malformed(`${what} is too large: expected at most ${maxBytes} bytes, got ${data.length}`);
  if (data[0] !== 0xd2) throw new Malformed(`${what} must start with tag 18 (cose_sign1)`);
  const parts = decode(data.subarray(1), maxBytes);
  if (!Array.isArray(parts) || parts.length !== 4 || !isBytes(parts[0]))
    throw new Malformed(`${what}: expected an array of 4 items that begins with a byte string`);
  return parts;
}

// Classify the unprotected header by its first bytes: "receipts", "proof" or "".
export function openHeaderOf(data) {
  if (data[0] !== 0xd2 || data[1] !== 0x84 || (data[2] !== 0x58 && data[2] !== 0x59)) return "";
  const end = data[2] === 0x58 ? 4 + data[3] : 5 + ((data[3] << 8) | data[4]);
  return { a119018a: "receipts", a119018c: "proof" }[hex(data.subarray(end, end + 4))] ?? "";
}

// Return a statement as the log stores it, with its unprotected header emptied.
export function withoutOpenHeader(data) {
  let parts;
  try {
    parts = sign1(data, "statement", MAX_TRANSPARENT_BYTES);
  } catch (error) {
    if (error instanceof Malformed) return data;
    throw error;
  }
  const [header, open, payload, signature] = parts;
  if (!(open instanceof Map) || !open.size || !isBytes(payload) || !isBytes(signature)) return data;
  return concat(
    Uint8Array.of(0xd2, 0x84),
    spellBytes(header),
    Uint8Array.of(0xa0),
    spellBytes(payload),
    spellBytes(signature),
  );
}

export function parseReceipt(data) {
  const [signed, open, payload, signature] = sign1(data, "receipt", MAX_RECEIPT_BYTES);
  const header = decode(signed, 1024);
  if (!hasOnly(header, ALG, KID, CLAIMS, TYPE, TREE)) throw new Malformed("header of a receipt has other labels");
  if (
    header.get(ALG) !== EDDSA ||
    header.get(TYPE) !== "application/scitt-receipt+cose" ||
    header.get(TREE) !== RFC9162_SHA256
  )
    throw new Malformed("receipt is of another algorithm, type or tree");
  const [kid, claims] = [header.get(KID), header.get(CLAIMS)];
  if (!isBytes(kid, 32)) throw new Malformed("kid of a receipt must be 32 bytes");
  if (!hasOnly(claims, 1, 2) || ![...claims.values()].every((name) => typeof name === "string" && isKeyName(name)))
    throw new Malformed("claims of a receipt must be exactly iss and sub, which are key names");
  if (payload !== null) throw new Malformed("payload of a receipt must be detached: the verifier computes the root");
  if (!isBytes(signature, 64)) throw new Malformed("signature of a receipt must be 64 bytes");
  return { signed, kid, signer: claims.get(1), origin: claims.get(2), signature, ...pathIn(open) };
}

function pathIn(open) {
  const proofs = hasOnly(open, PROOFS) ? open.get(PROOFS) : null;
  const paths = hasOnly(proofs, -1) ? proofs.get(-1) : null;
  if (!Array.isArray(paths) || paths.length !== 1 || !isBytes(paths[0]))
    throw new Malformed("receipt must have one inclusion proof, and nothing else, in its unprotected header");
  const items = decode(paths[0], MAX_RECEIPT_BYTES);
  const isNumber = (value) => typeof value === "number" || typeof value === "bigint";
  if (!Array.isArray(items) || items.length !== 3 || !isNumber(items[0]) || !isNumber(items[1]))
    throw new Malformed("inclusion proof must be an array of size, index and hashes");
  const [size, index, hashes] = [BigInt(items[0]), BigInt(items[1]), items[2]];
  if (index < 0n || index >= size || size > MAX_TREE_SIZE)
    throw new Malformed("index of the inclusion proof must be within its tree");
  if (!Array.isArray(hashes) || hashes.length < 1 || hashes.length > 63 || !hashes.every((hash) => isBytes(hash, 32)))
    throw new Malformed("inclusion proof must have 1 to 63 hashes of 32 bytes");
  return { size, index, hashes };
}

// Return the receipts attached to a statement.
export function receiptsIn(data) {
  const [, open] = sign1(data, "transparent statement", MAX_TRANSPARENT_BYTES);
  const found = hasOnly(open, RECEIPTS) ? open.get(RECEIPTS) : null;
  if (!Array.isArray(found) || found.length < 1 || found.length > MAX_RECEIPTS || !found.every((each) => isBytes(each)))
    throw new Malformed(
      `transparent statement must have 1 to ${MAX_RECEIPTS} receipts, and nothing else, in its unprotected header`,
    );
  const receipts = found.map(parseReceipt);
  if (new Set(receipts.map(({ kid }) => hex(kid))).size !== receipts.length)
    throw new Malformed("one key has signed twice");
  return receipts;
}

function checkLog(receipt, policy) {
  if (!policy.logs.some(({ key }) => key.name === receipt.origin))
    throw new Untrue(`unknown_log: made for another log: got ${receipt.origin}`);
}

// Apply verifyReceipt to each receipt. If no key is known and a receipt names another log, report
// that the policy is for a different log.
export async function verifyReceipts(receipts, leaf, policy) {
  const names = [];
  for (const receipt of receipts) names.push(await verifyReceipt(receipt, leaf, policy));
  if (names.every((name) => name === null)) for (const receipt of receipts) checkLog(receipt, policy);
  return names;
}

// Return the name of the policy's witness that signed for the leaf, or null if the key is unknown.
async function verifyReceipt(receipt, leaf, policy) {
  for (const { name, key } of policy.witnesses) {
    if (key.algorithm !== 4 || !equal(await kidOf(key.publicKey), receipt.kid)) continue;
    checkLog(receipt, policy);
    if (key.name !== receipt.signer)
      throw new Untrue(`bad_receipt: receipt names another signer: expected ${key.name}, got ${receipt.signer}`);
    const root = await inclusionRoot(receipt.index, receipt.size, leaf, receipt.hashes);
    const message = concat(
      Uint8Array.of(0x84),
      spellText("Signature1"),
      spellBytes(receipt.signed),
      Uint8Array.of(0x40),
      spellBytes(root),
    );
    await verifyEd25519(key.publicKey, message, receipt.signature, receipt.signer);
    return name;
  }
  return null;
}
