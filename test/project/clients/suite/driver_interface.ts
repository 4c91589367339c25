import type { Model } from "../../../../lib/codegen/mod.ts";

/** What a language gives the suite. `../README.md` has the commands that its program answers. */
export interface Driver {
  /** As `--language` takes it. */
  readonly language: string;
  /** Programs that must be on the PATH. Without one the language is skipped, or fails under CI=true. */
  readonly tools: readonly string[];
  /** The names that its program takes for the command `own`. */
  readonly ownCases: readonly string[];
  /** Writes the clients, compiles the program, and returns the ways to run it. Throws when a tool fails. */
  build(buildFolder: BuildFolder): Promise<Build>;
}

/** A compiled program. */
export interface Build {
  /** Every case runs against each of these: Python has one with and one without the package `msgpack`. */
  readonly programs: readonly Program[];
  /** Formatters and linters, by what they show. Each is a case, and throws when it fails. */
  readonly checks: Readonly<Record<string, () => Promise<unknown>>>;
}

/** A way to run the program. The suite adds CELL_HOME to its environment. */
export interface Program {
  /** Tells it from the language's other programs in reports. */
  readonly label?: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** The clients of a program. Each is also its service's name. */
export const CLIENTS = ["types", "suite", "vectors", "names"] as const;

/** The name of one of them. */
export type ClientName = typeof CLIENTS[number];

/** Where a driver builds. */
export interface BuildFolder {
  /** An empty folder, removed afterwards. */
  readonly folder: string;
  /** The repository. */
  readonly root: string;
  /** A folder for pinned tools that stays between runs, below `node_modules/.cache`. */
  readonly toolsFolder: string;
  readonly models: Readonly<Record<ClientName, Model>>;
  /** Runs `cell generate` for a client. `file` is relative to `folder`; returns its whole path. */
  generate(client: ClientName, file: string, ...flags: string[]): Promise<string>;
  /** Writes a file below `folder`; returns its whole path. */
  write(file: string, text: string): string;
  /** Runs a command in `folder` and returns its standard output. Throws with all its output unless it exits with 0. */
  run(command: readonly string[], options?: { cwd?: string; env?: Readonly<Record<string, string>> }): Promise<string>;
}
