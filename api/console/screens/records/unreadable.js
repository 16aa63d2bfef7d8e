// Says why a file was refused, and lets the user state the encoding of a CSV file that is not in UTF-8.

import { t } from "../../core/i18n.js";
import { Button, ErrorNotice, html, messageSentence, Notice } from "../../ui/index.js";

const ENCODINGS = ["kz1048", "windows-1251", "gb18030", "windows-1252", "utf-16", "utf-8"];

const aboutEncoding = (message) =>
  message?.code?.startsWith("sheet.encoding")
    ? message
    : Object.values(message?.params ?? {})
        .map(aboutEncoding)
        .find(Boolean);

const encodingName = (name) => t(`encoding.${name.replace("-", "_")}`);

function Encodings({ chosen = "", onEncoding }) {
  const choice = (name) =>
    html`<${Button} small data-encoding=${name} aria-pressed=${name === chosen} onClick=${() => onEncoding(name)}>${encodingName(name)}<//>`;
  return html`<div class="actions">${ENCODINGS.map(choice)}</div>`;
}

/** A wrong encoding gives wrong letters and no error, so the choice stays beside the result. */
export const OtherEncoding = ({ chosen, onEncoding }) => html`
  <${Notice} tone="warning" title=${t("encoding.chosen", { encoding: encodingName(chosen) })}>
    <p>${t("encoding.check")}</p><${Encodings} chosen=${chosen} onEncoding=${onEncoding} />
  <//>
`;

/** `onEncoding` reads the same file again, in the chosen encoding. */
export function UnreadableFile({ error, onEncoding }) {
  if (error?.code !== "bad_document") return html`<${ErrorNotice} error=${error} />`;
  const whole = error.problem.detail_message;
  // The whole message begins with a code for programs, and the usual one about an encoding names a command's option.
  const message = whole?.code === "import.refused" ? whole.params.text : whole;
  const question = aboutEncoding(message);
  const text = question?.code === "sheet.encoding" ? t("encoding.unknown") : messageSentence(message, error.message);
  return html`
    <${Notice} tone="danger" role="alert" title=${t("lodge.unreadable")}>
      <p>${text}</p>
      ${question && html`<p>${t("encoding.choose")}</p><${Encodings} onEncoding=${onEncoding} />`}
    <//>
  `;
}
