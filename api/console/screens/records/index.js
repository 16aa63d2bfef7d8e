// The screens that serve every contract: a list, a record, and the form of an action.

import { html } from "../../ui/index.js";
import { RecordList } from "./list.js";
import { preloadRecord } from "./profiles.js";
import { RecordPage, Sign } from "./record.js";

export const screens = {
  records: ({ params: [contract], query }) => html`<${RecordList} contract=${contract} filter=${query} />`,
  record: ({ params: [contract, subject = ""], caller }) =>
    html`<${RecordPage} contract=${contract} subject=${subject} caller=${caller} />`,
  sign: Sign,
};

export const preloaders = { record: ({ params: [contract = "", subject = ""] }) => preloadRecord(contract, subject) };

export const navigation = [];
