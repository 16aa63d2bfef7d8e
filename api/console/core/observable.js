// State that lives outside components, and the hook that re-renders a component when it changes.

import { useLayoutEffect, useState } from "../vendor/hooks.js";

/** @template T */
export class Observable {
  /** @type {Set<(value: T) => void>} */
  #listeners = new Set();

  /** @param {T} value */
  constructor(value) {
    this.value = value;
  }

  /** @param {T} value */
  set(value) {
    this.value = value;
    for (const listener of [...this.#listeners]) listener(value);
  }

  /** @param {Partial<T>} changes */
  update(changes) {
    this.set({ ...this.value, ...changes });
  }

  /**
   * @param {(value: T) => void} listener
   * @returns {() => void} a function that unsubscribes
   */
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/**
 * @template T
 * @param {Observable<T>} observable
 * @returns {T}
 */
export function useObservable(observable) {
  const [, setCount] = useState(0);
  useLayoutEffect(() => observable.subscribe(() => setCount((count) => count + 1)), [observable]);
  return observable.value;
}
