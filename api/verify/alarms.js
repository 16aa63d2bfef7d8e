// How an alarm, and the lifting of its hold, appear on a record. It follows contracts/escort/alarms.py.

import { ALARM_PREFIX, LIFTING_SHA256 } from "./tables.js";

const REGISTRY = "registry/";

export const alarmSource = (kind, seen) =>
  kind === "reported" && typeof seen === "string" && seen.startsWith(ALARM_PREFIX)
    ? seen.slice(ALARM_PREFIX.length)
    : "";

export const alarmState = (verdict) => ({ confirmed: "confirmed", misread: "dismissed" })[verdict] ?? "open";

// `sha256` is the note's hash in hexadecimal.
export function lifterIn({ kind, record, ledger }, sha256) {
  const isLifting = kind === "reference" && sha256 === LIFTING_SHA256 && !ledger && record?.startsWith(REGISTRY);
  return isLifting ? record.slice(REGISTRY.length) : "";
}
