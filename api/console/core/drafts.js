// Unfinished forms. Each belongs to one person, and may contain personal data.

import { session } from "./session.js";
import { read, readKeys, remove, write } from "./store.js";

let unstoredChanges = 0;

// A slow disk lags behind the typing, and the browser drops the writes that still wait when the page closes.
addEventListener("beforeunload", (event) => {
  if (unstoredChanges === 0) return;
  event.preventDefault();
  event.returnValue = "unsaved"; // Chromium before version 119 asks only if this is set.
});

/**
 * Open the signed-in person's draft. Its changes are applied in order.
 * @param {string} name `kind/subject`, which a part of the record may follow
 */
export function openDraft(name) {
  const key = `${session.value.person?.id}|${name}`;
  let last = Promise.resolve(true);
  // A failed write, such as of a photo on a removed memory card, blocks neither later changes nor signing.
  /** @param {() => Promise<unknown>} change */
  const enqueue = (change) => {
    unstoredChanges += 1;
    last = last
      .then(change)
      .then(
        () => true,
        () => false,
      )
      .finally(() => {
        unstoredChanges -= 1;
      });
    return last;
  };
  return {
    read: () => read("drafts", key).catch(() => undefined),
    /**
     * Resolves to true if the draft is on disk and no later change is waiting.
     * @param {object} values
     */
    async write(values) {
      const writing = enqueue(() => write("drafts", key, values));
      return (await writing) && writing === last;
    },
    remove: () => enqueue(() => remove("drafts", key)),
  };
}

/**
 * Delete everybody's drafts about these subjects.
 * @param {string[]} subjects
 */
export async function removeDraftsAbout(subjects) {
  for (const key of await readKeys("drafts")) {
    const about = key.slice(key.indexOf("/", key.indexOf("|")) + 1);
    if (subjects.some((subject) => `${about}/`.startsWith(`${subject}/`))) await remove("drafts", key);
  }
}
