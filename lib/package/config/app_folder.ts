import { orElse } from "../../base/mod.ts";
import { isTable, parseToml, valueAt } from "../../host/toml/mod.ts";
import { configFile, readConfigText } from "./service_config.ts";

/** Whether `path` is a folder whose `cell.toml` has `[app]`. In a file that is not valid TOML, the header alone counts. */
export function isAppFolder(path: string): boolean {
  const text = orElse(() => readConfigText(configFile(path)), undefined) ?? "";
  return orElse(() => isTable(valueAt(parseToml(text), ["app"])), /^\s*\[app\]/m.test(text));
}
