/** The agent notes which services of this node have a prefix in `run/`, where every worker can read it. */
import { existsSync, mkdirSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type AppNames, tolerating } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { isServiceName } from "./service_names/name_validation.ts";

const folder = (): string => join(home(), "run", "prefixes");

/** Notes the application of a service before its code runs. Without a prefix, removes the record. */
export function recordPrefix(service: string, app: AppNames | undefined): void {
  if (app?.prefixed.length) {
    if (JSON.stringify(recordedPrefix(service)) === JSON.stringify(app)) return;
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    replaceFile(join(folder(), service), JSON.stringify(app));
  } else if (recordedPrefix(service) !== undefined) {
    rmSync(join(folder(), service), { force: true });
    tolerating(["ENOTEMPTY", "ENOENT"], () => rmdirSync(folder()));
  }
}

/** The application of a service of this node; undefined without a prefix, and for a caller that is no service. */
export function recordedPrefix(service: string | undefined): AppNames | undefined {
  if (service === undefined || !isServiceName(service)) return undefined;
  return jsonIfReadable(join(folder(), service), (app: AppNames) => app);
}

/** Whether any service of this node has a prefix. */
export function hasPrefixes(): boolean {
  return existsSync(folder());
}
