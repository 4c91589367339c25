import type { Model } from "./intermediate_model.ts";

/** A language that clients are generated in. Its folder exports one, and `languages.ts` lists it. */
export interface Language {
  /** As `--language` takes it. */
  readonly name: string;
  /** Other spellings that `--language` takes, in lower case. */
  readonly aliases: readonly string[];
  /** Of its files, with the dot. */
  readonly extension: string;
  /** What begins a comment that ends with its line. */
  readonly lineComment: string;
  /** Whether `--package` means something in it. */
  readonly hasPackages?: true;
  /** The name that the file must have, if the compiler demands one. */
  requiredFileName?(model: Model): string;
  /** Why a client could not be used under a file's name; undefined if it can. */
  fileNameProblem?(fileName: string): string | undefined;
  /** Whether `existing`, which an earlier release has generated, is as good as `current` although its text differs. */
  isEquivalent?(existing: string, current: string): boolean;
  /**
   * The client's whole file but for the header, with a line end at the end. Equal arguments give equal text. Throws
   * INVALID_ARGUMENT for a package name that the language does not allow.
   */
  generate(model: Model, options: LanguageOptions): string;
}

/** What a language gets beside the model. */
export interface LanguageOptions {
  /** From `--package`. */
  readonly packageName?: string;
  /** Tells the user something, such as that a name got a number. */
  readonly warn: (message: string) => void;
}
