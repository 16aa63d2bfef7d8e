// Has the gateway check a declaration and seal it with its files, and returns the statement to sign.

import { fromHex, payloadOf, withBytes, withHex } from "../../core/bytes.js";
import { get, ifRefused, query, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { keepOpenings } from "../../core/openings.js";
import { requireVersions } from "../../core/required-versions.js";
import { FormError, messageText } from "../../ui/index.js";
import { contentOf } from "./content.js";

export const LODGE = "declaration.lodge";
export const AMEND = "declaration.request_amendment";
export const CORRECT = "declaration.correct";
export const CONTROL_RESULT = "declaration.control_result";
export const MAX_DOCUMENT_BYTES = 16 * 1024 * 1024;
export const SLOW_MS = 120_000;

/** @type {WeakMap<File, any>} Each has `subject`, and the `sha256` of the sealed file. */
const sealedFiles = new WeakMap();

export const checkFile = ({ size }) =>
  (size === 0 && t("lodge.file_empty")) || (size > MAX_DOCUMENT_BYTES && t("lodge.file_too_large"));

/** Seal and upload a file, unless that was done for an earlier review. */
export async function sealFile(subject, file) {
  await requireVersions(LODGE);
  if (sealedFiles.get(file)?.subject !== subject) {
    const body = await file
      .arrayBuffer()
      .catch(() => Promise.reject(new FormError(t("form.unreadable", { what: file.name }))));
    const options = { method: "POST", body, type: "application/octet-stream", timeout_ms: SLOW_MS };
    sealedFiles.set(file, {
      subject,
      ...(await get(query("v1/seal/document", { subject, name: file.name }), options)),
    });
  }
  return sealedFiles.get(file);
}

/** Upload the files. Return the content with their hashes, and the file behind each hash. */
async function withFiles(content, { subject, original, lists = [], content: { documents = [] } }) {
  const result = structuredClone(content);
  const files = [];
  const attach = async (file) => {
    const sealed = await sealFile(subject, file);
    result.attachments = [...(result.attachments ?? []), { hex: sealed.sha256 }];
    // A document that is sealed itself names its readable file.
    files.push([sealed.sha256, file], [sealed.plain_sha256, file]);
    return sealed;
  };
  for (const [at, { file }] of documents.entries()) {
    if (file) result.documents[at].sha256 = { hex: (await attach(file)).sha256 };
  }
  for (const list of lists) await attach(list);
  if (original)
    result.original = { format: "wco", ...result.original, sha256: { hex: (await attach(original)).sha256 } };
  return { open: result, files };
}

/** Return the name and size behind each hash of the files that a declaration has already, as far as they are known. */
async function earlierFiles(ucr) {
  const { files } = await get(`v1/declarations/${subjectPath(ucr)}/documents`).catch(ifRefused({ files: [] }));
  return files
    .filter(({ name }) => name)
    .flatMap(({ sha256, plain_sha256, name, size_bytes: size }) =>
      [sha256, plain_sha256].map((hash) => [hash, { name, size }]),
    );
}

/** A problem's path as the name of a field: `content.goods[2].hs` is `content.goods.2.hs`. */
const fieldOf = (path) => (path === "sub" ? "subject" : path.replace(/\[(\d+)\]/g, ".$1"));

/**
 * @param {string} kind
 * @param {object} head the payload's fields besides the content
 * @param {any} values of the form
 * @param {(problems: { field: string, message: string }[]) => never} refuse
 */
export async function sealedStatement(kind, head, values, refuse) {
  const { subject, home, partner, leave_open = false } = values;
  const uninvoiced_items = values.content.goods.flatMap((item, at) => (item["#uninvoiced"] ? [at] : []));
  const options = { leave_open, seal_all: values.sealsAll, uninvoiced_items };
  const prepare = async (content, check_only) => {
    const json = { kind, subject, payload: { ...head, content }, check_only, ...options };
    const answer = await get("v1/seal/declaration", { method: "POST", json, timeout_ms: SLOW_MS });
    if (answer.problems.length)
      refuse(answer.problems.map((each) => ({ field: fieldOf(each.field), message: messageText(each, each.message) })));
    return answer;
  };
  const checked = contentOf(values);
  await prepare(checked, true);
  if (kind === LODGE && (await get(`v1/declarations/${subjectPath(subject)}`).catch(ifRefused(null)))) {
    throw new FormError(t("lodge.exists"), "subject");
  }
  const { open, files } = leave_open ? { open: checked, files: [] } : await withFiles(checked, values);
  const { payload, sealed, opened, party_openings, warnings } = await prepare(open, false);
  if (party_openings && [LODGE, AMEND].includes(kind)) await keepOpenings(subject, fromHex(party_openings));
  // Missing certificates do not prevent lodging, but they will hold up the release.
  const asked = { method: "POST", json: { home, partner, content: checked } };
  const coverage = await get("v1/document-checks", asked).catch(ifRefused(null));
  return {
    kind,
    subject,
    payload: withBytes(payload),
    content: opened,
    sealed,
    warnings,
    sealedFiles: [...(kind !== LODGE && checked.attachments ? await earlierFiles(subject) : []), ...files],
    coverage,
  };
}

/** Return a declaration's present content. If the gateway cannot open the sealed fields, they are missing from it. */
export async function presentContent(ucr) {
  const path = `v1/declarations/${subjectPath(ucr)}`;
  const { record } = await get(path);
  const opened = await get(query(`${path}/content`, { statement: record.content_statement })).catch(ifRefused(null));
  if (opened) return { record, content: opened.content, isComplete: true, sealsAll: opened.seal_all };
  const { statement } = await get(`v1/statements/${record.content_statement}`);
  const {
    commitments,
    envelope_sha256: _envelope,
    goods_list: listed,
    ...content
  } = withHex(payloadOf(statement).content);
  if (listed) content.goods = (await get(`${path}/goods`)).items;
  return { record, content, isComplete: !commitments && !listed?.sealed };
}
