// What is checked before a content is signed: the content as officers will open it, and what it changes.

import { pair, t } from "../../core/i18n.js";
import { html, messageText, Notice } from "../../ui/index.js";
import { CoverageCard } from "../certificates/coverage.js";
import { Changes } from "../clearance/changes.js";
import { WholeContent } from "../clearance/content.js";
import { Concerns } from "../clearance/figures.js";
import { SealedFields } from "./sealed-fields.js";

function remarkText(remark) {
  // Drafts of release 0.3.0 have only the English text.
  if (typeof remark === "string") return remark;
  const text = messageText(remark.message, remark.english);
  return remark.path ? pair(remark.path, text) : text;
}

/** Values of the file that are not part of the declaration, or are doubtful. */
export const Remarks = ({ remarks }) =>
  remarks?.length > 0 &&
  html`<${Notice} tone="warning" title=${t("lodge.remarks")}><ul class="remarks" tabindex="0">${remarks.map((remark) => html`<li>${remarkText(remark)}</li>`)}</ul><//>`;

/** How the review shows a statement's content. */
export const contentAids = ({ content }) => ({ opened: { content: html`<${WholeContent} content=${content} />` } });

export function DeclarationReview({ statement: { content, sealed, coverage, warnings }, remarks, before }) {
  const checked = warnings?.map((each) => messageText(each, each.message));
  // The file's report had the same checks, under the file's names for the fields.
  const findingOf = (message) => `${message?.code} ${message?.params?.stated}`;
  const findings = new Set(warnings?.map(findingOf));
  const others = remarks?.filter((each) => !findings.has(findingOf(each.message)));
  return html`
    <${SealedFields} content=${content} sealed=${sealed} />
    <${Remarks} remarks=${others} />
    ${before ? html`<${Changes} changes=${{ before, after: content, checked }} />` : html`<${Concerns} content=${content} checked=${checked} />`}
    ${coverage?.kinds.length > 0 && html`<${CoverageCard} data=${coverage} />`}
  `;
}
