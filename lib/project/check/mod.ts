/**
 * `cell check`: finds the mistakes in a user's files without running them.
 *
 * **A check has two parts** (`check_files.ts`). The schema reader finds types that cannot be serialized. The type
 * checker inside the binary finds everything else. That includes calls of other services, whose declarations are
 * generated from their live schemas just before.
 *
 * The checker runs as a child process (`type_check.ts`) with a configuration that extends the user's own, so it checks
 * the requested files with the options of the user's editor. It is TypeScript 7, so options of TypeScript 5 are
 * translated (`checker_options.ts`).
 */
export { checkFiles, type CheckOptions, type CheckReport, serviceSchema } from "./check_files.ts";
export type { Problem } from "./problem.ts";
export { DEFAULT_COMPILER_OPTIONS } from "./type_check.ts";
