// The units of quantity that a form offers.

import { lookupKey, SPELLED_UNITS, unitCode } from "../core/lookup.js";
import { unitText } from "./payload.js";

// Livestock is counted in head.
const OFFERED = [...new Set([...SPELLED_UNITS, "HEA"])];

/** @param {string} [unit] the present one, which may be any code of a national file */
export const unitOptions = (unit) =>
  [...new Set(unit ? [...OFFERED, unit] : OFFERED)].map((value) => ({ value, label: unitText(value) }));

/**
 * Return a unit's code from any spelling that the importer reads, or from the name or code of an offered one.
 * @param {string} text
 */
export const parseUnit = (text) =>
  unitCode(text) ??
  OFFERED.find((unit) => unit === text || lookupKey(unitText(unit)).startsWith(`${lookupKey(text)}(`));
