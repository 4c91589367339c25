/** A backup whose generations have different keys. */
import { CellError } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { BackupKey } from "./backup_key.ts";
import { REMEDIES, type SettingsSource } from "./variables.ts";

interface KeyedGeneration {
  readonly keyId: string;
  readonly timeMs: number;
}

/**
 * The name of the object by which data recognizes its own generations without their key. Only the nodes with the data
 * know `dataId`. As an adoption, the object also lets those generations expire.
 */
export function authorMark(dataHash: string, dataId: string): string {
  return `adoptions/${dataHash}/${Bun.SHA256.hash(`the author ${dataId}`, "hex").slice(0, 32)}`;
}

/** The error for a generation that `key` does not open. It says which times `key` does open. */
export function otherKeyError(
  key: BackupKey,
  generation: KeyedGeneration,
  all: readonly KeyedGeneration[],
  source: SettingsSource,
): CellError {
  const { set, otherPlace } = REMEDIES[source];
  const advice = `Set ${BACKUP_KEY_SECRET} to that key ${set}`;
  const last = all.findLastIndex(({ keyId }) => key.withId(keyId) !== undefined);
  if (last > all.indexOf(generation)) {
    const pull = source === "command" ? advice : `Give that key as ${BACKUP_KEY_SECRET} to cell data pull PLACE`;
    return new CellError("FAILED_PRECONDITION", `the state of that time was made with an earlier key. ${pull}`);
  }
  const earlier = last === -1
    ? ""
    : `. For the last state under this key: --at ${new Date(all[last + 1]!.timeMs - 1).toISOString()}`;
  const message = `the backup was made with another key. ${advice}, or ${otherPlace}${earlier}`;
  return new CellError("FAILED_PRECONDITION", message);
}
