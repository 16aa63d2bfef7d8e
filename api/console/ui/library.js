// A vendored library that is loaded only when a screen needs it, or is about to.

import { useLayoutEffect, useState } from "../vendor/hooks.js";

/** @template T */
export class Library {
  /** @type {T | null} null until it has been loaded */
  value = null;

  /** @param {() => Promise<{ default: T }>} importModule */
  constructor(importModule) {
    this.importModule = importModule;
  }

  /** Resolves to the library, or to null without a connection. */
  async load() {
    this.value ??= await this.importModule().then(
      (module) => module.default,
      () => null,
    );
    return this.value;
  }
}

/**
 * Return the library, or null while it loads. One that was preloaded can draw in the screen's first frame.
 * @template T
 * @param {Library<T>} library
 */
export function useLibrary(library) {
  const [value, setValue] = useState(() => library.value);
  useLayoutEffect(() => {
    if (!value) library.load().then((loaded) => setValue(() => loaded));
  }, [library]);
  return value;
}
