/** What `expand` did. Paths are absolute. */
export interface ExpandReport {
  /** The files that were asked for; without any, those of the project that have tags. */
  files: string[];
  /** The macros that were called and changed something, in the order of the calls. */
  expanded: { file: string; type: string; macro: string; properties: string[]; files: string[] }[];
  /** Every file with new content, declarations and lock included. */
  written: string[];
  /** Generated files that no tag asks for any more. */
  removed: string[];
  /** With `update`: how the written files differ from the former ones, as lines of a unified diff. */
  difference: string[];
  warnings: string[];
}

/** The report for people; no lines if nothing has changed. */
export function reportLines(_report: ExpandReport): string[] {
  return [];
}
