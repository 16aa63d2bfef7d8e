// Reads a gateway's ZIP file of crossing certificates, as `comity verify` does (nodes/cli/proofs/certificate_bundle.py).
// Members are read one at a time, and none beyond its limit, so that a ZIP bomb takes little memory.

const NOTES = ["index.csv", "missing-pdfs.txt"]; // these are for people, and prove nothing
export const MISSING = "missing.txt";

const [END_SIGNATURE, ENTRY_SIGNATURE, HEADER_SIGNATURE] = [0x06054b50, 0x02014b50, 0x04034b50];
const [END_BYTES, ENTRY_BYTES, HEADER_BYTES] = [22, 46, 30];
const MAX_COMMENT_BYTES = 0xffff;
const MAX_DIRECTORY_BYTES = 4 * 1024 * 1024;
const MANY_ENTRIES = 0xffff; // the true count is in another record
const [STORED, DEFLATED] = [0, 8];

/** @typedef {{ name: string, method: number, size_bytes: number, offset: number }} Member */

/** @type {(file: Blob, start: number, end?: number) => Promise<DataView>} */
const viewOf = async (file, start, end) => new DataView(await file.slice(start, end).arrayBuffer());

/**
 * Throws a RangeError unless the file is a ZIP file.
 * @param {Blob} file
 * @returns {Promise<Member[]>}
 */
async function directoryOf(file) {
  const tail = await viewOf(file, Math.max(0, file.size - END_BYTES - MAX_COMMENT_BYTES));
  let end = tail.byteLength - END_BYTES;
  while (tail.getUint32(end, true) !== END_SIGNATURE) end -= 1;
  const [size_bytes, start] = [tail.getUint32(end + 12, true), tail.getUint32(end + 16, true)];
  const view = await viewOf(file, start, start + Math.min(size_bytes, MAX_DIRECTORY_BYTES));
  const members = [];
  // The directory's size decides, because a wrong count of entries must not hide any.
  for (let at = 0; at < size_bytes;) {
    if (view.getUint32(at, true) !== ENTRY_SIGNATURE) throw new RangeError("no entry");
    const [name, extra, comment] = [28, 30, 32].map((field) => view.getUint16(at + field, true));
    members.push({
      name: new TextDecoder().decode(new Uint8Array(view.buffer, at + ENTRY_BYTES, name)),
      method: view.getUint16(at + 10, true),
      size_bytes: view.getUint32(at + 20, true),
      offset: view.getUint32(at + 42, true),
    });
    at += ENTRY_BYTES + name + extra + comment;
  }
  // A damaged length skips the entries that follow it.
  if (![members.length, MANY_ENTRIES].includes(tail.getUint16(end + 10, true))) throw new RangeError("entries lost");
  return members;
}

/**
 * Return the members to verify, or null if the file is no bundle. The index proves nothing, and is left out.
 * @param {File} file
 */
export async function bundleMembers(file) {
  // A ZIP file is recognised by its end, which may also be appended to a PDF.
  if ((await file.slice(0, 2).text()) !== "PK") return null;
  const all = await directoryOf(file).catch(() => null);
  const members = all?.filter(({ name }) => !NOTES.includes(name) && !name.endsWith("/"));
  if (!members) return [{ name: file.name, method: -1, size_bytes: 0, offset: 0 }]; // reported as unreadable
  return !members.length || members.some(({ name }) => name.endsWith(".crossing") || name === MISSING) ? members : null;
}

/**
 * Return a member's content, cut off after `most_bytes`. Throws if it cannot be read.
 * @param {Blob} file
 * @param {Member} member
 * @param {number} most_bytes
 */
export async function readMember(file, { method, size_bytes, offset }, most_bytes) {
  const header = await viewOf(file, offset, offset + HEADER_BYTES);
  if (header.getUint32(0, true) !== HEADER_SIGNATURE || ![STORED, DEFLATED].includes(method))
    throw new RangeError("damaged, or compressed in an unusual way");
  const start = offset + HEADER_BYTES + header.getUint16(26, true) + header.getUint16(28, true);
  const stored = file.slice(start, start + size_bytes);
  if (method === STORED) return new Uint8Array(await stored.slice(0, most_bytes).arrayBuffer());
  const reader = inPieces(stored).pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  const chunks = [];
  for (let read_bytes = 0; read_bytes < most_bytes;) {
    const { done, value } = await reader.read();
    if (done) break;
    chunks.push(value);
    read_bytes += value.length;
  }
  reader.cancel().catch(() => null);
  return new Uint8Array(await new Blob(chunks).slice(0, most_bytes).arrayBuffer());
}

/**
 * A browser inflates each piece whole, to up to a thousand times its size.
 * @param {Blob} blob
 */
function inPieces(blob, piece_bytes = 16 * 1024) {
  let at = 0;
  return new ReadableStream({
    async pull(controller) {
      if (at >= blob.size) return controller.close();
      at += piece_bytes;
      controller.enqueue(new Uint8Array(await blob.slice(at - piece_bytes, at).arrayBuffer()));
    },
  });
}
