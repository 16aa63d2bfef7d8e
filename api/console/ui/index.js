// The design system, as screens import it.

export { classes, html } from "../core/html.js";
export * from "./basics.js";
export * from "./fields.js";
export * from "./form.js";
export * from "./message.js";
export * from "./page.js";
export * from "./payload.js";
export { outlooks } from "./prediction.js";
export * from "./sign.js";
export * from "./status.js";
export * from "./table.js";
export * from "./units.js";
