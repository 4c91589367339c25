/**
 * What differs between PostgreSQL, MariaDB and Redis: one row each, for `cell add`, `cell db` and copies of their data.
 *
 * **Cell speaks no database's protocol.** A row has shell scripts, which `cell exec` runs in the server's own image. They
 * read the user and the password from the variables of the official images, so they fit an imported service too.
 */
export type { Database } from "./database.ts";
export { MARIADB } from "./mariadb.ts";
export { POSTGRES, POSTGRES_OPTIONS } from "./postgres.ts";
export { REDIS } from "./redis.ts";
export { scriptCommand } from "./script_command.ts";
export { databaseOf, DATABASES } from "./table.ts";
