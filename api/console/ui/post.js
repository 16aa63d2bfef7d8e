// Chooses the post, on every screen that the choice filters.

import { useData } from "../core/data.js";
import { html } from "../core/html.js";
import { t } from "../core/i18n.js";
import { choosePost, usePost } from "../core/post.js";
import { session } from "../core/session.js";
import { postName } from "../core/terms.js";

/** @import { ControlEvent } from "../core/html.js" */

export function PostPicker() {
  const post = usePost();
  const isOffered = session.value.caller?.seesAll;
  /** @type {string[]} */
  const known = useData(isOffered ? "v1/statistics/posts" : null).data?.posts ?? [];
  if (!isOffered) return null;
  // The choice is shown even if the list is not, because it filters the screen.
  const posts = [...new Set([...known, post])].filter(Boolean);
  return html`
    <select id="chosen-post" aria-label=${t("nav.post")} value=${post} onChange=${(/** @type {ControlEvent} */ { target }) => choosePost(target.value)}>
      <option value="">${t("figures.all_posts")}</option>
      ${posts.map((each) => html`<option key=${each} value=${each}>${postName(each)}</option>`)}
    </select>
  `;
}
