/**
 * The people who share a cluster. `grant_scope.ts` says for which services a grant holds, and `acting_person.ts` tells
 * the agent's code who has made the current call. `serve_bytes.ts` carries their calls through a stream.
 * `lib/agent/rights` decides which calls a person may make.
 */
export { actingName, actingPerson, bindPerson, type Person } from "./acting_person.ts";
export { coversService, coversStage, type GrantScope, type ServiceIdentity } from "./grant_scope.ts";
export { handlersOf, PACKING_MS_MAX, serveBytes } from "./serve_bytes.ts";
