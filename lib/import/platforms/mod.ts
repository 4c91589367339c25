/**
 * Reads what a project has told Fly and Dokku: its processes, scheduled jobs and variables.
 *
 * A file that cannot be read counts as empty here, because it may belong to another tool. The import names it,
 * and all else that the import has not carried over.
 */
export { type CronJob, readCronJobs } from "./app_json.ts";
export { type FlyConfig, flyVariables, readFlyConfig } from "./fly_toml.ts";
