// Every folder of screens. Each exports `screens` (components by address) and `navigation`, and may
// export `preloaders` (by address too; see shell/preloading.js).

import * as account from "./account/index.js";
import * as audit from "./audit/index.js";
import * as certificates from "./certificates/index.js";
import * as clearance from "./clearance/index.js";
import * as erasures from "./erasures/index.js";
import * as fleet from "./fleet/index.js";
import * as journeys from "./journeys/index.js";
import * as lanes from "./lanes/index.js";
import * as lodging from "./lodging/index.js";
import * as movement from "./movement/index.js";
import * as queue from "./queue/index.js";
import * as recalls from "./recalls/index.js";
import * as records from "./records/index.js";
import * as registrar from "./registrar/index.js";
import * as reports from "./reports/index.js";
import * as scales from "./scales/index.js";
import * as search from "./search/index.js";

/** @type {{ screens: Record<string, any>, navigation: any[], preloaders?: Record<string, any> }[]} */
export const FOLDERS = [
  account,
  audit,
  certificates,
  clearance,
  erasures,
  fleet,
  journeys,
  lanes,
  lodging,
  movement,
  queue,
  recalls,
  records,
  registrar,
  reports,
  scales,
  search,
];
