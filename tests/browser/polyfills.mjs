// The built-in methods that `make vendor` adds to the console from core-js. The verifier has none of them.

export const POLYFILLS = [
  ["Array", "toReversed"],
  ["Array", "toSorted"],
  ["Array", "toSpliced"],
  ["Array", "with"],
  ["Map", "groupBy"],
  ["Object", "groupBy"],
];
