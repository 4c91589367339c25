import type { ExpandReport } from "./expand_report.ts";
import { pinsFit } from "./lock_freshness_cache.ts";
import type { ExpandOptions } from "./expand_options.ts";

/**
 * Expands the tags in the files and their imports or, without files, in the working folder's project. Writes all
 * outputs or none. Throws NOT_FOUND for a missing service or macro, DEADLINE_EXCEEDED if a macro does not answer, and
 * otherwise INVALID_ARGUMENT or ALREADY_EXISTS. Loads the compiler.
 */
export async function expand(files: readonly string[], options: ExpandOptions = {}): Promise<ExpandReport> {
  const { runExpansion } = await import("./run_expansion.ts");
  return await runExpansion(files, options);
}

/**
 * Checks that the macro answers in the lock file (pins) are up to date for these files, and returns warnings. Otherwise
 * throws FAILED_PRECONDITION, which names `cell expand`. Calls no macro and changes no file of the project.
 */
export async function verifyPins(files: readonly string[]): Promise<string[]> {
  if (pinsFit(files)) return [];
  const { runVerification } = await import("./run_expansion.ts");
  return await runVerification(files);
}
