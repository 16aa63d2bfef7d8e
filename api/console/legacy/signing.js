import { sign } from "../core/outbox.js";
import * as core from "../core/signing.js";
export const thumbprint = async (kid) => core.thumbprint(kid);
export const signStatement = (_, kind, subject, payload) => sign({ kind, subject, payload });
