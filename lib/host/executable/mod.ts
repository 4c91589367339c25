/**
 * Makes Cell's executable, for any platform, from Bun's runtime and Cell's *program*: its source files, which fit all platforms.
 * `make`, the npm package and `cell setup` all compile it in the same way, and each executable contains the program again.
 *
 * Turned down: downloading finished binaries, which needs a server of ours and has none for a user's own commit; and a bundle as
 * the program, because compiling a bundle loses the file names in stack traces.
 */
export { compileProgram, embeddedProgram, type Program, unpackProgram } from "./program.ts";
export { fetchRuntime, type RuntimePin } from "./runtime.ts";
