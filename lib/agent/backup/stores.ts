import type { BackupStore } from "./backup_store.ts";
import { DATA } from "./data_store.ts";
import { EVENTS } from "./events_store.ts";
import { KEYS } from "./keys_store.ts";
import { NODE } from "./node_store.ts";
import { REGISTRY } from "./registry_store.ts";
import { SEALED } from "./sealed_store.ts";
import { SERVICES } from "./services_store.ts";

/**
 * Everything that a backup may have, in the order in which it is saved. Events come before the data: an event that is handled
 * between the two copies would otherwise be in neither.
 */
export const STORES: readonly BackupStore[] = [NODE, SERVICES, SEALED, REGISTRY, EVENTS, DATA, KEYS];

/** Those of which `folder`, laid out like a home, has something. */
export function storesIn(names: readonly string[]): BackupStore[] {
  return STORES.filter((store) => store.names.some((name) => names.includes(name)));
}
