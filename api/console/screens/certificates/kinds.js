// The kinds of official document that both authorities have agreed on, and the ids of documents.

import { hex, sha256, utf8 } from "../../core/bytes.js";
import { recall, useData } from "../../core/data.js";
import { language } from "../../core/i18n.js";

export const KINDS_PATH = "v1/document-kinds";
const MAX_ID_CHARS = 80;
const LOOKALIKES = Object.fromEntries([..."АВЕКМНОРСТХ"].map((letter, at) => [letter, "ABEKMHOPCTX"[at]]));

/** @returns {any[]} */
export const useKinds = () => useData(KINDS_PATH).data?.kinds ?? [];

/** Whether all of these are kinds of document, once the kinds have been loaded. */
export const areKinds = (names) => names.every((name) => recall(KINDS_PATH)?.kinds.some((each) => each.name === name));

/** A kind's title in the user's language, once the kinds have been loaded. */
export function kindTitle(name) {
  const kind = recall(KINDS_PATH)?.kinds.find((each) => each.name === name);
  const title = kind?.[`title_${language.value}`] || kind?.title || name.replaceAll("_", " ");
  return title.charAt(0).toUpperCase() + title.slice(1);
}

/** Return the id of a document with a printed number, exactly as contracts/official_documents/ids.py does. */
export async function documentId(kind, country, number) {
  const hyphenated = number
    .replace(/[\uff01-\uff5e]/g, (char) => String.fromCharCode(char.charCodeAt(0) - 0xfee0))
    .replace(/[a-zа-я]/g, (char) => char.toUpperCase())
    .replace(/[А-Я]/g, (char) => LOOKALIKES[char] ?? char)
    .replace(/[ \t\n#\u00a0\u2116\u200b\u202f\u3000\ufeff]/g, "")
    .replace(/[!-/:-@[-`{-~\u2010-\u2015\u2212]+/g, "-")
    .replace(/^-|-$/g, "");
  const escaped = (char) => `_${char.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
  const name = hyphenated.replace(/[^\x2d-\x5a]/gu, escaped);
  if (name && name.length <= MAX_ID_CHARS) return `${kind}/${country}/${name}`;
  const digest = hex(await sha256(utf8(hyphenated)));
  return `${kind}/${country}/_${digest.slice(0, 40).toUpperCase()}`;
}
