/**
 * Every kind of thing that a home of fdf4ef19 stores, a file for each. `../all_stored_state_upgrade.story.ts` puts all
 * of them into one home. A new kind of stored thing belongs here as soon as a released commit has it.
 */
import { clusterIdentity } from "./cluster_identity.ts";
import { deployedServices } from "./deployed_services.ts";
import { events } from "./events.ts";
import { gatewayTokens } from "./gateway_tokens.ts";
import { keptService } from "./kept_service.ts";
import { macroPins } from "./macro_lock_file.ts";
import { registry } from "./registry.ts";
import { scalingRules } from "./scaling_rules.ts";
import { store } from "./store.ts";
import type { StoredThing } from "./check_interface.ts";
import { swapMode } from "./swap_mode.ts";

export type { Check, StoredThing } from "./check_interface.ts";

/** The identity is made first, because its token founds the cluster. */
export const STORED_THINGS: readonly StoredThing[] = [
  clusterIdentity,
  deployedServices,
  scalingRules,
  swapMode,
  keptService,
  store,
  events,
  registry,
  gatewayTokens,
  macroPins,
];
