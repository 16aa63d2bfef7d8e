// What a contract may add to the generic record screen. A contract without a profile still gets a page and forms.

import { cached, preload, recall } from "../../core/data.js";
import { get, query, subjectPath } from "../../core/gateway.js";
import { hasWord, t } from "../../core/i18n.js";
import { href } from "../../core/router.js";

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
 * @property {(context: any) => Promise<object>} [evidence] props of `About` that must be loaded before the review opens
 * @property {(context: any) => boolean} [isComplete] whether the other fields of the schema are left out
 * @property {(payload: any, context: any) => Promise<object>} [complete] returns the payload with what had to be looked
 *   up, or throws a `FormError` for what the ledger is known to reject
 * @property {"typing" | "review"} [opensAt] for routine steps: in the first empty field, or at the review if nothing
 *   has to be entered
 * @property {boolean} [danger]
 *
 * @typedef {object} Profile
 * @property {(subject: string, view?: any) => string} [title]
 * @property {() => { href: string, label: string }} [list]
 * @property {(props: any) => any} [Badges]
 * @property {(props: any) => any} [Body]
 * @property {(props: any) => any} [About] shown in the review of a decision: what it is about
 * @property {(props: any) => any} [Side] shown below the decision
 * @property {(props: any) => any} [Advice] shown above the buttons of the next step
 * @property {(props: any) => any} [QueueAction] the button in the work queue, if it is not the first due action
 * @property {(props: any) => any} [Actions] links beside the title
 * @property {(item: any) => string} [headline] what happened, in one line and never in a participant's own words
 * @property {(view: any, offer: any) => boolean} [offers] whether to show a possible action
 * @property {(view: any, offer: any) => boolean} [keeps] whether a special case is still needed beside its general form
 * @property {(view: any) => string[]} [suggested] events to put first, instead of those that the tasks name
 * @property {(view: any) => Promise<unknown>} [preload] fetches what the page and its forms need offline
 * @property {Record<string, FormDesign>} [forms] by event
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

/** What to sign instead of a special case that the contract accepts only for the sake of earlier programs. */
function generalForms(item, offer) {
  const isKept = offer && profileOf(item.contract).keeps?.(item, offer);
  return isKept ? [] : (offer?.superseded_by ?? []);
}

/** The events that a record waits for from the user. A task names them in a phrase, such as `resume or abort`. */
export function eventsOfTasks(item) {
  const named = item.tasks.filter(({ mine }) => mine).flatMap(({ event }) => event.split(/[^a-z_]+/));
  return named.flatMap((event) => {
    const offer = item.possible.find(({ kind }) => eventOf(kind) === event);
    const general = generalForms(item, offer);
    return general.length ? general.map(({ kind }) => eventOf(kind)) : [event];
  });
}

/** Sort the user's possible actions into those that are due, those that are due but refused, and the others. */
export function actionsOf(item) {
  const { offers = () => true, suggested = eventsOfTasks } = profileOf(item.contract);
  const awaited = suggested(item);
  const rank = ({ kind }) => awaited.indexOf(eventOf(kind));
  const possible = item.possible.filter((offer) => offers(item, offer) && !generalForms(item, offer).length);
  const due = possible.filter((offer) => rank(offer) >= 0).sort((one, other) => rank(one) - rank(other));
  return {
    due: due.filter(({ refused }) => !refused),
    blocked: due.filter(({ kind, refused }) => refused && eventsOfTasks(item).includes(eventOf(kind))),
    others: possible.filter((offer) => rank(offer) < 0 && !offer.refused),
  };
}

/** The address of an action's form. */
export function actionHref(kind, subject) {
  const screen = profileOf(kind.split(".")[0]).elsewhere?.[eventOf(kind)];
  return screen ? href(screen, subject) : href("sign", kind, subject);
}
