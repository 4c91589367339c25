/** The recipes that build and start a program, one for each language. */
export { LANGUAGE_KINDS } from "./languages.ts";
export { PROCFILE } from "./procfile.ts";
export { positionOf, readSources, type Source } from "./sources.ts";
