import { CellError, fullName } from "../../base/mod.ts";
import { reachableFrom } from "../../project/app/mod.ts";
import { programSettings } from "../../package/mod.ts";
import type { Context } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Throws INVALID_ARGUMENT if an application's deploy cannot keep the order of `[cell] after`. */
export function checkDeployOrder(_: Context, { app, scope }: Draft): void {
  if (app === undefined || scope === undefined) return;
  const needs = new Map(app.links.map(({ name, calls }) => [name, calls]));
  for (const { name, service, config } of scope.services) {
    for (const written of programSettings(config).image?.after ?? []) {
      const earlier = fullName(written, { app: scope.names, stage: scope.stage });
      const refused = (why: string): CellError =>
        new CellError("INVALID_ARGUMENT", `deploying ${scope.app}: ${name} comes after ${written}, which ${why}`);
      if (![...scope.services, ...scope.shared].some((one) => one.service === earlier)) {
        throw refused("is no service of the application");
      }
      if (reachableFrom(earlier, needs).has(service)) throw refused(`needs ${name} itself. Shorten after or uses`);
    }
  }
}
