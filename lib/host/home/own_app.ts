import type { AppNames, NameScope } from "../../base/mod.ts";
import { ownStage } from "./own_stage.ts";

/** The environment variable that names a process's application, if that has a prefix. Generated clients also read it. */
const APP_VARIABLE = "CELL_APP";
/** The environment variable with the comma-separated names that get the prefix. Generated clients also read it. */
export const PREFIXED_VARIABLE = "CELL_APP_SERVICES";

/** The application and the stage in which this process resolves the names of services. Throws like `ownStage`. */
export function ownScope(): NameScope {
  return { app: ownApp(), stage: ownStage() };
}

/** The application of this process; undefined unless it has a prefix. */
export function ownApp(): AppNames | undefined {
  const name = process.env[APP_VARIABLE];
  const prefixed = process.env[PREFIXED_VARIABLE];
  return name && prefixed ? { name, prefixed: prefixed.split(",") } : undefined;
}

/** The variables that let a process use an application's short names. */
export function appVariables(app: AppNames | undefined): Record<string, string> {
  return app?.prefixed.length ? { [APP_VARIABLE]: app.name, [PREFIXED_VARIABLE]: app.prefixed.join(",") } : {};
}
