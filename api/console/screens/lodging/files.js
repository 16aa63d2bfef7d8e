// Files of a declaration that is lodged: attaching further documents, and the other country's draft.

import { fromHex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { saveBlob } from "../../core/files.js";
import { fileSize } from "../../core/format.js";
import { countryOf, query, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { countryName } from "../../core/terms.js";
import {
  Button,
  Card,
  Facts,
  FileField,
  html,
  ListField,
  Loaded,
  messageSentence,
  Notice,
  Page,
  SignForm,
  Table,
  Tabs,
  useForm,
} from "../../ui/index.js";
import { checkFile, sealFile } from "./sealing.js";

const FORMATS = { CN: ["cn-decmessage", "DecMessage"], KZ: ["eaeu-r055", "R.055"] };
const backTo = (ucr) => ({ href: href("declaration", ucr), label: ucr });

export function Attach({ params: [ucr = ""] }) {
  const form = useForm({ files: [undefined] }, `declaration.attach/${ucr}/files`);
  const build = async ({ files }) => {
    const attachments = [];
    for (const file of files) attachments.push(fromHex((await sealFile(ucr, file)).sha256));
    return { kind: "declaration.attach", subject: ucr, payload: { attachments } };
  };
  const review = () => html`
    <${Facts} items=${[[t("declaration"), ucr], ...form.values.files.map((file) => [t("documents.file"), `${file.name}, ${fileSize(file.size)}`])]} />
  `;
  const done = () =>
    html`<div><${Button} variant="primary" href=${href("declaration", ucr)}>${t("lodge.follow")}<//></div>`;
  const row = (name) =>
    html`<${FileField} form=${form} name=${name} label=${t("documents.file")} hideLabel check=${checkFile} />`;
  return html`
    <${Page} title=${t("declaration.do.attach")} subtitle=${t("lodge.documents.hint")} back=${backTo(ucr)}>
      <${Card} class="narrow">
        <${SignForm} form=${form} build=${build} review=${review} done=${done} cancel=${href("declaration", ucr)}>
          <${ListField} form=${form} name="files" label=${t("field.documents")} newItem=${() => undefined} addLabel=${t("lodge.add_document")}>${row}<//>
        <//>
      <//>
    <//>
  `;
}

function DraftOf({ ucr, country }) {
  const [format, formatName] = FORMATS[country];
  const result = useData(query(`v1/declarations/${subjectPath(ucr)}/draft`, { format }));
  const columns = [
    {
      title: t("draft.meaning"),
      value: (element) => messageSentence(element, element.what),
    },
    {
      title: t("draft.element"),
      value: ({ element }) => element,
      cell: ({ element }) =>
        html`<span class="draft-element small muted">${element.split(/(?<=\/)/).map((step) => html`${step}<wbr />`)}</span>`,
    },
  ];
  const shown = ({ draft, media_type: type, missing, notes, note_messages: messages }) => {
    const save = () => saveBlob(new Blob([draft], { type }), `${ucr.replaceAll("/", "_")}-${format}.xml`);
    const button = html`<${Button} id="save-draft" variant="primary" icon="download" onClick=${save}>${t("draft.save", { format: formatName })}<//>`;
    return html`
      <div>${button}</div>
      ${notes.length > 0 && html`<${Notice}>${notes.map((note, at) => html`<p>${messageSentence(messages?.[at], note)}</p>`)}<//>`}
      ${missing.length > 0 && html`<${Card} title=${t("draft.missing")} count=${missing.length} flush><${Table} label=${t("draft.missing")} csv="missing" columns=${columns} rows=${missing} /><//>`}
    `;
  };
  return html`<${Loaded} result=${result}>${shown}<//>`;
}

export function NationalDraft({ params: [ucr = "", chosen = ""] }) {
  const shown = ({ record }) => {
    const countries = [...new Set([countryOf(record.partner), ...Object.keys(FORMATS)])].filter(
      (each) => each in FORMATS,
    );
    const country = countries.includes(chosen) ? chosen : countries[0];
    const tabs = countries.map((each) => ({
      label: `${countryName(each)} · ${FORMATS[each][1]}`,
      href: href("draft", ucr, each),
      current: each === country,
    }));
    return html`<${Tabs} label=${t("field.format")} tabs=${tabs} /><${DraftOf} ucr=${ucr} country=${country} />`;
  };
  return html`
    <${Page} title=${t("draft.title")} subtitle=${t("draft.about")} back=${backTo(ucr)}>
      <${Loaded} result=${useData(`v1/declarations/${subjectPath(ucr)}`)}>${shown}<//>
    <//>
  `;
}
