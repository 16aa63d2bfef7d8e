// Lodging from the crossing certificate of the previous leg, which is dropped together with the files that open it.

import { toBase64 } from "../../../verify/notes.js";
import { GatewayError } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";

const MEDIA_TYPE = "application/vnd.comity.onward+json";
const CERTIFICATE_TAG = "comity.crossing.v";
export const CITATION_KIND = "crossing certificate";
export const ONWARD_SUFFIXES = ".crossing,.openings,.disclosure,.goods,.json";

const encoded = async (file) => toBase64(new Uint8Array(await file.arrayBuffer()));

/** Return the only certificate among several files. */
export async function certificateAmong(files) {
  const starts = await Promise.all(files.map((file) => file.slice(0, 24).text()));
  const [certificate, ...more] = files.filter((_, at) => starts[at].includes(CERTIFICATE_TAG));
  if (!certificate || more.length) throw new GatewayError("bad_document", t("citation.one_file"));
  return certificate;
}

/** Saved values name their declaration, which settles the choice if the certificate has several. */
async function subjectOf(files) {
  for (const file of files.filter(({ name }) => name.toLowerCase().endsWith(".json"))) {
    try {
      return String(JSON.parse(await file.text()).subject ?? "");
    } catch {
      // The gateway says what is wrong with the file.
    }
  }
  return "";
}

/** Return the body and the media type of the request that imports a certificate with the files that open it. */
export async function onwardBody(file, others) {
  const [certificate, ...opened_by] = await Promise.all([file, ...others].map(encoded));
  return { body: JSON.stringify({ certificate, opened_by, previous_ucr: await subjectOf(others) }), type: MEDIA_TYPE };
}
