// The national formats that the gateway has (`GET /v1/formats`).

import { useData } from "./data.js";
import { get } from "./gateway.js";

/**
 * @typedef {object} Format
 * @property {string} name
 * @property {string} short_name
 * @property {string[]} countries whose national systems take it
 * @property {boolean} drafts whether the gateway can write it
 * @property {{ country: string, example: string }[]} numbers
 */

/** The result has a list of `Format` as its data. */
export const useFormats = () =>
  useData("formats", { load: async () => (await get("v1/formats", { anonymous: true })).formats });

/**
 * @param {Format[]} formats
 * @param {string} country
 */
export const draftFormat = (formats, country) =>
  formats.find((each) => each.drafts && each.countries.includes(country));

/**
 * @param {Format[]} formats
 * @param {string} country
 */
export const exampleNumber = (formats, country) =>
  formats.flatMap(({ numbers }) => numbers).find((each) => each.country === country)?.example;
