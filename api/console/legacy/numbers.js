// Parses numbers that users type, using the page's own number format. Ambiguous input is queried,
// never guessed.

import { ownCountry } from "./parts.js";
import { spoken, t, utcOffsetMin, written } from "./speech.js";

const KG = 1000;
const MINUTE = 60;
const MINUTE_MS = 60_000;
// Fields that users enter in a different unit from the payload's. Their labels in words.js name the
// unit. Other fields are shown and signed unconverted.
const UNITS = {
  mass_g: KG, gross_mass_g: KG, net_mass_g: KG, estimate_g: KG, tare_g: KG,
  limit_s: MINUTE, limit_to_border_s: MINUTE, limit_to_destination_s: MINUTE, overlap_s: MINUTE,
};
const unitOf = (name) => UNITS[name] ?? 1;
// Timestamp fields, in milliseconds since 1970. Users see and enter them in their country's
// official time.
const MOMENTS = ["at_ms", "time_ms", "from_ms", "until_ms", "valid_from_ms", "valid_until_ms"];
export const isMoment = (name) => MOMENTS.includes(name);
const offset_ms = () => utcOffsetMin(ownCountry()) * MINUTE_MS;
export const momentField = (ms) => new Date(ms + offset_ms()).toISOString().slice(0, 16);
export const readMoment = (text) => Date.parse(`${text}Z`) - offset_ms();

const nameOfUnit = { [KG]: "unit.kg", [MINUTE]: "unit.min" };

// Format a payload number for a form field or a log entry.
export const shownNumber = (name, value) => written(value / unitOf(name));

// Thousands and decimal separators: those of each language, and other common conventions.
const OWN = { en: [",", "."], ru: [" ", ","], kk: [" ", ","], zh: [",", "."] };
const ALL = [[",", "."], [".", ","]];

// Normalise a number to text with a decimal point and no thousands separators. Return null if it
// does not match the given separators.
function inThisWay(text, [thousands, fraction]) {
  const found = text.match(new RegExp(`^(-?)(\\d+|[1-9]\\d{0,2}(?:([ ${thousands}])\\d{3})(?:\\3\\d{3})*)(?:[${fraction}](\\d+))?$`));
  return found && `${found[1]}${found[2].replace(/\D/g, "")}${found[4] ? `.${found[4]}` : ""}`;
}

// Parse a numeric field. Return `value` in payload units, or `either` with two readings if it is
// ambiguous. Return neither if it is not a number or is more precise than the payload allows.
export function readNumber(name, text) {
  const unit = unitOf(name);
  const said = nameOfUnit[unit] ? t(nameOfUnit[unit], { n: "" }).trim() : "";
  const typed = text.normalize("NFKC").replaceAll("。", ".").replaceAll("−", "-").replace(/\s+/g, " ").trim();
  const bare = said && typed.endsWith(said) ? typed.slice(0, -said.length).trim() : typed;
  const own = inThisWay(bare, OWN[spoken()]);
  // The page never prints trailing zeros in a fraction, so "33,400" was not copied from a displayed
  // 33.4.
  const isOurs = own !== null && !/\..*0$/.test(own);
  const readings = isOurs ? [own] : [...new Set(ALL.map((way) => inThisWay(bare, way)).filter((each) => each !== null))];
  if (readings.length > 1) return { either: readings.map(Number).toSorted((one, other) => other - one) };
  if (!readings.length) return {};
  const exact = Number(readings[0]) * unit;
  const value = Math.round(exact);
  const isExact = unit === MINUTE || Math.abs(exact - value) < 1e-3;
  return Number.isSafeInteger(value) && isExact ? { value } : {};
}

// Format the parsed value with units and without separators, so that the user can confirm it.
export function inFull(name, value) {
  const unit = unitOf(name);
  if (unit === 1) return String(value);
  const [whole, rest] = [Math.trunc(value / unit), Math.abs(value % unit)];
  return [(whole || !rest) && t(nameOfUnit[unit], { n: whole }), rest && t(unit === KG ? "unit.g" : "unit.s", { n: rest })].filter(Boolean).join(" ");
}

// Explain why a text is not accepted as a number.
export function unclear(what, name, text) {
  const { either } = readNumber(name, text);
  if (!either) return t("form.no_number", { what, text });
  const [one, other] = either.map(written);
  return t("form.two_numbers", { what, text, one, other });
}
