// A declaration's place in a journey: the previous leg that it cites, and what its declarant takes to the next.

import { fromHex } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { download } from "../../core/files.js";
import { mass } from "../../core/format.js";
import { countryOf, get, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { href } from "../../core/router.js";
import {
  ActionButton,
  Badge,
  Button,
  Card,
  ErrorNotice,
  Facts,
  html,
  Loaded,
  Notice,
  Page,
  SignForm,
  TextField,
  Time,
  useForm,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { declarantOf } from "../records/parts.js";
import { findingsOf, resultText, TONES } from "./describe.js";
import { CITATION_KIND } from "./onward.js";

const REFRESH_MS = 5_000;

const pathOf = (ucr, part) => `v1/declarations/${subjectPath(ucr)}/${part}`;
const needsAnswer = ({ result, answered_by }) => !answered_by && ["differs", "invalid", "not_checked"].includes(result);
const answeredText = ({ answered_by }) => answered_by && t("citation.answered", { by: participantName(answered_by) });

const Cited = ({ cited: { ledger, mrn, ucr, sha256, border, crossed_ms, mass_g } }) =>
  html`<${Facts} items=${[
    [t("citation.ledger"), ledger || "—"],
    [t("movement"), [mrn, border].filter(Boolean).join(" · ") || "—"],
    [t("declaration"), ucr || "—"],
    ...(border ? [[t("citation.crossed"), html`${mass(mass_g)} · <${Time} ms=${crossed_ms} />`]] : []),
    ["SHA-256", html`<code>${sha256 ? `${sha256.slice(0, 16)}…` : "—"}</code>`],
  ]} />`;

function Findings({ found }) {
  const lines = findingsOf(found);
  return (
    lines.length > 0 &&
    html`<${Notice} tone=${TONES[found.result]}><ul>${lines.map((text) => html`<li>${text}</li>`)}</ul><//>`
  );
}

/** The result for a declaration that cites another ledger. `isBrief` is for the review of a decision. */
export function PreviousLeg({ record: { ucr, content, notes }, caller, isBrief = false }) {
  const cites = content.documents?.some(({ kind }) => kind === CITATION_KIND) || notes?.some(({ ledger }) => ledger);
  const path = cites && caller.seesAll ? pathOf(ucr, "citations") : null;
  const { data, error } = useData(path, { every_ms: REFRESH_MS });
  // An earlier agreement must not stay on show while the gateway cannot repeat it.
  const found = error ? undefined : data;
  if (!path || found?.result === "none") return null;
  const badge = found && html`<${Badge} tone=${TONES[found.result]}>${resultText(found)}<//>`;
  const findings = html`<${ErrorNotice} error=${error} />${found ? html`<${Findings} found=${found} />` : !error && t("loading")}`;
  if (isBrief) return html`<${Facts} items=${[[t("citation.title"), html`${badge}${findings}`]]} />`;
  const mayAnswer = found && caller.isOfficer && needsAnswer(found);
  const answer = mayAnswer && html`<${Button} small href=${href("previous-leg", ucr)}>${t("citation.answer")}<//>`;
  return html`
    <${Card} id="previous-leg" title=${t("citation.title")} actions=${html`${badge}${answer}`}>
      <div class="stack">
        ${findings}
        ${found?.cited.map((cited) => html`<${Cited} cited=${cited} />`)}
        ${found?.answered_by && html`<p class="muted">${answeredText(found)}</p>`}
      </div>
    <//>
  `;
}

/** For the declarant of goods that go on to a third country. */
export function NextLeg({ record: { ucr, declarant, partner }, content, caller }) {
  if (caller.id !== declarant || content.destination === countryOf(partner)) return null;
  const save = () => download(pathOf(ucr, "content"), `${ucr.replaceAll("/", "_")}.json`);
  return html`
    <${Card} id="next-leg" title=${t("citation.next")} actions=${html`<${ActionButton} small action=${save}>${t("citation.save")}<//>`}>
      <p>${t("citation.next.about")}</p>
    <//>
  `;
}

function AnswerForm({ found: present }) {
  // The note is bound to what the officer has read, so a later result must not replace it unseen.
  const [found] = useState(present);
  const form = useForm({}, `declaration.note/${found.subject}/citation`);
  const build = ({ note }) => ({
    kind: "declaration.note",
    subject: found.subject,
    payload: { kind: "remark", sha256: fromHex(found.digest), note },
  });
  const record = useData(`v1/declarations/${subjectPath(found.subject)}`).data?.record;
  const aids = () => ({ party: record && declarantOf(record) });
  return html`
    <${Card} class="narrow" title=${resultText(found)}>
      <div class="stack">
        <${Findings} found=${found} />
        <${SignForm} form=${form} build=${build} aids=${aids} cancel=${href("declaration", found.subject)}>
          <${TextField} form=${form} name="note" label=${t("citation.note")} hint=${t("form.lasting")} maxLength=${200} />
        <//>
      </div>
    <//>
  `;
}

function Answer({ params: [ucr = ""] }) {
  const path = pathOf(ucr, "citations");
  // Under a key of its own, because a cached result would be the one that the form keeps.
  const [key] = useState(() => `${path}#${crypto.randomUUID()}`);
  const result = useData(key, { load: () => get(path) });
  const form = (found) =>
    needsAnswer(found)
      ? html`<${AnswerForm} found=${found} />`
      : html`<${Notice} title=${resultText(found)}>${answeredText(found)}<//>`;
  return html`
    <${Page} title=${t("citation.title")} subtitle=${t("citation.answer.about")} back=${{ href: href("declaration", ucr), label: ucr }}>
      <${Loaded} result=${result}>${form}<//>
    <//>
  `;
}

export const screens = { "previous-leg": Answer };
export const navigation = [];
