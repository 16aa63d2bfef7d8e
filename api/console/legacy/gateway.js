import * as core from "../core/gateway.js";
export { countryOf, query, GatewayError as Trouble, orAway as whole } from "../core/gateway.js";
Object.defineProperty(core.GatewayError.prototype, "isForLater", { get() { return this.isTemporary; } });
export const { request: ask, get } = core;
export const health = { get status() { return core.health.value.status; }, get away() { return core.health.value.away; } };
const asMap = (value) => (Array.isArray(value) ? value.map(asMap) : value?.constructor === Object ? new Map(Object.entries(value).map(([name, each]) => [name, asMap(each)])) : value);
export const history = async (subject, from) => { const { events, next } = await core.statementsAbout(subject, from); return { next, events: events.map((each) => ({ ...each, payload: asMap(each.payload) })) }; };
export const kept = (_, load) => Object.assign(load, { forget() {} });
