/**
 * Which instances run where. Instances of this node advertise their ports (`advertisement_table.ts`), and
 * `catalog_publisher.ts` puts them into gossip's catalog. The locks of this node (`local_instances.ts`), the catalog and the
 * members (`remote_nodes.ts`) make up what `cell discover` and callers see. A schema from another node is believed when its
 * fingerprint fits (`schema_cache.ts`).
 *
 * **Watching.** All that follow the same service share one snapshot, and are woken for changes of that service only
 * (`change_notifier.ts`, `instance_watchers.ts`). With a snapshot for each service of each process at each change, an agent
 * would do nothing else.
 *
 * **Sleeping services** (`service_lookup.ts`, `sleeping_service_search.ts`). The catalog lists what runs. A name that it does
 * not have may be deployed somewhere and sleep. The agent asks the other nodes once for all callers that wait for it, for half
 * a second, and a node that has the service starts it.
 */
export { AdvertisementTable } from "./advertisement_table.ts";
export { compareInstances } from "./instance_from_catalog.ts";
export { CatalogPublisher } from "./catalog_publisher.ts";
export { ChangeNotifier } from "./change_notifier.ts";
export { InstanceWatchers } from "./instance_watchers.ts";
export { type LocalFacts, LocalInstanceCache, localInstances } from "./local_instances.ts";
export { memberSummary } from "./member_summary.ts";
export { RemoteNodes } from "./remote_nodes.ts";
export { SchemaCache } from "./schema_cache.ts";
export { ServiceLookup } from "./service_lookup.ts";
