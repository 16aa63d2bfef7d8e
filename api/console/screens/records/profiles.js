// What a contract may add to the generic record screen. A contract without a profile still gets a page and forms.

import { cached, preload, recall } from "../../core/data.js";
import { get, query, subjectPath } from "../../core/gateway.js";
import { hasWord, t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { actionName } from "../../core/terms.js";

/**
 * @typedef {object} FormDesign A hand-made layout for one event's form.
 * @property {Record<string, any>} [fields] by payload field, in order: a component, or props for the generated field.
 *   The schema's other fields follow.
 * @property {string[]} [omit] fields that `fields` renders under another name, or that people never fill in
 * @property {(context: any) => Record<string, any>} [initial] known facts, but never the officer's own findings
 * @property {(context: any) => Record<string, any>} [fixed] signed without being asked for
 * @property {(context: any) => any} [intro]
 * @property {(payload: any, context: any) => string | Promise<string>} [subject] of a new record
 * @property {(subject: string, context: any) => Promise<object>} [upload] stores files, and returns the fields that name them
 * @property {(payload: any, context: any) => object} [review] by field, a reference spelled out for the review
 * @property {(props: any) => any} [About] shown in the review instead of the profile's, with the `payload` to be signed
 * @property {(context: any) => Promise<object>} [evidence] props of `About` that must be loaded before the review opens
 * @property {(context: any) => boolean} [needsReason] even if the ledger asks for none
 * @property {(context: any) => boolean} [isComplete] whether the other fields of the schema are left out
 * @property {(payload: any, context: any) => Promise<object>} [complete] returns the payload with what had to be looked
 *   up, or throws a `FormError` for what the ledger is known to reject
 * @property {(payload: any, context: any) => { kind: string, payload: object }[]} [statements] what is signed in place of
 *   the payload, if the answers decide which events the job needs
 * @property {"typing" | "review"} [opensAt] for routine steps: in the first empty field, or at the review if nothing
 *   has to be entered
 * @property {(statement: any) => Promise<any>} [onSign] what takes effect at once; returns a warning if it has not
 * @property {boolean} [danger]
 *
 * @typedef {FormDesign & { event: string, precededBy?: string, applies: (schema: any, record: any) => unknown }} ShortForm A task with a name
 *   of its own, which has only the fields that it lists. It also opens on the event `precededBy`, and then signs that first.
 *
 * @typedef {object} Profile
 * @property {(subject: string, view?: any) => string} [title]
 * @property {(view: any) => string} [heading] what its page leads with, before the title
 * @property {(record: any) => [string, string]} [party] a label, and the plate or the firm by which people know it
 * @property {() => { href: string, label: string }} [list]
 * @property {(props: any) => any} [Badges]
 * @property {(props: any) => any} [Warning] follows the badges, on the record's own page only
 * @property {(props: any) => any} [Outcome] shown above the next step
 * @property {(props: any) => any} [Body]
 * @property {(props: any) => any} [About] shown in the review of a decision: what it is about
 * @property {(props: any) => any} [Side] shown below the decision
 * @property {(props: any) => any} [Advice] shown above the buttons of the next step
 * @property {(props: any) => any} [Idle] shown if the user can sign nothing
 * @property {(props: any) => any} [QueueAction] the button in the work queue, if it is not the first due action
 * @property {(props: any) => any} [Actions] links beside the title
 * @property {(item: any) => string} [headline] what happened, in one line and never in a participant's own words
 * @property {(view: any) => string | undefined} [turn] whom the record waits for, if its tasks do not say it
 * @property {(view: any, caller: any) => string[]} [useInstructions] live lines above the headline
 * @property {(view: any) => unknown} [useRelated] watches the other records that `suggested` and `headline` read from the cache
 * @property {(view: any, offer: any) => boolean} [offers] whether to show a possible action
 * @property {(view: any, offer: any) => boolean} [keeps] whether a special case is still needed beside its general form
 * @property {(view: any, awaited: string[][]) => string[][]} [suggested] the events of each task, if not as it names them
 * @property {Record<string, string[]>} [alternatives] by event, what an officer weighs it against
 * @property {Record<string, string[]>} [purposes] the events that are not due, in groups by their titles' keys
 * @property {(view: any) => Promise<unknown>} [preload] fetches what the page and its forms need offline
 * @property {Record<string, FormDesign>} [forms] by event
 * @property {Record<string, ShortForm>} [shortForms] by the last part of their address
 * @property {(props: any) => any} [OtherTask] in the work queue, the button of a task that is signed on another record
 * @property {Record<string, string>} [elsewhere] by event, the screen that has its form
 */

const MAX_HISTORY_PAGES = 20;

/** @type {Map<string, Profile>} */
export const profiles = new Map();

/** @returns {Profile} */
export const profileOf = (contract) => profiles.get(contract) ?? {};

export const eventOf = (kind) => kind.split(".")[1];
export const contractName = (contract) => (hasWord(`contract.${contract}`) ? t(`contract.${contract}`) : contract);
export const viewPath = (contract, subject) => `v1/view/${contract}/${subjectPath(subject)}`;

/** Fetch a record's view. Of its history, only what the cache lacks is fetched. */
export async function fetchView(contract, subject) {
  const path = viewPath(contract, subject);
  let history = recall(path)?.history ?? [];
  let from = history.length ? history.at(-1).index + 1 : 0;
  for (let page = 1; ; page++) {
    const view = await get(query(path, { history_from: from }));
    history = [...history, ...view.history];
    if (view.history_next === null || page === MAX_HISTORY_PAGES) return { ...view, history };
    from = view.history_next;
  }
}

/** Preload a record's page. */
export async function preloadRecord(contract, subject) {
  const view = await preload({ key: viewPath(contract, subject), load: () => fetchView(contract, subject) });
  await profileOf(contract).preload?.(view);
}

export const cachedView = (contract, subject, maxAge_ms = 0) =>
  cached(viewPath(contract, subject), () => fetchView(contract, subject), maxAge_ms);

/** What to sign instead of an event that is a special case of a more general one. */
function generalForms(item, offer) {
  const isKept = offer && profileOf(item.contract).keeps?.(item, offer);
  return isKept ? [] : (offer?.superseded_by ?? []);
}

/** The events of a task, each in its general form. */
const eventsOfTask = (item, { events }) =>
  events.flatMap((event) => {
    const general = generalForms(item, offerOf(item, event));
    return general.length ? general.map(({ kind }) => eventOf(kind)) : [event];
  });

export const offerOf = (item, event) => item.possible.find(({ kind }) => eventOf(kind) === event);
const isObstructed = ({ obstacles = [] }, step) => obstacles.some(({ event }) => event === step);
const awaitedOf = (item) => item.tasks.filter(({ mine }) => mine).map((task) => eventsOfTask(item, task));

/**
 * Sort the user's possible actions by what the record waits for. The queue, the page and the receipt all ask here.
 *
 * Each task names the step that goes forward, and then its alternatives. `main` is the first such step that is possible,
 * and never an alternative: a refused release does not make a check advisable. `due` starts with `main`. `blocked` are
 * the steps that are awaited but not possible now. A step with an obstacle is among `others`; the headline says why.
 */
export function actionsOf(item) {
  const { offers = () => true, suggested = (_, awaited) => awaited, alternatives = {} } = profileOf(item.contract);
  const possible = item.possible.filter((offer) => offers(item, offer) && !generalForms(item, offer).length);
  const open = (event) =>
    !isObstructed(item, event) && possible.find((offer) => eventOf(offer.kind) === event && !offer.refused);
  const awaited = awaitedOf(item);
  const tasks = suggested(item, awaited);
  const answerable = tasks.filter(([step]) => open(step));
  // The alternatives of a later task would only distract from the first.
  const events = [...answerable, ...tasks].flat().toSpliced(1, 0, ...(alternatives[answerable[0]?.[0]] ?? []));
  const due = [...new Set(events)].map(open).filter(Boolean);
  const blocked = awaited
    .filter(([step]) => !open(step) && !isObstructed(item, step))
    .map(([step]) => offerOf(item, step) ?? { kind: `${item.contract}.${step}` });
  return {
    main: answerable.length ? due[0] : undefined,
    due,
    blocked,
    others: possible.filter((offer) => !offer.refused && !due.includes(offer)),
  };
}

/** The name of an action's button. One that is ordinarily followed by others is named for the whole decision. */
export const offerName = ({ kind, followed_by: following = /** @type {unknown[]} */ ([]) }) =>
  following.length ? t(`decision.${kind}`) : actionName(kind);

/** The short form that an address names, if any. What the form is about may follow its name, after a colon. */
export function shortFormOf(kind, part = "") {
  const [name] = part.split(":");
  const form = profileOf(kind.split(".")[0]).shortForms?.[name];
  return form && [form.event, form.precededBy].includes(eventOf(kind))
    ? { ...form, title: t(`task.${name}`), isComplete: () => true }
    : undefined;
}

/** Links to the short forms that the user may sign now. */
export const shortFormLinks = (view) =>
  Object.entries(profileOf(view.contract).shortForms ?? {}).flatMap(([name, { event, applies }]) => {
    const offer = offerOf(view, event);
    const isOpen = offer?.json_schema && !offer.refused && applies(offer.json_schema, view.record);
    return isOpen ? [{ name, label: t(`task.${name}`), href: href("sign", offer.kind, view.subject, name) }] : [];
  });

/** The address of an action's form. */
export function actionHref(kind, subject) {
  const screen = profileOf(kind.split(".")[0]).elsewhere?.[eventOf(kind)];
  return screen ? href(screen, subject) : href("sign", kind, subject);
}
