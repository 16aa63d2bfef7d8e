// Verifies what a gateway has just sent, and follows the signed changes of keys, as api/client/sender/trust.py does.

import { parseCrossing } from "../../verify/checks.js";
import { continues, parseAnyPolicy, weighInPeriod } from "../../verify/trust.js";
import { ClientError, problem, UntrueAnswer } from "./errors.js";
import type { Http } from "./http.js";
import { bytesOf, type Verification, verifyFile } from "./identity.js";

// Retired keys verify until the change is known, so a failure cannot be the only reason to look for one.
const REFRESH_MS = 600_000;
// These lines are the verifier's own choice, and a gateway must not weaken them.
const TERMS = /^comity trust v1\nauthority .*\nquorum .*\nfurther .*\n/;
const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

export class FollowedTrust {
  private refreshed_ms = -Infinity;

  constructor(private file: Uint8Array) {}

  /** Verify a file of this kind. Throws `UntrueAnswer`, or `NotFinal` while a change of keys is not signed yet. */
  async verified(http: Http, kind: string, data: Uint8Array, statement?: Uint8Array): Promise<Verification> {
    if (performance.now() - this.refreshed_ms >= REFRESH_MS) {
      await this.refresh(http, 1).catch((error) => {
        if (!(error instanceof ClientError)) throw error;
      });
    }
    try {
      return await this.check(kind, data, statement);
    } catch {
      await this.refresh(http);
    }
    return this.check(kind, data, statement).catch(async (error) => {
      const newest = await this.weighed(await http.bytes("log/checkpoint")).catch(() => null);
      if (!newest || (newest.met && newest.log)) throw error;
      throw problem("not_final", 409, "the gateway's checkpoint is signed with keys that no signed change leads to");
    });
  }

  private async weighed(note: Uint8Array) {
    return weighInPeriod(await parseAnyPolicy(this.file), note);
  }

  private async check(kind: string, data: Uint8Array, statement?: Uint8Array): Promise<Verification> {
    const found = await verifyFile(data, { trust: this.file, statement });
    if (!found.holds || found.kind !== kind) {
      const faults = found.checks
        .filter(({ verdict }) => verdict === "fails")
        .map((each) => `${each.name}: ${each.detail}`);
      throw new UntrueAnswer(`the ${kind} does not verify: ${faults.join("; ") || `got a ${found.kind}`}`);
    }
    if (kind === "status-proof") return found; // it only tries the trust file, and is not returned
    const note =
      kind === "crossing" ? (await parseCrossing(data)).note : bytesOf(textOf(data).replace(/^.*?\n\n/s, ""));
    const weighed = await this.weighed(note);
    const end = "end" in weighed && weighed.end;
    if (end && weighed.checkpoint.size !== end.size) throw new UntrueAnswer(`the ${kind} is signed with retired keys`);
    return found;
  }

  private async refresh(http: Http, attempts?: number): Promise<void> {
    const offered = await http.bytes("log/trust", { attempts });
    const held = this.file;
    const file = bytesOf(textOf(offered).replace(TERMS, textOf(held).match(TERMS)?.[0] ?? ""));
    const policy = await parseAnyPolicy(file).catch(() => null);
    if (policy && continues(await parseAnyPolicy(held), policy) && this.file === held) this.file = file;
    this.refreshed_ms = performance.now();
  }
}
