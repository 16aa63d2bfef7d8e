// Lodges, copies, amends or corrects a declaration: from a file or by hand, through the goods editor, to a review.

import { countryOptions } from "../../core/countries.js";
import { useData } from "../../core/data.js";
import { mass, ownCountry } from "../../core/format.js";
import { authorities, countryOf } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { session } from "../../core/session.js";
import {
  Button,
  Card,
  CheckboxField,
  documentKindName,
  FileField,
  FormError,
  html,
  ListField,
  Loaded,
  MassField,
  MoneyField,
  Notice,
  NumberField,
  Page,
  plainLabel,
  SelectField,
  SignForm,
  TextField,
  useForm,
  useSigningRound,
} from "../../ui/index.js";
import { useMemo, useRef, useState } from "../../vendor/hooks.js";
import { invoiceConcern, sumOf, sumsText, valueSums } from "../clearance/figures.js";
import { unavailableText } from "../records/decision.js";
import { cachedView } from "../records/profiles.js";
import { ReasonField, reasonValues } from "../records/reason-field.js";
import {
  copyOf,
  currencyOf,
  DEFAULT_CURRENCY,
  DOCUMENT_KINDS,
  followingTotals,
  mustSealTexts,
  newReference,
  withCurrency,
  withPrices,
} from "./content.js";
import { Party, Terms } from "./details.js";
import { backTo } from "./files.js";
import { areEntriesSetAside, FromFile } from "./from-file.js";
import { GoodsEditor } from "./goods.js";
import { COLUMNS, rememberedGoods } from "./items.js";
import { loadDeclarations } from "./list.js";
import { contentAids, DeclarationReview } from "./review.js";
import { AMEND, CONTROL_RESULT, CORRECT, checkFile, LODGE, presentContent, sealedStatement } from "./sealing.js";

const UCR_PATTERN = "^[A-Z0-9/-]{1,35}$";
export const CONTAINER_PATTERN = "^[A-Z]{3}[UJZR][0-9]{7}$";
export const PARTICIPANT_PATTERN = "^[a-z0-9][a-z0-9./_-]{0,63}$";

function Consignment({ form, kind, field, carriers, children }) {
  const countries = countryOptions();
  return html`
    <${Card} title=${t("lodge.consignment")}>
      <div class="form-grid">
        <${Party} form=${form} role="consignor" field=${field} />
        <${Party} form=${form} role="consignee" field=${field} />
        <${SelectField} ...${field("content.origin", "field.origin")} options=${countries} />
        <${SelectField} ...${field("content.destination", "field.destination")} options=${countries} />
        ${
          kind === LODGE &&
          html`
          <${TextField} ...${field("subject", "lodge.reference")} pattern=${UCR_PATTERN} hint=${t("lodge.reference.hint")} />
          <${TextField} ...${field("carrier", "role.carrier")} optional pattern=${PARTICIPANT_PATTERN} suggestions=${carriers} hint=${t("lodge.carrier.hint")} />
        `
        }
        ${children}
      </div>
    <//>
  `;
}

function Totals({ form, field }) {
  const { currency, content } = form.values;
  const chooser = form.intercepted({
    set: (_, code) => code && form.replace(withCurrency(form.values, code)),
  });
  const currencies = [...new Set([DEFAULT_CURRENCY, currency, ...Intl.supportedValuesOf("currency")])];
  const sums = valueSums(withPrices(form.values).goods);
  const mismatch = invoiceConcern(withPrices(form.values));
  const takeSum = html`<${Button} small data-take-sum onClick=${() => form.set("content.value", sums[0])}>${t("lodge.take_sum")}<//>`;
  const [net_g, gross_g] = ["mass_g", "gross_mass_g"].map((name) => sumOf(content.goods, (item) => item[name]));
  const grossHint = content.goods.every((item) => item.gross_mass_g)
    ? t("lodge.items_together", { what: mass(gross_g) })
    : net_g > 0 && t("lodge.items_net", { what: mass(net_g) });
  const container = (name, at) =>
    html`<${TextField} ...${field(name, "field.container")} what="${t("field.container")} ${at + 1}" hideLabel pattern=${CONTAINER_PATTERN} />`;
  // Totals that came with a file must be open to correction too. Their fields stay while they are being retyped.
  const stated = useRef({ net_mass_g: false, packages: false }).current;
  for (const name of Object.keys(stated)) stated[name] ||= name in content;
  const gross = { ...field("content.gross_mass_g", "gross_mass"), label: plainLabel("gross_mass_g") };
  const checkGross = (grams) => (grams < net_g && t("lodge.gross_too_small")) || gross.check();
  return html`
    <${Card} title=${t("lodge.totals")}>
      <div class="form-grid">
        <${MassField} ...${gross} check=${checkGross} min=${1} hint=${grossHint} />
        <div class="field-row">
          <${MoneyField} ...${field("content.value.amount", "lodge.invoice_total")} optional currency=${content.value?.currency ?? currency} hint=${sums.length > 0 && t("lodge.items_together", { what: sumsText(sums) })} />
          <${SelectField} form=${chooser} name="currency" label=${t("field.currency")} options=${currencies.map((value) => ({ value, label: value }))} />
        </div>
        ${mismatch && html`<div class="whole-row"><${Notice} tone="warning" action=${sums.length === 1 && takeSum}>${mismatch}<//></div>`}
        ${stated.net_mass_g && html`<${MassField} ...${field("content.net_mass_g", "field.net_mass_g")} optional min=${1} />`}
        ${stated.packages && html`<${NumberField} ...${field("content.packages", "field.packages")} optional />`}
        <${ListField} form=${form} name="content.containers" label=${t("movement.containers")} optional newItem=${() => undefined} addLabel=${t("lodge.add_container")}>${container}<//>
      </div>
    <//>
  `;
}

function Documents({ form, field, canSeal }) {
  const row = (name) => {
    const kinds = [...new Set([...DOCUMENT_KINDS, form.get(`${name}.kind`)])].filter(Boolean);
    const hint = form.get(`${name}.sha256`) && t("lodge.file_attached");
    return html`
      <${SelectField} ...${field(`${name}.kind`, "lodge.document_kind")} options=${kinds.map((value) => ({ value, label: documentKindName(value) }))} />
      <${TextField} ...${field(`${name}.number`, "lodge.document_number")} maxLength=${100} />
      ${canSeal && html`<${FileField} form=${form} name="${name}.file" label=${t("documents.file")} optional hint=${hint} check=${checkFile} />`}
    `;
  };
  return html`
    <${Card} title=${t("field.documents")} class="lodge-documents">
      <p class="hint">${t("lodge.documents.hint")}</p>
      <${ListField} form=${form} name="content.documents" label=${t("field.documents")} hideLabel optional addLabel=${t("lodge.add_document")}>${row}<//>
    <//>
  `;
}

/** The form as the goods editor sees it: whatever changes an item also changes the totals that follow it. */
function withFollowingTotals(form) {
  const set = (name, value) => {
    const before = form.values;
    form.set(name, value);
    const { totals, summed } = followingTotals(before, form.values);
    for (const [path, total] of totals) form.fill(`content.${path}`, total);
    form.set("summed", summed);
  };
  return form.intercepted({ set });
}

/** Keep what the gateway has objected to, until anything changes: another field may be the one at fault. */
function useRefusals(form) {
  const refused = useRef(new Map());
  // The fields that show their own refusal.
  const marked = useRef(new Set());
  const refusal = (name) => {
    marked.current.add(name);
    const found = refused.current.get(name);
    if (!found || found.values !== form.values) return false;
    const [, at] = name.match(/^content\.goods\.(\d+)/) ?? [];
    const key = { hs: "lodge.bad_hs", containers: "lodge.bad_container" }[name.match(/hs$|containers/)?.[0]];
    const text = key ? t(key, { text: form.get(name) }) : t("lodge.refused", { text: found.message });
    return at ? t("goods.cell", { n: Number(at) + 1, what: text }) : text;
  };
  const refuse = (problems) => {
    refused.current = new Map(problems.map(({ field, message }) => [field, { message, values: form.values }]));
    const cells = new Set(
      form.values.content.goods.flatMap((_, at) => COLUMNS.map(({ name }) => `content.goods.${at}.${name}`)),
    );
    marked.current.clear();
    form.validate();
    const elsewhere = problems.filter(({ field }) => !marked.current.has(field) && !cells.has(field));
    const texts = elsewhere.map(({ field, message }) => [field, message].filter(Boolean).join(": "));
    throw new FormError(texts.length ? t("lodge.refused", { text: texts.join("; ") }) : t("lodge.correct"));
  };
  return { refusal, refuse };
}

/**
 * @param {object} props
 * @param {string} props.kind
 * @param {any} props.initial
 * @param {string} props.draftName
 * @param {(values: any) => object} props.head the payload's fields besides the content
 * @param {(form: any, field: (name: string, label: string) => object) => any} [props.headFields] the controls for them, unless it is a new declaration
 * @param {any} [props.before] the content that is replaced
 * @param {any} [props.notice]
 * @param {boolean} [props.sealsAll] it starts from a content whose descriptions or documents are sealed
 * @param {boolean} [props.keepsTextsSealed] the content that is replaced has sealed descriptions, as the new one will
 * @param {(isSigned: boolean) => void} [props.onSigned]
 */
function DeclarationForm({
  kind,
  initial,
  draftName,
  head,
  headFields,
  before,
  notice,
  sealsAll,
  keepsTextsSealed,
  onSigned,
}) {
  const form = useForm(initial, draftName);
  const [isSigned, setSigned] = useState(false);
  const { refusal, refuse } = useRefusals(form);
  const field = (name, label) => ({ form, name, label: t(label), check: () => refusal(name) });
  const keys = useData("v1/envelope-keys").data;
  const canSeal = keys?.authorities.every((side) => side.keys.length > 0) ?? true;
  // An officer's list has everybody's declarations, whose codes say nothing about this one.
  const isOwn = kind === LODGE || kind === AMEND;
  const earlier = useData(isOwn ? "declarations/recent" : null, { load: () => loadDeclarations({}) }).data?.rows;
  const carriers = [...new Set(earlier?.map(({ carrier }) => carrier).filter(Boolean))];
  const remembered = useMemo(() => rememberedGoods(earlier ?? []), [earlier]);
  const goodsForm = useMemo(() => withFollowingTotals(form), [form]);
  const mustSeal = sealsAll || mustSealTexts(form.values);
  const build = (values) =>
    sealedStatement(kind, head(values), { ...values, sealsAll: mustSeal || values.seal_texts }, refuse);
  const signed = (value) => {
    setSigned(value);
    onSigned?.(value);
  };
  const done = ({ subject }) =>
    session.value.caller?.isOfficer
      ? html`
    <div class="actions">
      <${Button} variant="primary" icon="inbox" href=${href("decide")}>${t("queue.title")}<//>
      <${Button} data-follow href=${href("declaration", subject)}>${t("record.show")}<//>
    </div>
  `
      : html`
    <div class="actions">
      <${Button} variant="primary" data-follow href=${href("declaration", subject)}>${t("lodge.follow")}<//>
      <${Button} href=${href("draft", subject)}>${t("draft.title")}<//>
      ${kind === LODGE && html`<${Button} icon="plus" href=${href("lodge")}>${t("lodge.title")}<//>`}
    </div>
  `;
  const entries = html`
    <${Consignment} form=${form} kind=${kind} field=${field} carriers=${carriers}>${headFields?.(form, field)}<//>
    <${Card} title=${t("declaration.goods")} flush><${GoodsEditor} form=${goodsForm} refusal=${refusal} remembered=${remembered} /><//>
    <${Totals} form=${form} field=${field} />
    <${Terms} form=${form} field=${field} />
    <${Documents} form=${form} field=${field} canSeal=${canSeal} />
    ${keepsTextsSealed && html`<${Notice} icon="lock">${t("lodge.seal_texts.kept")}<//>`}
    ${canSeal && !mustSeal && !keepsTextsSealed && html`<${CheckboxField} form=${form} name="seal_texts" label=${t("lodge.seal_texts")} hint=${t(before ? "lodge.seal_texts.earlier" : "lodge.seal_texts.hint")} />`}
    ${!canSeal && html`<${CheckboxField} form=${form} name="leave_open" label=${t("lodge.leave_open")} hint=${t("lodge.leave_open.hint")} />`}
  `;
  return html`
    ${!isSigned && notice}
    <div class="lodge">
      <${SignForm} form=${form} kind=${kind} build=${build} done=${done} onSigned=${signed}
        cancel=${before ? href("declaration", initial.subject) : href("declarations")} aids=${contentAids}
        review=${(statement) => html`<${DeclarationReview} statement=${statement} remarks=${form.values.remarks} before=${before} />`}>
        <${FromFile} form=${form} kind=${kind} initial=${initial} />
        ${!areEntriesSetAside(form.values) && entries}
      <//>
    </div>
  `;
}

function newValues({ authority: home }, content, carrier) {
  const partner = authorities().find(({ name }) => name !== home)?.name ?? "";
  const start = content ?? { origin: countryOf(home), destination: countryOf(partner), goods: [{}], containers: [] };
  const subject = newReference(ownCountry());
  return {
    subject,
    // A file's own reference replaces this one, but none that was typed.
    proposedSubject: subject,
    home,
    partner,
    carrier: carrier || undefined,
    currency: currencyOf(start),
    content: start,
  };
}

const back = () => ({ href: href("declarations"), label: t("nav.mine") });

const lodging = ({ home, partner, carrier }) => ({ home, partner, carrier });

export function Lodge({ caller }) {
  const { count, isSigned, setSigned } = useSigningRound();
  return html`
    <${Page} title=${t("lodge.title")} subtitle=${!isSigned && t("lodge.about")} back=${back()}>
      <${DeclarationForm} key=${count} kind=${LODGE} initial=${newValues(caller)} draftName="${LODGE}/form" head=${lodging}
        onSigned=${setSigned} />
    <//>
  `;
}

/** The gateway logs each opening, and a form must start from the present version: so it is read once, and never cached. */
function usePresent(ucr, fetch = presentContent) {
  const [key] = useState(() => `present/${ucr}/${crypto.randomUUID()}`);
  const loading = useRef(/** @type {Promise<any> | null} */ (null));
  const load = () => {
    loading.current ??= fetch(ucr).catch((error) => {
      loading.current = null;
      throw error;
    });
    return loading.current;
  };
  return useData(key, { load });
}

const incomplete = ({ isComplete }) => !isComplete && html`<${Notice} tone="warning">${t("lodge.incomplete")}<//>`;

export function Copy({ params: [ucr = ""], caller }) {
  const form = (present) => html`
    <${DeclarationForm} kind=${LODGE} initial=${newValues(caller, copyOf(present.content), present.record.carrier)} sealsAll=${present.sealsAll} draftName="${LODGE}/${ucr}/copy" head=${lodging} notice=${incomplete(present)} />
  `;
  return html`
    <${Page} title=${t("lodge.title")} subtitle=${t("lodge.copy.about", { ucr })} back=${back()}><${Loaded} result=${usePresent(ucr)}>${form}<//><//>
  `;
}

const hasSealedTexts = ({ sealsAll, record }) => sealsAll && !record.content.goods?.some((item) => item.description);

const presentValues = ({ record: { ucr, home, partner }, content }) => ({
  subject: ucr,
  home,
  partner,
  currency: currencyOf(content),
  content,
});

export function Amend({ params: [ucr = ""] }) {
  const reason = (_form, field) =>
    html`<${TextField} ...${field("reason", "lodge.reason")} hint=${t("form.lasting")} maxLength=${200} />`;
  const form = (present) => html`
    <${DeclarationForm} kind=${AMEND} initial=${presentValues(present)} draftName="${AMEND}/${ucr}/${present.record.version}"
      head=${(values) => ({ reason: values.reason })} headFields=${reason} before=${present.content} keepsTextsSealed=${hasSealedTexts(present)} notice=${incomplete(present)} />
  `;
  return html`
    <${Page} title=${t("declaration.do.request_amendment")} subtitle=${t("lodge.amend.about")} back=${backTo(ucr)}>
      <${Loaded} result=${usePresent(ucr)}>${form}<//>
    <//>
  `;
}

/** An officer's correction. With `control` in the address, it is the result of a control. */
export function Correct({ params: [ucr = "", occasion] }) {
  const kind = occasion === "control" ? CONTROL_RESULT : CORRECT;
  const fetch = async () => {
    const [present, view] = await Promise.all([presentContent(ucr), cachedView("declaration", ucr)]);
    return { ...present, offer: view.possible.find((each) => each.kind === kind) };
  };
  const form = (present) => {
    const { offer } = present;
    if (!offer || offer.refused) return html`<${Notice} tone="warning" role="alert">${unavailableText(offer)}<//>`;
    const schema = offer.json_schema;
    const { version } = present.record;
    const head = (values) => {
      const fields = { ...reasonValues(schema, values), result: "corrected", note: values.note, version };
      return Object.fromEntries(Object.entries(fields).filter(([name, value]) => value && name in schema.properties));
    };
    const headFields = (form) =>
      kind === CORRECT
        ? html`<${ReasonField} form=${form} kind=${kind} schema=${schema} />`
        : html`<${TextField} form=${form} name="note" label=${t("field.note")} hint=${t("form.lasting")} optional maxLength=${200} />`;
    return html`
      <${DeclarationForm} kind=${kind} initial=${presentValues(present)} draftName="${kind}/${ucr}/${version}"
        head=${head} headFields=${headFields} before=${present.content} keepsTextsSealed=${hasSealedTexts(present)} notice=${incomplete(present)} />
    `;
  };
  return html`
    <${Page} title=${t("correct.open")} subtitle=${t("lodge.amend.about")} back=${backTo(ucr)}>
      <${Loaded} result=${usePresent(ucr, fetch)}>${form}<//>
    <//>
  `;
}
