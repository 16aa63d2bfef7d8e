// A declaration's whole content, for its page and for the review of a statement that has one.

import { mass, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { countryName } from "../../core/terms.js";
import { Card, Facts, html, Payload, plainLabel, Value } from "../../ui/index.js";
import { Confidential, GoodsTable } from "./goods.js";

/**
 * The fields of a content besides its goods. Whatever has no place of its own follows in its generic form.
 * @param {{ content: any, isSealed?: boolean, more?: any[] }} props `more` are further pairs of a label and a value
 */
export function Consignment({ content, isSealed, more = [] }) {
  const { consignor, consignee, origin, destination, value, gross_mass_g, net_mass_g, containers, ...others } = content;
  const { goods: _goods, ...rest } = others;
  const orSealed = (shown) => shown || (isSealed && html`<${Confidential} />`);
  const facts = [
    [t("field.consignor"), orSealed(consignor)],
    [t("field.consignee"), orSealed(consignee)],
    [t("movement.route"), `${countryName(origin)} → ${countryName(destination)}`],
    [t("declaration.value"), orSealed(value && html`<strong id="total-value">${money(value)}</strong>`)],
    [plainLabel("gross_mass_g"), mass(gross_mass_g)],
    [plainLabel("net_mass_g"), mass(net_mass_g)],
    [t("movement.containers"), containers?.join(", ")],
    ...more,
  ];
  return html`
    <div class="stack">
      <${Facts} columns items=${facts} />
      <div class="declared"><${Payload} value=${rest} /></div>
    </div>
  `;
}

/** Every field of a content that is about to be signed. */
export function WholeContent({ content }) {
  const { documents, ...rest } = content;
  return html`
    <${Card} title=${t("declaration.consignment")}><${Consignment} content=${rest} /><//>
    ${content.goods && html`<${Card} title=${t("declaration.goods")} count=${content.goods.length} flush><${GoodsTable} content=${content} name=${t("declaration.goods")} /><//>`}
    ${documents?.length > 0 && html`<${Card} title=${t("field.documents")} count=${documents.length}><div class="inline-facts"><${Value} name="documents" value=${documents} /></div><//>`}
  `;
}
