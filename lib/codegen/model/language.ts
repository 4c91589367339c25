import type { Model } from "./intermediate_model.ts";

/** The client generator for one language. Each language's folder exports one, and `languages.ts` lists them. */
export interface Language {
  /** The value of `--language`. */
  readonly name: string;
  /** Other spellings that `--language` takes, in lower case. */
  readonly aliases: readonly string[];
  /** The file extension, with the dot. */
  readonly extension: string;
  /** The prefix of a line comment. */
  readonly lineComment: string;
  /** Whether the language supports `--package`. */
  readonly hasPackages?: true;
  /** The name that the file must have, if the compiler demands one. */
  requiredFileName?(model: Model): string;
  /** Why a client could not be used under a file's name; undefined if it can. */
  fileNameProblem?(fileName: string): string | undefined;
  /**
   * Generates the client's file without its header, and with a trailing newline. The output is deterministic. Throws
   * INVALID_ARGUMENT for a package name that the language does not allow.
   */
  generate(model: Model, options: LanguageOptions): string;
}

/** The options of `Language.generate`. */
export interface LanguageOptions {
  /** The value of `--package`. */
  readonly packageName?: string;
  /** Reports a warning, such as that a clashing name got the identifier `numbered`. */
  readonly warn: (message: string, numbered?: string) => void;
}
