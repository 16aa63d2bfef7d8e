// Numbers as people write them. What is typed means what this page itself means by it; what can be read in two ways is
// asked about, never guessed.

import { ownCountry } from "./parts.js";
import { spoken, t, utcOffsetMin, written } from "./speech.js";

const KG = 1000;
const MINUTE = 60;
const MINUTE_MS = 60_000;
// Fields that people fill in in another unit than the payload has. Their words in words.js name it: a field that is not
// here is shown, and signed, as it is.
const UNITS = {
  mass_g: KG, gross_mass_g: KG, net_mass_g: KG, estimate_g: KG, tare_g: KG,
  limit_s: MINUTE, limit_to_border_s: MINUTE, limit_to_destination_s: MINUTE, overlap_s: MINUTE,
};
const unitOf = (name) => UNITS[name] ?? 1;
// Points in time, in milliseconds since 1970: people see them, and enter them, by the official time of their country.
const MOMENTS = ["at_ms", "time_ms", "from_ms", "until_ms", "valid_from_ms", "valid_until_ms"];
export const isMoment = (name) => MOMENTS.includes(name);
const offset_ms = () => utcOffsetMin(ownCountry()) * MINUTE_MS;
export const momentField = (ms) => new Date(ms + offset_ms()).toISOString().slice(0, 16);
export const readMoment = (text) => Date.parse(`${text}Z`) - offset_ms();

const nameOfUnit = { [KG]: "unit.kg", [MINUTE]: "unit.min" };

// A number of a payload as its field and its entry show it.
export const shownNumber = (name, value) => written(value / unitOf(name));

// What stands between thousands, and before the fraction: as each page writes it, and in which other ways people do.
const OWN = { en: [",", "."], ru: [" ", ","], kk: [" ", ","], zh: [",", "."] };
const ALL = [[",", "."], [".", ","]];

// The number without marks of thousands and with a point, as text; null where it is none in this way of writing.
function inThisWay(text, [thousands, fraction]) {
  const found = text.match(new RegExp(`^(-?)(\\d+|[1-9]\\d{0,2}(?:([ ${thousands}])\\d{3})(?:\\3\\d{3})*)(?:[${fraction}](\\d+))?$`));
  return found && `${found[1]}${found[2].replace(/\D/g, "")}${found[4] ? `.${found[4]}` : ""}`;
}

// What somebody typed into a field of a number: `value` as the payload has it, or `either`, the two numbers that it may
// mean; nothing where it is no number, or finer than the payload can say.
export function readNumber(name, text) {
  const unit = unitOf(name);
  const said = nameOfUnit[unit] ? t(nameOfUnit[unit], { n: "" }).trim() : "";
  const typed = text.normalize("NFKC").replaceAll("。", ".").replaceAll("−", "-").replace(/\s+/g, " ").trim();
  const bare = said && typed.endsWith(said) ? typed.slice(0, -said.length).trim() : typed;
  const own = inThisWay(bare, OWN[spoken()]);
  // No page writes a nought at the end of a fraction: "33,400" is no 33.4 that somebody has read here.
  const isOurs = own !== null && !/\..*0$/.test(own);
  const readings = isOurs ? [own] : [...new Set(ALL.map((way) => inThisWay(bare, way)).filter((each) => each !== null))];
  if (readings.length > 1) return { either: readings.map(Number).toSorted((one, other) => other - one) };
  if (!readings.length) return {};
  const exact = Number(readings[0]) * unit;
  const value = Math.round(exact);
  const isExact = unit === MINUTE || Math.abs(exact - value) < 1e-3;
  return Number.isSafeInteger(value) && isExact ? { value } : {};
}

// What was understood, in units and without any mark: for whoever has typed one.
export function inFull(name, value) {
  const unit = unitOf(name);
  if (unit === 1) return String(value);
  const [whole, rest] = [Math.trunc(value / unit), Math.abs(value % unit)];
  return [(whole || !rest) && t(nameOfUnit[unit], { n: whole }), rest && t(unit === KG ? "unit.g" : "unit.s", { n: rest })].filter(Boolean).join(" ");
}

// Why a text cannot be signed as a number.
export function unclear(what, name, text) {
  const { either } = readNumber(name, text);
  if (!either) return t("form.no_number", { what, text });
  const [one, other] = either.map(written);
  return t("form.two_numbers", { what, text, one, other });
}
