/**
 * The TypeScript compiler, in a module that is only imported on demand. It uses `require` to avoid a bundler bug: an
 * imported CommonJS package gets a wrapper whose parameter may shadow the function that it calls. See
 * https://github.com/oven-sh/bun/pull/26120
 */
export const compiler = require("typescript") as typeof import("typescript");
