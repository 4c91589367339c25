import { dirname, resolve } from "node:path";
import { prefixedName, UsageError } from "../../base/mod.ts";
import { currentStage, stageVariables } from "../../host/home/mod.ts";
import { type App, appFolderAround, assertOwnHosts, overridesOf, readApp } from "../../project/app/mod.ts";
import type { BuildStage } from "../../package/mod.ts";
import type { DeploySource } from "../model/mod.ts";

/**
 * Returns the stage that `--stage` or CELL_STAGE selects, with its settings from the application that contains
 * `source`. Undefined in production. Throws UsageError for a built-in role.
 */
export function stageOfSource(source: DeploySource): BuildStage | undefined {
  const name = currentStage();
  if (name === undefined) return undefined;
  if (typeof source !== "string") {
    throw new UsageError(`all stages use the cluster's ${source.name}: deploy it without --stage and CELL_STAGE`);
  }
  const path = resolve(source);
  const above = appFolderAround(path);
  if (above === undefined) return { name, shared: [] };
  const app = readApp(above);
  const service = app.services.find(({ folder }) => folder === path || folder === dirname(path));
  return stageOfApp(app, name, service?.name);
}

/** Returns a stage of an application, with the overrides for the service of this short name. */
export function stageOfApp(app: App, name: string, service?: string): BuildStage {
  const shared = app.shared.map((one) => prefixedName(one, app));
  if (service === undefined) return { name, shared };
  const overrides = overridesOf(app.stages, name, service);
  assertOwnHosts(name, overrides, app.hosts);
  return { name, shared, overrides };
}

/** Lets a script in a stage call the services that its application shares with production. */
export function shareServicesOf(script: string): void {
  const stage = stageOfSource(script);
  // Outside an application, a child process of a staged service inherits its parent's shared services.
  if (stage?.shared.length) Object.assign(process.env, stageVariables(stage));
}
