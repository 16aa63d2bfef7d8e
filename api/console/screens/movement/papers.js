// The card with which a movement's certificate is printed or saved.

import { download, openPdf } from "../../core/files.js";
import { GatewayError, query } from "../../core/gateway.js";
import { LANGUAGES, language, t } from "../../core/i18n.js";
import { MAX_OPENINGS_BYTES, openingsToSend, partyOpenings } from "../../core/openings.js";
import { session } from "../../core/session.js";
import { ActionButton, Card, DropZone, html } from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { secondLanguage } from "../fleet/pass.js";
import { VerdictNotice } from "./verdict.js";

/** @import { Movement } from "../../records.js" */

/** Once a movement is finished, its certificate is what people come for. */
export const isFinished = (/** @type {Movement} */ record) => record.state === "discharged";

async function readOpenings(file) {
  try {
    return partyOpenings(new Uint8Array(await file.slice(0, MAX_OPENINGS_BYTES + 1).arrayBuffer()));
  } catch {
    throw new GatewayError("bad_openings", file.name);
  }
}

/** The gateway gets the openings of the two names, and nothing else that a chosen file has. It adds no whole records. */
function WithNames({ record, print, disabled }) {
  const [files, setFiles] = useState(/** @type {File[]} */ ([]));
  async function prepare() {
    const ucrs = [...record.declarations, ...record.parted].map(({ ucr }) => ucr);
    const chosen = (await Promise.all(files.map(readOpenings))).flat();
    return { method: "POST", type: "application/cbor", body: await openingsToSend(ucrs, chosen) };
  }
  const action = () =>
    print(prepare).catch((error) => {
      throw error.code === "not_yours_to_open" ? new GatewayError("names_sealed", error.message) : error;
    });
  return html`
    <div class="actions verify-hint">
      <${ActionButton} id="print-with-names" icon="printer" disabled=${disabled} action=${action}>${t("paper.with_names")}<//>
      <${DropZone} id="openings" compact multiple accept=".openings" onFiles=${setFiles}>
        ${files.map(({ name }) => name).join(", ") || t("paper.openings")}
      <//>
    </div>
  `;
}

/** Both sides read a printed certificate, so it has the user's language and, by default, the other country's. */
export function Papers(/** @type {{ record: Movement }} */ { record }) {
  const [chosen, setChosen] = useState(/** @type {string | null} */ (null));
  const [annex, setAnnex] = useState("true");
  const [records, setRecords] = useState(false);
  const { mrn } = record;
  const second = chosen === null || chosen === language.value ? secondLanguage() : chosen;
  const path = `v1/movements/${mrn}/certificate`;
  const print = async (prepare) =>
    (await openPdf(query(path, { language: language.value, second, annex, records }), `${mrn}.pdf`, prepare))
      ? null
      : t("file.saved");
  const save = () => download(query(path, { records }), `${mrn}.crossing`).then(() => t("file.saved"));
  const others = Object.entries(LANGUAGES).filter(([code]) => code !== language.value);
  return html`
    <${Card} id="papers" class="no-print" title=${t("paper.certificate")}>
      ${isFinished(record) && html`<${VerdictNotice} record=${record} />`}
      <div class="actions">
        <${ActionButton} id="print-certificate" variant=${isFinished(record) ? "primary" : undefined} icon="file-text" action=${() => print()}>${t("paper.get_pdf")}<//>
        <select aria-label=${t("paper.second_language")} value=${second} onChange=${({ target }) => setChosen(target.value)}>
          <option value="">${t("paper.one_language")}</option>
          ${others.map(([code, name]) => html`<option value=${code} lang=${code}>+ ${name}</option>`)}
        </select>
        <select aria-label=${t("box.annex")} value=${annex} onChange=${({ target }) => setAnnex(target.value)}>
          <option value="true">${t("paper.with_annex")}</option>
          <option value="false">${t("paper.first_page")}</option>
        </select>
        <${ActionButton} id="save-certificate" icon="download" action=${save}>${t("paper.proof_file")}<//>
      </div>
      <label class="choice small verify-hint">
        <input type="checkbox" id="with-records" checked=${records} onChange=${() => setRecords(!records)} />
        <span>${t("paper.with_records")}</span>
      </label>
      ${session.value.caller?.isDeclarant && html`<${WithNames} record=${record} print=${print} disabled=${records} />`}
      <p class="small muted verify-hint">${t("paper.verify.about")} <a href="../verify/">${t("nav.verify")}</a></p>
    <//>
  `;
}
