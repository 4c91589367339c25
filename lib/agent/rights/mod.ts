/**
 * Decides what the people of `cell access` may do.
 *
 * ssh authenticates a key, and `cell ssh-server` hands the client's bytes to `actAs`. The agent decodes each call
 * itself, and finds its row in `table.ts`. A call for another node goes to that node's `actAs`, so every node decides
 * for itself, by its own records. A node that does not know grants has no such method.
 *
 *     grant_store.ts     the grants, as records of the fleet
 *     service_names.ts   the application and the stage that a name belongs to
 *     rights.ts          the questions that a row asks about one grant
 *     row.ts, table.ts   a row for each of the agent's methods
 *     guard.ts           applies a row to a call
 *     access_service.ts  answers `AccessApi`
 *
 * Rejected: filtering command lines, because a client can call any method; and running a limited person's commands on
 * the server, because they would read the agent's files.
 */
export { AccessService, ROLE_QUERIES } from "./access_service.ts";
export { GrantStore } from "./grant_store.ts";
export { ServiceNames } from "./service_names.ts";
export { type AnyRow, rowOf } from "./table.ts";
