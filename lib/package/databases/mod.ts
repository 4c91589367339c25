/**
 * What differs between PostgreSQL, MariaDB and Redis: one row each, for `cell add`, `cell db` and copies of their data.
 *
 * **Cell speaks no database's protocol.** A row has shell scripts, which `cell exec` runs in the server's own image. They
 * read the user and the password from the variables of the official images, so they fit an imported service too.
 */
export { type Database, nextSecretOf } from "./database.ts";
export { MARIADB } from "./mariadb.ts";
export { POSTGRES, POSTGRES_OPTIONS } from "./postgres.ts";
export { REDIS } from "./redis.ts";
export { withMajor } from "./image_names.ts";
export { isRotationStep, passwordSecretOf, placesOfPassword } from "./password_secret.ts";
export { UPGRADE_ROOT, UPGRADE_SCRIPTS } from "./postgres_upgrade.ts";
export { resumedRotationCommand, rotationCommand, scriptCommand } from "./script_command.ts";
export { sqliteCommand } from "./sqlite.ts";
export { databaseOf, DATABASES } from "./table.ts";
export { assertUpgradeLoaded } from "./unfinished_upgrade.ts";
