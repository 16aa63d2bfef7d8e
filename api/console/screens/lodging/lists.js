// The files that are dropped together: an invoice with its packing list, a declaration with its goods lists, or a
// crossing certificate with the files that open it.

import { toBase64 } from "../../../verify/notes.js";
import { certificateAmong, onwardBody } from "../journeys/onward.js";

const MEDIA_TYPE = "application/vnd.comity.lists+json";
const isSheet = ({ name }) => /\.(xlsx?|ods|csv|tsv|txt)$/i.test(name);

/** @typedef {{ file: File, lists: File[], openedBy: File[] }} Dropped The lists are attached with the file. */

/** Whether the files can be read together: sheets, with at most one declaration. */
export const areOneConsignment = (files) => files.filter((each) => !isSheet(each)).length <= 1;

/** The gateway names the further files by their places, from `(2)`. Return such a place with the file's name instead. */
export const withListName = (place, lists) => place.replace(/^\((\d+)\)/, (all, n) => lists[n - 2]?.name ?? all);

/** @returns {Promise<Dropped>} */
export async function sortDropped(files) {
  const [first, ...others] = files.toSorted((a, b) => Number(isSheet(a)) - Number(isSheet(b)));
  if (areOneConsignment(files)) return { file: first, lists: others, openedBy: [] };
  const file = await certificateAmong(files);
  return { file, lists: [], openedBy: files.filter((each) => each !== file) };
}

/**
 * Return the body and the media type of the request that imports the files.
 * @param {Dropped} dropped
 */
export async function requestBody({ file: main, lists, openedBy }) {
  if (openedBy.length) return onwardBody(main, openedBy);
  if (!lists.length) return { body: main, type: "application/octet-stream" };
  const encoded = async (each) => toBase64(new Uint8Array(await each.arrayBuffer()));
  const [file, ...goods] = await Promise.all([main, ...lists].map(encoded));
  return { body: JSON.stringify({ file, goods }), type: MEDIA_TYPE };
}
