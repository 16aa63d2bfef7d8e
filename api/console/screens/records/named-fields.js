// Fields whose values are ids on the ledger, and that people choose by name.

import { corridor } from "../../core/corridor.js";
import { useData } from "../../core/data.js";
import { ownCountry } from "../../core/format.js";
import { get, getAll, ifRefused, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { normaliseIdentifier, PARTICIPANT_ID } from "../../core/parse.js";
import { ledgerText } from "../../core/reasons.js";
import { session } from "../../core/session.js";
import { postName } from "../../core/terms.js";
import { CheckboxesField, classes, html, SelectField, TextField } from "../../ui/index.js";
import { kindTitle, useKinds } from "../certificates/kinds.js";

// A longer list is no help in choosing, so the id is typed instead.
const MAX_CHOICES = 1_000;

export const PLACE_PATTERN = "^[A-Z]{2}([A-Z2-9]{3}|/[A-Z0-9-]+@-?[0-9]+,-?[0-9]+)$";

/** The roles that a field's participant may have, by the field's name. */
export const ROLES_OF_FIELD = {
  carrier: ["carrier"],
  receiver: ["carrier", "declarant"],
  declarant: ["declarant"],
  holders: ["declarant", "carrier"],
  successor: ["declarant", "carrier"],
};

/** The options, and the present value if it is none of them: what is signed must be on screen. */
const including = (options, value, label = value) =>
  !value || options.some((each) => each.value === value) ? options : [{ value, label }, ...options];

/** Resolves to the firm, or to null if no declarant or carrier has this id. */
export const findFirm = (id) => get(`v1/firms/${subjectPath(id)}`).catch(ifRefused(null));

/** An id that is typed, with the name of its firm below it for those who may read that. */
function TypedFirm(props) {
  const id = normaliseIdentifier(props.form.get(props.name) ?? "", PARTICIPANT_ID);
  const { seesAll, roles } = session.value.caller ?? {};
  const mayAsk = (seesAll || roles?.includes("agency")) && new RegExp(PARTICIPANT_ID).test(id);
  const { data } = useData(mayAsk ? `firm/${id}` : null, { load: async () => ({ id, firm: await findFirm(id) }) });
  const firm = data?.id === id ? data.firm : undefined;
  return html`
    <div>
      <${TextField} ...${props} pattern=${PARTICIPANT_ID} />
      <p class=${classes("firm-name small", firm === null ? "text-danger" : "muted")} role="status">
        ${firm === null ? t("firm.unknown", { name: id }) : firm && (firm.name || firm.id)}
      </p>
    </div>
  `;
}

/** A firm with one of some `roles`. Only customs may list participants, so others type the id. */
export function FirmField({ roles, ...props }) {
  const mayList = session.value.caller?.seesAll;
  const ofRole = (role) => getAll("v1/participants", "participants", { role }, MAX_CHOICES + 1);
  const load = async () => (await Promise.all(roles.map(ofRole))).flat();
  const { data = [], error } = useData(mayList ? `firms/${roles}` : null, { load });
  if (!mayList || (error && !data.length) || data.length > MAX_CHOICES) return html`<${TypedFirm} ...${props} />`;
  const option = ({ id, description }) => ({
    value: id,
    label: description ? `${ledgerText(description) || description} (${id})` : id,
  });
  const options = [...new Map(data.map((each) => [each.id, option(each)])).values()];
  options.sort((one, other) => one.label.localeCompare(other.label));
  return html`<${SelectField} ...${props} options=${including(options, props.form.get(props.name))} />`;
}

/** One of the corridor's posts. If the position of one is unknown, the place is typed. */
export function PostField({ pattern, ...props }) {
  const fits = (place) => new RegExp(pattern, "u").test(place);
  const places = corridor.value.posts.map(({ code, place }) => (fits(code) ? code : place));
  if (!places.length || !places.every(fits))
    return html`<${TextField} ...${props} pattern=${pattern} suggestions=${places} />`;
  const chosen = props.form.get(props.name);
  const options = places.map((value) => ({ value, label: postName(value) }));
  return html`<${SelectField} ...${props} hint=${undefined} options=${including(options, chosen, postName(chosen ?? ""))} />`;
}

/** A terminal's place, which is typed, because that of a yard is none of the corridor's posts. */
export function PlaceField(props) {
  const example = `${ownCountry()}/ELEVATOR-7@46.7012,82.7034`;
  return html`<${TextField} ...${props} pattern=${PLACE_PATTERN} hint=${t("terminal.place.hint", { example })} />`;
}

/** The kinds of document that an agency issues and recognises. */
export function KindsField(props) {
  const chosen = props.form.get(props.name) ?? [];
  const kinds = useKinds().filter(({ name, issued_by }) => issued_by !== "nobody" || chosen.includes(name));
  const options = kinds.map(({ name }) => ({ value: name, label: kindTitle(name) }));
  return html`<${CheckboxesField} ...${props} options=${options} />`;
}
