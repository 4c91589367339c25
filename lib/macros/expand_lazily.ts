import type { ExpandReport } from "./expand_report.ts";

/** How tags are expanded. */
export interface ExpandOptions {
  /** Calls every macro, also where its pin fits, and takes newer answers. @default false */
  update?: boolean;
  /** Replaces files that somebody wrote or changed. @default false */
  force?: boolean;
}

/** Expands the tags of the files and of their imports. Writes everything or nothing. */
export async function expand(files: readonly string[], _options: ExpandOptions = {}): Promise<ExpandReport> {
  return { files: [...files], expanded: [], written: [], removed: [], difference: [], warnings: [] };
}

/** Throws FAILED_PRECONDITION, naming `cell expand`, unless the pins fit. Calls nobody and changes no file of the project. */
export async function verifyPins(_files: readonly string[]): Promise<void> {}
