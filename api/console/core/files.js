// Saving, printing and preparing files. A browser sends no token when it follows a link, so files are fetched.

import { hex, sha256 } from "./bytes.js";
import { getBlob } from "./gateway.js";
import { t } from "./i18n.js";

const URL_LIFETIME_MS = 60_000;
// A certificate is assembled, rendered and signed on request, which takes time.
const DOWNLOAD_TIMEOUT_MS = 120_000;
const PDF = "application/pdf";
const JPEG = "image/jpeg";
const MAX_PHOTO_BYTES = 4 * 1024 * 1024;
const MAX_PHOTO_PX = 2560;

/**
 * @param {Blob} blob
 * @param {string} name
 */
export function saveBlob(blob, name) {
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), URL_LIFETIME_MS);
}

/**
 * @param {string} path
 * @param {string} [accept]
 */
export const fetchFile = (path, accept, timeout_ms = DOWNLOAD_TIMEOUT_MS) => getBlob(path, { accept, timeout_ms });

/**
 * @param {string} path
 * @param {string} name
 * @param {string} [accept]
 */
export const download = async (path, name, accept) => saveBlob(await fetchFile(path, accept), name);

/**
 * Show a PDF in a new tab, where it can be printed or saved. A browser without a PDF viewer downloads it instead.
 * Call this during a click: later, the browser would block the tab as a pop-up.
 * @param {string} path
 * @param {string} name
 * @param {() => Promise<import("./gateway.js").RequestOptions>} [prepare] returns what to send
 * @returns {Promise<boolean>} whether a tab was opened
 */
export async function openPdf(path, name, prepare) {
  const fetchPdf = async () => getBlob(path, { accept: PDF, timeout_ms: DOWNLOAD_TIMEOUT_MS, ...(await prepare?.()) });
  const tab = navigator.pdfViewerEnabled ? open("", "_blank") : null;
  if (!tab) {
    saveBlob(await fetchPdf(), name);
    return false;
  }
  tab.document.title = name;
  tab.document.body.textContent = t("loading");
  try {
    // The type is forced, so that a file of another type cannot run as a page of this origin.
    tab.location.href = URL.createObjectURL(new Blob([await fetchPdf()], { type: PDF }));
    return true;
  } catch (error) {
    tab.close();
    throw error;
  }
}

/**
 * Return a photo that the gateway accepts, converting one that is too large or not a JPEG; null if it is no image.
 * @param {Blob} file
 */
export async function asPhoto(file) {
  const start = new Uint8Array(await file.slice(0, 3).arrayBuffer());
  if (hex(start) === "ffd8ff" && file.size <= MAX_PHOTO_BYTES) return new Blob([file], { type: JPEG });
  const picture = await createImageBitmap(file).catch(() => null);
  if (!picture) return null;
  const scale = Math.min(1, MAX_PHOTO_PX / Math.max(picture.width, picture.height));
  const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale));
  canvas.getContext("2d")?.drawImage(picture, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: JPEG, quality: 0.85 });
}

/**
 * @param {Blob} file
 * @returns {Promise<import("./outbox.js").Upload>}
 */
export async function asUpload(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return { type: file.type || "application/octet-stream", bytes, hash: await sha256(bytes) };
}

// Where a spreadsheet may begin a cell that it runs. If it separates by semicolons or tabs, as in Russian and Kazakh
// settings, it ignores our quotes, and so also begins one inside a text. `api/tables/files.py` has the same pattern.
const FORMULA_START = /^(?=[\t\r\n])|(?:^|(?<=[;\t\r\n]))(?=(?:[^\S\t\r\n]|")*[-=+@＝＋－＠])/g;

/**
 * Quote a CSV cell. Text that a spreadsheet would run as a formula gets an apostrophe first.
 * @param {unknown} value
 */
function csvCell(value) {
  if (typeof value === "number") return String(value);
  const inert = String(value ?? "").replace(FORMULA_START, "'");
  return `"${inert.replaceAll('"', '""')}"`;
}

/**
 * @param {unknown[][]} rows
 * @returns {string} with a byte order mark, without which Excel misreads Cyrillic and Chinese
 */
export const toCsv = (rows) => `\ufeff${rows.map((cells) => `${cells.map(csvCell).join(",")}\r\n`).join("")}`;
