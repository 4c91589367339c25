import type { BackupStore } from "./store_interface.ts";
import { DATA } from "./service_data.ts";
import { EVENTS } from "./events.ts";
import { KEYS } from "./keys.ts";
import { LOCAL_IMAGES } from "./local_images.ts";
import { NODE } from "./node_settings.ts";
import { REGISTRY } from "./registry_trust.ts";
import { SEALED } from "./sealed_settings.ts";
import { SERVICES } from "./deployed_services.ts";
import { STORE_SNAPSHOT } from "./store_snapshot.ts";

/**
 * Everything that a backup may have, in the order in which it is saved. Events come before the data: an event that is handled
 * between the two copies would otherwise be in neither.
 */
export const STORES: readonly BackupStore[] = [
  NODE,
  SERVICES,
  LOCAL_IMAGES,
  SEALED,
  REGISTRY,
  EVENTS,
  STORE_SNAPSHOT,
  DATA,
  KEYS,
];

/** Returns the stores that own at least one of the top-level `names`. */
export function storesIn(names: readonly string[]): BackupStore[] {
  return STORES.filter((store) => store.names.some((name) => names.includes(name)));
}
