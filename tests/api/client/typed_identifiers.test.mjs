// The installed TypeScript package, with signing replaced. test_typed_identifiers.py runs this outside the checkout.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "comity";

const { options, posts, calls } = JSON.parse(process.env.GIVEN);
const officer = await connect("http://gateway.invalid", { ...options, fetch: async () => Response.json({ posts }) });
officer.identity.sign = async (_kind, _subject, payload) => payload;
officer.send = async (payload) => payload;
officer.findRequest = async (_carrier, reference) => reference;
officer.trial = async () => ({});

test("every field is read as Python reads it", async () => {
  for (const [kind, written, signed] of calls) {
    assert.deepEqual(await officer.submit(kind, "A", written), signed, kind);
    assert.deepEqual(await officer.submit(kind, "A", signed), signed, kind);
  }
});
