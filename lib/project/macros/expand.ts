import type { ExpandReport } from "./expand_report.ts";
import { pinsFit } from "./lock_freshness_cache.ts";

/** How tags are expanded. */
export interface ExpandOptions {
  /** Calls every macro, also where its pin fits, and takes newer answers. @default false */
  update?: boolean;
  /** Replaces files that somebody wrote or changed. @default false */
  force?: boolean;
  /** The user gave another command. A wrong tag without a pin may be prose then, and gets a warning. @default false */
  isImplied?: boolean;
}

/**
 * Expands the tags of the files and of their imports; without files, those of the working folder's project. Writes everything
 * or nothing. Throws NOT_FOUND for a missing service or macro, DEADLINE_EXCEEDED for a silent one, else INVALID_ARGUMENT or
 * ALREADY_EXISTS. Loads the compiler.
 */
export async function expand(files: readonly string[], options: ExpandOptions = {}): Promise<ExpandReport> {
  const { runExpansion } = await import("./run_expansion.ts");
  return await runExpansion(files, options);
}

/**
 * Throws FAILED_PRECONDITION, naming `cell expand`, unless the pins fit; returns warnings. Calls nobody and changes no file of
 * the project.
 */
export async function verifyPins(files: readonly string[]): Promise<string[]> {
  if (pinsFit(files)) return [];
  const { runVerification } = await import("./run_expansion.ts");
  return await runVerification(files);
}
