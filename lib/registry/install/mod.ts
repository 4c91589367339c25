/**
 * Installs releases: one that the user names (`install_by_name.ts`), or the dependencies of a project (`project_dependencies.ts`,
 * `lock_file.ts`).
 *
 * Installing resolves, fetches (`registry_fetcher.ts`), plans names and species (`install_plan.ts`), and compares event types
 * (`event_type_check.ts`). Then it hands the result to the caller's deploy (`install_releases.ts`, `roll_out.ts`), dependencies
 * first (`install_stages.ts`). The agent marks each release for the sandbox.
 *
 * An earlier lock file brings its releases back. A later release stays beside them if another service needs it: an
 * installed one by its signed record, and one from files by its imports (`deployed_callers.ts`).
 */
export type { InstallOutcome } from "./install_releases.ts";
export { installByName, ownReleases, renamedService } from "./install_by_name.ts";
export { LOCK_FILE, writeLock } from "./lock_file.ts";
export { type DependencyOptions, provideDependencies } from "./project_dependencies.ts";
export { RegistryFetcher } from "./registry_fetcher.ts";
export type { DeployReleases } from "./roll_out.ts";
