/**
 * The agent notes the stages, prefixes and confinements of this node's services in `run/`, where every worker can read them, even
 * from a sandbox.
 */
import { existsSync, mkdirSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type AppNames, type Stage, stageSuffix, tolerating } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { isServiceName } from "./service_names/name_validation.ts";

type Kind = "stages" | "prefixes" | "confined";

/** Notes the stage of a service before its code runs; undefined removes the record. */
export function recordStage(service: string, stage: Stage | undefined): void {
  replaceRecord("stages", service, recordedStage(service), stage);
}

/** The stage of a service of this node; undefined for production, and for a caller that is no service. */
export function recordedStage(service: string | undefined): Stage | undefined {
  return service === undefined || stageSuffix(service) === undefined ? undefined : readRecord("stages", service);
}

/** Whether any service of this node belongs to a stage. */
export function hasStages(): boolean {
  return existsSync(folderOf("stages"));
}

/** Notes the application of a service before its code runs. Without a prefix, removes the record. */
export function recordPrefix(service: string, app: AppNames | undefined): void {
  replaceRecord("prefixes", service, recordedPrefix(service), app?.prefixed.length ? app : undefined);
}

/** The application of a service of this node; undefined without a prefix, and for a caller that is no service. */
export function recordedPrefix(service: string | undefined): AppNames | undefined {
  return service === undefined ? undefined : readRecord("prefixes", service);
}

/** Whether any service of this node has a prefix. */
export function hasPrefixes(): boolean {
  return existsSync(folderOf("prefixes"));
}

/** Notes the realm to which a service's processes are confined, before they run; undefined removes the record. */
export function recordConfinement(service: string, realm: string | undefined): void {
  replaceRecord("confined", service, recordedConfinement(service), realm);
}

/** The realm to which a service of this node is confined; undefined if it is not. */
export function recordedConfinement(service: string): string | undefined {
  return readRecord("confined", service);
}

/** Whether any service of this node is confined. */
export function hasConfined(): boolean {
  return existsSync(folderOf("confined"));
}

function replaceRecord<T>(kind: Kind, service: string, before: T | undefined, record: T | undefined): void {
  if (JSON.stringify(before) === JSON.stringify(record)) return;
  const folder = folderOf(kind);
  if (record !== undefined) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    return replaceFile(join(folder, service), JSON.stringify(record));
  }
  rmSync(join(folder, service), { force: true });
  tolerating(["ENOTEMPTY", "ENOENT"], () => rmdirSync(folder));
}

function readRecord<T>(kind: Kind, service: string): T | undefined {
  return isServiceName(service) ? jsonIfReadable(join(folderOf(kind), service), (record: T) => record) : undefined;
}

function folderOf(kind: Kind): string {
  return join(home(), "run", kind);
}
