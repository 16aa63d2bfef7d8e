// An unanswered difference from the previous leg, shown where an officer decides about the onward truck.

import { useObservable } from "../../core/observable.js";
import { html, Notice, RecordLink } from "../../ui/index.js";
import { work } from "../queue/work.js";
import { findingsOf, resultText, TONES } from "./describe.js";

export function CitationNotices({ view: { subject } }) {
  const queued = useObservable(work).data?.citations.declarations ?? [];
  const notice = (found) => html`
    <${Notice} tone=${TONES[found.result]} title=${resultText(found)}>
      ${findingsOf(found).map((text) => html`<div>${text}</div>`)}
      <${RecordLink} contract="declaration" subject=${found.subject} />
    <//>
  `;
  return queued.filter(({ movements }) => movements.includes(subject)).map(notice);
}
