// One entry of the log as it was signed, and its verification in the page. Every fact in the console links here.

import { isInconclusive, verify } from "../../../verify/checks.js";
import { Said } from "../../../verify/languages.js";
import { parseStatement } from "../../../verify/records.js";
import { parseAnyPolicy } from "../../../verify/trust.js";
import { fromBase64, hex, payloadOf } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { download, saveBlob } from "../../core/files.js";
import { decimal } from "../../core/format.js";
import { get, getBlob, query } from "../../core/gateway.js";
import { language, t, word } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { authorityName, eventName } from "../../core/terms.js";
import {
  ActionButton,
  Badge,
  Button,
  Card,
  DropZone,
  Empty,
  ErrorNotice,
  Facts,
  html,
  Icon,
  Loaded,
  Notice,
  Page,
  Payload,
  RecordLink,
  Time,
  useAction,
} from "../../ui/index.js";
import { useState } from "../../vendor/hooks.js";
import { gatewayTrustFile } from "./archive.js";

// The verification page keeps the user's trust file under this name, if asked to.
const STORED_POLICY = "comity.policy";
const MAX_POLICY_BYTES = 4 * 1024 * 1024;

/** The trust file that the user has chosen in this tab. */
let ownPolicy = /** @type {{ name: string, bytes: Uint8Array } | null} */ (null);

/** Load an entry by its id or its number. What is shown is read from the signed bytes, which are what gets verified. */
async function loadEntry(name) {
  let id = name;
  if (/^\d{1,15}$/.test(name)) {
    const { entries, size } = await get(query("v1/entries", { before: Number(name) + 1, limit: 1 }));
    if (entries[0]?.index !== Number(name)) return { isBeyondEnd: Number(name) >= size, nearest: entries[0] };
    id = entries[0].id;
  }
  const found = await get(`v1/statements/${encodeURIComponent(id)}`);
  return { ...found, signed: await parseStatement(fromBase64(found.statement)), payload: payloadOf(found.statement) };
}

function Report({ report }) {
  const { holds, checks, notChecked, isOwn } = report;
  const said = (detail) =>
    detail instanceof Said ? detail.in(language.value) : html`<span lang="en">${detail}</span>`;
  const check = ({ name, verdict, detail }) => html`
    <li class=${verdict === "holds" ? "text-success" : verdict === "fails" ? "text-danger" : "muted"}>
      <${Icon} name=${verdict === "holds" ? "circle-check" : "circle-x"} />
      <span><strong>${word("check.name", name)}</strong><span class="subline">${said(detail)}</span></span>
    </li>
  `;
  if (isInconclusive(report)) return html`<${Notice} role="status" tone="warning">${t("verify.inconclusive")}<//>`;
  return html`
    <${Notice} role="status" tone=${holds ? "success" : "danger"} title=${t(holds ? "audit.verified" : "audit.failed")}>${t(isOwn ? "audit.own_trust" : "audit.gateway_trust")}<//>
    <ul class="checks">${checks.map(check)}</ul>
    ${notChecked.length > 0 && html`<details><summary>${t("verify.notChecked")}</summary><ul class="remarks">${notChecked.map((each) => html`<li>${said(each)}</li>`)}</ul></details>`}
  `;
}

/** Return null unless it is a trust file. Any other would make every genuine entry fail. */
async function readTrustFile(file) {
  const bytes = new Uint8Array(await file.slice(0, MAX_POLICY_BYTES).arrayBuffer());
  return parseAnyPolicy(bytes).then(
    () => ({ name: file.name, bytes }),
    () => null,
  );
}

function Verification({ entry: { id, signed } }) {
  const [refusedName, setRefusedName] = useState("");
  const { run, busy, error, result } = useAction(async (/** @type {File | null} */ file) => {
    const chosen = file && (await readTrustFile(file));
    setRefusedName(file && !chosen ? file.name : "");
    if (file && !chosen) return null;
    ownPolicy = chosen ?? ownPolicy;
    const stored = localStorage.getItem(STORED_POLICY);
    const own = ownPolicy?.bytes ?? (stored && fromBase64(stored));
    const policy = own || (await gatewayTrustFile()).bytes;
    const proof = new Uint8Array(await (await getBlob(`v1/statements/${id}/proof`)).arrayBuffer());
    return {
      ...(await verify(proof, { policy, statement: signed.raw, now: Math.floor(Date.now() / 1000) })),
      isOwn: Boolean(own),
    };
  });
  const forget = () => {
    ownPolicy = null;
    run(null);
  };
  return html`
    <${Card} id="verification" title=${t("audit.verification")}>
      <div class="stack">
        ${result ? html`<${Report} report=${result} />` : html`<p class="muted">${t("audit.about")}</p>`}
        <${ErrorNotice} error=${error} />
        ${refusedName && html`<${Notice} tone="warning" role="alert">${t("audit.not_trust", { name: refusedName })}<//>`}
        ${!result && html`<div><${Button} id="verify" variant="primary" icon="shield-check" aria-busy=${busy} onClick=${() => run(null)}>${t("audit.verify")}<//></div>`}
        ${ownPolicy && html`<span class="chosen-file"><${Icon} name="paperclip" /><span>${ownPolicy.name}</span><${Button} id="forget-trust" small variant="quiet" onClick=${forget}>${t("form.remove")}<//></span>`}
        <${DropZone} id="own-trust" compact onFiles=${([file]) => file && run(file)}>${t("audit.choose_trust")}<//>
      </div>
    <//>
  `;
}

const asJson = (payload) =>
  JSON.stringify(
    payload,
    (_, each) => (each instanceof Uint8Array ? hex(each) : typeof each === "bigint" ? String(each) : each),
    2,
  );

function EntryPage({ entry, caller }) {
  const { id, index, signed, payload, block_time_ms, cosigned_at_s } = entry;
  const cosigned = Object.entries(cosigned_at_s).map(
    ([side, at_s]) => html`<div>${authorityName(side)} <${Time} ms=${at_s * 1000} /></div>`,
  );
  const facts = [
    [t("log.subject"), html`<${RecordLink} contract=${signed.kind.split(".")[0]} subject=${signed.subject} />`],
    [
      t("entry.by"),
      caller.seesAll ? html`<${RecordLink} contract="registry" subject=${signed.issuer} />` : signed.issuer,
    ],
    [t("audit.signed_at"), html`<${Time} ms=${signed.signedAt * 1000} />`],
    [t("entry.time"), html`<${Time} ms=${block_time_ms} />`],
    [t("entry.cosigned"), cosigned.length > 0 && cosigned],
    [t("entry.index"), decimal(index)],
  ];
  const saveProof = async () => {
    await download(`v1/statements/${id}/proof`, `entry-${index}.tlog-proof`);
    saveBlob(new Blob([signed.raw]), `entry-${index}.cose`);
  };
  const badge = html`<${Badge} tone=${cosigned.length ? "success" : "warning"}>${t(cosigned.length ? "entry.final" : "entry.pending")}<//>`;
  return html`
    <${Page} title=${eventName(signed.kind)} badges=${badge} back=${caller.seesAll && { href: href("log"), label: t("log.title") }}
      actions=${html`<${ActionButton} icon="download" action=${saveProof}>${t("entry.proof")}<//>`}>
      <div class="split">
        <div class="stack">
          <${Card} title=${t("entry")}><${Facts} items=${facts} /><//>
          <${Card} title=${t("entry.says")}>
            <div class="stack">
              ${Object.keys(payload).length ? html`<${Payload} value=${payload} />` : html`<p class="muted">${t("audit.no_payload")}</p>`}
              <details><summary>${t("entry.signed")}</summary><pre class="command">${signed.kind}${"\n"}${asJson(payload)}</pre></details>
            </div>
          <//>
        </div>
        <${Verification} entry=${entry} />
      </div>
    <//>
  `;
}

export function Entry({ params: [name = ""], caller }) {
  const result = useData(`entry/${name}`, { load: () => loadEntry(name), every_ms: 15_000 });
  if (result.data?.signed) return html`<${EntryPage} entry=${result.data} caller=${caller} />`;
  const missing = ({ isBeyondEnd, nearest }) => html`
    <${Card}>
      <${Empty} icon="scroll-text" title=${t(isBeyondEnd ? "audit.beyond_end" : "audit.block_record")}
        action=${nearest && html`<${Button} href=${href("entry", nearest.id)}>${t("audit.nearest", { n: decimal(nearest.index) })}<//>`} />
    <//>
  `;
  return html`<${Page} title=${t("entry")}><${Loaded} result=${result}>${missing}<//><//>`;
}
