// The public names of the TypeScript package. docs/guides/typescript.md is its guide.

import type { SealReading } from "./payloads.js";

export type {
  Certificate,
  Connection,
  DeclarationHandle,
  DocumentHandle,
  Movement,
  MovementHandle,
  Options,
  ParticipantHandle,
  ProposalHandle,
  Result,
  TripHandle,
} from "./connection.js";
export { connect } from "./connection.js";
export type { Receipt } from "./errors.js";
export {
  ClientError,
  NotFinal,
  NotFound,
  ProblemError,
  RejectedStatement,
  Unavailable,
  Unreachable,
  UntrueAnswer,
} from "./errors.js";
export type { Assessment, Key, Statement, Verification } from "./identity.js";
export { verifyFile } from "./identity.js";
export type * as payloads from "./payloads.js";
export type * as records from "./records.js";

/** The reading of a seal that was found intact. */
export const intact = (id: string): SealReading => ({ id, state: "intact" });
/** The reading of a seal that was found broken. */
export const broken = (id: string): SealReading => ({ id, state: "broken" });
