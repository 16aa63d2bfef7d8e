// Decides whether an answered finding still stands (contracts/verdict/cures.py). Tests compare the two.

import { hex } from "./cbor.js";
import { TOPICS } from "./tables.js";

const AMENDED_FIELDS = { vehicle: "vehicle", trailer: "trailer", seal_unknown: "seals" };

export const lastDeliveryRuling = (rulings) => (rulings.at(-1)?.result === "delivered" ? rulings.at(-1) : null);

export function isResolved(timeline, finding) {
  const { kind, verdict } = finding;
  if (!verdict) return false;
  if (["misread", "vehicle"].includes(verdict) || TOPICS.finding.curable.includes(kind)) return true;
  if (kind === "mass") return isOverturned(timeline, finding) || isVerifiedCorrection(timeline, finding);
  if (kind === "excess") return wasDeclaredInTime(timeline, finding);
  return Object.hasOwn(AMENDED_FIELDS, kind) && wasRecordedSince(timeline, finding);
}

function isOverturned({ rulings, findings }, { recorded_ms }) {
  const ruling = lastDeliveryRuling(rulings);
  const loaded_g = findings.find(({ kind }) => kind === "mass").expected;
  return ruling !== null && loaded_g !== null && ruling.goods_g === loaded_g && recorded_ms <= ruling.recorded_ms;
}

function isVerifiedCorrection(
  { supplement, findings, readings },
  { verdict, reason_code, by, answered_by, answered_ms },
) {
  const hasBookedGoods = supplement.gained_g || supplement.removed.some(({ fate }) => fate === "lost");
  if (verdict !== "confirmed" || reason_code !== "data_error" || hasBookedGoods) return false;
  const differing = findings
    .filter(({ kind, statement }) => kind === "mass" && statement)
    .map((each) => hex(each.statement));
  return readings
    .filter((each) => each.recorded_ms > answered_ms && each.goods_g !== null)
    .some((each) => !differing.includes(hex(each.statement)) && ![by, answered_by].includes(each.by));
}

function wasDeclaredInTime({ steps, flags }, { subject, recorded_ms }) {
  const checks = steps.filter((step) => ["started", "handed_over"].includes(step.what) && !step.void);
  return Boolean(subject) && checks.some((step) => step.recorded_ms > recorded_ms) && !flags.includes("breach");
}

const wasRecordedSince = ({ amendments }, { kind, subject, seen, recorded_ms }) =>
  amendments
    .filter((each) => each.recorded_ms >= recorded_ms)
    .flatMap(({ changes }) => changes)
    .some(([name, , now]) => name === AMENDED_FIELDS[kind] && (subject ? now.includes(subject) : seen === now));
