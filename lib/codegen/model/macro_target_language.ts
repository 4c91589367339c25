import { CellError } from "../../base/mod.ts";
import type { MacroInput } from "../../schema/mod.ts";

/** The generator with which a built-in macro writes a type in one language. */
export interface MacroTargetLanguage {
  /** The prefix of a line comment. Absent if the language has no comments. */
  readonly lineComment?: string;
  /** The macro options that the language accepts, apart from `out`. */
  readonly options?: readonly string[];
  /** The file's name for a type, unless `out` gives one. */
  defaultFileName(typeName: string): string;
  /** Why the language could not use a file of this name; undefined if it can. */
  fileNameProblem?(fileName: string): string | undefined;
  /**
   * Generates the file without its first line. Throws INVALID_ARGUMENT for an invalid option or a type that the
   * language cannot express.
   */
  generate(input: MacroInput, path: string): string;
}

/** Throws INVALID_ARGUMENT. */
export function refuse(message: string): never {
  throw new CellError("INVALID_ARGUMENT", message);
}

/**
 * A `warn` callback that discards the warnings about clashing identifiers that got a numeric suffix. A macro's result
 * cannot carry warnings, and the generated file shows the names.
 */
export function unreported(): void {}
