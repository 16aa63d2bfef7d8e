import * as core from "../core/outbox.js";
export const submit = (_, kind, subject, payload, files) => core.submit({ kind, subject, payload, files });
export const onChange = (told) => core.outbox.subscribe((all) => all.forEach(told));
