// Calls a person who is not looking at the page: with a sound, and with a notification of the system.

import { sound } from "./preferences.js";
import { navigate } from "./router.js";

const NOTE_S = 0.16;

/** @type {AudioContext | undefined} */
let audio;

/** @param {boolean} isUrgent */
export function playChime(isUrgent) {
  audio ??= new AudioContext();
  // Browsers allow sound only after the user has clicked or typed, which signing in ensures.
  audio.resume();
  const pitches = isUrgent ? [880, 660, 880, 660] : [660, 880];
  for (const [at, frequency] of pitches.entries()) {
    const start_s = audio.currentTime + at * NOTE_S;
    const oscillator = new OscillatorNode(audio, { frequency });
    const volume = new GainNode(audio);
    volume.gain.setValueAtTime(0.25, start_s).exponentialRampToValueAtTime(0.001, start_s + 2 * NOTE_S);
    oscillator.connect(volume).connect(audio.destination);
    oscillator.start(start_s);
    oscillator.stop(start_s + 2 * NOTE_S);
  }
}

export const notificationPermission = () => globalThis.Notification?.permission ?? "denied";

/** @param {{ title: string, body?: string, href: string, isUrgent?: boolean }} alert */
export function raiseAlert({ title, body, href, isUrgent = false }) {
  if (sound.value === "on") playChime(isUrgent);
  if (notificationPermission() !== "granted") return;
  try {
    // The tag merges the notifications of several open tabs.
    const notification = new Notification(title, { body, tag: href, requireInteraction: isUrgent });
    notification.onclick = () => {
      focus();
      navigate(href);
      notification.close();
    };
  } catch {
    // Phones show notifications only for installed applications. The sound and the count remain.
  }
}
