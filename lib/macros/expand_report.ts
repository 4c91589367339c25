import { relative } from "node:path";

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
export function reportLines({ expanded, written, removed }: ExpandReport): string[] {
  const lines = [
    ...expanded.flatMap(({ type, macro, properties, files }) => [
      ...(properties.length === 0 ? [] : [`${type}: ${properties.join(", ")} from ${macro}`]),
      ...files.map((path) => `${shownPath(path)}: from ${macro}`),
    ]),
    ...removed.map((path) => `${shownPath(path)}: removed`),
  ];
  return lines.length > 0 ? lines : written.map((path) => `${shownPath(path)}: written`);
}

/** A path as messages show it: relative if it lies below the working folder. */
export function shownPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short === "" || short.startsWith("..") ? path : short;
}
