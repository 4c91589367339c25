import { compareText } from "../../base/mod.ts";

/** An error that a check found, with its position. */
export interface Problem {
  /** The file's absolute path. Undefined if the problem has no file, as with a broken configuration. */
  file: string | undefined;
  /** The line number, starting at 1. */
  line: number;
  /** The column number, starting at 1. */
  column: number;
  /** The TypeScript error code, such as TS2345. Undefined for problems that Cell itself found. */
  code: string | undefined;
  message: string;
  /** A suggested fix. */
  hint: string | undefined;
  /** The line of the source with a mark below it. */
  excerpt: string | undefined;
}

/**
 * Sorts problems by file and position. Keeps only the first problem at each position, since the others follow from it.
 */
export function sortedProblems(problems: readonly Problem[]): Problem[] {
  const seen = new Set<string>();
  return problems
    .filter((problem) => {
      const place = `${problem.file}:${problem.line}:${problem.column}:${
        problem.file === undefined ? problem.message : ""
      }`;
      return !seen.has(place) && seen.add(place);
    })
    .sort((a, b) =>
      compareText(a.file ?? "", b.file ?? "") || a.line - b.line || a.column - b.column ||
      compareText(a.message, b.message)
    );
}

/** The maximum length of an excerpt. A longer line is cut around the caret. */
const EXCERPT_LENGTH_MAX = 120;

/** Returns a line of a text with a caret below a column. Both are 1-based. Undefined if the text has no such line. */
export function excerptOf(text: string, line: number, column: number): string | undefined {
  const source = text.split("\n")[line - 1]?.replace(/\r$/, "");
  if (source === undefined) return undefined;
  const shift = Math.max(0, column - EXCERPT_LENGTH_MAX / 2);
  const shown = source.slice(shift, shift + EXCERPT_LENGTH_MAX);
  const gutter = String(line);
  // Keep tabs, so that the caret lines up at any tab width.
  const indent = shown.slice(0, column - 1 - shift).replace(/[^\t]/g, " ");
  return `${gutter} | ${shown}\n${" ".repeat(gutter.length)} | ${indent}^`;
}
