import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { assertServiceName, compareInstances, formatInstanceId, logsDirectory, parseInstanceId } from "../home/mod.ts";

const SUFFIX = ".log";
/** More instances than this are not listed in an error. */
const INSTANCES_SHOWN_MAX = 10;

/** The files of one log. */
export interface LogPaths {
  /** Is appended to. */
  readonly current: string;
  /** What was the current one before the last rotation. */
  readonly old: string;
}

/** Where the log of "hello@2" lies. Throws INVALID_ARGUMENT for what is no instance's id. */
export function logPaths(instance: string): LogPaths {
  assertInstanceId(instance);
  const current = join(logsDirectory(), `${instance}${SUFFIX}`);
  return { current, old: `${current}.1` };
}

/** Throws INVALID_ARGUMENT for what is no instance's id. */
export function assertInstanceId(instance: string): void {
  if (parseInstanceId(instance) === undefined) assertServiceName(instance);
}

/**
 * The instances of a service that have a log, by number, whether they run or not; of all services without one, only the
 * one with that number with one.
 */
export function loggedInstances(service?: string, number?: number): string[] {
  const ids = readdirSync(logsDirectory())
    .filter((name) => name.endsWith(SUFFIX))
    .map((name) => parseInstanceId(name.slice(0, -SUFFIX.length)))
    .filter((id) => id !== undefined && (service === undefined || id.service === service))
    .filter((id) => number === undefined || id!.number === number);
  return ids
    .map((id) => id!)
    .sort(compareInstances)
    .map(formatInstanceId);
}

/** The services that have logs, sorted. */
export function loggedServices(): string[] {
  return [...new Set(loggedInstances().map((instance) => parseInstanceId(instance)!.service))];
}

/** Removes what a service's instances have logged. One that still runs begins a new file. */
export function removeLogs(service: string): void {
  for (const instance of loggedInstances(service)) {
    const { current, old } = logPaths(instance);
    rmSync(old, { force: true });
    rmSync(current, { force: true });
  }
}

/** Throws NOT_FOUND, with the instances that have one, when there is no log of this instance. */
export function assertInstanceLogged(service: string, number: number): void {
  if (loggedInstances(service, number).length > 0) return;
  const logged = loggedInstances(service);
  const shown = logged.slice(0, INSTANCES_SHOWN_MAX).join(", ") + (logged.length > INSTANCES_SHOWN_MAX ? ", ..." : "");
  throw new CellError("NOT_FOUND", `there is no log of ${service}@${number}. There are logs of ${shown}`);
}
