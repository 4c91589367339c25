/**
 * Clients that call a service by its name. `openService` and `connectService` create one in the binary, and
 * `openPortably` under Node. `remoteFunctions` turns a client into the exports of "cell:NAME", using the recorded
 * schema (`pinned_schema.ts`) or that of the running service (`live_schema.ts`). `routing_config.ts` holds the settings
 * of `[cell.routing]`.
 *
 * **In a stage**, each of these maps the name with `fullName`, and a client of the store maps its keys
 * (`stage_keys.ts`).
 *
 * **The caller chooses the transport** (`lib/rpc/routing/transport_choice.ts`), once for each client: from its option,
 * else from the environment, else the fastest that works. A server advertises shared memory in its lock file, because
 * an older server would close the connection if it were asked. Commands that inspect a service or call the agent always
 * use the socket.
 */
export { connectService, openService } from "./connect_service.ts";
export { liveSchema } from "./live_schema.ts";
export { findPinnedSchema, typesFileStem } from "./pinned_schema.ts";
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
