/**
 * Gives a project's own programs their databases.
 *
 * A server of the project's Compose file is deployed, and templates replace the variables that led to it on the laptop
 * (`templates.ts`). For any other server, the user gets a `cell add`.
 *
 * **Turned down:** running `cell add` unasked. A driver does not show that the user wants Cell to run the server.
 */
export { withDatabases } from "./with_databases.ts";
