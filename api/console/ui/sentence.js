// Shows a sentence of the gateway in the user's language. One without a translation stays in English.

import { html } from "../core/html.js";
import { addWords, language, t, untranslated } from "../core/i18n.js";
import { WORDS } from "./sentences/words.js";

addWords(WORDS);

const patternOf = (english) =>
  new RegExp(`^${english.replace(/[.*+?^$()|[\]\\]/g, "\\$&").replace(/\{(\w+)\}/g, "(?<$1>.+)")}$`);
// Those without placeholders come first: "the date of arrival" is not "the date of {document}".
const PATTERNS = Object.entries(WORDS)
  .sort(([, [one]], [, [other]]) => Number(one.includes("{")) - Number(other.includes("{")))
  .map(([key, [english]]) => ({ key, pattern: patternOf(english) }));

function translated(clause) {
  const known = PATTERNS.find(({ pattern }) => pattern.test(clause));
  if (!known) untranslated.add(clause);
  return known ? t(known.key, known.pattern.exec(clause)?.groups) : clause;
}

/** @param {string} text clauses, separated by semicolons */
export function sentenceText(text) {
  const whole = text
    .split("; ")
    .map(translated)
    .join(language.value === "zh" ? "；" : "; ");
  return whole.charAt(0).toUpperCase() + whole.slice(1);
}

export function Sentence({ text }) {
  const shown = sentenceText(text);
  return html`<span lang=${shown.slice(1) === text.slice(1) ? "en" : undefined}>${shown}</span>`;
}
