// The template tag of all components. Participants write what the page shows, so it is always inserted as text.

import htm from "../vendor/htm.js";
import { h } from "../vendor/preact.js";

/**
 * @typedef {import("../vendor/preact.js").ComponentChildren} Content Anything that a template can show.
 * @typedef {Record<string, unknown>} Attributes Passed on to an element.
 * @typedef {{ target: HTMLInputElement }} ControlEvent An event of an input, a text area or a selection.
 */

const INVISIBLE = /(?!\n)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/**
 * Spell out control, invisible and bidirectional characters, with which one name could pass for another.
 * @param {string} text
 */
export const plain = (text) => text.replace(INVISIBLE, (each) => `\\u{${each.codePointAt(0)?.toString(16)}}`);

/**
 * @param {Content} child
 * @returns {Content}
 */
function escaped(child) {
  if (typeof child === "string") return plain(child);
  return Array.isArray(child) ? child.map(escaped) : child;
}

/** @type {(type: string, props: Attributes | null, ...children: Content[]) => Content} */
const createElement = (type, props, ...children) => h(type, props, ...children.map(escaped));

export const html = htm.bind(createElement);

/**
 * Join the class names that are set.
 * @param {...unknown} names
 */
export const classes = (...names) => names.filter(Boolean).join(" ") || undefined;
