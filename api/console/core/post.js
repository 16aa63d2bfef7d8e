// The post that an officer has chosen. It filters the queue, the map, the lists of trucks and every figure.

import { Observable, useObservable } from "./observable.js";
import { session } from "./session.js";

/** The code of the post, or "" for all. Each person's choice is remembered in this browser. */
export const chosenPost = new Observable("");

const storageKey = () => `comity.post.${session.value.caller?.id}`;

function restore() {
  const post = session.value.caller?.seesAll ? (localStorage.getItem(storageKey()) ?? "") : "";
  if (post !== chosenPost.value) chosenPost.set(post);
}
restore();
session.subscribe(restore);

/** @param {string} post */
export function choosePost(post) {
  localStorage.setItem(storageKey(), post);
  chosenPost.set(post);
}

/**
 * Add the post to the name of a downloaded file, which would otherwise pass for that of all posts.
 * @param {string} name
 * @param {string} [post]
 */
export const withPost = (name, post = chosenPost.value) => (post ? `${name}-${post.replaceAll("/", "-")}` : name);

export const usePost = () => useObservable(chosenPost);
