// Coded reasons, which each side reads in its own language. A record holds one as `code` or `code: remark`. Contract
// versions without a `reason_code` are given the same text.

import { hasWord, pair, t } from "./i18n.js";

/** The codes of contracts/kernel/reasons.py. */
export const REASON_CODES =
  `checked inspection seal_damaged quantity_differs goods_differ natural_change document_missing
  data_error equipment_fault vehicle_fault outage quota health trader_request legal_order other`.split(/\s+/);

/** @param {string} code */
export const codedReason = (code, remark = "") => (remark.trim() ? `${code}: ${remark.trim()}` : code);

/**
 * The translation of a text that the ledger itself writes, or "" for any other text.
 * @param {string} text
 */
export function ledgerText(text) {
  const key = `ledger.${text.toLowerCase().replace(/\W+/g, "_")}`;
  return /^[ -~]+$/.test(text) && hasWord(key) ? t(key) : "";
}

/**
 * Split a reason into its translated part and the author's own words. Reasons that the ledger writes have fixed
 * wording, and are translated too.
 * @param {string} text
 * @returns {{ translated: string, remark: string }}
 */
export function readReason(text) {
  if (ledgerText(text)) return { translated: ledgerText(text), remark: "" };
  const [code] = text.split(": ");
  if (!REASON_CODES.includes(code)) return { translated: "", remark: text };
  return { translated: t(`reason.${code}`), remark: text.slice(code.length + 2) };
}

/** @param {string} text */
export function reasonText(text) {
  const { translated, remark } = readReason(text);
  return translated && remark ? pair(translated, remark) : translated || remark;
}

/**
 * Translate a task's reason or a trial's warning, clause by clause. Return "" unless every clause is known.
 * @param {string} text
 */
export function warningText(text) {
  const sentences = text.split("; ").map(ledgerText);
  return sentences.every(Boolean) ? sentences.join(" ") : "";
}

/** @param {{ tasks: { reason?: string }[] }} item */
export const taskWarnings = ({ tasks }) =>
  [...new Set(tasks.map(({ reason }) => warningText(reason ?? "")))].filter(Boolean);
