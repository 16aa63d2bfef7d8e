// What the user has signed in this browser, and how far each statement has come.

import { hex } from "../../core/bytes.js";
import { saveBlob } from "../../core/files.js";
import { t } from "../../core/i18n.js";
import { useObservable } from "../../core/observable.js";
import { discard, isRefused, outbox } from "../../core/outbox.js";
import { plainSubject } from "../../core/signing.js";
import { actionName, errorText } from "../../core/terms.js";
import {
  Badge,
  Button,
  Card,
  Empty,
  EntryLink,
  failureText,
  html,
  Page,
  RecordLink,
  Table,
  toneOf,
  waitingText,
} from "../../ui/index.js";

const stateText = ({ state }) => t(`sign.step.${state === "given_up" ? "refused" : state}`);

function Kept({ entry }) {
  const files = [...(entry.photos ?? []), ...(entry.refused_photos ?? [])];
  const save = ({ hash, type, bytes }) => saveBlob(new Blob([bytes], { type }), hex(hash));
  return html`
    <div class="actions">
      ${files.map((file) => html`<${Button} small data-save onClick=${() => save(file)}>${t("signed.save_file")}<//>`)}
      <${Button} small data-discard onClick=${() => discard(entry)}>${t("signed.discard")}<//>
    </div>
  `;
}

function State({ entry }) {
  const note = failureText(entry) || (entry.photo_refused && `${t("sign.no_photo")} ${errorText(entry.photo_refused)}`);
  return html`
    <span data-state=${entry.state}><${Badge} tone=${toneOf(entry.state)}>${stateText(entry)}<//></span>
    ${note && html`<div class="small">${note}</div>`}
    ${entry.state === "signed" && html`<div class="small muted">${waitingText(entry)}</div>`}
    ${entry.state === "final" && entry.photos?.length > 0 && html`<div class="small muted">${t("signed.photo_waits")}</div>`}
    ${isRefused(entry) && html`<${Kept} entry=${entry} />`}
  `;
}

export function Signed({ caller }) {
  const entries = useObservable(outbox).filter(({ by }) => by === caller.id);
  const columns = [
    {
      title: t("review.subject"),
      value: ({ kind, subject }) => plainSubject(kind, subject),
      cell: ({ kind, subject }) => html`<${RecordLink} contract=${kind.split(".")[0]} subject=${subject} />`,
    },
    {
      title: t("review.action"),
      value: ({ kind }) => actionName(kind),
      cell: ({ kind, id, state }) => html`<${EntryLink} id=${state === "final" && id}>${actionName(kind)}<//>`,
    },
    { title: t("sign.step.signed"), type: "time", value: ({ signed_ms }) => signed_ms },
    { title: t("field.state"), value: stateText, cell: (entry) => html`<${State} entry=${entry} />` },
  ];
  return html`
    <${Page} title=${t("signed.title")} subtitle=${t("signed.about")}>
      <${Card} flush>
        <${Table} label=${t("signed.title")} csv="signed" columns=${columns} rows=${entries} rowKey=${({ id }) => id}
          rowTone=${(entry) => failureText(entry) && "danger"}
          empty=${html`<${Empty} icon="pen-line" title=${t("sign.nothing")} />`} />
      <//>
    <//>
  `;
}
