import { displayPath } from "../../lib/host/sys/mod.ts";
import type { Problem } from "../../lib/project/mod.ts";
import type { Style } from "./color.ts";

/** Formats a problem with its position, hint and source excerpt, and an empty line. */
export function problemLines(problem: Problem, style: Style): string[] {
  const { file, line, column, code, message, hint, excerpt } = problem;
  const place = file === undefined ? "" : `${displayPath(file)}:${line}:${column}: `;
  return [
    `${style.bold(place)}${message}${code === undefined ? "" : style.dim(` (${code})`)}`,
    ...(hint === undefined ? [] : [style.cyan(`    ${hint}`)]),
    ...(excerpt === undefined ? [] : excerpt.split("\n").map((text) => style.dim(`    ${text}`))),
    "",
  ];
}
