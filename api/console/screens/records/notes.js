// The forms that add a note to a record, and that retract one. Nobody has to type a note's hash.

import { useData } from "../../core/data.js";
import { dateTime } from "../../core/format.js";
import { get, query } from "../../core/gateway.js";
import { pair, t, word } from "../../core/i18n.js";
import { participantName } from "../../core/names.js";
import { reasonText } from "../../core/reasons.js";
import { href } from "../../core/router.js";
import { Button, html, Notice, RadioField, SelectField } from "../../ui/index.js";
import { recallingNotes } from "../recalls/parts.js";
import { profileOf } from "./profiles.js";

const ownNotes = ({ record, caller }) => (record.notes ?? []).filter(({ authority }) => authority === caller.authority);
const adverseNotes = (context) =>
  ownNotes(context).filter(({ result, retracted }) => result === "findings" && !retracted);

function noteText({ kind, note, by, recorded_ms }) {
  const [title, words] =
    kind === "retraction" ? [t("note.retraction.decline"), reasonText(note)] : [word("timeline.note", kind), note];
  return [title, words, participantName(by), dateTime(recorded_ms)].filter(Boolean).join(" · ");
}

/** For the review: the note that a field of the form names. */
function spelled(name, { form, record }) {
  const note = record.notes?.find(({ statement }) => statement === form.get(name));
  return note ? { [name]: noteText(note) } : {};
}

function MistakenNote(context) {
  const signatures = (statement) =>
    context.record.notes
      .filter(({ role, pending, settles }) => role === "retraction" && pending && settles === statement)
      .map(({ by, note }) => `${pair(t("event.escort.retract_note"), participantName(by))} · ${reasonText(note)}`);
  const options = adverseNotes(context).map((note) => ({
    value: note.statement,
    label: noteText(note),
    hint: signatures(note.statement).join("; "),
  }));
  return html`<${RadioField} form=${context.form} name="retracts" label=${t("field.retracts")} options=${options} />`;
}

/** The caller's pending notes that a recall lists. Any other note may have that form too, so the gateway is asked. */
function useRecallNotes(context) {
  const { mrn } = context.record;
  const marked = recallingNotes({ notes: ownNotes(context) });
  const pendingIn = async ({ sha256 }) => {
    const recall = await get(query(`v1/recalls/${sha256}`, { among: mrn })).catch((error) => {
      if (error.code !== "not_found") throw error;
    });
    return recall?.crossings[0]?.pending ?? [];
  };
  const key = marked.length ? `recall-notes/${marked.map(({ statement }) => statement)}` : null;
  const { data } = useData(key, { load: () => Promise.all(marked.map(pendingIn)) });
  return data ? marked.filter(({ statement }) => data.flat().includes(statement)) : marked;
}

/** A recall's note is settled on the recall's page, so that no other result is taken for its answer. */
function SettledNote(context) {
  const recalling = useRecallNotes(context);
  const options = ownNotes(context)
    .filter((note) => note.pending && !recalling.includes(note))
    .map((note) => ({ value: note.statement, label: noteText(note) }));
  return (
    options.length > 0 &&
    html`<${SelectField} optional form=${context.form} name="settles" label=${t("field.settles")} options=${options} />`
  );
}

function OpenRecalls(context) {
  const link = ({ sha256 }) => html`<${Button} small href=${href("recall", sha256)}>${t("help.open")}<//>`;
  return useRecallNotes(context).map(
    (note) => html`<${Notice} action=${link(note)}>${t("recall.settled_elsewhere")}<//>`,
  );
}

/** The task that only a remark ends. For a shared import, that remark must quote its number. */
const remarkTask = ({ tasks }) =>
  tasks.find(({ code, mine }) => mine && ["late_findings", "shared_import_differs"].includes(code));

/** @type {Record<string, import("./profiles.js").FormDesign>} */
export const NOTE_FORMS = {
  note: {
    initial: ({ view }) => (remarkTask(view) ? { kind: "remark", note: remarkTask(view).about } : {}),
    intro: (context) => html`
      ${remarkTask(context.view) && html`<${Notice}>${profileOf(context.view.contract).headline?.(context.view)}<//>`}
      <${OpenRecalls} ...${context} />
    `,
    fields: { kind: {}, result: {}, pending: {}, settles: SettledNote, sha256: {}, note: {} },
    review: (_, context) => spelled("settles", context),
  },
  retract_note: {
    intro: () => html`<${Notice} tone="neutral">${t("note.retraction.about")}<//>`,
    initial: (context) => (adverseNotes(context).length === 1 ? { retracts: adverseNotes(context)[0].statement } : {}),
    fields: { retracts: MistakenNote, reason: {} },
    review: (_, context) => spelled("retracts", context),
  },
};
