// Opens a record's files. The sender chose their content, so only images and PDFs are shown, and never as a page.

import { cached, recall, useData } from "../../core/data.js";
import { fetchFile, openPdf, saveBlob } from "../../core/files.js";
import { getBlob } from "../../core/gateway.js";
import { pair, t } from "../../core/i18n.js";
import { ActionButton, Button, Dialog, html, Icon } from "../../ui/index.js";
import { useEffect, useMemo, useState } from "../../vendor/hooks.js";

const IMAGES = ["image/jpeg", "image/png"];
const PDF = "application/pdf";
const PHOTO_RETRY_MS = 5_000;

function useObjectUrl(blob) {
  const url = useMemo(() => blob && URL.createObjectURL(blob), [blob]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return url;
}

function Viewer({ blob, name, onClose }) {
  const url = useObjectUrl(blob);
  return html`
    <${Dialog} wide title=${name} onClose=${onClose}>
      <div class="stack viewer">
        <img src=${url} alt=${name} />
        <div><${Button} icon="download" onClick=${() => saveBlob(blob, name)}>${t("documents.download")}<//></div>
      </div>
    <//>
  `;
}

/** A button that shows an image over the page or a PDF in a new tab, and saves any other file. */
export function OpenFile({ path, name, mediaType, children }) {
  const [shown, setShown] = useState(/** @type {Blob | null} */ (null));
  const open = async () => {
    if (mediaType === PDF) return (await openPdf(path, name)) ? null : t("file.saved");
    const blob = await fetchFile(path);
    if (IMAGES.includes(blob.type)) return setShown(blob);
    saveBlob(blob, name);
    return t("file.saved");
  };
  return html`
    <${ActionButton} small icon="eye" data-open action=${open}>${children ?? t("file.open")}<//>
    ${shown && html`<${Viewer} blob=${shown} name=${name} onClose=${() => setShown(null)} />`}
  `;
}

/** A captioned thumbnail that enlarges on a click. The other side's photos are replicated, and may lag briefly. */
export function Photo({
  sha256,
  statement,
  caption,
  path = `v1/attachments/${sha256}?statement=${statement}`,
  retry_ms = PHOTO_RETRY_MS,
}) {
  const [isOpen, setOpen] = useState(false);
  const load = () => cached(path, () => getBlob(path), Infinity);
  // For a photo that a statement names, the gateway tells one that is still to come from one that will never be given.
  const [refusedPath, setRefusedPath] = useState("");
  const isRefused = refusedPath === path;
  const { data: blob, error } = useData(isRefused ? null : path, { load, every_ms: recall(path) ? 0 : retry_ms });
  useEffect(() => {
    if (statement && error?.code === "not_found") setRefusedPath(path);
  }, [error]);
  const absence =
    !blob && (isRefused || error) && t(isRefused ? "movement.photo.unavailable" : "movement.photo.elsewhere");
  const url = useObjectUrl(blob);
  const picture = url
    ? html`<button type="button" aria-label=${caption} onClick=${() => setOpen(true)}><img src=${url} alt="" /></button>`
    : html`<span class="photo-missing"><${Icon} name="camera" /></span>`;
  return html`
    <figure class="photo">${picture}<figcaption>${absence ? pair(caption, absence) : caption}</figcaption></figure>
    ${isOpen && html`<${Viewer} blob=${blob} name=${caption} onClose=${() => setOpen(false)} />`}
  `;
}
