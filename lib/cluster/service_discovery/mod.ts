/**
 * Tracks which instances run on which node. Local instances advertise their ports (`advertisement_table.ts`), and
 * `catalog_publisher.ts` publishes them in gossip's catalog. `cell discover` and callers see the local instances, found
 * by their locks (`local_instances.ts`), together with the catalog and the members (`remote_nodes.ts`). A schema from
 * another node is accepted if it matches its fingerprint (`schema_cache.ts`).
 *
 * **Watching.** All watchers of a service share one snapshot, and are woken only for changes of that service
 * (`change_notifier.ts`, `instance_watchers.ts`). Building a snapshot per watcher at every change would saturate the
 * agent.
 *
 * **Sleeping services** (`service_lookup.ts`, `sleeping_service_search.ts`). The catalog lists only running instances,
 * so a service that is not listed may be deployed somewhere and asleep. The agent asks the other nodes once on behalf
 * of all waiting callers, with a timeout of half a second, and a node that has the service starts it.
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
