// The ledger's corridor: its countries' time zones and languages, its posts and its routes (`GET /v1/corridor`).

import { GatewayError, get } from "./gateway.js";
import { Observable } from "./observable.js";

/**
 * @typedef {object} Post
 * @property {string} code
 * @property {string} country
 * @property {string} place the post as a statement spells it
 * @property {Record<string, string>} names by language
 * @property {[number, number] | null} position latitude and longitude, in micro-degrees
 * @property {string[]} faces the codes of the posts across the border
 *
 * @typedef {object} Corridor
 * @property {boolean} agreed false if the ledger has no corridor file
 * @property {{ code: string, utc_offset_min: number, languages: string[] }[]} countries
 * @property {Post[]} posts
 * @property {any[]} routes the fields of a plan, for each route and direction
 */

const STORAGE_KEY = "comity.corridor";
const UNKNOWN = { agreed: false, countries: [], posts: [], routes: [] };

/**
 * It is public, and stored so that the page also starts without a connection.
 * @type {Observable<Corridor>}
 */
export const corridor = new Observable(JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null") ?? UNKNOWN);

/** Fetch the corridor, and return whether the gateway answered. */
export async function refreshCorridor() {
  try {
    const text = JSON.stringify(await get("v1/corridor", { anonymous: true }));
    if (text !== JSON.stringify(corridor.value)) {
      localStorage.setItem(STORAGE_KEY, text);
      corridor.set(JSON.parse(text));
    }
    return true;
  } catch (error) {
    if (error instanceof GatewayError) return false;
    throw error;
  }
}

/** @param {string} place a post's code, or its spelling in a statement */
export const postOf = (place) => corridor.value.posts.find(({ code }) => code === place.split("@")[0]);

/** @param {string} country */
const entryOf = (country) => corridor.value.countries.find(({ code }) => code === country);

/**
 * A country's offset from UTC in minutes, or undefined if the ledger does not say.
 * @param {string} country
 */
export const zoneOf = (country) => entryOf(country)?.utc_offset_min;

/**
 * A country's languages, the preferred one first.
 * @param {string} country
 */
export const languagesOf = (country) => entryOf(country)?.languages ?? [];
