// Every folder of screens. Each exports `screens` (components by address), `navigation` and `WORDS`.

import * as legacy from "../legacy/index.js";
import * as account from "./account/index.js";
import * as audit from "./audit/index.js";
import * as fleet from "./fleet/index.js";
import * as lodging from "./lodging/index.js";
import * as registrar from "./registrar/index.js";
import * as reports from "./reports/index.js";

/** @type {{ screens: Record<string, any>, navigation: any[], WORDS: Record<string, string[]> }[]} */
export const FOLDERS = [legacy, account, audit, fleet, lodging, registrar, reports];
