import type { Todo } from "../../lib/import/mod.ts";
import { say } from "../terminal/stderr.ts";

/** Prints a heading with indented lines, or nothing without lines. */
export function saySection(heading: string, lines: readonly string[]): void {
  if (lines.length > 0) say([`\n${heading}`, ...lines].join("\n  "));
}

/** The lines that show a todo. */
export function todoLines({ at, text, lines = [] }: Todo): string[] {
  return [`- ${at === undefined ? "" : `${at}: `}${text}`, ...lines.map((line) => `    ${line}`)];
}
