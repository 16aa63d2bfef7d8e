// The screens of a carrier, which customs share: the fleet board, trips, requests, plans and passes.
//
// ## Carrier
//
// **Movements** begins with the ended trips of the last 30 days that are not in order. Next come trucks in trouble,
// such as a stop, a finding or a missed time limit, and the console counts both and alerts you to each new one.
// A suspended recognition
// counts as trouble only once it stops a truck, but the truck's own page shows it at once.
//
// **Movement history** has each trip's verdict, with its worst reason. It also downloads the crossing certificates of the
// trips that it shows, as one ZIP file, [up to a limit](docs/reference/limits.md#files).
//
// A request can have your own order number as its reference. Lists show it below the plate, and their filters and CSV
// files have it.
//
// A crossing pass expires, so the console renews it for as long as its page is open.

import { t } from "../../core/i18n.js";
import { referenceOf } from "../../core/request-id.js";
import { href } from "../../core/router.js";
import { vehicleName } from "../../ui/map.js";
import { profiles } from "../records/profiles.js";
import { Fleet, preloadTrips, Trips } from "./board.js";
import { Pass } from "./pass.js";
import { Plan, Request } from "./plan.js";
import { PlanButton, preloadRequests, RequestBody, Requests } from "./requests.js";
import { preloadFleet } from "./trips.js";
import { troubleCount } from "./watch.js";

export const screens = { trucks: Fleet, trips: Trips, pass: Pass, plan: Plan, request: Request, requests: Requests };
export const preloaders = { trucks: preloadFleet, trips: preloadTrips, requests: preloadRequests };

profiles.set("trip", {
  title: (subject) => `${t("search.type.trip")} ${referenceOf(subject)}`,
  list: () => ({ href: href("requests"), label: t("requests.title") }),
  headline: ({ record: { terms } }) => terms.declarations?.join(", ") ?? t("plan.empty"),
  party: ({ terms }) => [t("movement.vehicle"), vehicleName(terms.vehicle)],
  Body: RequestBody,
  // The answer that goes forward is a plan, so declining is not put first.
  suggested: () => [],
  Advice: PlanButton,
  QueueAction: PlanButton,
  elsewhere: { request: "request" },
});

const board = {
  screen: "trucks",
  label: "fleet.title",
  icon: "truck",
  group: "movements",
  order: 200,
  also: ["movement", "pass", "plan"],
};
export const navigation = [
  { ...board, count: troubleCount, shown: (caller) => !caller.seesAll },
  { ...board, shown: (caller) => caller.seesAll },
  {
    screen: "requests",
    label: "requests.title",
    icon: "send",
    group: "movements",
    order: 210,
    also: ["request"],
    shown: (caller) => caller.isCarrier || caller.isOfficer,
  },
  { screen: "trips", label: "trips.title", icon: "history", group: "movements", order: 215 },
];
