/**
 * Clients of a service by its name. `openService` and `connectService` make one in the binary, `openPortably` under Node.
 * `remoteFunctions` turns a client into the exports of "cell:NAME", by the schema that was recorded (`pinned_schema.ts`)
 * or that runs now (`live_schema.ts`). `routing_config.ts` holds what `[cell.routing]` says.
 *
 * **In a stage**, each of these maps the name by `serviceInStage`, and a client of the store maps its keys (`stage_keys.ts`).
 *
 * **The caller chooses the transport** (`lib/rpc/routing/transport_choice.ts`), once for each client: by its option, by
 * the environment, else the fastest that works. A server says in its lock file that it takes shared memory, because an
 * older server would end the connection if it were asked. Commands that look into a service or speak with the agent
 * keep to the socket, whatever the environment says.
 */
export { connectService, openService } from "./connect_service.ts";
export { liveSchema } from "./live_schema.ts";
export { findPinnedSchema } from "./pinned_schema.ts";
export { openPortably } from "./portable_client.ts";
export { type KnownMethods, remoteFunctions, untypedFunction } from "./remote_functions.ts";
export {
  adviser,
  callerRouting,
  keyWarnings,
  type ServiceRouting,
  setCallerRouting,
  usableServiceRouting,
} from "./routing_config.ts";
export { plainStoreAnswer, stagedStoreArguments } from "./stage_keys.ts";
