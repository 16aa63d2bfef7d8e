// What an auditor takes home: the archive of the log, and the trust file that verifies it.

import { hex, sha256 } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { saveBlob } from "../../core/files.js";
import { decimal } from "../../core/format.js";
import { getBlob, health } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { ActionButton, Button, Card, Facts, html, Loaded, Notice, Page } from "../../ui/index.js";

const ARCHIVE_TIMEOUT_MS = 30 * 60_000;

export const fingerprintOf = async (bytes) => hex(await sha256(bytes)).replace(/(.{8})(?=.)/g, "$1 ");

export async function gatewayTrustFile() {
  const bytes = new Uint8Array(await (await getBlob("log/trust", { anonymous: true })).arrayBuffer());
  return { bytes, fingerprint: await fingerprintOf(bytes) };
}

export function Archive() {
  const { authority, final_size: size = 0 } = health.value.status ?? {};
  const trustName = `${authority}.trust`;
  const saveArchive = async () =>
    saveBlob(await getBlob("v1/archive", { timeout_ms: ARCHIVE_TIMEOUT_MS }), "archive.zip");
  const trust = ({ bytes, fingerprint }) => html`
    <${Facts} items=${[["SHA-256", html`<span class="mono">${fingerprint}</span>`]]} />
    <div><${Button} id="save-trust" icon="download" onClick=${() => saveBlob(new Blob([bytes]), trustName)}>${t("archive.save_trust")}<//></div>
  `;
  return html`
    <${Page} title=${t("archive.title")} subtitle=${t("archive.about")}>
      <div class="narrow stack">
        <${Card} title="1. ${t("paper.policy")}">
          <div class="stack">
            <${Notice} tone="warning">${t("archive.trust.warning")}<//>
            <${Loaded} result=${useData("trust", { load: gatewayTrustFile })}>${trust}<//>
          </div>
        <//>
        <${Card} title="2. ${t("archive.archive")}">
          <div class="stack">
            <p>${t("archive.contents", { n: decimal(size) })}</p>
            <div class="actions"><${ActionButton} id="save-archive" variant="primary" icon="download" action=${saveArchive}>${t("archive.save")}<//></div>
          </div>
        <//>
        <${Card} title="3. ${t("archive.verify")}">
          <div class="stack">
            <p>${t("archive.verify.about")}</p>
            <pre class="command">comity audit archive --policy ${trustName}</pre>
            <p><a href="../verify/">${t("nav.verify")}</a></p>
          </div>
        <//>
      </div>
    <//>
  `;
}
