// The other country's draft of a declaration, and the importer's profile that completes it.

import { hex, sha256 } from "../../core/bytes.js";
import { useData } from "../../core/data.js";
import { openDraft } from "../../core/drafts.js";
import { saveBlob } from "../../core/files.js";
import { draftFormat, useFormats } from "../../core/formats.js";
import { countryOf, get, query, subjectPath } from "../../core/gateway.js";
import { t } from "../../core/i18n.js";
import { href } from "../../core/router.js";
import { countryName } from "../../core/terms.js";
import {
  Button,
  Card,
  DropZone,
  ErrorNotice,
  html,
  Loaded,
  messageSentence,
  messageText,
  Notice,
  Page,
  Table,
  Tabs,
} from "../../ui/index.js";
import { useEffect, useMemo, useState } from "../../vendor/hooks.js";
import { backTo } from "./files.js";

const PROFILE_TYPE = "application/toml";
const NEW_PROFILE = "importer.toml";

// A file has too many bytes to pass as the arguments of one call.
const toBase64 = (bytes) => btoa(Array.from(bytes, (each) => String.fromCharCode(each)).join(""));

/** The signed-in person's profile for a format, kept in this browser: null if there is none, undefined until read. */
function useProfile(format) {
  const stored = useMemo(() => openDraft(`importer-profile/${format}`), [format]);
  const [profile, setProfile] = useState(/** @type {any} */ (undefined));
  useEffect(() => {
    stored.read().then((found) => setProfile(found ?? null));
  }, [stored]);
  const keep = async (name, bytes) => {
    const next = { name, bytes, id: hex(await sha256(bytes)) };
    await stored.write(next);
    setProfile(next);
  };
  const forget = () => stored.remove().then(() => setProfile(null));
  return { profile, keep, forget };
}

function Refusal({ error }) {
  if (error?.code !== "bad_document") return html`<${ErrorNotice} error=${error} />`;
  return html`<${Notice} tone="danger" role="alert">${messageText(error.problem.detail_message, error.message)}<//>`;
}

function Notes({ answer: { notes, note_messages: messages } }) {
  if (!notes.length) return null;
  return html`<${Notice}>${notes.map((note, at) => html`<p>${messageSentence(messages?.[at], note)}</p>`)}<//>`;
}

function Profile({ ucr, formatName, profile, keep, forget }) {
  const [outcome, setOutcome] = useState(/** @type {{ answer?: any, error?: any }} */ ({}));
  const take = async (file) => {
    setOutcome({});
    try {
      const bytes = new Uint8Array(await file.arrayBuffer());
      if (!/\.xml$/i.test(file.name)) return await keep(file.name, bytes);
      const json = { name: file.name, declaration: toBase64(bytes), profile: profile ? toBase64(profile.bytes) : "" };
      const answer = await get(`v1/declarations/${subjectPath(ucr)}/profile`, { method: "POST", json });
      await keep(profile?.name ?? NEW_PROFILE, new TextEncoder().encode(answer.profile));
      setOutcome({ answer });
    } catch (error) {
      setOutcome({ error });
    }
  };
  const save = () => saveBlob(new Blob([profile.bytes], { type: PROFILE_TYPE }), profile.name);
  const actions =
    profile &&
    html`
      <${Button} id="save-profile" small icon="download" onClick=${save}>${t("draft.save", { format: profile.name })}<//>
      <${Button} id="forget-profile" small variant="quiet" onClick=${forget}>${t("form.remove")}<//>
    `;
  return html`
    <${Card} title=${t("draft.profile")} actions=${actions}>
      <div class="stack">
        <${DropZone} id="profile" compact accept=".toml,.xml,.txt" onFiles=${([file]) => file && take(file)}>
          ${t("draft.profile.drop", { format: formatName })}
        <//>
        <${Refusal} error=${outcome.error} />
        ${outcome.answer && html`<${Notice} tone="success" role="status">${t("draft.profile.made", { n: outcome.answer.products })}<//><${Notes} answer=${outcome.answer} />`}
      </div>
    <//>
  `;
}

function Elements({ id, title, columns, rows = [] }) {
  const element = {
    title: t("draft.element"),
    value: ({ element }) => element,
    cell: ({ element }) =>
      html`<span class="draft-element small muted">${element.split(/(?<=\/)/).map((step) => html`${step}<wbr />`)}</span>`,
  };
  if (!rows.length) return null;
  return html`<${Card} id=${id} title=${title} count=${rows.length} flush><${Table} label=${title} csv=${id} columns=${[...columns, element]} rows=${rows} /><//>`;
}

function DraftOf({ ucr, format, formatName }) {
  const { profile, keep, forget } = useProfile(format);
  const path = query(`v1/declarations/${subjectPath(ucr)}/draft`, { format, file: profile?.name });
  const load = () => get(path, profile ? { method: "POST", body: profile.bytes, type: PROFILE_TYPE } : {});
  const result = useData(profile === undefined ? null : `${path}#${profile?.id ?? ""}`, { load });
  const missing = [{ title: t("draft.meaning"), value: (each) => messageSentence(each, each.what) }];
  const filled = [
    { title: t("draft.value"), value: (each) => each.value },
    { title: t("draft.source"), value: (each) => messageText(each, each.source) },
  ];
  const shown = (answer) => {
    const name = `${ucr.replaceAll("/", "_")}-${format}.xml`;
    const save = () => saveBlob(new Blob([answer.draft], { type: answer.media_type }), name);
    return html`
      <div><${Button} id="save-draft" variant="primary" icon="download" onClick=${save}>${t("draft.save", { format: formatName })}<//></div>
      <${Notes} answer=${answer} />
      <${Elements} id="missing" title=${t("draft.missing")} columns=${missing} rows=${answer.missing} />
      <${Elements} id="filled" title=${t("draft.filled")} columns=${filled} rows=${answer.filled} />
    `;
  };
  return html`
    <${Profile} ucr=${ucr} formatName=${formatName} profile=${profile} keep=${keep} forget=${forget} />
    ${result.error?.code === "bad_document" ? html`<${Refusal} error=${result.error} />` : html`<${Loaded} result=${result}>${shown}<//>`}
  `;
}

export function NationalDraft({ params: [ucr = "", chosen = ""] }) {
  const known = useFormats();
  const shown = (record, formats) => {
    const countries = [record.partner, record.home].map(countryOf).filter((each) => draftFormat(formats, each));
    if (!countries.length) return html`<${Notice}>${t("draft.no_format")}<//>`;
    const country = countries.includes(chosen) ? chosen : countries[0];
    const tabs = countries.map((each) => ({
      label: `${countryName(each)} · ${draftFormat(formats, each)?.short_name}`,
      href: href("draft", ucr, each),
      current: each === country,
    }));
    const format = draftFormat(formats, country);
    return html`<${Tabs} label=${t("field.format")} tabs=${tabs} /><${DraftOf} key=${country} ucr=${ucr} format=${format?.name} formatName=${format?.short_name} />`;
  };
  return html`
    <${Page} title=${t("draft.title")} subtitle=${t("draft.about")} back=${backTo(ucr)}>
      <${Loaded} result=${useData(`v1/declarations/${subjectPath(ucr)}`)}>
        ${({ record }) => html`<${Loaded} result=${known}>${(formats) => shown(record, formats)}<//>`}
      <//>
    <//>
  `;
}
