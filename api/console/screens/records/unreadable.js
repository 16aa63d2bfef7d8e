// Says why a file was refused, and lets the user state the encoding of a CSV file that is not in UTF-8.

import { t } from "../../core/i18n.js";
import { Button, ErrorNotice, html, messageSentence, Notice } from "../../ui/index.js";

const ENCODINGS = ["kz1048", "windows-1251", "gb18030", "windows-1252", "utf-16", "utf-8"];

const asksForEncoding = (message) =>
  Boolean(message?.code?.startsWith("sheet.encoding")) || Object.values(message?.params ?? {}).some(asksForEncoding);

/** `onEncoding` reads the same file again, in the chosen encoding. */
export function UnreadableFile({ error, onEncoding }) {
  if (error?.code !== "bad_document") return html`<${ErrorNotice} error=${error} />`;
  const message = error.problem.detail_message;
  const choice = (name) =>
    html`<${Button} small data-encoding=${name} onClick=${() => onEncoding(name)}>${t(`encoding.${name.replace("-", "_")}`)}<//>`;
  return html`
    <${Notice} tone="danger" role="alert" title=${t("lodge.unreadable")}>
      <p>${messageSentence(message, error.message)}</p>
      ${asksForEncoding(message) && html`<p>${t("encoding.choose")}</p><div class="actions">${ENCODINGS.map(choice)}</div>`}
    <//>
  `;
}
