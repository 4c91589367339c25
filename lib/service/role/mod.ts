/**
 * Roles are the built-in services, such as the store, the DHT and the gateway. The agent is a role, too. For every other role,
 * `cell ROLE` plays it in the foreground, `cell deploy ROLE` has the agent keep it running, and its methods are called
 * like those of any service.
 *
 * **One table** (`RoleEntry`): name, summary, schema, code. The program gives it to the commands, the agent and the
 * workers as data. `schema` and `load` are functions that load a chunk of the binary, so a role that is off costs
 * neither memory nor time.
 *
 * **A role is an object** (`Role`) with `start` and `stop`. It gets its name, its options and a log, and returns the objects
 * that answer its calls. It does not know whether it has a process of its own. So it reads its options in `env`, writes into
 * `dataDirectory(claim.name)`, and neither listens for signals nor ends the process.
 *
 * **A schema is declared by an interface** in the role's module, as the agent's is in `lib/service/agent_api`. `make vectors`
 * writes it to a `role_schema.json`, which the table loads. Field names of methods are words with underscores, as in
 * `store({ key, value, ttl_secs })`: clients in six languages see them.
 *
 * **A deployed role is a package** (`lib/project/package/built_in_role_package.ts`) that names the role. So releases, settings,
 * swaps, backups and other nodes need to know nothing of roles. Turned down: a table of their own in `state.db`, which
 * 5e40779 refuses to open, and a file beside it, which every command would have to read as well.
 *
 * **Order.** The name is taken before `start`, so that what a role finds in the home is its own; calls arrive after it. At the
 * end `stop` comes first, while calls are still answered, then the service drains and the name is given up, and `drained`
 * closes what the last calls needed. A successor finds nothing half done.
 */
export { hostRole, roleHandlers } from "./host_role.ts";
export { type Role, type RoleHost } from "./role_interface.ts";
export { findRole, type RoleEntry, type RoleOption, roleSchema } from "./role_descriptor.ts";
