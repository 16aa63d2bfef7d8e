// An invoice that is dropped together with its packing list, or a declaration with its goods lists.

import { toBase64 } from "../../../verify/notes.js";
import { fileToImport, importBody } from "../journeys/onward.js";

const MEDIA_TYPE = "application/vnd.comity.lists+json";
const isSheet = ({ name }) => /\.(xlsx?|ods|csv|tsv|txt)$/i.test(name);

/** @type {WeakMap<File, File[]>} */
const lists = new WeakMap();

/** Return the lists that were dropped with a file. They are attached with it. */
export const listsOf = (file) => lists.get(file) ?? [];

/** Return the file that the others go with. */
export async function mainFile(files) {
  const [first, ...others] = files.toSorted((a, b) => Number(isSheet(a)) - Number(isSheet(b)));
  if (!others.length || !others.every(isSheet)) return fileToImport(files);
  lists.set(first, others);
  return first;
}

/** Return the body and the media type of the request that imports a file with whatever goes with it. */
export async function requestBody(main) {
  if (!lists.has(main)) return importBody(main);
  const encoded = async (each) => toBase64(new Uint8Array(await each.arrayBuffer()));
  const [file, ...goods] = await Promise.all([main, ...listsOf(main)].map(encoded));
  return { body: JSON.stringify({ file, goods }), type: MEDIA_TYPE };
}
