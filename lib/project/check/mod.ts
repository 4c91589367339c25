/**
 * `cell check`: finds the mistakes in a user's files without running them.
 *
 * **A check is two checks** (`check_files.ts`). The schema reader finds types that cannot cross the wire. The type checker inside
 * the binary finds everything else, calls of other services included, because their declarations are written from the live
 * schemas just before. It runs as a child process (`type_check.ts`) on a configuration that extends the user's own: the options
 * are those of the user's editor, the files are those that were asked for. The checker is TypeScript 7, so options of
 * TypeScript 5 are translated (`checker_options.ts`).
 */
export { checkFiles, type CheckOptions, type CheckReport } from "./check_files.ts";
export type { Problem } from "./problem.ts";
export { DEFAULT_COMPILER_OPTIONS } from "./type_check.ts";
