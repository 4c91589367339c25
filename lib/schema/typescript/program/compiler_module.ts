/**
 * The TypeScript compiler, in a module that is only imported on demand. Imported itself, a CommonJS package gets a wrapper from
 * the bundler whose parameter may have the name of the function that it calls: https://github.com/oven-sh/bun/pull/26120
 */
export const compiler = require("typescript") as typeof import("typescript");
