import { readFileSync } from "node:fs";
import { errorCode } from "../../base/mod.ts";

/** The `format` of the files that have an entry for each service, under `services`. */
export const TABLE_FORMAT = 1;

/**
 * The entries of such a file, as `keep` leaves them; it may throw. A missing file has none. So has a file that cannot be read,
 * and the log gets a warning with `advice`.
 */
export function readServiceTable<Entry>(
  path: string,
  log: (line: string) => void,
  keep: (entries: [string, Entry][]) => [string, Entry][],
  advice = "It is begun anew.",
): Map<string, Entry> {
  try {
    const file = JSON.parse(readFileSync(path, "utf8")) as { format?: unknown; services?: Record<string, Entry> };
    if (file.format === TABLE_FORMAT) return new Map(keep(Object.entries(file.services ?? {})));
    throw new Error(`expected format ${TABLE_FORMAT}, found ${JSON.stringify(file.format)}`);
  } catch (error) {
    if (errorCode(error) !== "ENOENT") log(`warn: reading ${path}: ${(error as Error).message}. ${advice}`);
    return new Map();
  }
}
