import { SECOND } from "../../base/mod.ts";
import { refuseForeignCode } from "../../host/file_trust/mod.ts";
import { importError } from "./import_error.ts";
import { compileByOptions } from "./runtime_tsconfig.ts";

/** The exports of a module, by name. */
export type Exports = { readonly [name: string]: unknown };

/** A file that takes longer to load than this makes people wonder. */
export const SLOW_IMPORT_MS = 5 * SECOND;

/** Who hears of the file, and under which name. */
export interface ImportOptions {
  /** Gets the note that the file is still being loaded. */
  log: (line: string) => void;
  /** What the user calls the file. @default its path */
  name?: string;
}

/**
 * Runs a file as a module and returns what it exports. Throws an error that says what went wrong and where, whatever it
 * was. A file that awaits at its top level what never happens is never loaded, and nobody can know: after a while, that it
 * is still being loaded is logged.
 */
export async function importFile(path: string, { log, name = path }: ImportOptions): Promise<Exports> {
  let isNoted = false;
  // It also keeps the event loop busy: with nothing else to do, the runtime polls a pending import without a pause.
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
