// Decides whether an answered finding still stands (contracts/verdict/cures.py). Tests compare the two.

import { hex } from "./cbor.js";
import { TOPICS } from "./tables.js";

const AMENDED_FIELDS = { vehicle: "vehicle", trailer: "trailer", seal_unknown: "seals" };

export const lastDeliveryRuling = (rulings) => (rulings.at(-1)?.result === "delivered" ? rulings.at(-1) : null);

export function isResolved(timeline, finding) {
  const { kind, verdict } = finding;
  if (!verdict) return false;
  if (["misread", "vehicle"].includes(verdict) || TOPICS.finding.curable.includes(kind)) return true;
  if (kind === "mass")
    return [isOverturned, isVerifiedCorrection, isVerifiedLoading].some((cure) => cure(timeline, finding));
  if (kind === "excess") return wasDeclaredInTime(timeline, finding);
  return Object.hasOwn(AMENDED_FIELDS, kind) && wasRecordedSince(timeline, finding);
}

function isOverturned({ rulings, findings }, { recorded_ms }) {
  const ruling = lastDeliveryRuling(rulings);
  const loaded_g = findings.find(({ kind }) => kind === "mass").expected;
  return ruling !== null && loaded_g !== null && ruling.goods_g === loaded_g && recorded_ms <= ruling.recorded_ms;
}

function isVerifiedCorrection(timeline, finding) {
  const { verdict, reason_code, by, answered_by } = finding;
  if (verdict !== "confirmed" || reason_code !== "data_error") return false;
  return agreeingWeighings(timeline, finding).some((each) => ![by, answered_by].includes(each.by));
}

function isVerifiedLoading(timeline, finding) {
  const isOfFinding = ({ statement }) => finding.statement !== null && hex(statement) === hex(finding.statement);
  const isLoading = timeline.readings.some((each) => each.event === "load" && isOfFinding(each));
  const start = timeline.steps.find(({ what }) => what === "started");
  const isBeforeStart = start !== undefined && finding.answered_ms <= start.recorded_ms;
  const isWeighed = agreeingWeighings(timeline, finding).some(({ event }) => ["offer", "accept"].includes(event));
  return isLoading && isBeforeStart && isWeighed;
}

function agreeingWeighings({ supplement, findings, readings }, { answered_ms }) {
  if (supplement.gained_g || supplement.removed.some(({ fate }) => fate === "lost")) return [];
  const differing = findings
    .filter(({ kind, statement }) => kind === "mass" && statement)
    .map((each) => hex(each.statement));
  const later = readings.filter((each) => each.recorded_ms > answered_ms);
  return later.filter((each) => each.goods_g !== null && !differing.includes(hex(each.statement)));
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
