/**
 * Macros: a running service adds properties to a type and writes files from it.
 */
export { expand, type ExpandOptions, verifyPins } from "./expand_lazily.ts";
export { type ExpandReport, reportLines } from "./expand_report.ts";
export { pinsFit } from "./pins_fit.ts";
