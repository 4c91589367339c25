import { SECOND } from "../../base/mod.ts";
import { refuseForeignCode } from "../../host/file_trust/mod.ts";
import { importError } from "./import_error.ts";
import { compileByOptions } from "./runtime_tsconfig.ts";

/** The exports of a module, by name. */
export type Exports = { readonly [name: string]: unknown };

/** A file that takes longer than this to load gets a note in the log. */
export const SLOW_IMPORT_MS = 5 * SECOND;

/** The options of `importFile`. */
export interface ImportOptions {
  /** Gets the note that the file is still being loaded. */
  log: (line: string) => void;
  /** The file's name in messages. @default its path */
  name?: string;
}

/**
 * Imports a file and returns its exports. Any failure is thrown as an error with its cause and location. A top-level
 * await that never resolves cannot be detected, so a slow import is logged.
 */
export async function importFile(path: string, { log, name = path }: ImportOptions): Promise<Exports> {
  let isNoted = false;
  // The timer also prevents a busy loop: with nothing else to wait for, the runtime polls a pending import without a
  // pause.
  const timer = setInterval(() => {
    if (!isNoted) log(`${name} is still being loaded: it awaits something at its top level`);
    isNoted = true;
  }, SLOW_IMPORT_MS);
  try {
    await refuseForeignCode(path);
    compileByOptions();
    return await import(path);
  } catch (error) {
    throw await importError(path, error, name);
  } finally {
    clearInterval(timer);
  }
}
