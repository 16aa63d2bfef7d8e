// The gateway makes catalogue.js from api/_messages.
export const WORDS: Record<string, string[]>;
