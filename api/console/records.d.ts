// The types of the records that the gateway returns, for the type checker only.
export type * from "../client/_typescript/records.js";
