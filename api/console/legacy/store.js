import { openDraft } from "../core/drafts.js";
export { removeDraftsAbout as dropDraftsAbout } from "../core/drafts.js";
export const read = (_, name) => openDraft(name).read();
export const draftOf = (name) => { const { write, remove } = openDraft(name); return { keep: write, drop: remove }; };
