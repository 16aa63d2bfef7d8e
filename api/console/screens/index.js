// Every folder of screens. Each exports `screens` (components by address), `navigation` and `WORDS`.

import * as legacy from "../legacy/index.js";
import * as account from "./account/index.js";

/** @type {{ screens: Record<string, any>, navigation: any[], WORDS: Record<string, string[]> }[]} */
export const FOLDERS = [legacy, account];
