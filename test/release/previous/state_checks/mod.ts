/**
 * Every kind of thing that a home of a release stores, a file for each. `../full_home.ts` puts all
 * of them into one home. A new kind of stored thing belongs here as soon as a released commit has it.
 */
import type { ReleasedCommit } from "../released_binary.ts";
import { application } from "./application.ts";
import { certificates } from "./certificates.ts";
import { clusterIdentity } from "./cluster_identity.ts";
import { copiedData } from "./copied_data.ts";
import { deployedServices } from "./deployed_services.ts";
import { events } from "./events.ts";
import { gatewayTokens } from "./gateway_tokens.ts";
import { history } from "./history.ts";
import { images, lacksImageTools } from "./images.ts";
import { keptService } from "./kept_service.ts";
import { linkedFiles } from "./linked_files.ts";
import { macroPins } from "./macro_lock_file.ts";
import { registry } from "./registry.ts";
import { scalingRules } from "./scaling_rules.ts";
import { schedules } from "./schedules.ts";
import { sitePassword } from "./site_password.ts";
import { sites } from "./sites.ts";
import { store } from "./store.ts";
import type { StoredThing } from "./check_interface.ts";
import { swapMode } from "./swap_mode.ts";

export { macroPins, registry };
export type { Check, StoredThing } from "./check_interface.ts";

/** The identity is made first, because its token founds the cluster. The data is last, because it adds a node. */
const STORED_THINGS: readonly StoredThing[] = [
  clusterIdentity,
  deployedServices,
  scalingRules,
  swapMode,
  keptService,
  store,
  schedules,
  events,
  registry,
  gatewayTokens,
  macroPins,
  linkedFiles,
  sites,
  certificates,
  application,
  sitePassword,
  images,
  history,
  copiedData,
];

const SINCE_CFCEE229: readonly StoredThing[] = [schedules, linkedFiles, sites, certificates, application, copiedData];
const SINCE_86DC0E4E: readonly StoredThing[] = [sitePassword, images, history];

/** The things that a home of `commit` can have, in the order in which they are made and checked. Not for 5e40779. */
export function storedThingsOf(commit: ReleasedCommit): readonly StoredThing[] {
  const leftOut = [
    ...commit === "fdf4ef19" ? SINCE_CFCEE229 : [],
    ...commit === "fdf4ef19" || commit === "cfcee229" ? SINCE_86DC0E4E : lacksImageTools() ? [images] : [],
  ];
  return STORED_THINGS.filter((thing) => !leftOut.includes(thing));
}
