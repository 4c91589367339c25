/** Parses the variables of a service: `--env`, `--env-file` and `[cell.env]`. */
export * from "./variables_after.ts";
export { BACKUP_KEY_SECRET, checkEnvironment, parseEnvironment, REGISTRY_LOGIN_SECRET } from "./parse_environment.ts";
export { randomSecret } from "./random_secret.ts";
