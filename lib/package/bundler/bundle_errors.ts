import { readFileSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { locate, type Problem, SchemaErrors } from "../../schema/typescript/mod.ts";
import { type BundlerError, isRefusedMacro } from "./run_bundler.ts";

const MISSING_PACKAGE = /^Could not resolve: "([^"]+)"/;

/** Converts the bundler's errors to one error that lists each problem with its position, as the schema reader does. */
export function bundleError(file: string, errors: readonly BundlerError[]): CellError {
  const problems = errors.map(problemOf);
  if (problems.every((problem) => problem !== undefined)) return new SchemaErrors(problems as Problem[]);
  const texts = errors.map(({ message }) => message).join("\n");
  return new CellError("INVALID_ARGUMENT", `bundling ${file}: ${texts === "" ? "the bundler failed" : texts}`);
}

/** Converts a bundler error to a problem. Returns undefined if the error has no position. */
function problemOf({ message, position }: BundlerError): Problem | undefined {
  if (position === undefined) return undefined;
  const { file, line, column, lineText, length } = position;
  const start = Math.max(0, column - 1);
  let place: Pick<Problem, "line" | "column" | "excerpt">;
  try {
    const lines = readFileSync(file, "utf8").split("\n");
    const offset = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    place = locate(lines.join("\n"), offset + start, length);
  } catch {
    place = { line, column, excerpt: `${line} | ${lineText}` };
  }
  return { file, path: "", message: message.trim(), hint: hintFor(message), ...place };
}

function hintFor(message: string): string {
  if (isRefusedMacro({ message })) {
    return "a macro can put the time or this machine's files into the code. Write its result into a file, and import that";
  }
  const specifier = MISSING_PACKAGE.exec(message)?.[1];
  if (specifier === undefined || specifier.startsWith(".") || specifier.startsWith("/")) return "";
  return `install it beside the file: npm install ${specifier}`;
}
