// Shows a statement's payload with the same lines as contracts/proofs/statement_facts.py.

import { hex } from "./cbor.js";

// Return one line of JSON for each field, so that a signer's text stays within its quotes and on its line.
export const payloadLines = (payload) => [...payload].map(member);

const member = ([name, value]) => `${quoted(String(name))}: ${json(value)}`;
const escapeUnit = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;

function json(value) {
  if (value instanceof Uint8Array) return `{"hex": "${hex(value)}"}`;
  if (value instanceof Map) return `{${[...value].map(member).join(", ")}}`;
  if (Array.isArray(value)) return `[${value.map(json).join(", ")}]`;
  return typeof value === "string" ? quoted(value) : String(value);
}

function quoted(text) {
  return JSON.stringify(text)
    .replace(/[\p{Cc}\p{Cf}\p{Cs}\u115f\u1160\u2800\u3164\uffa0]|(?! )\p{Z}/gu, (each) =>
      each.split("").map(escapeUnit).join(""),
    )
    .replace(/ {2}/g, " \\u0020");
}
