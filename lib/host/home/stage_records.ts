/** The agent notes the stages of this node's services in `run/`, where every worker can read them, even from a sandbox. */
import { existsSync, mkdirSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Stage, stageSuffix, tolerating } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { isServiceName } from "./service_names/name_validation.ts";

const folder = (): string => join(home(), "run", "stages");

/** Notes the stage of a service before its code runs; undefined removes the record. */
export function recordStage(service: string, stage: Stage | undefined): void {
  if (stage !== undefined) {
    if (JSON.stringify(recordedStage(service)) === JSON.stringify(stage)) return;
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    replaceFile(join(folder(), service), JSON.stringify(stage));
  } else if (recordedStage(service) !== undefined) {
    rmSync(join(folder(), service), { force: true });
    tolerating(["ENOTEMPTY", "ENOENT"], () => rmdirSync(folder()));
  }
}

/** The stage of a service of this node; undefined for production, and for a caller that is no service. */
export function recordedStage(service: string | undefined): Stage | undefined {
  if (service === undefined || stageSuffix(service) === undefined || !isServiceName(service)) return undefined;
  return jsonIfReadable(join(folder(), service), (stage: Stage) => stage);
}

/** Whether any service of this node belongs to a stage. */
export function hasStages(): boolean {
  return existsSync(folder());
}
