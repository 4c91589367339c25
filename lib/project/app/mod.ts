/**
 * An application: a folder whose `cell.toml` has `[app]`. Its services are the folders below it that have a `cell.toml`.
 *
 * `plan.ts` derives the order of a deploy from imports, events and `uses`. `sibling_types.ts` gives each service the types of the
 * others from their sources, so that none has to run first.
 *
 * **Turned down:** a manifest that lists the services and their order. It would repeat what the folders and the imports
 * say, and could contradict them.
 */
export { APP_KEYS } from "./app_keys.ts";
export { appFolderAround, findServiceFolders } from "./find_services.ts";
export { isAppFolder } from "../../package/mod.ts";
export { type AppPlan, planDeploy, reachableFrom, type ServiceLinks, stepsOf } from "./plan.ts";
export { recordAppTypes } from "./sibling_types.ts";
export { type App, appAround, readApp, readAppName } from "./read_app.ts";
export { assertOwnHosts, overridesOf } from "./stage_tables.ts";
export { assertNoPlainServices, findPlainServices, servicesDirectlyIn, typedEntries } from "./plain_services.ts";
