// The authority's own names of countries and territories, by language and ISO 3166 code. A gateway that has
// `country_names` in its configuration serves those instead of this file.

/** @type {Record<string, Record<string, string>>} */
export const COUNTRY_NAMES = {};
