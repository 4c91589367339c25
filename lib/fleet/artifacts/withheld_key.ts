/** Records in a service's settings that its workers do not get the backup's key. Each release inherits that record. */
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { ListedSecret } from "./secret_envelope_list.ts";

/**
 * A second name of the key, which no user can set. It is an entry of the list so that Cell 0.2.0 passes it on, and it
 * shares the key's envelope so that it needs no readers of its own.
 */
export const WITHHELD_KEY_MARK = "CELL_BACKUP_KEY_WITHHELD";

/** The secrets that users and deploys have set. */
export function withoutMark(secrets: readonly ListedSecret[]): ListedSecret[] {
  return secrets.filter(({ name }) => name !== WITHHELD_KEY_MARK);
}

/** Adds the mark to secrets that have a backup's key. */
export function withMark(secrets: readonly ListedSecret[]): readonly ListedSecret[] {
  const key = secrets.find(({ name }) => name === BACKUP_KEY_SECRET);
  return key === undefined ? secrets : [...secrets, { ...key, name: WITHHELD_KEY_MARK }];
}
