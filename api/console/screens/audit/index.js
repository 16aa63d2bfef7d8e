// The screens of an auditor: the log, one entry, and the archive.
//
// ## Auditor
//
// The page of an entry in the **audit log** verifies its proof in your browser. For an independent check, choose your
// own trust file there. **Archive and trust file** downloads what [an audit](docs/reference/audit.md) needs.

import { Archive } from "./archive.js";
import { Entry } from "./entry.js";
import { Log, preloadLog } from "./log.js";

export const screens = { log: Log, entry: Entry, archive: Archive };
export const preloaders = { log: preloadLog };

const log = { screen: "log", label: "log.title", icon: "scroll-text" };
export const navigation = [
  { ...log, group: "work", order: 120, also: ["entry"], shown: (caller) => caller.isAuditor },
  {
    screen: "archive",
    label: "archive.title",
    icon: "archive",
    group: "work",
    order: 125,
    shown: (caller) => caller.isAuditor,
  },
  {
    ...log,
    group: "reports",
    order: 450,
    also: ["entry", "archive"],
    shown: (caller) => caller.seesAll && !caller.isAuditor,
  },
];
