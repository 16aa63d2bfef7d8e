// The screens of a recall. A participant's page and the queue lead to them.

import { Recall } from "./recall.js";
import { AddToRecall, Reliance } from "./reliance.js";

export const screens = { reliance: Reliance, recall: Recall, "add-to-recall": AddToRecall };
export const navigation = [];
