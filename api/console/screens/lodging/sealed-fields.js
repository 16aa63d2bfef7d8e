// Says in a review which fields of a content are sealed, and whether its descriptions are published.

import { t } from "../../core/i18n.js";
import { html, Notice, plainLabel } from "../../ui/index.js";

/** A field's name without its position: `goods/2/value` is `goods/value`, and `documents/0` is `documents`. */
const kindOf = (name) => name.replace(/\/\d+/, "");

function fieldText([kind, names], content) {
  const [first, ofItem] = kind.split("/");
  if (kind === names[0]) return plainLabel(kind);
  const field = ofItem ? `${t("declaration.goods")} · ${plainLabel(ofItem, first)}` : plainLabel(first);
  const all = content[first].filter((each) => !ofItem || ofItem in each).length;
  return names.length < all ? t("lodge.sealed.some", { field, n: names.length, all }) : field;
}

/** `sealed` has the gateway's names of the sealed fields. */
export function SealedFields({ content, sealed }) {
  if (!sealed.length) return html`<${Notice} tone="warning">${t("lodge.open")}<//>`;
  const fields = [...Map.groupBy(sealed, kindOf)].map((group) => fieldText(group, content));
  if (content.attachments?.length) fields.push(t("lodge.sealed.files"));
  const names = new Set(sealed);
  const isPublished = content.goods.some(({ description }, at) => description && !names.has(`goods/${at}/description`));
  return html`
    <${Notice} icon="lock" title=${t("lodge.sealed")}>
      <ul id="sealed-fields" class="remarks" tabindex="0">${fields.map((text) => html`<li>${text}</li>`)}</ul>
      <p>${t("lodge.sealed.others")} ${isPublished && html`<strong id="open-descriptions">${t("lodge.sealed.descriptions", { button: t("lodge.seal_texts") })}</strong>`}</p>
    <//>
  `;
}
