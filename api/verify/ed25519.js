// Ed25519 verification that accepts exactly what `comity verify` accepts (ledger/algorithms/eddsa.py).
//
// Implementations disagree about points with a small-order component. Here the key and the signature's R must both be
// canonical points of prime order. The cofactored and the cofactorless equation then give the same answer, so it does
// not matter whether the browser or the library evaluates it.

import { hex } from "./cbor.js";
import { ed25519 } from "./vendor/noble-curves.js";

const POINT_BYTES = 32;
const SIGNATURE_BYTES = 64;

function hasPrimeOrder(encoded) {
  let point;
  try {
    point = ed25519.Point.fromBytes(encoded, false);
  } catch {
    return false;
  }
  return !point.is0() && point.isTorsionFree();
}

// Keys repeat, and the check costs as much as a signature.
const validKeys = new Set();

export function isValidKey(publicKey) {
  if (!validKeys.has(hex(publicKey)) && hasPrimeOrder(publicKey)) validKeys.add(hex(publicKey));
  return validKeys.has(hex(publicKey));
}

export async function isValidSignature(publicKey, message, signature) {
  if (signature.length !== SIGNATURE_BYTES) return false;
  if (!isValidKey(publicKey) || !hasPrimeOrder(signature.subarray(0, POINT_BYTES))) return false;
  const key = await crypto.subtle.importKey("raw", publicKey, "Ed25519", false, ["verify"]).catch(() => null);
  if (key === null) return ed25519.verify(signature, message, publicKey, { zip215: false });
  return crypto.subtle.verify("Ed25519", key, signature, message);
}
