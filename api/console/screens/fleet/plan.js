// A carrier's request for a trip, and the plan that customs makes of it.

import { CUSTOMS_STEPS } from "../../../verify/tables.js";
import { corridor } from "../../core/corridor.js";
import { useData } from "../../core/data.js";
import { HOUR_MS, mass, ownCountry, zonedDateTime } from "../../core/format.js";
import { authorities, get, getAll, query as withQuery } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { referenceOf, requestId } from "../../core/request-id.js";
import { href } from "../../core/router.js";
import { authorityName } from "../../core/terms.js";
import {
  Button,
  Card,
  CheckboxesField,
  Facts,
  FormError,
  html,
  ListField,
  Loaded,
  MassField,
  MinutesField,
  MomentField,
  Notice,
  NumberField,
  Page,
  RadioField,
  SignForm,
  TextField,
  useForm,
  VehicleField,
} from "../../ui/index.js";
import { hasGoodsLeft } from "../clearance/remainder.js";
import { newReference } from "../lodging/content.js";
import { CONTAINER_PATTERN, PARTICIPANT_PATTERN } from "../lodging/form.js";
import { loadDeclarations } from "../lodging/list.js";
import { FirmField, PLACE_PATTERN, PostField, ROLES_OF_FIELD } from "../records/named-fields.js";
import { fetchView } from "../records/profiles.js";
import { fetchBeginning } from "../records/record.js";
import { loadRequests, NotPlanned } from "./requests.js";
import { wayOf } from "./trips.js";

const MRN_VALUES = "0123456789A?BCDEFGHIJK?LMNOPQRSTU?VWXYZ";
const NEW_ROUTE = "new";
const DEFAULT_ROUTE = { corridor_m: 500, limit_to_border_s: 7_200, limit_to_destination_s: 7_200 };
const RECENT_TRIPS = 200;
// A longer one has no room for the carrier's prefix.
const REFERENCE = /^[A-Z0-9/-]{0,26}$/;

/** A firm's own reference is not dictated, so no letter is taken for one that looks like it. */
const spelledReference = (text = "") =>
  text.replace(/\s/g, "").replace(/[a-z！-～]/g, (each) => each.normalize("NFKC").toUpperCase());
const referenceFault = (text) => !REFERENCE.test(spelledReference(text)) && t("request.reference.wrong");
const YARD_PATTERN = "^[A-Z]{2}([A-Z2-9]{3}|/[A-Z0-9-]+)$";

/** A new movement reference number: year, country, twelve random characters, the procedure, and a check digit. */
function newMrn() {
  const stem = `${new Date().getUTCFullYear() % 100}${ownCountry()}${crypto.randomUUID().replaceAll("-", "").slice(-12).toUpperCase()}J`;
  const sum = [...stem].reduce((total, letter, at) => total + MRN_VALUES.indexOf(letter) * 2 ** at, 0);
  return `${stem}${(sum % 11) % 10}`;
}

const unique = (values) => [...new Set(values.filter(Boolean))];
const trimmed = (values) =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined && value !== null));

/** What the form offers: goods that may travel, and the vehicles and routes of recent trips. */
async function loadChoices(caller) {
  const filter = { status: "released", recognition: "recognised", home: caller.seesAll ? caller.authority : "" };
  const [{ rows }, trips] = await Promise.all([
    loadDeclarations(filter),
    getAll("v1/trips", "trips", { verdicts: false }, RECENT_TRIPS),
  ]);
  // The latest trip between each pair of posts gives its route and time limits.
  const latest = [...Map.groupBy(trips, (trip) => wayOf(trip)).values()].map(([trip]) => trip);
  const records = await Promise.all(latest.map(({ mrn }) => get(`v1/movements/${mrn}`).then(({ record }) => record)));
  const earlier = records.filter(({ departure }) => !caller.seesAll || departure === caller.authority);
  return { goods: rows.filter(hasGoodsLeft), trips, routes: corridor.value.agreed ? agreedRoutes(earlier) : earlier };
}

/** The corridor's routes from this country, in the form of a movement, with the receiver of the last trip on each. */
function agreedRoutes(earlier) {
  return corridor.value.routes
    .filter(({ exit_post }) => exit_post.startsWith(ownCountry()))
    .map((route) => ({
      ...route,
      mrn: `${route.exit_post} ${route.entry_post}`,
      legs: route,
      receiver: earlier.find((record) => wayOf(record) === wayOf(route))?.receiver,
    }));
}

function Load({ form, goods }) {
  const label = ({ ucr, content, consignment }) => [
    ucr,
    content.goods[0]?.description,
    mass(consignment?.to_come_g ?? content.gross_mass_g),
  ];
  const offered = goods.map((each) => ({
    value: each.ucr,
    label: each.ucr,
    hint: label(each).slice(1).filter(Boolean).join(" · "),
  }));
  const requested = (form.values.declarations ?? []).filter((ucr) => !goods.some((each) => each.ucr === ucr));
  const options = [...requested.map((value) => ({ value, label: value, hint: t("plan.not_ready") })), ...offered];
  // Choosing goods also fills in what their declarations say.
  const chooser = form.intercepted({
    set(name, ucrs) {
      const chosen = goods.filter(({ ucr }) => ucrs?.includes(ucr));
      const containers = unique(chosen.flatMap(({ content }) => content.containers));
      form.replace({
        ...form.values,
        [name]: ucrs,
        containers,
        carrier: form.values.carrier ?? (chosen[0]?.carrier || undefined),
      });
    },
  });
  const container = (name) =>
    html`<${TextField} form=${form} name=${name} label=${t("field.container")} hideLabel pattern=${CONTAINER_PATTERN} />`;
  const loads = [
    { value: "goods", label: t("plan.with_goods") },
    { value: "empty", label: t("plan.empty") },
  ];
  return html`
    <${Card} title=${t("plan.load")}>
      <div class="stack">
        <${RadioField} form=${form} name="load" label=${t("plan.load")} hideLabel inline options=${loads} />
        ${
          form.values.load === "goods" &&
          html`
          <div class="long-choices">
            <${CheckboxesField} form=${chooser} name="declarations" label=${t("field.declarations")} options=${options} hint=${t(options.length ? "plan.goods.hint" : "plan.no_goods")} />
          </div>
        `
        }
        <${ListField} form=${form} name="containers" label=${t("movement.containers")} optional newItem=${() => undefined} addLabel=${t("lodge.add_container")}>${container}<//>
      </div>
    <//>
  `;
}

function Vehicle({ form, trips, children }) {
  const suggest = (name) => unique(trips.map((trip) => trip[name])).sort();
  const drivers = [
    { value: "unmanned", label: t("role.truck") },
    { value: "manned", label: t("field.manned") },
  ];
  // A vehicle that has travelled before brings its on-board computer.
  const chooser = form.intercepted({
    set(name, id) {
      const known = trips.find(({ vehicle }) => vehicle === id);
      const found = known && { truck: known.truck || undefined, driver: known.truck ? "unmanned" : "manned" };
      form.replace({ ...form.values, [name]: id, ...found });
    },
  });
  return html`
    <${Card} title=${t("movement.vehicle")}>
      <div class="stack">
        <${VehicleField} form=${chooser} name="vehicle" label=${t("plan.plate")} known=${suggest("vehicle")} />
        <${RadioField} form=${form} name="driver" label=${t("plan.driver")} hideLabel inline options=${drivers} />
        ${form.values.driver === "unmanned" && html`<${TextField} form=${form} name="truck" label=${t("field.truck")} hint=${t("plan.truck.hint")} pattern=${PARTICIPANT_PATTERN} suggestions=${suggest("truck")} />`}
        <${VehicleField} form=${form} name="trailer" label=${t("field.trailer")} optional />
        ${children}
      </div>
    <//>
  `;
}

function Route({ form, routes, children }) {
  const known = routes.map((route) => ({ value: route.mrn, label: wayOf(route) }));
  // A corridor file lists every pair of posts that the ledger accepts.
  const options = corridor.value.agreed
    ? known
    : [
        ...known.map((each) => ({ ...each, hint: t("plan.as_before") })),
        { value: NEW_ROUTE, label: t("plan.other_route") },
      ];
  const chooser = form.intercepted({
    set: (_, mrn) => form.replace({ ...form.values, ...routeValues(routes.find((route) => route.mrn === mrn)) }),
  });
  const post = (name) =>
    html`<${PostField} form=${form} name=${name} label=${t(`field.${name}`)} pattern=${PLACE_PATTERN} hint=${t("plan.post.hint")} />`;
  return html`
    <${Card} title=${t("movement.route")}>
      <div class="stack">
        ${routes.length > 0 && html`<${RadioField} form=${chooser} name="way" label=${t("movement.route")} hideLabel options=${options} />`}
        ${form.values.way === NEW_ROUTE && html`<div class="field-row">${post("exit_post")}${post("entry_post")}</div>`}
        <div class="field-row">
          <${MinutesField} form=${form} name="limit_to_border_s" label=${t("plan.to_border")} min=${60} />
          <${MinutesField} form=${form} name="limit_to_destination_s" label=${t("plan.to_destination")} min=${60} />
          <${NumberField} form=${form} name="corridor_m" label=${t("field.corridor_m")} min=${1} />
        </div>
        ${children}
      </div>
    <//>
  `;
}

function routeValues(record) {
  if (!record) return { way: NEW_ROUTE, route: [], exit_post: undefined, entry_post: undefined, ...DEFAULT_ROUTE };
  const { mrn, exit_post, entry_post, route, corridor_m, legs } = record;
  const { limit_to_border_s, limit_to_destination_s } = legs;
  return { way: mrn, exit_post, entry_post, route, corridor_m, limit_to_border_s, limit_to_destination_s };
}

/** The fields that a request and a plan share. */
function termsOf({ load, driver, declarations, containers = [], vehicle, truck, trailer }) {
  const goods = load === "empty" ? { empty: true, declarations: [] } : { declarations };
  return { ...goods, ...(driver === "manned" ? { manned: true } : { truck }), vehicle, trailer, containers };
}

const codeOf = (place) => place.split("@")[0];
const isYard = ({ steps }) => steps?.length && !steps.some((step) => CUSTOMS_STEPS.includes(step));

/** As `with_yards` in Python. A route that was copied from an earlier trip loses that trip's yards. */
function withYards({ route, exit_post, yards: codes = [] }, terminals) {
  const yards = codes.map((code) => {
    const found = terminals.find(({ post }) => codeOf(post) === code);
    if (!found) throw new FormError(t("plan.unknown_yard", { code }));
    return found.post;
  });
  const isOtherYard = (place) =>
    !corridor.value.agreed && terminals.some((each) => each.post === place && isYard(each));
  const atDeparture = yards.filter((place) => place.slice(0, 2) === exit_post.slice(0, 2));
  return unique([...atDeparture, ...route.filter((place) => !isOtherYard(place)), ...yards]);
}

function Yards({ form, terminals, requested = [] }) {
  const codes = unique([
    ...requested,
    ...terminals
      .filter(isYard)
      .map(({ post }) => codeOf(post))
      .sort(),
  ]);
  const options = codes.map((value) => ({ value, label: value }));
  return (
    options.length > 0 &&
    html`<div class="long-choices"><${CheckboxesField} form=${form} name="yards" label=${t("field.yards")} hint=${t("plan.yards.hint")} options=${options} optional /></div>`
  );
}

function PlanForm({ choices: { goods, trips, routes, request, not_planned, terminals }, isEmpty, caller }) {
  const { terms = {} } = request ?? {};
  const route = routes.find(
    ({ exit_post }) => !terms.exit_post || exit_post.split("@")[0] === terms.exit_post.split("@")[0],
  );
  const requested = trimmed({ ...terms, carrier: request?.carrier });
  const kinds = { load: terms.empty || isEmpty ? "empty" : "goods", driver: terms.manned ? "manned" : "unmanned" };
  const form = useForm(
    { ...routeValues(route), receiver: route?.receiver, ...requested, ...kinds },
    `escort.plan/${request?.subject ?? "form"}/plan`,
  );
  const build = (values) => {
    const {
      carrier,
      receiver,
      exit_post,
      entry_post,
      corridor_m,
      limit_to_border_s,
      limit_to_destination_s,
      priority,
    } = values;
    const tares = terms.container_tares?.filter(({ container }) => values.containers?.includes(container));
    const places = withYards(values, terminals);
    const way = { exit_post, entry_post, route: places, corridor_m, limit_to_border_s, limit_to_destination_s };
    // Without goods, no declaration names the other side, and nothing is weighed at loading.
    const partner = authorities().find(({ name }) => name !== caller.authority)?.name;
    const empty = values.load === "empty" && { partner, tare_g: values.tare_g };
    return {
      kind: "escort.plan",
      subject: newMrn(),
      payload: {
        ...termsOf(values),
        carrier,
        receiver,
        ...way,
        ...empty,
        priority,
        container_tares: tares?.length ? tares : undefined,
        by_crane: terms.by_crane,
        request: request?.subject,
      },
    };
  };
  const party = (name, label) =>
    html`<${FirmField} form=${form} name=${name} label=${label} roles=${ROLES_OF_FIELD[name]} />`;
  const wishes = [
    [t("field.wanted_ms"), zonedDateTime(terms.wanted_ms)],
    [t("field.note"), terms.note && html`<span class="remark">${terms.note}</span>`],
  ];
  const done = ({ subject }) =>
    html`<div><${Button} variant="primary" data-follow href=${href("movement", subject)}>${t("plan.open")}<//></div>`;
  return html`
    <${SignForm} form=${form} kind="escort.plan" build=${build} done=${done} cancel=${href("trucks")}>
      <${NotPlanned} reason=${not_planned} />
      ${(terms.note || terms.wanted_ms) && html`<${Notice} title=${t("plan.wishes")}><${Facts} items=${wishes} /><//>`}
      <${Load} form=${form} goods=${goods} />
      <${Vehicle} form=${form} trips=${trips}>
        ${form.values.load === "empty" && html`<${MassField} form=${form} name="tare_g" label=${t("field.tare_g")} optional min=${1} />`}
        <div class="field-row">${party("carrier", t("role.carrier"))}${party("receiver", t("receiver"))}</div>
      <//>
      <${Route} form=${form} routes=${routes}><${Yards} form=${form} terminals=${terminals} requested=${terms.yards} /><//>
    <//>
  `;
}

export function Plan({ query, caller }) {
  const load = async () => {
    const [choices, view, enrolled] = await Promise.all([
      loadChoices(caller),
      query.request && fetchView("trip", query.request),
      getAll("v1/participants", "participants", { role: "terminal" }),
    ]);
    const terminals = enrolled.filter(({ post }) => post);
    return { ...choices, request: view?.record, not_planned: view?.not_planned, terminals };
  };
  const result = useData(withQuery("plan", { request: query.request }), { load });
  return html`
    <${Page} title=${t("movement.do.plan")} subtitle=${query.request && t("plan.from_request", { reference: referenceOf(query.request) })} back=${{ href: href("trucks"), label: t("fleet.title") }}>
      <div class="narrow"><${Loaded} result=${result}>${(choices) => html`<${PlanForm} choices=${choices} isEmpty=${Boolean(query.empty)} caller=${caller} />`}<//></div>
    <//>
  `;
}

/** Return what may be a slip in a request. A vehicle may well fetch one lot twice, so nothing here refuses it. */
async function requestConcerns(/** @type {any} */ { vehicle, declarations = [], wanted_ms }, trips) {
  // A request can be signed without a connection.
  const requests = await loadRequests("", RECENT_TRIPS).catch(() => []);
  const open = requests.filter(({ record }) => record.state === "requested");
  const others = [
    ...open.map(({ subject, record }) => ({ ...record.terms, name: referenceOf(subject) })),
    ...trips.filter(({ stage }) => stage !== "ended").map((trip) => ({ ...trip, name: trip.mrn })),
  ];
  const isSame = (other) => other.vehicle === vehicle && other.declarations?.some((ucr) => declarations.includes(ucr));
  return [
    wanted_ms < Date.now() - HOUR_MS && t("request.in_the_past", { time: zonedDateTime(wanted_ms) }),
    ...others.filter(isSame).map(({ name }) => t("request.repeated", { name })),
  ].filter(Boolean);
}

const RequestConcerns = ({ concerns }) =>
  concerns.length > 0 &&
  html`<${Notice} tone="warning" title=${t("concern.title")}><ul class="concerns">${concerns.map((text) => html`<li>${text}</li>`)}</ul><//>`;

function RequestForm({ choices: { goods, trips }, caller }) {
  const form = useForm({ load: "goods", driver: "unmanned", departure: caller.authority }, "trip.request/form");
  const schema = useData("beginning/trip.request", { load: () => fetchBeginning("trip.request") }).data;
  const mayChooseYards = Boolean(schema?.properties.yards);
  const yard = (name, at) =>
    html`<${TextField} form=${form} name=${name} label="${t("field.yards")} ${at + 1}" hideLabel pattern=${YARD_PATTERN} />`;
  const build = async (values) => {
    const homes = unique(
      goods.filter(({ ucr }) => values.load === "goods" && values.declarations.includes(ucr)).map(({ home }) => home),
    );
    if (homes.length > 1) throw new FormError(t("request.one_side"), "declarations");
    // A request leaves out what a plan gives as an empty list.
    const terms = Object.fromEntries(Object.entries(termsOf(values)).filter(([, value]) => value?.length !== 0));
    const payload = {
      ...terms,
      departure: homes[0] ?? values.departure,
      wanted_ms: values.wanted_ms,
      note: values.note,
      yards: mayChooseYards && values.yards?.some(Boolean) ? unique(values.yards) : undefined,
    };
    const reference = spelledReference(values.reference) || newReference(ownCountry());
    return {
      kind: "trip.request",
      subject: await requestId(caller.id, reference),
      title: reference,
      payload,
      concerns: await requestConcerns(payload, trips),
    };
  };
  const sides = authorities().map(({ name }) => ({ value: name, label: authorityName(name) }));
  const done = () =>
    html`<p>${t("request.sent")}</p><div><${Button} variant="primary" data-follow href=${href("requests")}>${t("requests.title")}<//></div>`;
  return html`
    <${SignForm} form=${form} kind="trip.request" build=${build} review=${RequestConcerns} done=${done} cancel=${href("trucks")}>
      <${Load} form=${form} goods=${goods} />
      <${Vehicle} form=${form} trips=${trips} />
      <${Card} title=${t("request.departure")}>
        <div class="stack">
          ${form.values.load === "empty" && html`<${RadioField} form=${form} name="departure" label=${t("authority.departure")} inline options=${sides} />`}
          <${TextField} form=${form} name="reference" label=${t("request.reference")} hint=${t("request.reference.hint")} check=${referenceFault} optional />
          ${mayChooseYards && html`<${ListField} form=${form} name="yards" label=${t("field.yards")} hint=${t("request.yards.hint", { example: `${ownCountry()}/ELEVATOR-7` })} optional newItem=${() => undefined} addLabel=${t("form.add_row")}>${yard}<//>`}
          <${MomentField} form=${form} name="wanted_ms" label=${t("field.wanted_ms")} optional />
          <${TextField} form=${form} name="note" label=${t("field.note")} hint=${t("form.lasting")} optional multiline maxLength=${200} />
        </div>
      <//>
    <//>
  `;
}

export function Request({ caller }) {
  const result = useData("request", { load: () => loadChoices(caller) });
  return html`
    <${Page} title=${t("trip.do.request")} subtitle=${t("request.about")} back=${{ href: href("requests"), label: t("requests.title") }}>
      <div class="narrow"><${Loaded} result=${result}>${(choices) => html`<${RequestForm} choices=${choices} caller=${caller} />`}<//></div>
    <//>
  `;
}
