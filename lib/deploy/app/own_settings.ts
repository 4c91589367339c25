import { resolve } from "node:path";
import { CellError, prefixedName, shellText, tolerating } from "../../base/mod.ts";
import { configFile, serviceIdentity, sourceFolder } from "../../package/mod.ts";
import { appFolderAround, readApp } from "../../project/app/mod.ts";
import type { Release } from "../model/mod.ts";
import { shownPath } from "./app_scope.ts";

/**
 * Throws INVALID_ARGUMENT if a release would replace an application's service by its code alone. The `cell.toml` of a
 * service with `source` lies in another folder, as after `cell add`, so the service would lose its hosts and copies.
 */
export function assertOwnSettings({ source, name }: Release): void {
  if (typeof source !== "string") return;
  const root = appFolderAround(source);
  const app = root === undefined ? undefined : tolerating(CellError, () => readApp(root));
  const given = tolerating(CellError, () => serviceIdentity(source, name));
  if (app === undefined || given === undefined) return;
  const service = app.services.find((one) =>
    [one.name, prefixedName(one.name, app)].includes(given.name) && one.folder !== given.folder &&
    one.config.source !== undefined && `${resolve(source)}/`.startsWith(`${sourceFolder(one)}/`)
  );
  if (service === undefined) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `deploying ${source}: the settings of ${service.name} are in ${shownPath(configFile(service.folder))}, and would ` +
      `be lost. Nothing was changed. Deploy the application: cell deploy ${shellText(shownPath(app.folder))}`,
  );
}
