// Parts that the workspace and the sign-in screens share.

import { LANGUAGES, language, setLanguage, t } from "../core/i18n.js";
import { html } from "../ui/index.js";

export const Brand = ({ note }) => html`
  <div class="brand">
    <svg viewBox="0 0 28 28" aria-hidden="true">
      <rect width="28" height="28" rx="7" /><circle cx="11" cy="14" r="5.5" /><circle cx="17" cy="14" r="5.5" />
    </svg>
    <span><strong>Comity</strong>${note && html`<span>${note}</span>`}</span>
  </div>
`;

export function Avatar({ person: { name, participant } }) {
  const words = (name || participant.split("/").pop()).split(/[\s.-]+/).filter(Boolean);
  const initials = words.slice(0, 2).map((each) => [...each][0].toUpperCase());
  return html`<span class="avatar" aria-hidden="true">${initials}</span>`;
}

export const LanguageSelect = () => html`
  <select id="language" aria-label=${t("language")} value=${language.value} onChange=${({ target }) => setLanguage(target.value)}>
    ${Object.entries(LANGUAGES).map(([code, name]) => html`<option value=${code} lang=${code}>${name}</option>`)}
  </select>
`;
