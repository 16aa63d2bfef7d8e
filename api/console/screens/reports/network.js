// The state of the network, which needs no key: both sides' validators, what expires soon, and evidence.

import { useData } from "../../core/data.js";
import { decimal } from "../../core/format.js";
import { health, isImpaired } from "../../core/gateway.js";
import { hasWord, pair, t, word } from "../../core/i18n.js";
import { useObservable } from "../../core/observable.js";
import { authorityName } from "../../core/terms.js";
import { Badge, Card, Empty, Facts, html, Notice, Page, Stat, Table, Time } from "../../ui/index.js";

/** A node's own message. It names other nodes, and is for operators. */
const Diagnostic = ({ text }) => html`<span class="subline" lang="en">${text}</span>`;

function Side({ side: { name, validators_reachable, validators_missing, last_cosigned_at_s } }) {
  const badges = (names, tone) =>
    names.length > 0 &&
    html`<div class="badges">${names.map((each) => html`<${Badge} tone=${tone}>${each}<//>`)}</div>`;
  const facts = [
    [t("network.reachable"), badges(validators_reachable, "success") || "—"],
    [t("network.unreachable"), badges(validators_missing, "danger")],
    [t("network.cosigned"), html`<${Time} ms=${last_cosigned_at_s * 1000} />`],
  ];
  return html`<${Card} title=${authorityName(name)}><${Facts} items=${facts} /><//>`;
}

function Nodes({ validators }) {
  const state = ({ halted, reachable }) =>
    halted ? word("node.state", "halted") : t(reachable ? "network.reachable" : "network.unreachable");
  const badge = (node) =>
    html`<${Badge} tone=${node.reachable && !node.halted ? "success" : "danger"}>${state(node)}<//>${node.halted && html`<${Diagnostic} text=${node.halted} />`}`;
  const columns = [
    { title: t("network.node"), value: ({ name }) => name },
    { title: t("declaration.status"), value: state, cell: badge },
    { title: t("network.entries"), type: "number", value: ({ size }) => size },
  ];
  return html`<${Card} title=${t("network.own_nodes")} flush><${Table} label=${t("network.own_nodes")} csv="nodes" columns=${columns} rows=${validators} /><//>`;
}

function Expiries({ endings }) {
  const ends = ({ ends_ms }) =>
    ends_ms < Date.now() ? html`<${Badge} tone="danger">${t("network.ended")}<//>` : html`<${Time} ms=${ends_ms} />`;
  const columns = [
    { title: t("field.kind"), value: ({ code }) => word("ending", code) },
    { title: t("keys.who"), value: ({ whose }) => whose },
    { title: t("field.valid_until"), type: "time", value: ({ ends_ms }) => ends_ms, cell: ends },
  ];
  return html`<${Card} title=${t("network.ends")} flush><${Table} label=${t("network.ends")} csv="expiries" columns=${columns} rows=${endings} /><//>`;
}

/** Those who see all records get each claim in their language; others get the validators' messages. */
function Evidence({ messages, caller }) {
  const bundles = useData(caller.seesAll ? "v1/evidence" : null).data?.evidence ?? [];
  const lines = bundles.length
    ? bundles.map(({ claim, words }) => html`<p>${word("claim", claim)}<${Diagnostic} text=${words} /></p>`)
    : messages.map((text) => html`<p lang="en">${text}</p>`);
  return html`<${Notice} tone="danger" icon="shield-alert" title=${t("network.evidence")}>${lines}<//>`;
}

const TONES = { error: "danger", warning: "warning", advice: "neutral" };

export function Condition({ condition: { code, severity, subject, cause, remedy } }) {
  const title = subject ? pair(subject, word("node.state", code)) : word("node.state", code);
  // A node of a later release may report a code that this console does not know.
  const advice = hasWord(`remedy.${code}`)
    ? html`<span class="subline">${word("remedy", code)}</span>`
    : html`<${Diagnostic} text=${remedy} />`;
  return html`
    <div data-condition=${code} data-subject=${subject}>
      <${Notice} tone=${TONES[severity] ?? "warning"} title=${title}><${Diagnostic} text=${`${code}: ${cause}`} />${advice}<//>
    </div>
  `;
}

export function Network({ caller }) {
  const { status } = useObservable(health);
  // The gateway says whose keys expire only for a token. Only a registrar can renew them.
  const own = useData(caller.isRegistrar ? "v1/status" : null, { every_ms: 5_000 }).data;
  if (!status)
    return html`<${Page} title=${t("nav.network")}><${Card}><${Empty} icon="wifi-off" title=${t("health.away")} /><//><//>`;
  const { state_code, size, final_size, conditions = [] } = status;
  const { endings } = own ?? status;
  const isWell = status.ready && !isImpaired(status);
  const isUnexplained = state_code !== "ready" && !conditions.some(({ code }) => code === state_code);
  return html`
    <${Page} title=${t("nav.network")} badges=${isWell && html`<${Badge} tone="success">${word("node.state", "ready")}<//>`}>
      ${isUnexplained && html`<${Notice} title=${word("node.state", state_code)}><${Diagnostic} text=${status.state} /><//>`}
      ${conditions.map((condition) => html`<${Condition} condition=${condition} />`)}
      ${status.evidence.length > 0 && html`<${Evidence} messages=${status.evidence} caller=${caller} />`}
      <div class="stats">
        <${Stat} icon="scroll-text" label=${t("network.entries")} value=${decimal(Math.max(size, final_size))} />
        <${Stat} icon="shield-check" label=${t("network.final")} value=${decimal(final_size)} />
      </div>
      <div class="grid">${status.authorities.map((side) => html`<${Side} side=${side} />`)}</div>
      <${Nodes} validators=${status.validators} />
      ${endings.length > 0 && html`<${Expiries} endings=${endings} />`}
    <//>
  `;
}
