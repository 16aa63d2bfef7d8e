// The screens of a registrar: proposals, keys and enrolment. Other customs staff and auditors may read them.
//
// ## Registrar
//
// **Participants and keys** has the requests for a key. The work queue counts them too. Decline any that you do not
// expect: its sender is told, and is marked if they ask again. The name that you give a
// participant stays on record for ever, so give an officer the name of the position. A new key of an enrolled
// participant gets all its roles, so say which old key it replaces.
//
// **Proposals** shows each [change of the rules](docs/guides/governance.md). A change of validators can be approved
// only on the command line.

import { outlooks } from "../../ui/index.js";
import { profiles } from "../records/profiles.js";
import { Enrol } from "./enrol.js";
import { Keys, preloadKeys } from "./keys.js";
import { Participant, ParticipantTask, participantHeadline, participantOutlook } from "./participant.js";
import { Proposal, Proposals, Propose, preloadProposals, summaryOf } from "./proposals.js";

export const screens = {
  keys: Keys,
  participant: Participant,
  enrol: Enrol,
  proposals: Proposals,
  proposal: Proposal,
  propose: Propose,
};
export const preloaders = { keys: preloadKeys, proposals: preloadProposals };

profiles.set("governance", {
  headline: ({ record }) => summaryOf(record),
  elsewhere: { approve: "proposal", reject: "proposal", withdraw: "proposal" },
});

profiles.set("registry", { headline: participantHeadline, QueueAction: ParticipantTask });
outlooks.set("registry", participantOutlook);

const items = [
  { screen: "proposals", label: "proposals.title", icon: "vote", also: ["proposal", "propose"] },
  { screen: "keys", label: "keys.title", icon: "key-round", also: ["participant", "enrol"] },
];
export const navigation = items.flatMap((item, at) => [
  { ...item, group: "work", order: 110 + at, shown: (caller) => caller.isRegistrar },
  { ...item, group: "administration", order: 600 + at, shown: (caller) => caller.seesAll && !caller.isRegistrar },
]);
