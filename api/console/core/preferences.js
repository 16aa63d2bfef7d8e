// Settings of this browser.

import { Observable } from "./observable.js";

/**
 * @param {string} name
 * @param {string} fallback
 */
function preference(name, fallback) {
  const observable = new Observable(localStorage.getItem(`comity.${name}`) ?? fallback);
  observable.subscribe((value) => localStorage.setItem(`comity.${name}`, value));
  return observable;
}

/** `system`, `light` or `dark` */
export const theme = preference("theme", "system");
/** `on` or `off` */
export const sound = preference("sound", "on");
