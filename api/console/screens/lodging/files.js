// Attaches further documents to a declaration that is lodged.

import { fromHex } from "../../core/bytes.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { Button, Card, FileField, html, ListField, Page, SignForm, useForm } from "../../ui/index.js";
import { checkFile, sealFile } from "./sealing.js";

export const backTo = (ucr) => ({ href: href("declaration", ucr), label: ucr });

export function Attach({ params: [ucr = ""] }) {
  const form = useForm({ files: [undefined] }, `declaration.attach/${ucr}/files`);
  const build = async ({ files }) => {
    const sealedFiles = [];
    for (const file of files) sealedFiles.push([(await sealFile(ucr, file)).sha256, file]);
    const attachments = sealedFiles.map(([sha256]) => fromHex(sha256));
    return { kind: "declaration.attach", subject: ucr, payload: { attachments }, sealedFiles };
  };
  const done = () =>
    html`<div><${Button} variant="primary" href=${href("declaration", ucr)}>${t("lodge.follow")}<//></div>`;
  const row = (name) =>
    html`<${FileField} form=${form} name=${name} label=${t("documents.file")} hideLabel check=${checkFile} />`;
  return html`
    <${Page} title=${t("declaration.do.attach")} subtitle=${t("lodge.documents.hint")} back=${backTo(ucr)}>
      <${Card} class="narrow">
        <${SignForm} form=${form} kind="declaration.attach" build=${build} done=${done} cancel=${href("declaration", ucr)}>
          <${ListField} form=${form} name="files" label=${t("field.documents")} newItem=${() => undefined} addLabel=${t("lodge.add_document")}>${row}<//>
        <//>
      <//>
    <//>
  `;
}
