// The screens of a carrier, which customs share: the fleet board, trips, requests, plans and passes.

import { Fleet, Trips } from "./board.js";
import { Pass } from "./pass.js";
import { Plan, Request } from "./plan.js";
import { Requests } from "./requests.js";

export { WORDS } from "./words.js";

export const screens = { trucks: Fleet, trips: Trips, pass: Pass, plan: Plan, request: Request, requests: Requests };

const board = { screen: "trucks", icon: "truck", group: "work", order: 200, also: ["movement", "pass", "plan"] };
export const navigation = [
  { ...board, label: "fleet.title", shown: (caller) => !caller.seesAll },
  { ...board, label: "fleet.title.customs", shown: (caller) => caller.seesAll },
  {
    screen: "requests",
    label: "requests.title",
    icon: "send",
    group: "work",
    order: 210,
    also: ["request"],
    shown: (caller) => caller.isCarrier || caller.isOfficer,
  },
  { screen: "trips", label: "trips.title", icon: "history", group: "reports", order: 420 },
];
