// Keeps the confirmed layouts of suppliers in this browser.

import { GatewayError } from "../../core/gateway.js";

const storageKey = (id) => `comity.sheet.${id}`;

/** Return the kept answers, marked so that the importer checks whether they still fit. */
function savedAnswers(id) {
  try {
    const stored = (id && JSON.parse(localStorage.getItem(storageKey(id)) ?? "null")) || {};
    return Object.fromEntries(
      Object.entries(stored).map(([key, text]) => [key.replace(/^(file\d+\.)?/, "$1saved."), text]),
    );
  } catch {
    return {};
  }
}

/**
 * Read a file with the layout that is kept for it. An id stands for the headings and the supplier. The supplier may be
 * found only by a kept layout, and then has one of its own.
 */
export async function readWithSaved(read) {
  let found = { report: await read({}), saved: {} };
  const ids = [];
  for (let id = found.report.layouts[0]?.id; id && !ids.includes(id); id = found.report.layouts[0]?.id) {
    ids.push(id);
    const saved = savedAnswers(id);
    if (!Object.keys(saved).length || JSON.stringify(saved) === JSON.stringify(found.saved)) break;
    try {
      found = { report: await read(saved), saved };
    } catch (refusal) {
      // Answers that do not fit this file must not keep it from being read.
      if (!(refusal instanceof GatewayError) || !["bad_document", "bad_request"].includes(refusal.code)) throw refusal;
    }
  }
  return { ...found, id: ids[0] };
}

const storageKeys = ({ id, report }) => [id, report.layouts[0]?.id].filter(Boolean).map(storageKey);

/**
 * Keep the layouts of all the files of a consignment. The form has the parties and the countries itself, and the
 * next file may have another encoding.
 */
export function saveLayouts(reading) {
  const entries = reading.report.layouts.flatMap(({ answers }, at) =>
    Object.entries(answers)
      .filter(([key]) => !/^(buyer$|encoding$|fields\.)/.test(key))
      .map(([key, text]) => [`file${at + 1}.${key}`, text]),
  );
  return storeLayouts(storageKeys(reading).map((key) => [key, JSON.stringify(Object.fromEntries(entries))]));
}

export const forgetLayouts = (reading) => storeLayouts(storageKeys(reading).map((key) => [key, null]));

/** Write the texts, of which null deletes its key. Return those that undo this. */
export function storeLayouts(entries) {
  const before = entries.map(([key]) => [key, localStorage.getItem(key)]);
  for (const [key, text] of entries) {
    if (text === null) localStorage.removeItem(key);
    else localStorage.setItem(key, text);
  }
  return before;
}
