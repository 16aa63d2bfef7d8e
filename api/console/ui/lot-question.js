// Whoever objects to a truck's goods answers for the rest of its lot, in the same review. Neither answer is preset.

import { html } from "../core/html.js";
import { pair, t } from "../core/i18n.js";
import { useForm } from "./form.js";

// The key under which a form, and so its draft, keeps the answers.
const ANSWERS = "#lots";

/**
 * @typedef {{ kind: string, mrn?: string | null, reason_code?: string | null }} Objection
 * @typedef {{ ucr: string, objections: number, others: Objection[], may_answer: boolean }} Doubt
 */

/**
 * @param {Objection} objection
 * @param {string | null} [truck] how to name its truck
 */
export const objectionText = ({ kind, mrn, reason_code }, truck = mrn) =>
  [t(`freeing.kind.${kind}`), truck, reason_code && t(`reason.${reason_code}`)].filter(Boolean).join(" · ");

/**
 * Return the questions to show, whether each has its answer, and the freeings to sign after the decision.
 * @param {Doubt[]} doubts of the latest trial
 * @param {import("./form.js").FormState} [decision] the form that is being reviewed, if there is one
 */
export function useLotQuestions(doubts, decision) {
  const withoutDraft = useForm();
  const form = decision ?? withoutDraft;
  // An answer holds only for the objections that were on screen.
  const answers = form.get(ANSWERS) ?? {};
  const answerTo = (/** @type {Doubt} */ doubt) => answers[JSON.stringify(doubt)];
  const asked = doubts.filter(({ may_answer }) => may_answer);
  /** @param {Doubt} doubt */
  const question = (doubt) => {
    /** @param {string} answer */
    const choice = (answer) => html`
      <label class="choice">
        <input type="radio" name="lot ${doubt.ucr}" value=${answer} checked=${answerTo(doubt) === answer}
          onChange=${() => form.set(ANSWERS, { ...answers, [JSON.stringify(doubt)]: answer })} />
        <span>${t(`lot.${answer}`)}<span class="hint">${t(`lot.${answer}.hint`)}</span></span>
      </label>
    `;
    const others = doubt.others.map((each) => objectionText(each)).join("; ");
    return html`
      <div class="lot-question field" role="radiogroup" aria-label=${t("lot.question", { ucr: doubt.ucr })}>
        <strong>${t("lot.question", { ucr: doubt.ucr })}</strong>
        ${others && html`<p class="text-danger">${pair(t("lot.others"), others)}</p>`}
        <div class="choices">${["go_on", "wait"].map(choice)}</div>
      </div>
    `;
  };
  const freeings = asked
    .filter((doubt) => answerTo(doubt) === "go_on")
    .map(({ ucr, objections }) => ({
      kind: "declaration.free_trucks",
      subject: ucr,
      payload: { objections, close: true },
    }));
  return { questions: asked.map(question), isAnswered: asked.every(answerTo), freeings };
}
