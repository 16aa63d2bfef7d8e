// Coded reasons. A reason is signed as `[code] English text: optional remark`, so that the console can show it in
// each reader's language, while programs and older consoles still read plain words.

import { englishOf, hasWord, pair, t } from "./i18n.js";

/**
 * @param {string} code has a translation under `reason.`
 * @param {string} [remark]
 */
export function codedReason(code, remark = "") {
  const text = `[${code}] ${englishOf(`reason.${code}`)}`;
  return remark.trim() ? `${text}: ${remark.trim()}` : text;
}

/**
 * Split a reason into its translated part and the author's own words. Reasons that the ledger writes have fixed
 * wording, and are translated too. No part of the signed text is dropped.
 * @param {string} text
 * @returns {{ translated: string, remark: string }}
 */
export function readReason(text) {
  const ledgerKey = `ledger.${text.toLowerCase().replace(/\W+/g, "_")}`;
  if (/^[ -~]+$/.test(text) && hasWord(ledgerKey)) return { translated: t(ledgerKey), remark: "" };
  const [, code, rest] = text.match(/^\[([a-z_]+)\] ?(.*)$/s) ?? [];
  if (!code || !hasWord(`reason.${code}`)) return { translated: "", remark: text };
  const english = englishOf(`reason.${code}`);
  const remark = rest === english || rest.startsWith(`${english}: `) ? rest.slice(english.length + 2) : rest;
  return { translated: t(`reason.${code}`), remark };
}

/** @param {string} text */
export function reasonText(text) {
  const { translated, remark } = readReason(text);
  return translated && remark ? pair(translated, remark) : translated || remark;
}
