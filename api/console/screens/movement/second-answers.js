// Asks an officer whether they agree with a colleague's answer, for one truck or for several in one review.

import { useData } from "../../core/data.js";
import { getAll } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { submit } from "../../core/outbox.js";
import { usePost } from "../../core/post.js";
import { REASON_CODES } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import {
  Button,
  Card,
  Empty,
  Form,
  FormError,
  html,
  Loaded,
  Page,
  Progress,
  RadioField,
  RecordLink,
  Review,
  SelectField,
  StatementSummary,
  useForm,
} from "../../ui/index.js";
import { vehicleName } from "../../ui/map.js";
import { useState } from "../../vendor/hooks.js";
import { fetchView } from "../records/profiles.js";
import { findingText, isAlarmFinding, verdictText } from "./describe.js";
import { Findings, Sides } from "./evidence.js";

const MAX_TRUCKS = 20;

/** The findings that a colleague has answered, and that await this officer's answer. */
export const awaitingSecond = (record, caller) =>
  record.finding_details?.filter((finding) => finding.awaits_second_source && finding.answered_by !== caller.id) ?? [];

/** A second verdict in words, for a review. */
export const agreementText = (finding, verdict) =>
  `${t(verdict === finding.verdict ? "second.agree" : "second.disagree")} (${verdictText(finding, verdict)})`;

/** Its value is the verdict to sign. "Confirmed" alone would read as agreement, and often means the opposite. */
export function Agreement({ finding, ...props }) {
  const options = [
    {
      value: finding.verdict,
      label: t("second.agree"),
      hint: t(`${isAlarmFinding(finding) ? "alarm" : "verdict"}.${finding.verdict}.about`),
    },
    {
      value: finding.verdict === "confirmed" ? "misread" : "confirmed",
      label: t("second.disagree"),
      hint: t("second.reopens"),
    },
  ];
  const hint = `${findingText(finding)}. ${pair(participantName(finding.answered_by), verdictText(finding))}`;
  return html`<${RadioField} ...${props} label=${t("second.question")} hint=${hint} options=${options} />`;
}

const fieldOf = (view, finding) => `${view.subject}-${finding.number}`;

function Truck({ form, view, caller }) {
  const reasons = REASON_CODES.filter((code) => !["checked", "other"].includes(code)).map((value) => ({
    value,
    label: t(`reason.${value}`),
  }));
  const question = (finding) => {
    const name = fieldOf(view, finding);
    const disagrees = (form.get(name) ?? finding.verdict) !== finding.verdict;
    return html`
      <${Agreement} form=${form} name=${name} finding=${finding} optional />
      ${disagrees && html`<${SelectField} form=${form} name="${name}#reason" label=${t("field.reason")} options=${reasons} />`}
    `;
  };
  return html`
    <h2><${RecordLink} contract="escort" subject=${view.subject}>${vehicleName(view.record.vehicle)} · ${view.subject}<//></h2>
    <div class="split" data-truck=${view.subject}>
      <div class="stack"><${Findings} record=${view.record} /><${Sides} record=${view.record} history=${view.history} /></div>
      <${Card}><div class="stack">${awaitingSecond(view.record, caller).map(question)}</div><//>
    </div>
  `;
}

function answersTo(view, caller, values) {
  const answered = awaitingSecond(view.record, caller).filter((finding) => values[fieldOf(view, finding)]);
  return answered.map((finding) => {
    const verdict = values[fieldOf(view, finding)];
    const reason_code = verdict === finding.verdict ? "checked" : values[`${fieldOf(view, finding)}#reason`];
    return {
      kind: "escort.answer",
      subject: view.subject,
      payload: { findings: [finding.number], verdict, reason_code },
      party: [t("movement.vehicle"), vehicleName(view.record.vehicle)],
      spelled: { findings: [findingText(finding)], verdict: agreementText(finding, verdict) },
    };
  });
}

function Sitting({ views, caller }) {
  const form = useForm({}, "escort.answer/second");
  const [{ answers, ids }, setStep] = useState(/** @type {{ answers?: any[], ids?: string[] }} */ ({}));
  if (ids)
    return html`<${Progress} ids=${ids}><div><${Button} href=${href("decide")}>${t("queue.title")}<//></div><//>`;
  if (answers) {
    const sign = async () => {
      const signed = [];
      for (const answer of answers) signed.push((await submit(answer)).id);
      setStep({ ids: signed });
      await form.discard();
    };
    return html`
      <${Review} action="${t("second.title")} (${answers.length})" onSign=${sign} onBack=${() => setStep({})}>
        ${answers.map((answer) => html`<${StatementSummary} statement=${answer} />`)}
      <//>
    `;
  }
  if (!views.length) return html`<${Empty} icon="circle-check" title=${t("queue.empty")} />`;
  const review = (values) => {
    const given = views.flatMap((view) => answersTo(view, caller, values));
    if (!given.length) throw new FormError(t("sign.missing", { what: t("finding.answer") }));
    setStep({ answers: given });
  };
  return html`
    <${Form} form=${form} onSubmit=${review}>
      ${views.map((view) => html`<${Truck} key=${view.subject} form=${form} view=${view} caller=${caller} />`)}
      <div><${Button} type="submit" variant="primary" data-review>${t("review.open")}<//></div>
    <//>
  `;
}

export function SecondAnswers({ caller }) {
  const post = usePost();
  const load = async () => {
    const rows = await getAll("v1/work", "work", { contract: "escort", post, needs_me: true });
    const due = rows.filter(({ record }) => awaitingSecond(record, caller).length > 0).slice(0, MAX_TRUCKS);
    return Promise.all(due.map(({ subject }) => fetchView("escort", subject)));
  };
  return html`
    <${Page} title=${t("second.title")} back=${{ href: href("decide"), label: t("queue.title") }}>
      <${Loaded} result=${useData(`second-answers/${post}`, { load })}>${(views) => html`<${Sitting} views=${views} caller=${caller} />`}<//>
    <//>
  `;
}
