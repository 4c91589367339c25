/**
 * Roles are the built-in services, such as the store, the DHT and the gateway. The agent is a role too. For every other
 * role, `cell ROLE` runs it in the foreground, `cell deploy ROLE` has the agent keep it running, and its methods are
 * called like those of any service.
 *
 * **One table lists all roles** (`RoleEntry`): name, summary, schema and code. The program passes it to the commands,
 * the agent and the workers as data. `schema` and `load` are functions that load a chunk of the binary, so an unused
 * role costs neither memory nor time.
 *
 * **A role is an object** (`Role`) with `start` and `stop`. It gets its name, its options and a log, and returns the
 * objects that answer its calls. It may share its process. So it reads its options from `env`, writes into
 * `dataDirectory(claim.name)`, and neither handles signals nor exits the process.
 *
 * **An interface in the role's module declares its schema**, as `lib/service/agent_api` does for the agent. `make
 * vectors` writes it to a `role_schema.json`, which the table loads. Field names are in snake case, as in `store({ key,
 * value, ttl_secs })`, because clients in six languages see them.
 *
 * **A deployed role is a package** (`lib/package/built_in_role_package.ts`) that names the role. So releases,
 * settings, swaps, backups and other nodes need no special case for roles. Rejected: a separate table in `state.db`,
 * which 5e40779 would refuse to open; and a file beside it, which every command would have to read as well.
 *
 * **Order of start and stop.** The name is claimed before `start`, so no other process uses the role's files; calls
 * arrive after `start`. At the end, `stop` runs first, while calls are still answered. Then the service drains and
 * releases the name, and `drained` closes the resources that the last calls needed. A successor finds no unfinished
 * work.
 */
export { hostRole, roleHandlers } from "./host_role.ts";
export { type Role, type RoleHost } from "./role_interface.ts";
export { findRole, negatedFlag, type RoleEntry, type RoleOption, roleSchema } from "./role_descriptor.ts";
