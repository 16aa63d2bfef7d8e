// The template tag of all components. Participants write what the page shows, so it is always inserted as text.

import htm from "../vendor/htm.js";
import { h } from "../vendor/preact.js";

const INVISIBLE = /(?!\n)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/**
 * Spell out control, invisible and bidirectional characters, with which one name could pass for another.
 * @param {string} text
 */
export const plain = (text) => text.replace(INVISIBLE, (each) => `\\u{${each.codePointAt(0)?.toString(16)}}`);

function escaped(child) {
  if (typeof child === "string") return plain(child);
  return Array.isArray(child) ? child.map(escaped) : child;
}

export const html = htm.bind((type, props, ...children) => h(type, props, ...children.map(escaped)));

/** Join the class names that are set. */
export const classes = (...names) => names.filter(Boolean).join(" ") || undefined;
