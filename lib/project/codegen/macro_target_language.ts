import { CellError } from "../../base/mod.ts";
import type { MacroInput } from "../../schema/mod.ts";

/** A language that a built-in macro writes one type in. */
export interface MacroTargetLanguage {
  /** The sign of a comment that ends with its line; absent if the language has no comments. */
  readonly lineComment?: string;
  /** The options that it takes beside `out`. */
  readonly options?: readonly string[];
  /** The file's name for a type, unless `out` gives one. */
  defaultFileName(typeName: string): string;
  /** Why the language could not use a file of this name; undefined if it can. */
  fileNameProblem?(fileName: string): string | undefined;
  /** The file but for its first line. Throws INVALID_ARGUMENT for a wrong option, and a type that the language lacks. */
  generate(input: MacroInput, path: string): string;
}

/** Throws INVALID_ARGUMENT. */
export function refuse(message: string): never {
  throw new CellError("INVALID_ARGUMENT", message);
}

/** Takes the warnings about names that got a number. A macro's answer has no place for them, and the file shows the names. */
export function unreported(): void {}
